package driver

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/transport"
)

// httpConn is a client of one node that sends the requests defined in the file, by HTTP, gRPC or
// RESP. It talks to other nodes only if a rule follows a redirect.
type httpConn struct {
	system *System
	spec   *spec
	at     place

	mu   sync.Mutex // guards the clients below, and is held during an operation
	http map[transport.Endpoint]*transport.HTTP
	grpc map[transport.Endpoint]*transport.GRPC
	resp map[transport.Endpoint]*transport.RESP
}

func (s *System) http(n sut.Node) *httpConn {
	return &httpConn{
		system: s, spec: s.spec, at: s.placeOf(n),
		http: map[transport.Endpoint]*transport.HTTP{},
		grpc: map[transport.Endpoint]*transport.GRPC{},
		resp: map[transport.Endpoint]*transport.RESP{},
	}
}

// Close implements [sut.Conn].
func (c *httpConn) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, client := range c.http {
		client.Close()
	}
	for _, client := range c.grpc {
		client.Close()
	}
	for _, client := range c.resp {
		client.Close()
	}
	return nil
}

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
	// The answer may be to a request before the cas.
	if a.request.Value.Template == nil || a.noValue != nil {
		return sut.CASResult{}, nil
	}
	found, err := a.request.value(a)
	return sut.CASResult{Found: &found}, err
}

// whyNoValue returns an error if no value can be taken from an answer to r.
func (s *spec) whyNoValue(r *opSpec, a transport.Answer) error {
	switch {
	case a.Null:
		return sut.Unreadable(errors.New(
			`the reply is null; add the rule {when: "{{.Null}}", is: absent}`))
	case s.has("append") || s.has("grant"): // queues and leases have empty values
	case a.EndsAtClose && len(a.Body) == 0:
		// A node that is killed after it has sent the headers leaves such an answer.
		if value, _ := r.Value.fill(answer{Headers: a.Headers}); value == "" {
			return errors.New("the connection ended after the headers of an answer without a length")
		}
	}
	return nil
}

// value returns the value in an answer.
func (o *opSpec) value(a answer) (sut.Value, error) {
	if a.noValue != nil {
		return sut.Value{}, a.noValue
	}
	if o.Value.Template == nil {
		return sut.Value{Data: a.Body, Present: true}, nil
	}
	data, err := o.Value.fillResult(a)
	if err != nil {
		return sut.Value{}, fmt.Errorf("find the value in %.100q: %w", a.Body, err)
	}
	return sut.Value{Data: data, Present: true}, nil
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
	st.Leader = c.at.leaderID(leader)
	st.Role, bad[1] = spec.Role.fillOptional(a)
	st.Digest, bad[2] = spec.Digest.fillOptional(a)
	st.Term, bad[3] = spec.Term.number(a)
	st.Commit, bad[4] = spec.Commit.number(a)
	st.Applied, bad[5] = spec.Applied.number(a)
	st.Version, bad[6] = spec.Version.fillOptional(a)
	return st, errors.Join(bad[:]...)
}
