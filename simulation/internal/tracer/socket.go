//go:build linux && amd64

package tracer

import (
	"errors"
	"hash/crc32"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/simulation/internal/network"
)

// plugSize is enough to make the end of a pair not writable; see [socketBuffer].
const plugSize = socketBuffer/2 + 1

// socket joins a [pair] to a socket of the network. The data of a TCP connection passes through the
// pair. Two properties of Unix sockets give the program the rest of TCP:
//
//  1. If an end is closed with unread data, the other gets ECONNRESET. So the tracer always leaves
//     the last byte of a connection unread, and can reset it at any time.
//  2. An end is not writable while much of its data is unread. So the tracer writes a plug through
//     the program's end, and reads it when the connection is established.
type socket struct {
	*network.Socket
	*pair
	isIPv6  bool
	options map[option][]byte
	// plug is the size of the plug, or 0.
	plug int
	// isConnectPending says that no connect has returned the success of the connection yet.
	isConnectPending bool
	// isShut says that the program has written its last byte, and hasSentEOF that it knows of the
	// peer's.
	isShut, hasSentEOF bool
	// isCongested says that the program's end takes no more data, and isBehind that it has written
	// more than the network takes.
	isCongested, isBehind bool
}

// createSocket makes the thread's call return a descriptor for s.
func (t *thread) createSocket(s *socket, flags uint64) result {
	if s.pair = t.createPair(flags, s); s.pair == nil {
		s.Abort()
		return made
	}
	if !s.IsUDP {
		must(send(t.file(int(t.Regs.Rax)), []byte{0}))
	}
	s.OnChange = s.update
	s.update()
	return made
}

// suppliesData implements [emulated].
func (s *socket) suppliesData() bool { return s.IsUDP }

// onEvents implements [emulated].
func (s *socket) onEvents(events uint32) {
	if events&unix.EPOLLHUP != 0 {
		s.close(events&unix.EPOLLERR != 0)
		return
	}
	s.isShut, s.isBehind = s.isShut || events&unix.EPOLLRDHUP != 0, true
	s.update()
}

// close ends a socket that the program has closed, or that both sides have shut down.
func (s *socket) close(hasUnreadData bool) {
	const onOffset, secondsOffset = 0, 4 // in a struct linger
	if s.carriesData() {
		s.pull(len(s.tracer.buffer))
	}
	linger := s.options[option{unix.SOL_SOCKET, unix.SO_LINGER}]
	s.OnChange = nil
	if hasUnreadData || intAt(linger, onOffset) != 0 && intAt(linger, secondsOffset) == 0 {
		s.Abort()
	} else {
		s.Close()
	}
	s.Err = 0
	s.tracer.readSome(s.end)
	// After two shutdowns the program may still read, and ask about the socket.
	if s.closeEnd(); !s.hasSentEOF {
		s.release()
	}
}

func (s *socket) carriesData() bool { return !s.IsUDP && s.State == network.Connected }

// update brings the pair in line with the network.
func (s *socket) update() {
	switch {
	case s.end == noFile:
	case s.IsUDP || s.State == network.Listening:
		s.announce(s.Pending())
	case s.State == network.Connected:
		if s.plug > 0 {
			must(unix.Read(s.end, s.tracer.buffer[:s.plug]))
			s.plug = 0
		}
		if s.push(); s.isBehind {
			s.pull(s.Room())
		}
	case s.State == network.Closed:
		if s.push(); s.hasSentEOF { // a read then gives no error
			s.tracer.readSome(s.end)
		}
		s.closeEnd()
	}
}

// push gives the program what has arrived.
func (s *socket) push() {
	if data := s.Peek(); len(data) > 0 {
		n, err := send(s.end, data)
		if err != nil && !errors.Is(err, unix.EAGAIN) {
			return // the program has closed its end, and an event is on its way
		}
		s.Consume(max(n, 0))
	}
	if isCongested := len(s.Peek()) > 0; isCongested && !s.isCongested {
		s.tracer.poller.change(s.watch, pairEvents|unix.EPOLLOUT)
	} else if !isCongested && s.isCongested {
		s.tracer.poller.change(s.watch, pairEvents)
	}
	if s.isCongested = len(s.Peek()) > 0; s.EOF && !s.isCongested && !s.hasSentEOF {
		s.hasSentEOF = true
		check(unix.Shutdown(s.end, unix.SHUT_WR))
	}
}

// pull gives the network up to limit bytes of what the program has written.
func (s *socket) pull(limit int) {
	buffer := s.tracer.buffer[:min(1+limit, len(s.tracer.buffer))]
	seen := peek(s.end, buffer)
	if len(seen) > 1 { // the first byte was left unread the last time
		s.tracer.mix(uint64(crc32.ChecksumIEEE(seen[1:])))
		s.Write(seen[1:])
		must(unix.Read(s.end, seen[1:]))
	}
	if s.isBehind = len(seen) == len(buffer); s.isShut && !s.isBehind {
		s.CloseWrite()
	}
}

// transfer serves a read or a write, unless the kernel can do so through the pair.
func (s *socket) transfer(t *thread, tr transfer) (_ result, isDone bool) {
	switch {
	case s.IsUDP:
		return t.transferDatagram(s, tr), true
	case s.State == network.Listening, s.State == network.Fresh && !tr.isWrite:
		return failure(unix.ENOTCONN), true
	case s.State == network.Fresh:
		return failure(unix.EPIPE), true
	case s.State == network.Connecting && tr.isWrite:
		return t.awaitFile(unix.POLLOUT, tr.flags), true
	case s.State == network.Closed && s.Err != 0 && s.Err != unix.ECONNRESET && s.plug > 0:
		return failure(s.takeErr(t)), true
	}
	return 0, false
}

// takeErr returns the pending error of the socket, and clears it in the pair too.
func (s *socket) takeErr(t *thread) unix.Errno {
	file, err := t.file(t.intArg(0)), s.TakeErr()
	if s.IsUDP {
		s.withdraw(file, s.Pending())
		return err
	}
	// The pair has no error if a read has reported it already.
	if must(unix.GetsockoptInt(file, unix.SOL_SOCKET, unix.SO_ERROR)) == 0 {
		return 0
	}
	return err
}
