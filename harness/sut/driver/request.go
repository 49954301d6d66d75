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

// classifiedAnswer is the result of one request.
type classifiedAnswer struct {
	answer
	rule rule // the rule that matched, if any
	is   meaning
	kept map[string]string // the values of the request's keep, if the meaning is ok
	err  error
	// badCondition is the error of a rule's condition, even if a later rule has matched.
	badCondition error
}

// sendAndClassify sends one request, classifies its response, and tells the observer of ctx.
func (c *requestConn) sendAndClassify(
	ctx context.Context, name string, r *opSpec, q question, to destination,
) (o classifiedAnswer) {
	got, request, err := c.roundTrip(ctx, r, q, to)
	if err != nil {
		o = classifiedAnswer{is: meaningOfError(err), err: err}
	} else {
		o = c.spec.classify(r, answer{
			question: q, Status: got.Status, Headers: got.Headers, Body: string(got.Body),
			JSON: markQuotedZeros(decode(got.JSON), decode(got.Sparse)), Null: got.Null,
			isError: got.Error, noValue: c.spec.whyNoValue(r, got), request: r,
		})
	}
	if observe := exchange.Observer(ctx); observe != nil {
		seen := exchange.Exchange{
			Operation: name, Node: to.node.ID, Request: request, Rule: o.rule.From.Position(),
			Meaning: string(o.is), Err: o.err,
		}
		if o.badCondition != nil {
			seen.FailedTemplate = o.badCondition.Error()
		}
		switch {
		case got.Null:
			seen.Answer = fmt.Sprintf("%d (null)", got.Status)
		case err == nil:
			seen.Answer = fmt.Sprintf("%d %s", got.Status, got.Body)
		}
		observe(seen)
	}
	return o
}

// roundTrip fills in a request and sends it. It also returns the request as text.
func (c *requestConn) roundTrip(
	ctx context.Context, r *opSpec, q question, to destination,
) (_ transport.Answer, request string, _ error) {
	end, err := c.endpoint(r, to.node)
	if err != nil {
		return transport.Answer{}, "", notFilledIn(err)
	}
	via := route{r.protocol(), end}
	if c.senders[via] == nil {
		c.senders[via] = via.protocol.newSender(c.system, to.node, end)
	}
	return c.senders[via].send(ctx, outgoing{r, q, to.path})
}

// endpoint returns the port of n that serves a request.
func (c *requestConn) endpoint(r *opSpec, n node) (end transport.Endpoint, err error) {
	end.Addr, end.DialTimeout = n.hostPort(cmp.Or(r.Port, c.spec.portOf(n))), c.spec.dialTimeout()
	if c.spec.TLS != nil && !r.Plaintext {
		at := c.at
		at.Node = n
		end.TLS, end.CA, end.SkipVerify = true, c.system.ca, c.spec.acceptsAnyCertificate()
		end.ServerName, err = c.spec.TLS.ServerName.fill(at)
	}
	return end, err
}

// classify applies the rules of the request r and of the file to a response.
func (s *spec) classify(r *opSpec, a answer) classifiedAnswer {
	matched, err := firstMatch(r.Answers, s.Errors, a)
	o := classifiedAnswer{answer: a, rule: matched, is: matched.Is, badCondition: err}
	switch {
	case err != nil && o.is == isUnknown:
		o.err = err
	case o.is == isFail:
		o.err = sut.Failed(answerError{status: a.Status, body: a.Body})
	case o.is == isUnknown:
		noRule := matched.From.Position() == ""
		o.err = answerError{a.Status, a.Body, noRule && r.protocol().wrongRequest(a.Status),
			r.From.Key}
	case o.is == isOK && len(r.Keep) > 0:
		o.kept = map[string]string{}
		for _, name := range slices.Sorted(maps.Keys(r.Keep)) {
			if o.kept[name], err = r.Keep[name].fill(a); err != nil {
				// The response is not quoted, since it may contain a token.
				o.is, o.err = isUnknown, sut.Unreadable(r.Keep[name].from.Wrong(err))
				break
			}
		}
	}
	return o
}

// meaningOfError returns the meaning of a request that ended with err.
func meaningOfError(err error) meaning {
	switch {
	case err == nil:
		return isOK
	case sut.Definite(err):
		return isFail
	}
	return isUnknown
}

// firstMatch returns the first rule of a request or of the file's errors that matches a, or else a
// rule that says unknown. An error of gRPC or RESP counts as a result only by a rule that lists its
// status.
//
// failed is the error of the first condition that could not be evaluated. Later rules still apply
// then, except for the request's rules without a condition: they mean "otherwise", and it is not
// known whether that condition holds.
func firstMatch(own, common []rule, a answer) (_ rule, failed error) {
	for i, r := range slices.Concat(own, common) {
		if len(r.Status) > 0 && !slices.Contains(r.Status, a.Status) ||
			len(r.Status) == 0 && a.isError && r.Is != isFail && r.Is != isUnknown ||
			failed != nil && i < len(own) && r.When.Template == nil {
			continue
		}
		holds, err := r.When.holds(a)
		if err != nil && failed == nil {
			failed = fmt.Errorf("judge the answer %.100q: %w", a.Body, err)
		}
		if holds && err == nil {
			return r, failed
		}
	}
	return rule{Is: isUnknown}, failed
}
