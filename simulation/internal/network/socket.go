package network

import (
	"net/netip"
	"slices"
	"syscall"
	"time"
)

// The ports that are given to sockets that choose none, as on Linux.
const firstPort, lastPort = 32768, 60999

// State is the state of a [Socket].
type State int

// The states. A UDP socket is only Fresh, Connected or Closed.
const (
	Fresh State = iota
	Listening
	Connecting
	Connected
	// Closed is also the state of a connection that was refused or reset.
	Closed
)

// Socket is a TCP or UDP socket. The errors of its methods are [syscall.Errno]s.
type Socket struct {
	IsUDP bool
	State State
	// Local has the port 0 until the socket is bound.
	Local, Remote netip.AddrPort
	// SharesPort stands for SO_REUSEPORT, and ReusesAddr for SO_REUSEADDR.
	SharesPort, ReusesAddr bool
	// IsGuest says that it belongs to a program of another host; see [Socket.Visit].
	IsGuest bool
	// UserTimeout stands for TCP_USER_TIMEOUT. It is 0 for none.
	UserTimeout time.Duration
	// Err is the error that the program has not learned of yet, or 0.
	Err syscall.Errno
	// OnChange is called when the network has changed the socket. It may be nil.
	OnChange func()

	host      *Host
	backlog   []*Socket
	datagrams []Datagram
	stream
}

// NewSocket returns a socket without an address.
func (h *Host) NewSocket(isUDP bool) *Socket {
	return &Socket{host: h, IsUDP: isUDP, Local: netip.AddrPortFrom(netip.IPv4Unspecified(), 0)}
}

func (s *Socket) changed() {
	if s.OnChange != nil {
		s.OnChange()
	}
}

// Pending returns the number of connections, datagrams and errors that wait for the program.
func (s *Socket) Pending() int {
	if s.IsUDP && s.Err != 0 {
		return len(s.datagrams) + 1
	}
	return len(s.backlog) + len(s.datagrams)
}

// TakeErr returns s.Err, and clears it.
func (s *Socket) TakeErr() (err syscall.Errno) {
	err, s.Err = s.Err, 0
	return err
}

// Bind gives the socket its address. For the port 0 it chooses a free port.
func (s *Socket) Bind(a netip.AddrPort) error {
	h := s.host
	switch {
	case s.Local.Port() != 0:
		return syscall.EINVAL
	case !a.Addr().IsUnspecified() && !h.isOwn(a.Addr()):
		return syscall.EADDRNOTAVAIL
	case a.Port() == 0:
		port, ok := h.freePort()
		if !ok {
			return syscall.EADDRINUSE
		}
		a = netip.AddrPortFrom(a.Addr(), port)
	case s.hasRival(a):
		return syscall.EADDRINUSE
	}
	s.Local, h.sockets = a, append(h.sockets, s)
	return nil
}

// hasRival reports whether another socket keeps s from having an address.
func (s *Socket) hasRival(a netip.AddrPort) bool {
	return slices.ContainsFunc(s.host.sockets, func(o *Socket) bool {
		isShared := s.SharesPort && o.SharesPort || s.ReusesAddr && o.ReusesAddr && o.State != Listening
		return o != s && o.IsUDP == s.IsUDP && !isShared &&
			(o.isAt(a) || a.Addr().IsUnspecified() && o.Local.Port() == a.Port())
	})
}

// isAt reports whether the socket receives what is sent to an address of its host.
func (s *Socket) isAt(a netip.AddrPort) bool {
	return s.Local == a || s.Local.Port() == a.Port() && s.Local.Addr().IsUnspecified()
}

func (h *Host) freePort() (uint16, bool) {
	for range lastPort - firstPort {
		if h.lastPort++; h.lastPort < firstPort || h.lastPort > lastPort {
			h.lastPort = firstPort
		}
		isUser := func(s *Socket) bool { return s.Local.Port() == h.lastPort }
		if !slices.ContainsFunc(h.sockets, isUser) {
			return h.lastPort, true
		}
	}
	return 0, false
}

func loopback() netip.Addr { return netip.AddrFrom4([4]byte{127, 0, 0, 1}) }

// route returns the addresses from which and to which the socket sends, if a program names to. It
// binds the socket if necessary.
func (s *Socket) route(to netip.AddrPort) (from, _ netip.AddrPort, err error) {
	h := s.host
	if to.Addr().IsUnspecified() {
		to = netip.AddrPortFrom(loopback(), to.Port())
	}
	if !h.isOwn(to.Addr()) && !h.subnet.Contains(to.Addr()) {
		h.Refused[to.Addr()] = true
		return from, to, syscall.ENETUNREACH
	}
	if s.Local.Port() == 0 {
		err = s.Bind(s.Local)
	}
	switch source := s.Local.Addr(); {
	case source.IsLoopback() && !h.isOwn(to.Addr()):
		return from, to, syscall.EINVAL
	case !source.IsUnspecified():
		return s.Local, to, err
	case to.Addr().IsLoopback():
		return netip.AddrPortFrom(loopback(), s.Local.Port()), to, err
	}
	return netip.AddrPortFrom(h.addr, s.Local.Port()), to, err
}

// Connect sets the remote address. A TCP socket is then Connecting.
func (s *Socket) Connect(to netip.AddrPort) error {
	from, to, err := s.route(to)
	if err != nil {
		return err
	}
	s.Local, s.Remote, s.State = from, to, Connected
	if !s.IsUDP {
		s.State = Connecting
		s.dial()
	}
	return nil
}

// Close closes the socket. A connection still delivers what was written.
func (s *Socket) Close() {
	if s.OnChange = nil; s.IsUDP || s.State != Connected || len(s.inbox) > 0 {
		s.Abort()
		return
	}
	s.CloseWrite()
	s.isOrphan = true
	s.unbind()
}

func (s *Socket) unbind() {
	s.host.sockets = slices.DeleteFunc(s.host.sockets, func(o *Socket) bool { return o == s })
}
