package network

import (
	"net/netip"
	"slices"
	"syscall"
	"time"
)

// This is TCP as programs see it. Data travels in numbered segments, which are acknowledged, so
// cuts and slow links act as on a real connection. Unlike a real sender, this one is told of each
// loss. It needs no estimate of the round trip, and never repeats a segment that is only late.
const (
	segmentBytes = 16 << 10
	// window is the number of segments that may be unacknowledged.
	window = 32
	// bufferBytes bounds the data that waits at each end.
	bufferBytes = 256 << 10
	// A lost packet is repeated after firstRetry. The time doubles up to lastRetry, which is the
	// setting of the other runtimes. Later segments reveal a loss sooner, after fastRetry.
	fastRetry, firstRetry, lastRetry = 5 * time.Millisecond, 200 * time.Millisecond, time.Second
	// connectTimeout is the time after which Linux gives up a connection attempt.
	connectTimeout = 127 * time.Second
)

// stream is the state of a connection at one end.
type stream struct {
	// EOF says that nothing will follow what [Socket.Peek] returns.
	EOF bool

	peer *Socket
	// target is where its packets go: to the remote address, unless they are redirected.
	target netip.AddrPort
	// isOrphan says that the program has closed the socket.
	isOrphan bool

	outbox       []byte
	sent, acked  int // numbers of segments
	isShut       bool
	hasSentClose bool

	inbox    []byte
	received int             // the number of segments that have arrived in order
	early    map[int]segment // those that have overtaken another
	told     int             // the value of received in the latest acknowledgement
}

// segment is a part of a stream. The first from a client is the end of the handshake.
type segment struct {
	data   []byte
	isLast bool
	// listener takes the connection; it is nil except in that first segment.
	listener *Socket
}

// insist sends a packet again after each loss, as long as isWanted says so. A loss that mayBeFast
// is noticed after [fastRetry], and otherwise after [firstRetry].
func (h *Host) insist(p packet, isWanted, mayBeFast func() bool) {
	var pause time.Duration
	p.lose = func() {
		if pause = min(max(2*pause, firstRetry), lastRetry); pause == firstRetry && mayBeFast() {
			pause = fastRetry
		}
		mayBeFast = never
		h.world.After(pause, func() {
			if isWanted() {
				h.send(p)
			}
		})
	}
	h.send(p)
}

func never() bool { return false }

// Listen lets the socket accept connections.
func (s *Socket) Listen() (err error) {
	switch {
	case s.IsUDP:
		return syscall.EOPNOTSUPP
	case s.State != Fresh && s.State != Listening:
		return syscall.EINVAL
	case s.Local.Port() == 0:
		err = s.Bind(s.Local)
	case s.State == Fresh && s.hasRival(s.Local):
		return syscall.EADDRINUSE
	}
	if err == nil {
		s.State = Listening
	}
	return err
}

// Accept returns the next connection, or nil.
func (s *Socket) Accept() (c *Socket) {
	if len(s.backlog) > 0 {
		c, s.backlog = s.backlog[0], s.backlog[1:]
	}
	return c
}

// dial makes the handshake.
func (s *Socket) dial() {
	if s.target = s.Remote; s.host.redirection.covers(s) {
		s.target = netip.AddrPortFrom(loopback(), s.host.redirection.ListenerPort)
	}
	isWanted := func() bool { return s.State == Connecting }
	timeout := s.host.world.After(connectTimeout, func() {
		if isWanted() {
			s.fail(syscall.ETIMEDOUT)
		}
	})
	s.host.insist(packet{to: s.target.Addr(), isData: true, arrive: func(h *Host) {
		listener := h.listenerAt(s.target)
		h.insist(packet{to: s.Local.Addr(), arrive: func(*Host) {
			if timeout.Stop(); isWanted() && listener == nil {
				s.fail(syscall.ECONNREFUSED)
			} else if isWanted() {
				s.establish(listener)
			}
		}}, isWanted, never)
	}}, isWanted, never)
}

// listenerAt returns a socket that listens at an address of the host, or nil.
func (h *Host) listenerAt(a netip.AddrPort) *Socket {
	all := slices.DeleteFunc(h.Sockets(),
		func(s *Socket) bool { return s.State != Listening || !s.isAt(a) })
	if len(all) == 0 {
		return nil
	}
	return all[h.world.Stream("listeners "+h.name).IntN(len(all))]
}

// establish connects a client to a new socket, which listener gets when the handshake ends.
func (s *Socket) establish(listener *Socket) {
	s.State = Connected
	s.peer = &Socket{host: listener.host, State: Connected, Local: s.target, Remote: s.Local,
		SharesPort: listener.SharesPort, ReusesAddr: listener.ReusesAddr, IsGuest: listener.IsGuest,
		UserTimeout: listener.UserTimeout, stream: stream{peer: s, target: s.Local}}
	s.host.Opened[s.Remote.Addr()]++
	s.sendSegment(segment{listener: listener})
	s.changed()
}

// Room returns the number of bytes that should be written at most.
func (s *Socket) Room() int { return max(bufferBytes-len(s.outbox), 0) }

// Write sends data on a connection. It does not keep the slice.
func (s *Socket) Write(data []byte) {
	s.outbox = append(s.outbox, data...)
	s.flush()
}

// CloseWrite ends the stream after the data that was written.
func (s *Socket) CloseWrite() {
	s.isShut = true
	s.flush()
}

// flush sends as much as the window allows.
func (s *Socket) flush() {
	for s.State == Connected && s.sent-s.acked < window && !s.hasSentClose {
		n := min(len(s.outbox), segmentBytes)
		if n == 0 && !s.isShut {
			return
		}
		s.hasSentClose = n == 0
		s.sendSegment(segment{data: s.outbox[:n:n], isLast: n == 0})
		s.outbox = s.outbox[n:]
	}
}

func (s *Socket) sendSegment(seg segment) {
	n := s.sent
	s.sent++
	if s.UserTimeout > 0 {
		s.host.world.After(s.UserTimeout, func() {
			if s.State == Connected && s.acked <= n {
				s.Abort()
			}
		})
	}
	s.host.insist(packet{to: s.target.Addr(), size: len(seg.data), isData: len(seg.data) > 0,
		arrive: func(*Host) { s.peer.receive(n, seg) },
	}, func() bool { return s.State == Connected }, func() bool { return s.sent > n+1 })
}

// receive takes the nth segment of the peer.
func (s *Socket) receive(n int, seg segment) {
	if n > s.received {
		if s.early == nil {
			s.early = map[int]segment{}
		}
		s.early[n] = seg
	}
	if n != s.received {
		return
	}
	for ok := true; ok && s.State == Connected; seg, ok = s.early[s.received] {
		delete(s.early, s.received)
		s.received++
		switch l := seg.listener; {
		case l != nil && l.State != Listening, s.isOrphan && len(seg.data) > 0:
			s.Abort()
		case l != nil:
			s.host.sockets, l.backlog = append(s.host.sockets, s), append(l.backlog, s)
			s.host.Opened[s.Remote.Addr()]++
			l.changed()
		default:
			s.inbox, s.EOF = append(s.inbox, seg.data...), seg.isLast
		}
	}
	s.changed()
	s.acknowledge()
}

// acknowledge tells the peer what has arrived, unless too much of it is unread.
func (s *Socket) acknowledge() {
	if s.State != Connected || s.told == s.received || len(s.inbox) > bufferBytes {
		return
	}
	n, sender := s.received, s.peer
	s.told = n
	s.host.insist(packet{to: s.target.Addr(), arrive: func(*Host) {
		wasFull := sender.Room() == 0
		sender.acked = max(sender.acked, n)
		if sender.flush(); wasFull {
			sender.changed()
		}
	}}, func() bool { return s.told == n && sender.State == Connected }, never)
}

// Peek returns the data that has arrived, and was not consumed.
func (s *Socket) Peek() []byte { return s.inbox }

// Consume removes the first n bytes of that data.
func (s *Socket) Consume(n int) {
	s.inbox = s.inbox[n:]
	s.acknowledge()
}

// Abort closes the socket at once, and resets its connections. The reset is repeated until it
// arrives, which stands in for the keepalive probes with which a real peer would find out.
func (s *Socket) Abort() {
	if peer := s.peer; s.State == Connected && peer != nil {
		isWanted := func() bool { return peer.State == Connected }
		s.host.insist(packet{to: s.target.Addr(), arrive: func(*Host) {
			if isWanted() {
				peer.fail(syscall.ECONNRESET)
			}
		}}, isWanted, never)
	}
	for c := s.Accept(); c != nil; c = s.Accept() {
		c.Abort()
	}
	s.fail(syscall.ECONNABORTED)
}

// fail closes the socket without a word to its peer. What has arrived can still be read.
func (s *Socket) fail(err syscall.Errno) {
	s.State, s.Err, s.outbox = Closed, err, nil
	s.unbind()
	s.changed()
}

// Reset aborts the TCP connections with some addresses, and returns how many each had.
func (h *Host) Reset(peers []netip.Addr) map[netip.Addr]int {
	counts := map[netip.Addr]int{}
	for _, s := range h.Sockets() {
		if !s.IsUDP && s.State == Connected && slices.Contains(peers, s.Remote.Addr()) {
			counts[s.Remote.Addr()]++
			s.Abort()
		}
	}
	return counts
}
