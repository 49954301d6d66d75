// Package web is an HTTP client for the authors of adapters. It keeps the rules of
// [sut.System.Dial]: it talks to one node only, does not follow redirects, and never sends a write
// twice.
package web

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/internal/httpbody"
)

// dialTimeout is shorter than any operation may take, so that a node which does not even accept a
// connection gives a definite error.
const dialTimeout = 500 * time.Millisecond

// Client talks to one node, with one request at a time.
type Client struct {
	base   string
	client *http.Client
}

// New returns a client for the server at addr. The first request connects.
func New(addr netip.AddrPort) *Client {
	transport := &http.Transport{
		DialContext:         (&net.Dialer{Timeout: dialTimeout}).DialContext,
		MaxIdleConnsPerHost: 1,
		DisableCompression:  true,
	}
	return &Client{
		base: "http://" + addr.String(),
		client: &http.Client{
			Transport:     transport,
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
	}
}

// Request is a request. Path begins with a slash; Type is the content type of Body. Writes must not
// use GET or HEAD: net/http sends such requests again if an idle connection turns out to be dead.
type Request struct {
	Method, Path, Type string
	Headers            map[string]string // by name; nil for none
	Body               []byte
}

// Do sends a request and returns the answer, whatever its status. The error is definite if the node
// could not be reached; after any other error the request may have been processed. A compressed
// answer is decoded.
func (c *Client) Do(ctx context.Context, r Request) (status int, body []byte, err error) {
	resp, err := c.send(ctx, r)
	if err != nil {
		return 0, nil, err
	}
	defer resp.Body.Close()
	if body, err = httpbody.Read(resp); err != nil {
		return 0, nil, err
	}
	return resp.StatusCode, body, nil
}

// Stream is like [Client.Do], but returns the body as a stream. The caller must close it.
func (c *Client) Stream(ctx context.Context, r Request) (int, io.ReadCloser, error) {
	resp, err := c.send(ctx, r)
	if err != nil {
		return 0, nil, err
	}
	content, err := httpbody.Stream(resp)
	if err != nil {
		_ = resp.Body.Close()
		return 0, nil, err
	}
	return resp.StatusCode, content, nil
}

func (c *Client) send(ctx context.Context, r Request) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, r.Method, c.base+r.Path, bytes.NewReader(r.Body))
	if err != nil {
		return nil, sut.Failed(fmt.Errorf("%s %s: %w", r.Method, r.Path, err))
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
	sendOnce(req)
	resp, err := c.client.Do(req)
	if err != nil {
		if dial, ok := errors.AsType[*net.OpError](err); ok && dial.Op == "dial" {
			return nil, sut.Failed(dial)
		}
		return nil, err
	}
	return resp, nil
}

// sendOnce keeps net/http from sending a write a second time. If that attempt could not connect,
// the write would count as failed.
func sendOnce(req *http.Request) {
	req.GetBody = nil
	// A request without a body is repeated if it has one of these headers, in this spelling.
	for _, name := range []string{"Idempotency-Key", "X-Idempotency-Key"} {
		if values, ok := req.Header[name]; ok {
			delete(req.Header, name)
			req.Header[strings.ToLower(name)] = values
		}
	}
}

// Close closes the connection.
func (c *Client) Close() error {
	c.client.CloseIdleConnections()
	return nil
}
