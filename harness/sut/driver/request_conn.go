package driver

import (
	"context"
	"errors"
	"sync"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/transport"
	"github.com/raftcheck/raftcheck/internal/system/topology"
)

// requestConn sends the requests of a file to one node, by any [protocol]. It talks to other
// nodes only if a rule follows a redirect. An operation passes these methods:
//
//	do, doAt         follow redirects
//	sendAndRepair    repeats steps of init, such as a login, if the response calls for them
//	sendSequence     sends the requests under "before", and then the operation's own
//	sendAndClassify  applies the rules to the response to one request
//	roundTrip        passes one request to the [sender] for its protocol and endpoint
type requestConn struct {
	system *System
	spec   *spec
	at     place

	mu      sync.Mutex // guards senders, and is held during an operation
	senders map[route]sender
}

// route identifies a sender.
type route struct {
	protocol protocol
	end      transport.Endpoint
}

func (s *System) requestConn(n sut.Node) *requestConn {
	return &requestConn{system: s, spec: s.spec, at: s.placeOf(n), senders: map[route]sender{}}
}

// Close implements [sut.Conn].
func (c *requestConn) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range c.senders {
		s.Close()
	}
	return nil
}

// eachStateful calls f for each sender whose connection has state. The caller holds c.mu.
func (c *requestConn) eachStateful(f func(statefulSender)) {
	for _, s := range c.senders {
		if stateful, ok := s.(statefulSender); ok {
			f(stateful)
		}
	}
}

// whyNoValue returns an error if no value can be taken from a response to r.
func (s *spec) whyNoValue(r *opSpec, a transport.Answer) error {
	switch {
	case a.Null:
		return sut.Unreadable(errors.New(
			`the reply is null; add the rule {when: "{{.Null}}", is: absent}`))
	case s.has("append") || s.has("grant"): // queues and leases have empty values
	case a.EndsAtClose && len(a.Body) == 0:
		// A node that is killed after it has sent the headers leaves such a response.
		if value, _ := r.Value.fill(answer{Headers: a.Headers}); value == "" {
			return errors.New("the response may be truncated: it states no length, and the connection " +
				"closed after the headers")
		}
	}
	return nil
}

// status asks the node for its status.
func (c *requestConn) status(ctx context.Context, spec *statusSpec) (st sut.Status, err error) {
	a, is, err := c.do(ctx, &spec.opSpec, question{readOnly: true})
	if err != nil || is == isFollows {
		return sut.Status{Role: topology.Follower}, err
	}
	var bad [7]error
	var leader string
	leader, bad[0] = spec.Leader.fillOptional(a)
	st.Leader = c.system.leaderID(leader, c.at.all)
	st.Role, bad[1] = spec.Role.fillOptional(a)
	st.Digest, bad[2] = spec.Digest.fillOptional(a)
	st.Term, bad[3] = spec.Term.number(a)
	st.Commit, bad[4] = spec.Commit.number(a)
	st.Applied, bad[5] = spec.Applied.number(a)
	st.Version, bad[6] = spec.Version.fillOptional(a)
	return st, errors.Join(bad[:]...)
}
