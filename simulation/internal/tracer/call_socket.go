//go:build linux && amd64

package tracer

import (
	"cmp"
	"encoding/binary"
	"hash/crc32"
	"maps"
	"net/netip"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/simulation/internal/network"
	"github.com/raftcheck/raftcheck/simulation/internal/tracee"
)

func (t *thread) socketCall() (result, bool) {
	var serve func(*thread, *socket) result
	switch t.number {
	case unix.SYS_SOCKET:
		return t.newSocket(), true
	case unix.SYS_SOCKETPAIR:
		return t.makeDescriptors(t.args[3]), true
	case unix.SYS_BIND:
		serve = (*thread).bind
	case unix.SYS_LISTEN:
		serve = func(_ *thread, s *socket) result { return resultOf(0, s.Listen()) }
	case unix.SYS_ACCEPT, unix.SYS_ACCEPT4:
		serve = (*thread).accept
	case unix.SYS_CONNECT:
		serve = (*thread).connect
	case unix.SYS_SHUTDOWN:
		serve = (*thread).shutdown
	case unix.SYS_GETSOCKNAME, unix.SYS_GETPEERNAME:
		serve = (*thread).getName
	case unix.SYS_GETSOCKOPT:
		serve = (*thread).getOption
	case unix.SYS_SETSOCKOPT:
		serve = (*thread).setOption
	default:
		return 0, false
	}
	if s, ok := t.emulated(t.intArg(0)).(*socket); ok {
		return serve(t, s), true
	}
	if t.number == unix.SYS_ACCEPT || t.number == unix.SYS_ACCEPT4 {
		return t.acceptLocally(), true
	}
	return passed, true
}

func (t *thread) newSocket() result {
	const typeMask = 0xf
	family, kind, protocol := t.intArg(0), t.intArg(1)&typeMask, t.intArg(2)
	switch {
	case family == unix.AF_UNIX:
		return t.makeDescriptor()
	case family == unix.AF_NETLINK && protocol == unix.NETLINK_ROUTE:
		return passed // the kernel responds within the request
	case family != unix.AF_INET && family != unix.AF_INET6:
		return failure(unix.EAFNOSUPPORT)
	case kind == unix.SOCK_STREAM && (protocol == 0 || protocol == unix.IPPROTO_TCP),
		kind == unix.SOCK_DGRAM && (protocol == 0 || protocol == unix.IPPROTO_UDP):
		return t.createSocket(&socket{Socket: t.host.NewSocket(kind == unix.SOCK_DGRAM),
			isIPv6: family == unix.AF_INET6, options: map[option][]byte{}}, t.args[1])
	case kind == unix.SOCK_RAW:
		return failure(unix.EPERM)
	}
	return failure(unix.EPROTONOSUPPORT)
}

// loadAddr reads a socket address. The machines have no IPv6 addresses, but an IPv6 socket can use
// IPv4.
func (t *thread) loadAddr(s *socket, addr, size uint64) (netip.AddrPort, error) {
	const portOffset, ipv4Offset, ipv6Offset = 2, 4, 8
	family, want := uint16(unix.AF_INET), uint32(unix.SizeofSockaddrInet4)
	if s.isIPv6 {
		family, want = unix.AF_INET6, ipv6Offset+16
	}
	if uint32(size) < want {
		return netip.AddrPort{}, unix.EINVAL
	}
	b := tracee.LoadAll[byte](&t.Thread, addr, int(want))
	if binary.NativeEndian.Uint16(b) != family {
		return netip.AddrPort{}, unix.EAFNOSUPPORT
	}
	ip := netip.AddrFrom4([4]byte(b[ipv4Offset:]))
	if s.isIPv6 {
		if ip = netip.AddrFrom16([16]byte(b[ipv6Offset:])).Unmap(); ip.IsUnspecified() {
			ip = netip.IPv4Unspecified()
		}
	}
	if !ip.Is4() {
		return netip.AddrPort{}, unix.EADDRNOTAVAIL
	}
	return netip.AddrPortFrom(ip, binary.BigEndian.Uint16(b[portOffset:])), nil
}

// storeAddr writes a socket address, and its size.
func (t *thread) storeAddr(s *socket, a netip.AddrPort, addr, sizeAddr uint64) {
	port := binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, a.Port()))
	b := tracee.Bytes([]unix.RawSockaddrInet4{{Family: unix.AF_INET, Port: port,
		Addr: a.Addr().As4()}})
	if s.isIPv6 {
		raw := unix.RawSockaddrInet6{Family: unix.AF_INET6, Port: port}
		if !a.Addr().IsUnspecified() {
			raw.Addr = a.Addr().As16()
		}
		b = tracee.Bytes([]unix.RawSockaddrInet6{raw})
	}
	if addr != 0 {
		t.Write(addr, b[:min(len(b), int(tracee.Load[uint32](&t.Thread, sizeAddr)))])
		tracee.Store(&t.Thread, sizeAddr, uint32(len(b)))
	}
}

func (t *thread) bind(s *socket) result {
	a, err := t.loadAddr(s, t.args[1], t.args[2])
	if err != nil {
		return resultOf(0, err)
	}
	if s.isIPv6 && s.isSet(unix.IPPROTO_IPV6, unix.IPV6_V6ONLY) {
		if !a.Addr().IsUnspecified() {
			return failure(unix.EINVAL)
		}
		// Nothing can reach it, so it gets a host of its own, where it takes no port from IPv4.
		s.Socket = network.New(t.world, t.cfg.Subnet).AddHost(t.name, t.host.Addr()).NewSocket(s.IsUDP)
	}
	if t.machine == t.main.machine && s.Visit(a.Addr()) { // see sandbox.OpRedirect
		a = netip.AddrPortFrom(netip.IPv4Unspecified(), a.Port()) // that machine may move
	}
	return resultOf(0, s.Bind(a))
}

func (t *thread) accept(listener *socket) result {
	if listener.State != network.Listening {
		return failure(unix.EINVAL)
	}
	c := listener.Accept()
	if c == nil {
		return t.awaitFile(unix.POLLIN, 0)
	}
	listener.withdraw(t.file(t.intArg(0)), listener.Pending())
	s := &socket{Socket: c, isIPv6: listener.isIPv6, options: maps.Clone(listener.options)}
	t.storeAddr(s, c.Remote, t.args[1], t.args[2])
	if t.number == unix.SYS_ACCEPT {
		return t.createSocket(s, 0)
	}
	return t.createSocket(s, t.args[3])
}

// acceptLocally accepts a connection on a Unix socket.
func (t *thread) acceptLocally() result {
	fds := []unix.PollFd{{Fd: int32(t.intArg(0)), Events: unix.POLLIN | unix.POLLOUT}}
	if t.pollFiles(fds); fds[0].Revents == 0 {
		return t.awaitFile(unix.POLLIN, 0)
	}
	return t.makeDescriptor()
}

func (t *thread) connect(s *socket) result {
	file, isRepeated := t.file(t.intArg(0)), !s.IsUDP && s.State != network.Fresh
	switch {
	case s.IsUDP && tracee.Load[uint16](&t.Thread, t.args[1]) == unix.AF_UNSPEC:
		s.State = network.Fresh
		return 0
	case !isRepeated:
		to, err := t.loadAddr(s, t.args[1], t.args[2])
		if err == nil {
			err = s.Connect(to)
		}
		if err != nil || s.IsUDP {
			return resultOf(0, err)
		}
		s.plug, s.isConnectPending = must(send(file, t.buffer[:plugSize])), true
	case s.State == network.Closed:
		return failure(cmp.Or(s.takeErr(t), unix.ECONNABORTED))
	case s.State == network.Connected && s.isConnectPending:
		s.isConnectPending = false
		return 0
	case s.State != network.Connecting:
		return failure(unix.EISCONN)
	}
	switch res := t.awaitFile(unix.POLLOUT, 0); {
	case res != failure(unix.EAGAIN):
		return res
	case isRepeated && !t.hasBlocked:
		return failure(unix.EALREADY)
	}
	return failure(unix.EINPROGRESS)
}

func (t *thread) shutdown(s *socket) result {
	if s.State == network.Fresh || s.end == noFile {
		return failure(unix.ENOTCONN)
	}
	if s.isConnectPending = false; s.carriesData() && t.intArg(1) == unix.SHUT_RD {
		s.EOF = true // unlike a Unix socket, it must go on taking data
		s.push()
		return 0
	}
	return passed
}

func (t *thread) getName(s *socket) result {
	a := s.Local
	if t.number == unix.SYS_GETPEERNAME {
		if a = s.Remote; s.State != network.Connected || s.end == noFile {
			return failure(unix.ENOTCONN)
		}
	}
	t.storeAddr(s, a, t.args[1], t.args[2])
	return 0
}

// transferDatagram serves a read or a write of UDP.
func (t *thread) transferDatagram(s *socket, tr transfer) (res result) {
	switch {
	case s.Err != 0:
		return failure(s.takeErr(t))
	case tr.isWrite:
		res = t.sendDatagram(s, tr)
	default:
		res = t.receiveDatagram(s, tr)
	}
	if res >= 0 && t.isMultiple() {
		tracee.Store(&t.Thread, tr.message+unix.SizeofMsghdr, uint32(res))
		return 1
	}
	return res
}

func (t *thread) sendDatagram(s *socket, tr transfer) result {
	to, data := s.Remote, slices.Clone(t.gather(tr, 0))
	var err error
	if tr.name != 0 {
		to, err = t.loadAddr(s, tr.name, tr.nameSize)
	} else if s.State != network.Connected {
		err = unix.EDESTADDRREQ
	}
	if err == nil {
		t.mix(uint64(crc32.ChecksumIEEE(data)))
		err = s.SendTo(to, data)
	}
	return resultOf(len(data), err)
}

func (t *thread) receiveDatagram(s *socket, tr transfer) result {
	d, ok := s.PeekDatagram()
	switch {
	case tr.flags&unix.MSG_ERRQUEUE != 0:
		return failure(unix.EAGAIN)
	case !ok && s.end == noFile: // after a shutdown
		return 0
	case !ok:
		return t.awaitFile(unix.POLLIN, tr.flags)
	}
	if tr.flags&unix.MSG_PEEK == 0 {
		s.DropDatagram()
		s.withdraw(t.file(t.intArg(0)), s.Pending())
	}
	n, flags := t.scatter(tr, d.Data), int32(0)
	if n < len(d.Data) {
		flags = unix.MSG_TRUNC
	}
	t.storeAddr(s, d.From, tr.name, tr.nameSize)
	if tr.message != 0 {
		var h messageHeader
		tracee.Store(&t.Thread, tr.message+uint64(unsafe.Offsetof(h.controlSize)), uint64(0))
		tracee.Store(&t.Thread, tr.message+uint64(unsafe.Offsetof(h.flags)), flags)
	}
	if tr.flags&unix.MSG_TRUNC != 0 {
		return result(len(d.Data))
	}
	return result(n)
}
