package nemesis

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/internal/system/topology"
)

// Env is the running cluster and everything else that faults need.
type Env struct {
	Cluster cluster.Cluster
	// System is the system under test. Faults that change its members need it to be a
	// [sut.Membership].
	System sut.System
	// Admin sends requests to nodes from the clients' network.
	Admin Admin
	// Events receives the traces of the nodes; nil if nothing collects them.
	Events *Events
	// Note records what a fault requests from a node; nil to record nothing.
	Note func(f string, node sut.NodeID, value any)
	// Pace extends how long faults wait for nodes.
	Pace cluster.Pace
	// bootLimit is [timing.Faults.Boot].
	bootLimit time.Duration
	// AllWritable says that the booted cluster has no standbys, so that accepting writes does not
	// make a node the leader or the primary. Any node then stands in for that role.
	AllWritable bool

	ledger  ledger
	members members
	choices choiceLog
	waits   waitList
	waiting sync.Mutex // see leaderDuringFault

	awaitingMajority sync.Mutex // see awaitMajority

	// The fields below are for scenarios.
	focus            focus
	activity         activity
	endedWindowWaits sync.Map // the IDs of the steps that no longer wait for their windows
}

// Admin reads the status of nodes and changes the members for a fault. Its errors have the same
// meaning as the errors of [sut.Membership]. driver.Local and driver.Remote are Admins.
type Admin interface {
	Status(ctx context.Context, id sut.NodeID) (sut.Status, error)
	Members(ctx context.Context, via sut.NodeID) ([]sut.NodeID, error)
	SetMembers(ctx context.Context, via sut.NodeID, want []sut.NodeID) error
	Transfer(ctx context.Context, via, to sut.NodeID) error
}

// ids lists the voting members in order.
func (e *Env) ids() []sut.NodeID { return e.members.list(e) }

// all lists all nodes in order, members or not.
func (e *Env) all() []sut.NodeID {
	var ids []sut.NodeID
	for _, n := range e.nodes() {
		ids = append(ids, n.ID)
	}
	return ids
}

func (e *Env) nodes() []sut.Node {
	all := e.firstNodes()
	if r, ok := e.Cluster.(cluster.Reserve); ok {
		all = append(all, r.Spares()...)
	}
	return all
}

const (
	// leaderLimit is how long a fault that targets the leader waits for a leader: long enough for
	// another fault that stops a majority to end, and for some elections of a fast store.
	leaderLimit = 10 * time.Second
	// verifyLimit bounds the wait for evidence. A node on a JVM takes two seconds until it reads its
	// disk, and a node may send nothing for as long during an election.
	verifyLimit = 3 * time.Second
)

// within returns a context that ends after limit, or later if the cluster is slow.
func (e *Env) within(
	ctx context.Context, limit time.Duration,
) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, e.Pace.Extend(limit))
}

// leader waits until a node leads.
func (e *Env) leader(ctx context.Context) (sut.NodeID, error) {
	id, limit := e.awaitRole(ctx, Leader, e.currentLeader)
	if id == "" {
		return "", Skip("there was no leader for %v%s", limit, e.describeUnknownLeader(ctx))
	}
	return id, nil
}

// awaitRole waits until current returns the node with a role. id is "" if none had it within limit.
func (e *Env) awaitRole(
	ctx context.Context, role Target, current func(context.Context) sut.NodeID,
) (id sut.NodeID, limit time.Duration) {
	limit = e.allow(max(leaderLimit, e.electionTime()))
	ctx, cancel := e.waits.begin(ctx, limit, "a "+string(role)+", which a fault needs")
	defer cancel()
	_ = poll(ctx, func() bool { id = current(ctx); return id != "" }) // a timeout leaves id empty
	return id, limit.Round(time.Second)
}

// describeUnknownLeader returns a clause about a leader that a member names, but that is none of
// the nodes; "" if no member names such a leader.
func (e *Env) describeUnknownLeader(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, askGrace)
	defer cancel()
	for _, id := range e.ids() {
		st, err := e.Admin.Status(ctx, id)
		if err == nil && st.Leader != "" && !slices.Contains(e.all(), st.Leader) {
			return fmt.Sprintf(": %s reports %.80q as the leader, but no node has that name; "+
				"correct status.leader, or add status.role", id, st.Leader)
		}
	}
	return ""
}

// leaderDuringFault is [Env.leader] for a fault that is already in effect. Only one such fault
// waits at a time: two faults may together stop the majority, and would then wait for each other.
func (e *Env) leaderDuringFault(ctx context.Context) (sut.NodeID, error) {
	if e.waiting.TryLock() {
		defer e.waiting.Unlock()
		return e.leader(ctx)
	}
	if id := e.currentLeader(ctx); id != "" {
		return id, nil
	}
	return "", Skip("there is no leader, and another fault is already waiting for a leader")
}

const (
	// askLimit bounds a status request; a paused node does not respond.
	askLimit = 2 * time.Second
	// askGrace is how long to wait for the other responses once a node has said that it leads.
	askGrace = 300 * time.Millisecond
)

// askAll asks nodes for their status, all at once. The channel gets a status for each node, which
// is the zero value if the node does not respond. The caller need not receive them all.
func (e *Env) askAll(ctx context.Context, ids []sut.NodeID) <-chan sut.Status {
	answers, admin := make(chan sut.Status, len(ids)), e.Admin
	for _, id := range ids {
		go func() {
			ctx, cancel := context.WithTimeout(ctx, askLimit)
			defer cancel()
			st, err := admin.Status(ctx, id)
			if st.ID = id; err != nil {
				st = sut.Status{}
			}
			answers <- st
		}()
	}
	return answers
}

// currentLeader asks all members for their role, and returns the leader with the highest term, or
// "" if no member leads.
func (e *Env) currentLeader(ctx context.Context) sut.NodeID {
	ids := union(slices.Concat(e.topology().VoterSets()...), nil)
	return e.leaderAmong(ctx, ids, func(st sut.Status) string { return st.Role })
}

// leaderAmong is [Env.currentLeader] for the given nodes, whose roles follow from their status.
func (e *Env) leaderAmong(
	ctx context.Context, ids []sut.NodeID, role func(sut.Status) string,
) sut.NodeID {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var t topology.Topology[sut.NodeID]
	answers := e.askAll(ctx, ids)
	enough := time.After(askGrace)
	for waited, heard := false, 0; heard < len(ids) && (t.Leader() == "" || !waited); {
		select {
		case st := <-answers:
			heard++
			t.Observe(st.ID, role(st), st.Term)
		case <-enough:
			waited = true
		}
	}
	return t.Leader()
}

// resolve returns the nodes that a step is aimed at: the nodes that its target names, and the
// members that have the roles of its target now. If the step says which nodes an earlier run chose,
// resolve returns the same nodes.
func (e *Env) resolve(ctx context.Context, c *chooser) (nodes []sut.NodeID, err error) {
	_ = e.StartExited(ctx, e.present()) // a node that does not start is reported through its exit
	t := c.step.Target
	defer func() { e.focus.follow(c.step, nodes) }()
	if role, names, named := strings.Cut(string(t), "="); named {
		return e.exactly(Target(role), names, c.rng)
	}
	var drawn []Target
	for name := range strings.SplitSeq(string(t), "+") {
		switch part := Target(name); {
		case part == All:
			nodes = append(nodes, e.present()...)
		case isRole(part):
			drawn = append(drawn, part)
		case slices.Contains(e.all(), sut.NodeID(name)):
			nodes = append(nodes, sut.NodeID(name))
		default:
			return nil, Skip("there is no node %s", name)
		}
	}
	if len(drawn) == 0 {
		return nodes, nil
	}
	chosen := choose(c, nodesChoice, func(rng *rand.Rand) (ids []sut.NodeID) {
		for _, role := range drawn {
			var more []sut.NodeID
			if more, err = e.withRole(ctx, role, rng); err != nil {
				return nil
			}
			ids = append(ids, without(more, ids)...)
		}
		return ids
	})
	if !subset(chosen, e.all()) {
		return nil, Skip("some of the nodes %v do not exist", chosen)
	}
	return append(nodes, without(chosen, nodes)...), err
}

// withRole finds the nodes that have a role.
func (e *Env) withRole(ctx context.Context, t Target, rng *rand.Rand) ([]sut.NodeID, error) {
	if t.kindName() != "" {
		return e.resolveKind(t, rng)
	}
	ids := e.ids()
	few := e.expendable(len(ids))
	switch t {
	case Minority:
		return draw(ids, few, rng, t)
	case Majority: // the fewest nodes that leave the others no majority
		return draw(ids, topology.Minority(len(ids))+1, rng, t)
	case subject, third, others:
		return e.aroundSubject(ctx, t, rng)
	case Primary:
		return e.primary(ctx, rng)
	}
	leader, err := e.leaderOrStandIn(ctx, rng)
	if err != nil {
		return nil, err
	}
	ids = slices.DeleteFunc(ids, func(n sut.NodeID) bool { return n == leader })
	switch t {
	case Leader:
		return []sut.NodeID{leader}, nil
	case LeaderMinority:
		if few == 1 {
			return []sut.NodeID{leader}, nil
		}
		followers, err := draw(ids, few-1, rng, t)
		return append(followers, leader), err
	case FollowerMinority:
		return draw(ids, few, rng, t)
	}
	return e.drawMemberExcept(rng, t, leader)
}

// expendable returns how many of its voters the cluster can lose. With several Raft groups, any two
// voters may be the majority of a group. An unanswered request for fewer voters lowers the number,
// but not to zero, so that faults still have a target.
func (e *Env) expendable(voters int) int {
	few := topology.Minority(voters)
	for _, r := range e.members.listUnanswered() {
		few = min(few, max(topology.Minority(len(r.voters)), 1))
	}
	if e.topology().Sharded {
		return min(few, 1)
	}
	return few
}

// StartExited starts the nodes of ids that have exited although no fault stops them. A process may,
// for example, exit because of a full disk after the disk was healed.
func (e *Env) StartExited(ctx context.Context, ids []sut.NodeID) error {
	return each(ids, func(id sut.NodeID) error {
		if e.ledger.of(id).isHeld() {
			return nil
		}
		if st, err := e.Cluster.Host(id).State(ctx); err != nil || st != cluster.Gone {
			return err
		}
		return revive(ctx, e, id)
	})
}

// exactly returns the nodes of a target that lists them. It consumes as many random numbers as
// resolving the role would, so that all later random choices of the step are the same.
func (e *Env) exactly(role Target, names string, rng *rand.Rand) ([]sut.NodeID, error) {
	among := len(e.ids())
	switch role {
	case Follower, LeaderMinority, FollowerMinority:
		among--
	case Leader, Primary:
		among = 0
	}
	rng.Shuffle(among, func(int, int) {})
	var ids []sut.NodeID
	for name := range strings.SplitSeq(names, "+") {
		if !slices.Contains(e.all(), sut.NodeID(name)) {
			return nil, Skip("there is no node %s", name)
		}
		ids = append(ids, sut.NodeID(name))
	}
	return ids, nil
}

// exactly returns the role of t with the given nodes, replacing any nodes that t lists.
func (t Target) exactly(ids []sut.NodeID) Target {
	role, _, _ := strings.Cut(string(t), "=")
	names := make([]string, 0, len(ids))
	for _, id := range ids {
		names = append(names, string(id))
	}
	return Target(role + "=" + strings.Join(names, "+"))
}

// isRole reports whether t is a role that can have other nodes each time it is resolved.
func isRole(t Target) bool { return t != All && t.isAnyRole() }

// draw returns n random nodes of ids, sorted by name.
func draw(ids []sut.NodeID, n int, rng *rand.Rand, t Target) ([]sut.NodeID, error) {
	if n <= 0 || n > len(ids) {
		return nil, Skip("a cluster of this size has no %s", t)
	}
	rng.Shuffle(len(ids), func(i, j int) { ids[i], ids[j] = ids[j], ids[i] })
	ids = ids[:n]
	slices.Sort(ids)
	return ids, nil
}

// poll waits until done returns true. It returns an error if ctx ends first.
func poll(ctx context.Context, done func() bool) error {
	return wait.Until(ctx, time.Millisecond, done)
}
