package transport

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/httpbody"
	"github.com/raftcheck/raftcheck/harness/sut/httpclient"
)

// HTTP is a client of an HTTP server. It repeats no request, since a system file may use GET for a
// write.
type HTTP struct {
	base   string
	client *httpclient.Client
}

// NewHTTP returns a client that speaks HTTP/1.1. The first request connects.
func NewHTTP(to Endpoint) *HTTP { return newHTTP(to, "http/1.1") }

// newHTTP returns a client for a protocol, named as in the TLS handshake.
func newHTTP(to Endpoint, protocol string) *HTTP {
	base := url.URL{Scheme: "http", Host: to.Addr}
	if to.TLS {
		base.Scheme = "https"
	}
	return &HTTP{base: base.String(), client: &httpclient.Client{
		HTTP2: protocol == "h2",
		Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return to.dial(ctx, protocol)
		},
	}}
}

// Do sends a request and returns the response, whatever its status.
func (c *HTTP) Do(ctx context.Context, r httpclient.Request) (Response, error) {
	return c.do(ctx, r, func(*http.Response) {})
}

// do is like [HTTP.Do], and calls beforeBody before it reads the body of the response.
func (c *HTTP) do(
	ctx context.Context, r httpclient.Request, beforeBody func(*http.Response),
) (Response, error) {
	req, err := httpclient.NewRequest(ctx, c.base, r)
	if err != nil {
		return Response{}, sut.Failed(fmt.Errorf("%s %s: %w", r.Method, r.Path, err))
	}
	result, err := c.roundTrip(req, beforeBody)
	if err == nil || sut.Definite(err) {
		return result, err
	}
	c.Close()
	return Response{}, fmt.Errorf("%s %s: %w", r.Method, req.URL, err)
}

// Close closes the connection. The next request connects again.
func (c *HTTP) Close() { c.client.Close() }

func (c *HTTP) roundTrip(req *http.Request, beforeBody func(*http.Response)) (Response, error) {
	resp, err := c.client.Do(req)
	if err != nil {
		return Response{}, err
	}
	defer resp.Body.Close()
	beforeBody(resp)
	body, err := httpbody.Read(resp)
	if err != nil {
		return Response{}, err
	}
	result := Response{Status: resp.StatusCode, Headers: map[string]string{}, Body: body, JSON: body,
		EndsAtClose: httpbody.EndsAtClose(resp)}
	for _, all := range []http.Header{resp.Header, resp.Trailer} {
		for name, values := range all {
			if len(values) > 0 { // a trailer may be announced and not sent
				result.Headers[strings.ToLower(name)] = values[0]
			}
		}
	}
	if links := resp.Header.Values("Link"); len(links) > 1 {
		result.Headers["link"] = strings.Join(links, ", ")
	}
	return result, nil
}
