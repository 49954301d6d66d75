package described

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
	"github.com/raftcheck/raftcheck/systems/described/internal/transport"
)

// destination is where a request goes.
type destination struct {
	node tmpl.Node
	path string // replaces the path of an HTTP request, unless it is empty
}

// response is the response to one request.
type response struct {
	tmpl.ResponseData
	from     tmpl.Node       // the node that responded
	document []byte          // the whole response, as JSON if it has that form
	isError  bool            // gRPC or RESP marks the response as an error
	isLogin  bool            // messages must not quote the body; see [response.shownBody]
	valueErr error           // why no value can be taken from the response, or nil
	request  *sysfile.OpSpec // the request that was answered; nil if there was no response
	// accepted is the response with status 202 after which polledPath was polled, or nil.
	accepted   *response
	polledPath string
}

// isBrokenJSON reports whether a successful HTTP response claims to be JSON, but is not.
func (resp response) isBrokenJSON() bool {
	return resp.Status/100 == 2 && resp.Body != "" &&
		strings.HasPrefix(resp.Headers["content-type"], "application/json") &&
		!json.Valid([]byte(resp.Body))
}

// classifiedResponse is the response to one request, with the meaning that the file's rules give
// it.
type classifiedResponse struct {
	response
	rule    sysfile.Rule // the rule that matched, if any
	meaning sysfile.Meaning
	kept    map[string]string // the values that the key "keep" extracts from an ok response
	err     error
	// conditionErr is set if a rule's condition could not be evaluated, even if a later rule matched.
	conditionErr error
}

// sendAndClassify sends one request, classifies its response, and tells the observer of ctx.
func (c *requestConn) sendAndClassify(
	ctx context.Context, name string, r *sysfile.OpSpec, req tmpl.RequestData, to destination,
) (resp classifiedResponse) {
	got, request, err := c.roundTrip(ctx, r, req, to)
	isLogin := c.spec.IsLogin(r)
	if err != nil {
		resp = classifiedResponse{meaning: sysfile.MeaningOfError(err), err: err}
	} else {
		data := tmpl.ResponseData{
			RequestData: req, Status: got.Status, Headers: got.Headers, Body: string(got.Body),
			JSON: tmpl.MarkQuotedZeros(tmpl.DecodeJSON(got.JSON), tmpl.DecodeJSON(got.Sparse)),
			Null: got.Null,
		}
		resp = classify(c.spec, r, response{
			ResponseData: data, isError: got.Error, valueErr: checkHasValue(c.spec, r, got), request: r,
			document: documentOf(got), from: to.node, isLogin: isLogin,
		})
	}
	if isLogin {
		announceTokens(ctx, resp.Body)
	}
	resp.isLogin = c.announceKept(ctx, resp) || isLogin
	if observe := exchange.Observer(ctx); observe != nil {
		if resp.isLogin {
			request = withoutBody(request, r.Body, req)
		}
		record := exchange.Exchange{
			Operation: name, Node: to.node.ID, Request: request, Rule: resp.rule.From.Position(),
			Meaning: string(resp.meaning), Err: resp.err,
		}
		if resp.conditionErr != nil {
			record.FailedTemplate = resp.conditionErr.Error()
		}
		switch {
		case got.Null:
			record.Answer = fmt.Sprintf("%d (null)", got.Status)
		case err == nil:
			record.Answer = fmt.Sprintf("%d %s", got.Status, resp.shownBody())
		}
		observe(record)
	}
	return resp
}

// documentOf returns the most complete form of a response.
func documentOf(resp transport.Response) []byte {
	switch {
	case resp.Rows != nil:
		return resp.Rows
	case resp.Null:
		return []byte("null")
	}
	return resp.Body
}

// roundTrip fills in a request and sends it. It also returns the request as text.
func (c *requestConn) roundTrip(
	ctx context.Context, r *sysfile.OpSpec, req tmpl.RequestData, to destination,
) (_ transport.Response, request string, _ error) {
	endpoint, err := c.endpoint(r, to.node)
	if err != nil {
		return transport.Response{}, "", renderError(err)
	}
	via := route{protocols[r.Protocol()], endpoint}
	if c.senders[via] == nil {
		c.senders[via] = via.protocol.newSender(c.requests, to.node, endpoint)
	}
	return c.senders[via].send(ctx, outgoingRequest{r, req, to.path})
}

// endpoint returns the port of n that serves a request.
func (c *requestConn) endpoint(
	r *sysfile.OpSpec, n tmpl.Node,
) (endpoint transport.Endpoint, err error) {
	endpoint.Addr = n.HostPort(c.spec.PortFor(r, n))
	endpoint.DialTimeout = c.spec.DialTimeout()
	if c.spec.TLS != nil && !r.Plaintext {
		data := c.nodeData
		data.Node = n
		endpoint.TLS, endpoint.CA = true, c.requests.ca
		endpoint.SkipVerify = c.spec.AcceptsAnyCertificate()
		endpoint.ServerName, err = c.spec.TLS.ServerName.Render(data)
	}
	return endpoint, err
}

// classify applies the rules of the request r and of the file to a response.
func classify(s *sysfile.Spec, r *sysfile.OpSpec, data response) classifiedResponse {
	matched, err := firstMatch(r.Answers, s.Errors, data)
	if r.HasUsualAnswers && matched.From.Position() == "" {
		matched = sysfile.UsualAnswer(r.Protocol(), r, data.ResponseData, data.from)
	}
	resp := classifiedResponse{response: data, rule: matched, meaning: matched.Is,
		conditionErr: err}
	switch {
	case err != nil && resp.meaning == sysfile.MeansUnknown && data.isBrokenJSON():
		resp.err = sut.Unreadable(err)
	case err != nil && resp.meaning == sysfile.MeansUnknown:
		resp.err = err
	case resp.meaning == sysfile.MeansFail:
		resp.err = sut.Failed(responseError{status: data.Status, body: data.shownBody()})
	case resp.meaning == sysfile.MeansUnknown:
		noRule := matched.From.Position() == ""
		badRequest := noRule && protocols[r.Protocol()].isBadRequest(data.Status)
		resp.err = responseError{data.Status, data.shownBody(), badRequest, r.From.Key}
	case resp.meaning == sysfile.MeansOK && len(r.Keep) > 0:
		resp.kept = map[string]string{}
		for _, name := range slices.Sorted(maps.Keys(r.Keep)) {
			if resp.kept[name], err = r.Keep[name].Render(data); err != nil {
				// The response is not quoted, since it may contain a token.
				err = r.Keep[name].From.Wrong(data.shownError(err))
				resp.meaning, resp.err = sysfile.MeansUnknown, sut.Unreadable(err)
				break
			}
		}
	}
	return resp
}

// firstMatch returns the first rule that matches the response. It tries requestRules first, and
// then fileRules, which come from the key "errors". If none matches, it returns a rule with the
// meaning unknown. A gRPC or RESP error can mean something other than fail or unknown only through
// a rule that lists its status.
//
// conditionErr is the error of the first condition that could not be evaluated. Later rules still
// apply, except for the request's rules without a condition: they mean "otherwise", which requires
// the earlier conditions to be false.
func firstMatch(
	requestRules, fileRules []sysfile.Rule, data response,
) (_ sysfile.Rule, conditionErr error) {
	for i, r := range slices.Concat(requestRules, fileRules) {
		statusDiffers := len(r.Status) > 0 && !slices.Contains(r.Status, data.Status)
		hidesError := len(r.Status) == 0 && data.isError && r.Is != sysfile.MeansFail &&
			r.Is != sysfile.MeansUnknown
		isFallback := i < len(requestRules) && r.When.Template == nil
		if statusDiffers || hidesError || isFallback && conditionErr != nil {
			continue
		}
		holds, err := r.When.Holds(data.ResponseData)
		if err != nil && conditionErr == nil {
			conditionErr = fmt.Errorf("judge the answer %.100q: %w", data.shownBody(),
				data.shownError(err))
		}
		if holds && err == nil {
			return r, conditionErr
		}
	}
	return sysfile.Rule{Is: sysfile.MeansUnknown}, conditionErr
}
