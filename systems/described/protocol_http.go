package described

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut/httpclient"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
	"github.com/raftcheck/raftcheck/systems/described/internal/transport"
)

// httpProtocol is the [protocol] HTTP/1.1.
type httpProtocol struct{}

func (httpProtocol) newSender(b *requestBackend, _ tmpl.Node, endpoint transport.Endpoint) sender {
	return httpSender{transport.NewHTTP(endpoint), b.spec.Headers}
}

func (httpProtocol) isBadRequest(status int) bool {
	return status/100 == 3 || status/100 == 2 || slices.Contains([]int{http.StatusBadRequest,
		http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound, http.StatusMethodNotAllowed,
		http.StatusUnsupportedMediaType}, status)
}

type httpSender struct {
	*transport.HTTP
	commonHeaders sysfile.Headers
}

func (c httpSender) send(
	ctx context.Context, r outgoingRequest,
) (transport.Response, string, error) {
	data := any(r.data) // one copy for all templates
	path, pathErr := r.Path.Render(data)
	body, bodyErr := r.Body.Render(data)
	headers, headersErr := c.commonHeaders.Render(r.Headers, data)
	if err := errors.Join(pathErr, bodyErr, headersErr); err != nil {
		return transport.Response{}, "", renderError(err)
	}
	method, path := cmp.Or(r.Method, http.MethodGet), cmp.Or(r.redirectPath, path)
	resp, err := c.Do(ctx, httpclient.Request{
		Method: method, Path: path, Type: r.Type, Headers: headers, Body: []byte(body),
	})
	return resp, strings.TrimSpace(method + " " + path + " " + body), err
}
