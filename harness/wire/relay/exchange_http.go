package relay

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/wire"
)

// maxPipelined bounds the requests of a connection that wait for their responses.
const maxPipelined = 1024

// relayHTTP forwards HTTP/1.1 requests and responses byte for byte. Once it meets data that it
// cannot parse as a whole message, it passes the rest of that direction through without faults.
func (x *exchange) relayHTTP(ctx context.Context, node io.Reader) {
	pending := make(chan *http.Request, maxPipelined)
	var responding sync.WaitGroup
	responding.Go(func() {
		in := newSplitter(x.peer, x.peer)
		x.forwardResponses(ctx, in, pending)
		passThrough(x.node, in.rest(), x.abort)
	})
	in := newSplitter(x.node, node)
	x.forwardRequests(ctx, in, pending)
	passThrough(x.peer, in.rest(), x.abort)
	responding.Wait()
}

// forwardRequests forwards whole requests. It also sends each to pending, because parsing a
// response requires its request.
func (x *exchange) forwardRequests(
	ctx context.Context, in *splitter, pending chan<- *http.Request,
) {
	for in.more() {
		if (frameReader{r: in.r}).isTLS() {
			x.count(func(c *wire.MessageCount) { c.Secret++ })
			return
		}
		var req *http.Request
		data, err := in.next(func(r *bufio.Reader) (err error) {
			req, err = readRequest(r)
			return err
		})
		if err != nil || len(pending) == cap(pending) {
			in.unread(data)
			x.count(func(c *wire.MessageCount) { c.Unsplit++ })
			return
		}
		deliv := x.chooseDelivery(requests, x.toleranceOf(req.URL.Path))
		x.scheduleDuplicate(ctx, deliv, func(ctx context.Context) bool {
			return x.sendDuplicate(ctx, req, data)
		})
		pending <- req
		if !x.deliver(ctx, deliv, x.peer, data) {
			return
		}
	}
}

// forwardResponses forwards whole responses to the requests in pending.
func (x *exchange) forwardResponses(
	ctx context.Context, in *splitter, pending <-chan *http.Request,
) {
	for in.more() && len(pending) > 0 {
		data, err := in.next(func(r *bufio.Reader) error { return readResponse(r, <-pending) })
		if err != nil {
			x.count(func(c *wire.MessageCount) { c.Unsplit++ })
			return
		}
		// Responses are never duplicated: HTTP allows only one per request.
		if !x.deliver(ctx, x.chooseDelivery(responses, tolerance{}), x.node, data) {
			return
		}
	}
}

// deliver writes a message when it is due. If the message is lost or cannot be written, deliver
// resets the connection, since HTTP/1.1 cannot skip a message, and returns false.
func (x *exchange) deliver(ctx context.Context, deliv delivery, to net.Conn, data []byte) bool {
	if x.waitUntilDue(ctx, deliv) {
		if _, err := to.Write(data); err == nil {
			return true
		}
	}
	x.abort()
	return false
}

// sendDuplicate sends a request on a connection of its own, and reports whether the peer responded.
func (x *exchange) sendDuplicate(ctx context.Context, req *http.Request, data []byte) bool {
	conn, err := x.dial(ctx)
	if err != nil {
		return false
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if _, err := conn.Write(data); err != nil {
		return false
	}
	return readResponse(bufio.NewReader(io.LimitReader(conn, maxHTTPMessage)), req) == nil
}

// errUnsplit means that a connection does not continue with a whole message of HTTP/1.1.
var errUnsplit = errors.New("not a whole HTTP/1.1 message")

// readRequest reads a request and discards its body.
func readRequest(r *bufio.Reader) (*http.Request, error) {
	req, err := http.ReadRequest(r)
	if err != nil {
		return nil, err
	}
	if req.ProtoMajor != 1 || req.Method == http.MethodConnect ||
		req.Header.Get("Upgrade") != "" || req.Header.Get("Expect") != "" {
		return nil, errUnsplit
	}
	_, err = io.Copy(io.Discard, req.Body)
	return req, err
}

// readResponse reads and discards the final response to req.
func readResponse(r *bufio.Reader, req *http.Request) error {
	res, err := http.ReadResponse(r, req) //nolint:bodyclose // Close would read an endless body
	if err != nil {
		return err
	}
	if res.StatusCode < http.StatusOK {
		return errUnsplit
	}
	_, err = io.Copy(io.Discard, res.Body)
	return err
}

// maxHTTPMessage is the size of the largest request or response that is held back, in bytes.
const maxHTTPMessage = 4 << 20

// splitter cuts one direction of a connection into messages, and keeps their exact bytes.
type splitter struct {
	conn net.Conn      // for deadlines
	from io.Reader     // the bytes of conn
	r    *bufio.Reader // buffers [splitter.Read], for parsers
	kept []byte        // read, but not yet returned by next
	err  error         // the first read error other than io.EOF
}

func newSplitter(conn net.Conn, from io.Reader) *splitter {
	s := &splitter{conn: conn, from: from}
	s.r = bufio.NewReader(s)
	return s
}

// Read reads from the connection and keeps the bytes.
func (s *splitter) Read(b []byte) (int, error) {
	if len(s.kept) > maxHTTPMessage {
		s.err = errUnsplit
		return 0, s.err
	}
	n, err := s.from.Read(b)
	s.kept = append(s.kept, b[:n]...)
	if s.err == nil && !errors.Is(err, io.EOF) {
		s.err = err
	}
	return n, err
}

// more waits for the first byte of a message, and reports whether there is such a byte.
func (s *splitter) more() bool {
	_, err := s.r.Peek(1)
	return err == nil
}

// next returns the bytes that parse consumes within [splitTimeout]. After an error only rest may be
// called.
func (s *splitter) next(parse func(*bufio.Reader) error) ([]byte, error) {
	_ = s.conn.SetReadDeadline(time.Now().Add(splitTimeout))
	err := errors.Join(parse(s.r), s.err)
	_ = s.conn.SetReadDeadline(time.Time{})
	if err != nil {
		return nil, err
	}
	n := len(s.kept) - s.r.Buffered()
	data := s.kept[:n:n]
	s.kept = s.kept[n:]
	return data, nil
}

// unread gives back the latest message. Afterwards only rest may be called.
func (s *splitter) unread(data []byte) { s.kept = append(data, s.kept...) }

// rest returns all bytes that next has not returned, up to the end of the connection.
func (s *splitter) rest() io.Reader {
	from := s.from
	if s.err != nil && !errors.Is(s.err, errUnsplit) && !errors.Is(s.err, os.ErrDeadlineExceeded) {
		from = brokenReader{s.err} // a socket reports a reset only once, and then a regular end
	}
	return io.MultiReader(bytes.NewReader(s.kept), from)
}

// brokenReader fails every read.
type brokenReader struct{ err error }

func (b brokenReader) Read([]byte) (int, error) { return 0, b.err }
