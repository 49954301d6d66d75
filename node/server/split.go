package server

import (
	"bufio"
	"net"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/node/wire"
)

// splitter tells the two protocols on the client port apart by the first bytes of a connection. It
// is the listener of the HTTP server; it serves binary protocol connections itself.
type splitter struct {
	net.Listener
	pipe  func(net.Conn, *bufio.Reader)
	http  chan net.Conn
	ended chan struct{}
	once  sync.Once

	wg    sync.WaitGroup
	mu    sync.Mutex            // guards conns
	conns map[net.Conn]struct{} // open and not known to be HTTP; nil when closed
}

// firstByteTimeout is how long a connection may stay silent at first.
const firstByteTimeout = time.Minute

func newSplitter(ln net.Listener, pipe func(net.Conn, *bufio.Reader)) *splitter {
	return &splitter{Listener: ln, pipe: pipe, http: make(chan net.Conn), ended: make(chan struct{}),
		conns: map[net.Conn]struct{}{}}
}

// Accept returns the next connection that speaks HTTP.
func (s *splitter) Accept() (net.Conn, error) {
	select {
	case c := <-s.http:
		return c, nil
	case <-s.ended:
		return nil, net.ErrClosed
	}
}

func (s *splitter) run() {
	for {
		conn, err := s.Listener.Accept()
		if err != nil {
			select {
			case <-s.ended:
				return
			case <-time.After(5 * time.Millisecond): // out of file descriptors, most likely
				continue
			}
		}
		if s.track(conn) {
			s.wg.Go(func() { s.sort(conn) })
		}
	}
}

// Close closes the listener, but not the binary protocol connections.
func (s *splitter) Close() error {
	s.once.Do(func() { close(s.ended) })
	return s.Listener.Close()
}

// closePipes closes the binary protocol connections and waits for them.
func (s *splitter) closePipes() {
	s.mu.Lock()
	for conn := range s.conns {
		_ = conn.Close()
	}
	s.conns = nil
	s.mu.Unlock()
	s.wg.Wait()
}

func (s *splitter) track(conn net.Conn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.conns == nil {
		_ = conn.Close()
		return false
	}
	s.conns[conn] = struct{}{}
	return true
}

func (s *splitter) untrack(conn net.Conn) {
	s.mu.Lock()
	delete(s.conns, conn)
	s.mu.Unlock()
}

func (s *splitter) sort(conn net.Conn) {
	defer s.untrack(conn)
	r := bufio.NewReaderSize(conn, 32<<10)
	_ = conn.SetReadDeadline(time.Now().Add(firstByteTimeout))
	first, err := r.Peek(1)
	if err == nil && first[0] == wire.Magic[0] {
		first, err = r.Peek(len(wire.Magic))
	}
	if err != nil {
		_ = conn.Close()
		return
	}
	_ = conn.SetReadDeadline(time.Time{})
	if string(first) == wire.Magic {
		_, _ = r.Discard(len(wire.Magic))
		s.pipe(conn, r)
		_ = conn.Close()
		return
	}
	s.untrack(conn)
	select {
	case s.http <- &sniffed{conn, r}:
	case <-s.ended:
		_ = conn.Close()
	}
}

// sniffed is a connection whose first bytes have already been read.
type sniffed struct {
	net.Conn
	r *bufio.Reader
}

func (s *sniffed) Read(p []byte) (int, error) {
	if s.r != nil {
		if s.r.Buffered() > 0 {
			return s.r.Read(p)
		}
		s.r = nil // release the buffer
	}
	return s.Conn.Read(p)
}
