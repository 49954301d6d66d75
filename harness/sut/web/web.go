// Package web is an HTTP client for the authors of adapters. It keeps the rules of
// [sut.System.Dial]: it talks to one node only, does not follow redirects, and never sends a write
// twice.
package web

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/netip"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/httpbody"
	"github.com/raftcheck/raftcheck/harness/sut/httpclient"
)

// Client talks to one node, with one request at a time.
type Client struct {
	base   string
	client *httpclient.Client
}

// New returns a client for the server at addr. The first request connects.
func New(addr netip.AddrPort) *Client {
	return &Client{base: "http://" + addr.String(), client: &httpclient.Client{RetryReads: true}}
}

// Request is a request. Path begins with a slash; Type is the content type of Body. Writes must not
// use GET or HEAD: the client repeats such requests if an idle connection turns out to be dead.
type Request struct {
	Method, Path, Type string
	Headers            map[string]string // by name; nil for none
	Body               []byte
}

// Do sends a request and returns the response, whatever its status. The error is definite if the
// node could not be reached; after any other error the request may have been processed. A
// compressed response is decoded.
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
	req, err := httpclient.NewRequest(ctx, c.base, httpclient.Request(r))
	if err != nil {
		return nil, sut.Failed(fmt.Errorf("%s %s: %w", r.Method, r.Path, err))
	}
	resp, err := c.client.Do(req)
	return resp, httpclient.StandardError(req, err)
}

// Close closes the connection.
func (c *Client) Close() error {
	c.client.Close()
	return nil
}
