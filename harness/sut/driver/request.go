package driver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/transport"
	"github.com/raftcheck/raftcheck/internal/exchange"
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
			Operation: name, Node: to.node.ID, Request: request(), Rule: o.rule.From.Position(),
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

// roundTrip fills in a request and sends it. The function describe returns the request as text.
func (c *requestConn) roundTrip(
	ctx context.Context, r *opSpec, q question, to destination,
) (a transport.Answer, describe func() string, err error) {
	path, badPath := r.Path.fill(q)
	body, badBody := r.Body.fill(q)
	headers, badHeaders := c.spec.Headers.fill(r.Headers, q)
	end, badEndpoint := c.endpoint(r, to.node)
	err = errors.Join(badPath, badBody, badHeaders, badEndpoint)
	args := make([]string, len(r.RESP))
	for i, t := range r.RESP { // unlike in a command line, an empty argument stays
		var badArg error
		args[i], badArg = t.fill(q)
		err = errors.Join(err, badArg)
	}
	if err != nil {
		err = sut.Failed(sut.Own(fmt.Errorf("fill in the request: %w", err)))
		return a, func() string { return "" }, err
	}
	switch {
	case len(args) > 0:
		a, err = clientFor(c.resp, end, transport.NewRESP).Do(ctx, args)
		return a, func() string { return quoteArgs(args) }, err
	case r.GRPC != "":
		a, err = clientFor(c.grpc, end, func(end transport.Endpoint) *transport.GRPC {
			return transport.NewGRPC(end, c.system.schema)
		}).Call(ctx, r.GRPC, headers, []byte(body))
		return a, func() string { return strings.TrimSpace(r.GRPC + " " + body) }, err
	}
	method, path := cmp.Or(r.Method, http.MethodGet), cmp.Or(to.path, path)
	a, err = clientFor(c.http, end, transport.NewHTTP).Do(ctx, transport.Request{
		Method: method, Path: path, Type: r.Type, Headers: headers, Body: []byte(body),
	})
	return a, func() string { return strings.TrimSpace(method + " " + path + " " + body) }, err
}

// endpoint returns the port of n that serves a request.
func (c *requestConn) endpoint(r *opSpec, n node) (end transport.Endpoint, err error) {
	addr, err := netip.ParseAddr(n.Addr)
	if err != nil {
		return end, err
	}
	end.Addr = netip.AddrPortFrom(addr, cmp.Or(r.Port, c.spec.portOf(n)))
	if c.spec.TLS != nil && !r.Plaintext {
		at := c.at
		at.Node = n
		end.CA = c.system.ca
		end.ServerName, err = c.spec.TLS.ServerName.fill(at)
	}
	return end, err
}

// clientFor returns the client of an endpoint, and creates the client if necessary.
func clientFor[C any](
	all map[transport.Endpoint]*C, end transport.Endpoint, create func(transport.Endpoint) *C,
) *C {
	if all[end] == nil {
		all[end] = create(end)
	}
	return all[end]
}

// quoteArgs returns a RESP command as it would be typed.
func quoteArgs(args []string) string {
	words := slices.Clone(args)
	for i, arg := range args {
		if quoted := strconv.Quote(arg); arg == "" || strings.ContainsAny(quoted, ` \`) {
			words[i] = quoted
		}
	}
	return strings.Join(words, " ")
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
		o.err = answerError{a.Status, a.Body, noRule && suggestsWrongRequest(r, a.Status)}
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
