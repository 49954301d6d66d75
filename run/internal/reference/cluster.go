package reference

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/sut/presetup"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// Cluster is the [Store] of a cluster that has just booted.
type Cluster struct {
	cluster.Cluster
	Clients harness.Clients
	System  capability.Set
	// Patience is how long an election, or a store that does not serve, may take.
	Patience time.Duration

	leader  sut.NodeID // "" if no node claims to lead
	serving []sut.NodeID
	current int // the index in serving of the node that gets the requests
}

// retryPause is the time between two requests to a cluster that does not serve yet.
const retryPause = 20 * time.Millisecond

// BeforeSetup prepares a cluster that has just started as a plan says.
func (c *Cluster) BeforeSetup(ctx context.Context, s Script, p Plan) error {
	if p.IsShifted {
		if err := c.skewClocks(ctx, &wire.Skew{Offset: clockShift(s)}); err != nil {
			return fmt.Errorf("shift the clocks: %w", err)
		}
	}
	if p.Changes > 0 && c.System.API.InitSteps > 0 {
		c.electBeforeSetup(presetup.Context(ctx), s.Booted)
	}
	return nil
}

// clockShift returns the offset of [Plan.IsShifted]. A small one masks little, and keeps
// certificates valid.
func clockShift(s Script) time.Duration {
	const margin = time.Minute // for a slower boot
	return -time.Since(s.Started) - margin
}

func (c *Cluster) skewClocks(ctx context.Context, wall *wire.Skew) error {
	for _, n := range c.Nodes() {
		host, canSkew := c.Host(n.ID).(cluster.ClockSkewer)
		if !canSkew {
			return errors.ErrUnsupported
		}
		if err := host.SkewClocks(ctx, wall, nil); err != nil {
			return err
		}
	}
	return nil
}

// electBeforeSetup changes the leader, so that what the setup creates has other positions in the
// log. It gives up where only the setup forms the cluster. booted is [Script.Booted].
func (c *Cluster) electBeforeSetup(ctx context.Context, booted time.Duration) {
	const elections = 5
	limit := booted + elections*cmp.Or(c.System.ElectionTimeout, time.Second)
	for began := time.Now(); c.leader == "" && time.Since(began) < limit && ctx.Err() == nil; {
		wait.Sleep(ctx, retryPause)
		c.leader = c.findLeader(ctx, "")
	}
	if c.leader != "" && len(c.others()) >= 2 {
		ctx, cancel := context.WithTimeout(ctx, limit) // a slow boot must not use up its time
		defer cancel()
		_ = c.changeLeader(ctx, "") // the boot that follows notices a cluster that does not work
	}
}

// Execute changes the leader of the cluster that has booted as a plan says, and makes the run.
func (c *Cluster) Execute(ctx context.Context, s Script, p Plan) *Run {
	c.leader = c.findLeader(ctx, "")
	canChange := c.leader != "" && len(c.others()) >= 2
	const extraChanges = 3 // an election may choose any node
	for n := 0; canChange && (n < p.Changes || string(c.leader) == p.NotLeader); n++ {
		if n == p.Changes+extraChanges {
			break
		}
		if err := c.changeLeader(ctx, p.NotLeader); err != nil {
			return Failed(s, p, fmt.Errorf("change the leader: %w", err))
		}
	}
	for _, n := range c.Nodes() {
		if c.System.Kinds.Of(n.ID).Serves {
			c.serving = append(c.serving, n.ID)
		}
	}
	c.current = max(slices.Index(c.serving, c.leader), 0)
	run := Execute(ctx, s, p, c.System.API, c)
	run.Leader = string(c.leader)
	return run
}

// findLeader returns a node other than except that claims to lead, or "".
func (c *Cluster) findLeader(ctx context.Context, except sut.NodeID) sut.NodeID {
	ctx, cancel := context.WithTimeout(ctx, timing.StatusTimeout)
	defer cancel()
	for _, n := range c.Nodes() {
		if n.ID == except {
			continue
		}
		status, err := c.Clients.Status(ctx, n.ID)
		if err == nil && (topology.Leads(status.Role) || status.Leader == n.ID) {
			return n.ID
		}
	}
	return ""
}

// others returns the voters that do not lead.
func (c *Cluster) others() (voters []sut.NodeID) {
	for _, n := range c.Nodes() {
		if n.ID != c.leader && c.System.Kinds.Of(n.ID).Votes {
			voters = append(voters, n.ID)
		}
	}
	return voters
}

// changeLeader transfers the leadership, to another node than avoid. If the store cannot do that,
// it pauses the leader until there is another.
func (c *Cluster) changeLeader(ctx context.Context, avoid string) error {
	ctx, cancel := context.WithTimeout(ctx, c.Patience)
	defer cancel()
	old, others := c.leader, c.others()
	next := others[slices.IndexFunc(others, func(id sut.NodeID) bool { return string(id) != avoid })]
	awaitSuccessor := func(except sut.NodeID) {
		for c.leader = ""; (c.leader == "" || c.leader == old) && ctx.Err() == nil; {
			wait.Sleep(ctx, retryPause)
			c.leader = c.findLeader(ctx, except)
		}
	}
	var err error
	if c.System.Transferring == nil || c.Clients.Transfer(ctx, old, next) != nil {
		if err = c.Host(old).Signal(ctx, cluster.Stop); err != nil {
			return err
		}
		awaitSuccessor(old)
		err = c.Host(old).Signal(context.WithoutCancel(ctx), cluster.Cont)
	}
	awaitSuccessor("")
	return errors.Join(err, ctx.Err())
}

// Send implements [Store]. While an operation certainly fails, it tries the other nodes.
func (c *Cluster) Send(ctx context.Context, op history.Op, toFollower bool) history.Op {
	for began := time.Now(); ; wait.Sleep(ctx, retryPause) {
		i := c.current
		if toFollower {
			i = (i + 1) % len(c.serving)
		}
		op.Type, op.Process, op.Node = history.Invoke, history.Process(i), string(c.serving[i])
		done := c.Clients.Do(ctx, op).Op
		if done.Type != history.Fail || toFollower || time.Since(began) > c.Patience || ctx.Err() != nil {
			return done
		}
		c.current = (c.current + 1) % len(c.serving)
		if leader := slices.Index(c.serving, c.findLeader(ctx, "")); leader >= 0 && leader != i {
			c.current = leader
		}
	}
}
