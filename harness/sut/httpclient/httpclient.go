// Package httpclient is the HTTP client of all adapters. It never sends a write twice, and it
// follows no redirects. It manages [http.ClientConn] values itself, because an [http.Transport]
// repeats some requests on a new connection: the write could then happen twice, or count as failed
// because only the second attempt could not connect.
package httpclient

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/httpbody"
)

// DialTimeout is shorter than the timeout of any operation, so that a node that does not accept a
// connection gives a definite error.
const DialTimeout = 500 * time.Millisecond

// Client sends requests, and keeps their connections open for later requests. The zero value speaks
// HTTP/1.1 without TLS. Its methods may be called concurrently.
type Client struct {
	// Dial opens a connection, including the TLS handshake for an https URL. If Dial is nil, the
	// client uses TCP with [DialTimeout].
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// HTTP2 selects HTTP/2 instead of HTTP/1.1.
	HTTP2 bool
	// RetryReads repeats a GET or HEAD request if an idle connection turns out to be dead. It must
	// not be set if such a request can be a write.
	RetryReads bool

	mu     sync.Mutex                    // guards the fields below
	idle   map[string][]*http.ClientConn // by address
	closed bool                          // no request has started since the last Close
}

// Request is a request. Path begins with a slash; Type is the content type of Body.
type Request struct {
	Method, Path, Type string
	Headers            map[string]string
	Body               []byte
}

// NewRequest builds r for the server at base, such as "http://10.0.0.1:80".
func NewRequest(ctx context.Context, base string, r Request) (*http.Request, error) {
	req, err := http.NewRequestWithContext(ctx, r.Method, base+r.Path, bytes.NewReader(r.Body))
	if err != nil {
		return nil, err
	}
	httpbody.DisableCompression(req)
	if r.Type != "" {
		req.Header.Set("Content-Type", r.Type)
	}
	for name, value := range r.Headers {
		req.Header.Set(name, value)
		if strings.EqualFold(name, "Host") {
			req.Host = value // net/http ignores the Host header
		}
	}
	return req, nil
}

// Do sends a request and returns the response, whatever its status. The caller must close the body.
// The error is definite (see [sut.Definite]) if the client could not connect. After any other
// error, the request may have been processed.
func (c *Client) Do(req *http.Request) (*http.Response, error) {
	conn := c.takeIdle(req.URL.Host)
	if conn != nil {
		resp, err := c.roundTrip(conn, req)
		if err == nil || !c.mayRetry(req) {
			return resp, err
		}
	}
	conn, err := c.connect(req)
	if err != nil {
		return nil, sut.Failed(err)
	}
	return c.roundTrip(conn, req)
}

// StandardError formats an error of [Client.Do] as an [http.Client] would. The wording matters
// because reports quote these errors, and users' known-issue files match on that text. A failure to
// connect stays definite, unless the context of the request has ended.
func StandardError(req *http.Request, err error) error {
	switch cause := context.Cause(req.Context()); {
	case err == nil, sut.Definite(err) && cause == nil:
		return err
	case sut.Definite(err):
		err = cause
	case strings.HasPrefix(err.Error(), "net/http: Transport failed to read from server"):
		err = cmp.Or(errors.Unwrap(err), err)
	}
	op := req.Method[:1] + strings.ToLower(req.Method[1:])
	return &url.Error{Op: op, URL: req.URL.String(), Err: err}
}

// Close closes the idle connections, and each busy connection when its request ends. The next
// request connects again.
func (c *Client) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, conns := range c.idle {
		for _, conn := range conns {
			_ = conn.Close()
		}
	}
	c.idle, c.closed = nil, true
}

func (c *Client) mayRetry(req *http.Request) bool {
	return c.RetryReads && (req.Method == http.MethodGet || req.Method == http.MethodHead) &&
		req.ContentLength == 0 && req.Context().Err() == nil
}

func (c *Client) connect(req *http.Request) (*http.ClientConn, error) {
	protocols := new(http.Protocols)
	protocols.SetHTTP1(!c.HTTP2)
	protocols.SetHTTP2(c.HTTP2)
	protocols.SetUnencryptedHTTP2(c.HTTP2)
	t := &http.Transport{
		DialContext: c.Dial, DialTLSContext: c.Dial, Protocols: protocols, DisableCompression: true,
	}
	if c.Dial == nil {
		t.DialContext = (&net.Dialer{Timeout: DialTimeout}).DialContext
	}
	return t.NewClientConn(req.Context(), req.URL.Scheme, req.URL.Host)
}

// roundTrip sends req on conn. The connection becomes idle when the response body is closed.
func (c *Client) roundTrip(conn *http.ClientConn, req *http.Request) (*http.Response, error) {
	release := sync.OnceFunc(func() { c.putIdle(req.URL.Host, conn) })
	if err := context.Cause(req.Context()); err != nil {
		release()
		return nil, err
	}
	resp, err := conn.RoundTrip(req)
	switch {
	case err != nil:
		_ = conn.Close()
		return nil, err
	case resp.Body == http.NoBody: // package httpbody compares the body with this value
		release()
	default:
		resp.Body = body{resp.Body, release}
	}
	return resp, nil
}

// takeIdle returns a connection to address that can take a request, or nil.
func (c *Client) takeIdle(address string) *http.ClientConn {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = false
	for n := len(c.idle[address]); n > 0; n-- {
		conn := c.idle[address][n-1]
		c.idle[address] = c.idle[address][:n-1]
		if conn.Err() == nil && conn.Available() > 0 {
			return conn
		}
		_ = conn.Close()
	}
	return nil
}

func (c *Client) putIdle(address string, conn *http.ClientConn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		_ = conn.Close()
		return
	}
	if c.idle == nil {
		c.idle = map[string][]*http.ClientConn{}
	}
	c.idle[address] = append(c.idle[address], conn)
}

// body is a response body that releases its connection when it is closed.
type body struct {
	io.ReadCloser
	release func()
}

func (b body) Close() error {
	defer b.release()
	return b.ReadCloser.Close()
}
