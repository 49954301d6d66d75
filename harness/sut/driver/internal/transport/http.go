package transport

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"net/http"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/internal/httpbody"
)

// HTTP is a client of an HTTP server. It uses an [http.ClientConn] directly, because an
// [http.Transport] repeats some requests on a new connection.
type HTTP struct {
	to    Endpoint
	http2 bool
	conn  *http.ClientConn // nil before the first request and after an error
}

// NewHTTP returns a client that speaks HTTP/1.1. The first request connects.
func NewHTTP(to Endpoint) *HTTP { return &HTTP{to: to} }

// Request is an HTTP request. Path begins with a slash; Type is the content type of Body.
type Request struct {
	Method, Path, Type string
	Headers            map[string]string
	Body               []byte
}

// Do sends a request and returns the answer, whatever its status.
func (c *HTTP) Do(ctx context.Context, r Request) (Answer, error) {
	req, err := c.newRequest(ctx, r)
	if err != nil {
		return Answer{}, sut.Failed(fmt.Errorf("%s %s: %w", r.Method, r.Path, err))
	}
	if err := c.connect(ctx); err != nil {
		return Answer{}, sut.Failed(err)
	}
	a, err := c.roundTrip(req)
	if err != nil {
		c.Close()
		return Answer{}, fmt.Errorf("%s %s: %w", r.Method, req.URL, err)
	}
	return a, nil
}

// Close closes the connection. The next request connects again.
func (c *HTTP) Close() {
	if c.conn != nil {
		_ = c.conn.Close()
		c.conn = nil
	}
}

func (c *HTTP) scheme() string {
	if c.to.CA != nil {
		return "https"
	}
	return "http"
}

func (c *HTTP) newRequest(ctx context.Context, r Request) (*http.Request, error) {
	url := c.scheme() + "://" + c.to.Addr.String() + r.Path
	req, err := http.NewRequestWithContext(ctx, r.Method, url, bytes.NewReader(r.Body))
	if err != nil {
		return nil, err
	}
	httpbody.AskForPlain(req)
	if r.Type != "" {
		req.Header.Set("Content-Type", r.Type)
	}
	for name, value := range r.Headers {
		if req.Header.Set(name, value); strings.EqualFold(name, "Host") {
			req.Host = value // net/http ignores the header Host
		}
	}
	return req, nil
}

// connect opens a connection, unless the current connection can take another request.
func (c *HTTP) connect(ctx context.Context) (err error) {
	if c.conn != nil && c.conn.Err() == nil && c.conn.Available() > 0 {
		return nil
	}
	c.Close()
	protocols, offer := new(http.Protocols), "http/1.1"
	protocols.SetHTTP1(!c.http2)
	if c.http2 {
		protocols.SetHTTP2(true)
		protocols.SetUnencryptedHTTP2(true)
		offer = "h2"
	}
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) { return c.to.dial(ctx, offer) }
	t := &http.Transport{
		DialContext: dial, DialTLSContext: dial, Protocols: protocols, DisableCompression: true,
	}
	c.conn, err = t.NewClientConn(ctx, c.scheme(), c.to.Addr.String())
	return err
}

func (c *HTTP) roundTrip(req *http.Request) (Answer, error) {
	resp, err := c.conn.RoundTrip(req)
	if err != nil {
		return Answer{}, err
	}
	defer resp.Body.Close()
	body, err := httpbody.Read(resp)
	if err != nil {
		return Answer{}, err
	}
	a := Answer{Status: resp.StatusCode, Headers: map[string]string{}, Body: body, JSON: body,
		EndsAtClose: httpbody.EndsAtClose(resp)}
	for _, all := range []http.Header{resp.Header, resp.Trailer} {
		for name, values := range all {
			if len(values) > 0 { // a trailer may be announced and not sent
				a.Headers[strings.ToLower(name)] = values[0]
			}
		}
	}
	return a, nil
}
