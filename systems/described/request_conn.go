package described

import (
	"cmp"
	"context"
	"errors"
	"sync"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
	"github.com/raftcheck/raftcheck/systems/described/internal/transport"
)

// requestConn sends the requests of a file to one node, by any [protocol]. It talks to other
// nodes only if a rule follows a redirect. An operation goes through these methods:
//
//	do, doAt         follow redirects
//	sendAndRepair    repeats steps of init, such as a login, if the response calls for them
//	sendSequence     sends the requests under "before", and then the operation's own
//	sendAndClassify  applies the rules to the response to one request
//	roundTrip        passes one request to the [sender] for its protocol and endpoint
type requestConn struct {
	requests *requestBackend
	spec     *sysfile.Spec
	nodeData tmpl.NodeData

	mu      sync.Mutex // guards senders, and is held during an operation
	senders map[route]sender
}

// route identifies a sender.
type route struct {
	protocol protocol
	endpoint transport.Endpoint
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

// checkHasValue returns an error if a response to r cannot hold a value, because it is null or may
// have been truncated.
func checkHasValue(s *sysfile.Spec, r *sysfile.OpSpec, resp transport.Response) error {
	switch {
	case resp.Null:
		return sut.Unreadable(errors.New(
			`the reply is null; add the rule {when: "{{.Null}}", is: absent}`))
	case s.Supports("append") || s.Supports("grant"):
		// Queues and leases have empty values, so an empty body is no sign of truncation.
	case resp.EndsAtClose && len(resp.Body) == 0:
		// A node that is killed after it has sent the headers leaves such a response.
		if value, _ := r.Value.Render(tmpl.ResponseData{Headers: resp.Headers}); value == "" {
			return errors.New("the response may be truncated: it states no length, and the connection " +
				"closed after the headers")
		}
	}
	return nil
}

// status asks the node for its status.
func (c *requestConn) status(
	ctx context.Context, spec *sysfile.StatusSpec,
) (st sut.Status, err error) {
	resp, class, err := c.do(ctx, &spec.OpSpec, tmpl.RequestData{ReadOnly: true})
	if err != nil || class == sysfile.MeansFollower {
		return sut.Status{Role: topology.Follower}, err
	}
	data := &resp.ResponseData
	var p statusParser
	leader := p.text("leader", spec.Leader, data)
	st.Leader = c.requests.layout.leaderID(leader, c.nodeData.All)
	st.Role = p.text("role", spec.Role, data)
	if leader == "" && st.Role == "" && p.err != nil { // the node's role would be a guess
		return st, p.err
	}
	st.Term = p.number("term", p.text("term", spec.Term, data))
	st.Commit = p.number("commit", p.text("commit", spec.Commit, data))
	st.Applied = p.number("applied", p.text("applied", spec.Applied, data))
	st.Digest = p.text("digest", spec.Digest, data)
	st.Version = p.text("version", spec.Version, data)
	// An error in the members fails the status, or else the group would seem to include all voters.
	st.Members, err = spec.Members.RenderOptional(data)
	if st == (sut.Status{}) { // the response may not be a status at all
		err = cmp.Or(p.err, err)
	}
	return p.finish(st), err
}
