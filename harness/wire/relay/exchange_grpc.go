package relay

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"strings"
	"sync"

	"github.com/raftcheck/raftcheck/harness/wire"
)

const (
	// http2Preface is the start of every HTTP/2 connection.
	http2Preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
	// maxCalls bounds the concurrent calls of a connection.
	maxCalls = 10_000
)

// relayGRPC acts as an HTTP/2 proxy: it serves the node's connection, and makes each call again on
// the connection to the peer. It cannot simply drop or reorder frames, because all calls share
// header compression and flow control. It uses an [http.ClientConn], which never retries a call.
func (x *exchange) relayGRPC(ctx context.Context, node io.Reader) {
	defer x.abort()
	var h2 http.Protocols
	h2.SetUnencryptedHTTP2(true)
	transport := &http.Transport{Protocols: &h2, DisableCompression: true,
		DialContext: func(context.Context, string, string) (net.Conn, error) {
			return coupledConn{x.peer, x.peer, x.abort}, nil
		}}
	peer, err := transport.NewClientConn(ctx, "http", x.to.String())
	if err != nil {
		return
	}
	defer peer.Close()
	server := &http.Server{Protocols: &h2, HTTP2: &http.HTTP2Config{MaxConcurrentStreams: maxCalls},
		ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelError),
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			c := call{x, peer, w, r, x.toleranceOf(r.URL.Path)}
			if isGRPC(r.Header) {
				c.forward(ctx)
			} else {
				c.passThrough()
			}
		})}
	_ = server.Serve(&singleListener{coupledConn{x.node, node, x.abort}, ctx.Done(), false})
}

func isGRPC(h http.Header) bool {
	kind := h.Get("Content-Type")
	return kind == "application/grpc" || strings.HasPrefix(kind, "application/grpc+") ||
		strings.HasPrefix(kind, "application/grpc;")
}

// call is a request of the node over HTTP/2. Its headers and its first message count as the
// request, and likewise for the response. Further messages form a stream.
type call struct {
	*exchange
	client    *http.ClientConn
	w         http.ResponseWriter
	r         *http.Request
	tolerance tolerance
}

// forward relays a gRPC call. connCtx is the context of the connection.
func (c call) forward(connCtx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	defer c.r.Body.Close()
	ctx, cancel := context.WithCancel(connCtx)
	defer cancel()

	deliv := c.chooseDelivery(requests, c.tolerance)
	header := c.request(connCtx, nil) // c.r must not be used after the call
	in := readStream(ctx, &running, c.r.Body, func(message []byte) {
		c.scheduleDuplicate(connCtx, deliv, func(ctx context.Context) bool {
			return c.sendDuplicate(ctx, header, message)
		})
	})
	if !c.waitUntilDue(ctx, deliv) {
		c.fail("")
		return
	}
	if c.r.Context().Err() == nil {
		defer context.AfterFunc(c.r.Context(), cancel)()
	} else { // deliver a delayed request even if the caller has given up
		var stop context.CancelFunc
		ctx, stop = context.WithTimeout(ctx, orphanTimeout)
		defer stop()
	}
	body, out := io.Pipe()
	defer body.Close()
	running.Go(func() { _ = out.CloseWithError(c.forwardStream(ctx, in, out)) })
	res, err := c.roundTrip(c.request(ctx, body))
	if err != nil {
		c.fail("")
		return
	}
	defer res.Body.Close()
	switch {
	case !isGRPC(res.Header):
		c.passResponse(res)
	case !c.waitUntilDue(ctx, c.chooseDelivery(responses, tolerance{})):
		c.fail("")
	case !c.writeHeader(res):
	case c.forwardStream(ctx, readStream(ctx, &running, res.Body, nil), flusher{c.w}) != nil:
		c.fail(http.TrailerPrefix)
	default:
		c.writeTrailer(res)
	}
}

// passThrough relays a request that is not gRPC, without faults.
func (c call) passThrough() {
	c.count(func(n *wire.MessageCount) { n.Unsplit++ })
	req := c.request(c.r.Context(), c.r.Body)
	req.Trailer = c.r.Trailer
	if req.ContentLength == 0 {
		req.Body = nil
	}
	res, err := c.roundTrip(req)
	if err != nil {
		panic(http.ErrAbortHandler) // the only way to reset a stream
	}
	defer res.Body.Close()
	c.passResponse(res)
}

func (c call) passResponse(res *http.Response) {
	c.writeHeader(res)
	if _, err := io.Copy(flusher{c.w}, res.Body); err != nil {
		panic(http.ErrAbortHandler)
	}
	c.writeTrailer(res)
}

// request returns the node's request with another body, ready to be sent to the peer.
func (c call) request(ctx context.Context, body io.ReadCloser) *http.Request {
	req := c.r.Clone(ctx)
	req.URL.Scheme, req.URL.Host, req.RequestURI, req.Body = "http", c.to.String(), "", body
	if _, ok := req.Header["User-Agent"]; !ok {
		req.Header["User-Agent"] = nil // or net/http adds its own
	}
	return req
}

// roundTrip sends a request. If the connection to the peer accepts no more calls, roundTrip aborts
// the exchange, so that the node connects again.
func (c call) roundTrip(req *http.Request) (*http.Response, error) {
	res, err := c.client.RoundTrip(req)
	if err != nil && req.Context().Err() == nil && c.client.Available() == 0 {
		c.abort()
	}
	return res, err
}

// sendDuplicate repeats a call whose request has one message, and reports whether the peer
// responded.
func (c call) sendDuplicate(ctx context.Context, header *http.Request, message []byte) bool {
	req := header.Clone(ctx)
	req.Body = io.NopCloser(bytes.NewReader(message))
	res, err := c.client.RoundTrip(req)
	if err != nil {
		return false
	}
	defer res.Body.Close()
	_, _ = io.Copy(io.Discard, res.Body) // closing earlier would cancel the call
	return true
}

// writeHeader forwards the headers of a response, and reports whether more follows. If the headers
// have the status of the call, they must end the stream, so they are not flushed.
func (c call) writeHeader(res *http.Response) bool {
	h := c.w.Header()
	h["Date"], h["Content-Length"], h["Content-Type"] = nil, nil, nil // or net/http adds them
	maps.Copy(h, res.Header)
	c.w.WriteHeader(res.StatusCode)
	if res.Header.Get("Grpc-Status") != "" {
		return false
	}
	_ = http.NewResponseController(c.w).Flush()
	return true
}

func (c call) writeTrailer(res *http.Response) {
	for name, values := range res.Trailer {
		c.w.Header()[http.TrailerPrefix+name] = values
	}
}

// fail ends the call with the status UNAVAILABLE, which gRPC also gives for a broken connection.
// prefix is [http.TrailerPrefix] if the headers have been sent.
func (c call) fail(prefix string) {
	h := c.w.Header()
	h.Set("Content-Type", "application/grpc")
	h[prefix+"Grpc-Status"] = []string{"14"}
	h[prefix+"Grpc-Message"] = []string{"raftcheck: a message of this call was lost"}
}

// stream is the messages of one direction of a call.
type stream struct {
	messages chan []byte
	err      error // why the stream broke; valid when messages is closed
}

// readStream reads the gRPC messages of body in a goroutine that it adds to running. If body ends
// after exactly one message, as in a unary call, it passes that message to onUnary, which may be
// nil.
func readStream(
	ctx context.Context, running *sync.WaitGroup, body io.Reader, onUnary func([]byte),
) *stream {
	s := &stream{messages: make(chan []byte, 16)}
	// A gRPC message starts with a flag byte and a 4-byte length.
	in := frameReader{wire.Framing{HeaderSize: 5, LengthAt: 1, LengthSize: 4, BigEndian: true},
		bufio.NewReader(body)}
	running.Go(func() {
		defer close(s.messages)
		var message []byte
		for n := 0; s.err == nil; n++ {
			if _, err := in.r.Peek(1); errors.Is(err, io.EOF) {
				if n == 1 && onUnary != nil {
					onUnary(message)
				}
				return
			}
			if message, s.err = in.next(); s.err != nil {
				return
			}
			select {
			case s.messages <- message:
			case <-ctx.Done():
				s.err = ctx.Err()
			}
		}
	})
	return s
}

// forwardStream forwards the messages of a stream. It returns nil only if the stream ended
// normally.
func (c call) forwardStream(ctx context.Context, in *stream, out io.Writer) error {
	first, ok := <-in.messages
	if !ok {
		return in.err
	}
	if _, err := out.Write(first); err != nil {
		return err
	}
	t := c.tolerance
	// Within a stream, a duplicate arrives out of order, so it needs both permissions.
	t.duplicates = t.duplicates && t.reordering
	if err := c.relay.forward(c.to.Addr(), t, in.messages, out, ctx.Done()); err != nil {
		return err
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return in.err
}

// flusher sends each write at once.
type flusher struct{ w http.ResponseWriter }

func (f flusher) Write(b []byte) (int, error) {
	n, err := f.w.Write(b)
	if err != nil {
		return n, err
	}
	return n, http.NewResponseController(f.w).Flush()
}

// coupledConn is a connection that reads from r, and whose Close ends the whole exchange.
type coupledConn struct {
	net.Conn
	r     io.Reader
	abort func()
}

func (c coupledConn) Read(b []byte) (int, error) { return c.r.Read(b) }

func (c coupledConn) Close() error {
	c.abort()
	return nil
}

// singleListener accepts one connection, and fails when done is closed.
type singleListener struct {
	conn     net.Conn
	done     <-chan struct{}
	accepted bool
}

func (l *singleListener) Accept() (net.Conn, error) {
	if l.accepted {
		<-l.done
		return nil, net.ErrClosed
	}
	l.accepted = true
	return l.conn, nil
}

func (l *singleListener) Close() error   { return nil }
func (l *singleListener) Addr() net.Addr { return l.conn.LocalAddr() }
