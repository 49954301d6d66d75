package described

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/observe/api/paging"
	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// maxPages bounds the pages of a list. An optional argument may make the pages tiny, and the read
// is also sent without it, so with one the limit is maxPagesWithOption.
const maxPages, maxPagesWithOption = 2000, 50

// readList returns the list that begins with the successful response to a read.
func (c *client) readList(
	ctx context.Context, spec *sysfile.APIRequest, r api.Request, call apiCall, first apiResponse,
) paging.List {
	reader := paging.Reader{First: call.asSent(first.sent), Next: spec.NextPage, MaxPages: maxPages}
	switch {
	case !spec.MayHavePages():
		return paging.List{Body: first.body}
	case !api.WantsAllPages(ctx):
		reader.MaxPages = 1
	case spec.HasOptionalArgument(r.Args):
		reader.MaxPages = maxPagesWithOption
	}
	if deadline, ok := ctx.Deadline(); ok { // the operation must not time out
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(deadline)*9/10)
		defer cancel()
	}
	ctx = exchange.WithObserver(ctx, nil) // the history shows the first page as the request
	reader.Fetch = func(request paging.Request) (paging.Page, error) {
		resp, err := c.callAPI(ctx, call.replacedBy(request))
		if resp.refused || sut.Definite(err) {
			err = errors.Join(paging.ErrRefused, err)
		}
		return paging.Page{Body: resp.body, Headers: resp.headers}, err
	}
	return reader.Read(paging.Page{Body: first.body, Headers: first.headers})
}

// asSent returns the path and the body of a call, given [apiResponse.sent].
func (call apiCall) asSent(sent string) (r paging.Request) {
	_, r.Body, _ = strings.Cut(sent, " ") // after the method
	if call.request.Path.Template != nil {
		r.Path, r.Body, _ = strings.Cut(r.Body, " ")
		r.IsForm = strings.HasPrefix(call.request.Type, "application/x-www-form-urlencoded")
	}
	return r
}

// replacedBy returns the call with the path and the body of another request.
func (call apiCall) replacedBy(r paging.Request) apiCall {
	op := *call.request
	if r.Path != "" {
		op.Path = op.Path.WithSource(tmpl.Literal(r.Path))
	}
	op.Body = op.Body.WithSource(tmpl.Literal(r.Body))
	call.request, call.json = &op, json.RawMessage(r.Body)
	return call
}

// responseToRead returns a successful response to a read, with its pages and with the headers that
// are state.
func (c *client) responseToRead(
	ctx context.Context, spec *sysfile.APIRequest, r api.Request, call apiCall, first apiResponse,
) api.Response {
	list, rules := c.readList(ctx, spec, r, call, first), c.spec.API.RulesOf(spec).For(first.status)
	resp := api.Response{Status: first.status, Body: rules.Normalize(list.Body), Unread: list.Unread}
	switch {
	case list.Unread == "":
		resp.Body = api.WithHeaders(resp.Body,
			rules.StateHeaders(first.headers, spec.ResponseHeaders, list.HasPages))
	case len(rules.Unordered) > 0 && api.WantsAllPages(ctx): // any elements may have come first
		resp.Body, resp.Digest = nil, api.Unread
	}
	return resp
}
