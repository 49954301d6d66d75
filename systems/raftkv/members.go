package raftkv

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
)

var (
	_ sut.Membership = System{}
	_ sut.Learning   = System{}
)

// Joining implements [sut.Membership]. A new node contacts the members, so that they learn its
// address; only then can it be added. A node that lost its disk has lost its votes, and cannot
// rejoin under the same name.
func (s System) Joining(self sut.Node, members, all []sut.Node) sut.Joining {
	cmd := s.Command(self, all)
	cmd.Args = append(cmd.Args, "--voters", joinIDs(members))
	return sut.Joining{Command: cmd}
}

// Members implements [sut.Membership].
func (s System) Members(ctx context.Context, n sut.Node) ([]sut.NodeID, error) {
	var st struct {
		Voters []sut.NodeID `json:"voters"`
		Old    []sut.NodeID `json:"old_voters"`
	}
	if err := s.getStatus(ctx, n, &st); err != nil {
		return nil, err
	}
	for _, id := range st.Old {
		if !slices.Contains(st.Voters, id) {
			st.Voters = append(st.Voters, id)
		}
	}
	return st.Voters, nil
}

type membersRequest struct {
	Voters   []sut.NodeID `json:"voters"`
	Learners []sut.NodeID `json:"learners,omitempty"`
	Wait     bool         `json:"wait"`
	Timeout  int64        `json:"timeout_ms,omitempty"`
}

// SetMembers implements [sut.Membership]. Joint consensus allows a change from any members to any
// others.
func (s System) SetMembers(ctx context.Context, n sut.Node, want []sut.Node) error {
	return s.ChangeMembers(ctx, n, want, nil)
}

// ChangeMembers implements [sut.Learning].
func (s System) ChangeMembers(ctx context.Context, n sut.Node, voters, learners []sut.Node) error {
	req := membersRequest{Wait: true, Timeout: timeoutMillis(ctx)}
	for _, v := range voters {
		req.Voters = append(req.Voters, v.ID)
	}
	for _, l := range learners {
		req.Learners = append(req.Learners, l.ID)
	}
	c := s.conn(n)
	defer c.Close()
	if err := c.post(ctx, "admin/members", req, &struct{}{}); err != nil {
		return fmt.Errorf("make %s the members: %w", joinIDs(voters), err)
	}
	return nil
}

type transferRequest struct {
	To      sut.NodeID `json:"to"`
	Wait    bool       `json:"wait"`
	Timeout int64      `json:"timeout_ms,omitempty"`
}

// Transfer implements [sut.Membership].
func (s System) Transfer(ctx context.Context, n, to sut.Node) error {
	c := s.conn(n)
	defer c.Close()
	req := transferRequest{To: to.ID, Wait: true, Timeout: timeoutMillis(ctx)}
	if err := c.post(ctx, "admin/transfer", req, &struct{}{}); err != nil {
		return fmt.Errorf("transfer leadership to %s: %w", to.ID, err)
	}
	return nil
}

// timeoutMillis returns the timeout to send to a node: 90 % of the time until the deadline of ctx,
// so that the node responds before the client gives up.
func timeoutMillis(ctx context.Context) int64 {
	end, ok := ctx.Deadline()
	if !ok {
		return 0 // the node's default
	}
	return max(1, (time.Until(end) * 9 / 10).Milliseconds())
}

func joinIDs(nodes []sut.Node) string {
	text := ""
	for i, n := range nodes {
		if i > 0 {
			text += ","
		}
		text += string(n.ID)
	}
	return text
}

// getStatus decodes the status of n.
func (s System) getStatus(ctx context.Context, n sut.Node, into any) error {
	c := s.conn(n)
	defer c.Close()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, c.base+"/v1/status", nil)
	if err == nil {
		err = c.send(req, into)
	}
	if err != nil {
		return fmt.Errorf("status of %s: %w", n.ID, err)
	}
	return nil
}
