package driver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/web"
	"github.com/raftcheck/raftcheck/internal/exchange"
)

// httpConn is a client of one node that sends the requests defined in the file.
type httpConn struct {
	spec *spec
	at   place
	web  *web.Client
}

func (s *System) http(n sut.Node) *httpConn {
	return &httpConn{
		spec: s.spec, at: s.placeOf(n),
		web: web.New(netip.AddrPortFrom(n.Addr, s.spec.Port)),
	}
}

// Close implements [sut.Conn].
func (c *httpConn) Close() error { return c.web.Close() }

// Get implements [sut.KV].
func (c *httpConn) Get(ctx context.Context, key string) (sut.Value, error) {
	a, is, err := c.ask(ctx, c.spec.Get, question{Key: key})
	if err != nil || is == isAbsent {
		return sut.Value{}, err
	}
	return c.spec.Get.value(a)
}

// Put implements [sut.KV].
func (c *httpConn) Put(ctx context.Context, key, value string) error {
	_, _, err := c.ask(ctx, c.spec.Put, question{Key: key, Value: value})
	return err
}

// CAS implements [sut.KV].
func (c *httpConn) CAS(ctx context.Context, key, old, new string) (sut.CASResult, error) {
	if c.spec.CAS == nil {
		return sut.CASResult{}, sut.Failed(fmt.Errorf("the system %s has no cas", c.spec.Name))
	}
	a, is, err := c.ask(ctx, c.spec.CAS, question{Key: key, Old: old, New: new})
	if err != nil || is == isOK {
		return sut.CASResult{Swapped: err == nil}, err
	}
	if c.spec.CAS.Value.Template == nil {
		return sut.CASResult{}, nil
	}
	found, err := c.spec.CAS.value(a)
	return sut.CASResult{Found: &found}, err
}

// value returns the value in an answer.
func (o *opSpec) value(a answer) (sut.Value, error) {
	if o.Value.Template == nil {
		return sut.Value{Data: a.Body, Present: true}, nil
	}
	data, err := o.Value.fill(a)
	if err != nil {
		return sut.Value{}, fmt.Errorf("find the value in %.100q: %w", a.Body, err)
	}
	return sut.Value{Data: data, Present: true}, nil
}

// ask sends a request and returns the answer and its meaning. The error is definite if the file
// says so, or if the node could not be reached.
func (c *httpConn) ask(ctx context.Context, op *opSpec, q question) (answer, meaning, error) {
	q.place = c.at
	seen := exchange.Exchange{Operation: op.From.Key, Node: c.at.Node.ID}
	a, is, err := c.exchange(ctx, op, q, &seen)
	if observe := exchange.Observer(ctx); observe != nil {
		seen.Meaning, seen.Err = string(is), err
		observe(seen)
	}
	return a, is, err
}

// exchange sends a request, judges the answer, and describes both in seen.
func (c *httpConn) exchange(
	ctx context.Context, op *opSpec, q question, seen *exchange.Exchange,
) (answer, meaning, error) {
	path, badPath := op.Path.fill(q)
	body, badBody := op.Body.fill(q)
	headers, badHeaders := c.spec.Headers.fill(op.Headers, q)
	if err := errors.Join(badPath, badBody, badHeaders); err != nil {
		return answer{}, isFail, sut.Failed(sut.Own(fmt.Errorf("fill in the request: %w", err)))
	}
	method := cmp.Or(op.Method, http.MethodGet)
	seen.Request = strings.TrimSpace(method + " " + path + " " + body)
	status, got, err := c.web.Do(ctx, web.Request{
		Method: method, Path: path, Type: op.Type, Headers: headers, Body: []byte(body),
	})
	if err != nil {
		return answer{}, meaningOfError(err), err
	}
	a := answer{question: q, Status: status, Body: string(got), JSON: decode(got)}
	seen.Answer = fmt.Sprintf("%d %s", status, got)
	r, err := firstMatch(slices.Concat(op.Answers, c.spec.Errors), a)
	seen.Rule = r.From.Position()
	if err != nil {
		return a, isUnknown, err
	}
	switch r.Is {
	case isFail:
		err = sut.Failed(fmt.Errorf("status %d: %.200q", status, got))
	case isUnknown:
		err = fmt.Errorf("status %d: %.200q", status, got)
	}
	return a, r.Is, err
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

// firstMatch returns the first rule that matches a, or else a rule that says unknown.
func firstMatch(rules []rule, a answer) (rule, error) {
	for _, r := range rules {
		if len(r.Status) > 0 && !slices.Contains(r.Status, a.Status) {
			continue
		}
		if r.When.Template != nil {
			holds, err := r.When.fillOptional(a)
			if err != nil {
				return r, fmt.Errorf("judge the answer %.100q: %w", a.Body, err)
			}
			if holds != "true" {
				continue
			}
		}
		return r, nil
	}
	return rule{Is: isUnknown}, nil
}

// status asks the node for its status.
func (c *httpConn) status(ctx context.Context) (st sut.Status, err error) {
	spec := c.spec.Status
	a, is, err := c.ask(ctx, &spec.opSpec, question{})
	if err != nil || is == isFollows {
		return sut.Status{Role: follower}, err
	}
	var bad [7]error
	var leader string
	leader, bad[0] = spec.Leader.fillOptional(a)
	st.Leader = sut.NodeID(leader)
	st.Role, bad[1] = spec.Role.fillOptional(a)
	st.Digest, bad[2] = spec.Digest.fillOptional(a)
	st.Term, bad[3] = spec.Term.number(a)
	st.Commit, bad[4] = spec.Commit.number(a)
	st.Applied, bad[5] = spec.Applied.number(a)
	st.Version, bad[6] = spec.Version.fillOptional(a)
	return st, errors.Join(bad[:]...)
}
