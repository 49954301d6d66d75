package described

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/httpbody"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/systems/described/internal/program"
	"github.com/raftcheck/raftcheck/systems/described/internal/sqlclient"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

var errAPIUnsafe = errors.New("the store's own requests could change any data in a running cluster")

// apiCall is a request of the section "api" with its arguments.
type apiCall struct {
	request  *sysfile.OpSpec
	json     json.RawMessage // the value for a client program
	readOnly bool
}

// apiResponse is the response to an [apiCall], before it is normalized.
type apiResponse struct {
	sent    string
	http    *api.HTTP // nil unless sent is the only HTTP request
	status  int
	refused bool
	body    []byte
	headers map[string]string // by their names in lower case
	// accepted is the first response if this one was polled, and otherwise nil.
	accepted *apiResponse
}

// capture returns the IDs that a value under "capture" selects.
func (r *apiResponse) capture(from api.Path) (ids []json.RawMessage) {
	name, isHeader := from.Header()
	id := r.headers[name]
	if name == "location" {
		id = lastSegment(id)
	}
	if !isHeader {
		ids = api.Capture(r.body, from)
	} else if id != "" {
		ids = []json.RawMessage{api.Quote(id)}
	}
	if ids == nil && r.accepted != nil {
		return r.accepted.capture(from)
	}
	return ids
}

// lastSegment returns the last segment of the path of a URL, unescaped, or "" if it has none.
func lastSegment(location string) string {
	u, err := url.Parse(location)
	if err != nil {
		return ""
	}
	path := strings.TrimRight(u.EscapedPath(), "/")
	segment, _ := url.PathUnescape(path[strings.LastIndex(path, "/")+1:]) // its escapes are valid
	return segment
}

// maxSentText bounds the text of a request in the history.
const maxSentText = 2000

// SendRequest implements [api.Sender].
func (c *client) SendRequest(ctx context.Context, r api.Request) (api.Result, error) {
	if !c.Offers(sut.AbleAll(api.Workload)) {
		return api.Result{}, sut.Failed(fmt.Errorf("the workload %s: %w", api.Workload,
			errors.ErrUnsupported))
	}
	section := c.spec.API
	spec, isRead := section.Request(r.Name)
	if spec == nil {
		return api.Result{}, sut.Failed(sut.Own(fmt.Errorf("the file has no request %q", r.Name)))
	}
	call := apiCall{readOnly: isRead}
	call.request, call.json = section.Fill(spec, r.Args)
	resp, err := c.callAPI(ctx, call)
	result := api.Result{Request: r, Sent: phrase.Truncate(resp.sent, maxSentText),
		Captured: map[string][]json.RawMessage{}}
	if result.Sent == resp.sent && resp.http != nil {
		result.HTTP = resp.http
		result.HTTP.Arguments = spec.HeaderArguments(r.Args)
	}
	if isRead && errors.Is(err, httpbody.ErrTooLarge) { // the limit is ours, so this is no error
		result.Digest = api.Unread
		return result, nil
	}
	if err != nil {
		return result, err
	}
	var stated *api.Stated
	if !resp.refused && resp.status/100 != 3 { // promises speak of one page, which a 3xx lacks
		stated = spec.Stated(ctx, r.Args, resp.body)
	}
	if isRead && !resp.refused {
		result.Response = c.responseToRead(ctx, spec, r, call, resp)
	} else {
		result.Response = api.Response{Status: resp.status, Refused: resp.refused,
			Body: section.RulesOf(spec).For(resp.status).Normalize(resp.body)}
	}
	result.Response = result.Limit(api.MaxCheckpointBody)
	result.Stated = stated
	for pool, path := range spec.Capture {
		if ids := resp.capture(path); ids != nil && !resp.refused {
			result.Captured[pool] = ids
		}
	}
	return result, nil
}

func (c *requestCaller) callAPI(ctx context.Context, call apiCall) (r apiResponse, _ error) {
	ctx = withLastRequest(ctx, &r.sent)
	resp, meaning, err := c.do(ctx, call.request, tmpl.RequestData{ReadOnly: call.readOnly})
	c.recordLeaderHint(resp, err)
	r.status, r.refused, r.body = resp.Status, meaning == sysfile.MeansRefused, resp.document
	r.headers = resp.Headers
	if first := resp.accepted; first != nil {
		r.accepted = &apiResponse{body: first.document, headers: first.Headers}
	}
	if op := call.request; op.Protocol() == sysfile.HTTP && len(op.Before) == 0 {
		headers := slices.AppendSeq(slices.Collect(maps.Keys(c.spec.Headers)), maps.Keys(op.Headers))
		r.http = &api.HTTP{Port: c.spec.PortFor(op, c.nodeData.Node), Type: op.Type,
			TLS: c.spec.TLS != nil && !op.Plaintext, Headers: collect.Distinct(headers)}
		r.http.SkipVerify = r.http.TLS && c.spec.AcceptsAnyCertificate()
		if resp.accepted != nil {
			r.http.Polled, r.http.Until = resp.polledPath, op.Polling.Until.Source()
		}
	}
	return r, err
}

func (c *programCaller) callAPI(ctx context.Context, call apiCall) (apiResponse, error) {
	name := call.request.From.Key
	value, err := c.Do(ctx, api.Workload, name, "", call.json)
	r := apiResponse{sent: strings.TrimSpace(name + " " + string(call.json)), body: value}
	if code, isRefusal := program.RefusalCode(err); isRefusal {
		r.status, r.refused, r.body = code, true, []byte(err.Error())
		return r, nil
	}
	return r, err
}

// sqlWithAPI is the connection of a SQL system whose file has the section "api".
type sqlWithAPI struct {
	*sqlclient.Client
	statements *client
}

// SendRequest implements [api.Sender].
func (c sqlWithAPI) SendRequest(ctx context.Context, r api.Request) (api.Result, error) {
	return c.statements.SendRequest(ctx, r)
}

// Close implements [sut.Conn].
func (c sqlWithAPI) Close() error { return errors.Join(c.Client.Close(), c.statements.Close()) }
