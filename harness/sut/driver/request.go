package driver

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/transport"
	"github.com/raftcheck/raftcheck/internal/observe/exchange"
)

// destination is where a request goes.
type destination struct {
	node node
	path string // replaces the path of an HTTP request, unless it is empty
}

// classifiedResponse is the response to one request, with the meaning that the file's rules give
// it.
type classifiedResponse struct {
	responseData
	rule    rule // the rule that matched, if any
	meaning meaning
	kept    map[string]string // the values that the key "keep" extracts from an ok response
	err     error
	// conditionErr is set if a rule's condition could not be evaluated, even if a later rule matched.
	conditionErr error
}

// sendAndClassify sends one request, classifies its response, and tells the observer of ctx.
func (c *requestConn) sendAndClassify(
	ctx context.Context, name string, r *opSpec, req requestData, to destination,
) (resp classifiedResponse) {
	got, request, err := c.roundTrip(ctx, r, req, to)
	if err != nil {
		resp = classifiedResponse{meaning: meaningOfError(err), err: err}
	} else {
		resp = c.spec.classify(r, responseData{
			requestData: req, Status: got.Status, Headers: got.Headers, Body: string(got.Body),
			JSON: markQuotedZeros(decodeJSON(got.JSON), decodeJSON(got.Sparse)), Null: got.Null,
			isError: got.Error, valueErr: c.spec.checkHasValue(r, got), request: r,
		})
	}
	if observe := exchange.Observer(ctx); observe != nil {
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
			record.Answer = fmt.Sprintf("%d %s", got.Status, got.Body)
		}
		observe(record)
	}
	return resp
}

// roundTrip fills in a request and sends it. It also returns the request as text.
func (c *requestConn) roundTrip(
	ctx context.Context, r *opSpec, req requestData, to destination,
) (_ transport.Response, request string, _ error) {
	endpoint, err := c.endpoint(r, to.node)
	if err != nil {
		return transport.Response{}, "", renderError(err)
	}
	via := route{r.protocol(), endpoint}
	if c.senders[via] == nil {
		c.senders[via] = via.protocol.newSender(c.system, to.node, endpoint)
	}
	return c.senders[via].send(ctx, outgoingRequest{r, req, to.path})
}

// endpoint returns the port of n that serves a request.
func (c *requestConn) endpoint(r *opSpec, n node) (endpoint transport.Endpoint, err error) {
	endpoint.Addr = n.hostPort(cmp.Or(r.Port, c.spec.portOf(n)))
	endpoint.DialTimeout = c.spec.dialTimeout()
	if c.spec.TLS != nil && !r.Plaintext {
		data := c.nodeData
		data.Node = n
		endpoint.TLS, endpoint.CA, endpoint.SkipVerify = true, c.system.ca, c.spec.acceptsAnyCertificate()
		endpoint.ServerName, err = c.spec.TLS.ServerName.render(data)
	}
	return endpoint, err
}

// classify applies the rules of the request r and of the file to a response.
func (s *spec) classify(r *opSpec, data responseData) classifiedResponse {
	matched, err := firstMatch(r.Answers, s.Errors, data)
	resp := classifiedResponse{responseData: data, rule: matched, meaning: matched.Is,
		conditionErr: err}
	switch {
	case err != nil && resp.meaning == meansUnknown:
		resp.err = err
	case resp.meaning == meansFail:
		resp.err = sut.Failed(responseError{status: data.Status, body: data.Body})
	case resp.meaning == meansUnknown:
		noRule := matched.From.Position() == ""
		resp.err = responseError{data.Status, data.Body, noRule && r.protocol().isBadRequest(data.Status),
			r.From.Key}
	case resp.meaning == meansOK && len(r.Keep) > 0:
		resp.kept = map[string]string{}
		for _, name := range slices.Sorted(maps.Keys(r.Keep)) {
			if resp.kept[name], err = r.Keep[name].render(data); err != nil {
				// The response is not quoted, since it may contain a token.
				resp.meaning, resp.err = meansUnknown, sut.Unreadable(r.Keep[name].from.Wrong(err))
				break
			}
		}
	}
	return resp
}

// meaningOfError returns the meaning of a request that ended with err.
func meaningOfError(err error) meaning {
	switch {
	case err == nil:
		return meansOK
	case sut.Definite(err):
		return meansFail
	}
	return meansUnknown
}

// firstMatch returns the first rule that matches the response. It tries requestRules first, and
// then fileRules, which come from the key "errors". If none matches, it returns a rule with the
// meaning unknown. A gRPC or RESP error can mean something other than fail or unknown only through
// a rule that lists its status.
//
// conditionErr is the error of the first condition that could not be evaluated. Later rules still
// apply, except for the request's rules without a condition: they mean "otherwise", which requires
// the earlier conditions to be false.
func firstMatch(requestRules, fileRules []rule, data responseData) (_ rule, conditionErr error) {
	for i, r := range slices.Concat(requestRules, fileRules) {
		statusDiffers := len(r.Status) > 0 && !slices.Contains(r.Status, data.Status)
		hidesError := len(r.Status) == 0 && data.isError && r.Is != meansFail && r.Is != meansUnknown
		isFallback := i < len(requestRules) && r.When.Template == nil
		if statusDiffers || hidesError || isFallback && conditionErr != nil {
			continue
		}
		holds, err := r.When.holds(data)
		if err != nil && conditionErr == nil {
			conditionErr = fmt.Errorf("judge the answer %.100q: %w", data.Body, err)
		}
		if holds && err == nil {
			return r, conditionErr
		}
	}
	return rule{Is: meansUnknown}, conditionErr
}
