package nemesis

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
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
	// Pace is the time that the cluster took to start. The timeouts of faults grow with it.
	Pace cluster.Pace
	// bootLimit is how long a restarted node of an attached cluster may take to respond; 0 if
	// raftcheck started the cluster.
	bootLimit time.Duration
	// AllWritable says that the booted cluster has no standbys, so that accepting writes does not
	// make a node the leader or the primary. Any node then stands in for that role.
	AllWritable bool
	// Groups lists the Raft groups of a [sut.Grouped] system. Each step is aimed at one group.
	Groups history.Groups
	// Crashed returns the nodes that are down although no fault stopped them. It may be nil. Only
	// [Nemesis.Next] calls it.
	Crashed func() []sut.NodeID

	faults         activeFaults
	choices        choiceLog
	waits          waitList
	awaitingLeader sync.Mutex  // see leaderDuringFault
	foundLeader    atomic.Bool // awaitLeader has succeeded
	sawCrash       atomic.Bool // Crashed has returned a node

	awaitingMajority sync.Mutex // see awaitMajority

	changerOnce sync.Once
	lazyChanger *memberChanger // see changer

	// The fields below are for scenarios.
	subjects         subjectTracker
	activity         activity
	endedWindowWaits sync.Map // the IDs of the steps that no longer wait for their windows
}

// Admin is the part of the client driver that faults use: it reads the status of nodes, changes the
// members and starts maintenance work. Its errors mean the same as those of [sut.Membership].
type Admin interface {
	Status(ctx context.Context, id sut.NodeID) (sut.Status, error)
	Members(ctx context.Context, via sut.NodeID) ([]sut.NodeID, error)
	SetMembers(ctx context.Context, via sut.NodeID, want []sut.NodeID) error
	ChangeMembers(ctx context.Context, via sut.NodeID, voters, learners []sut.NodeID) error
	Transfer(ctx context.Context, via, to sut.NodeID) error
	Maintain(ctx context.Context, id sut.NodeID, work string) error
}

// changer returns the cluster's [memberChanger]. It is created on first use, since Env has no
// constructor.
func (e *Env) changer() *memberChanger {
	e.changerOnce.Do(func() {
		e.lazyChanger = &memberChanger{env: e, members: newMembers(e.System, e.initialNodes())}
	})
	return e.lazyChanger
}

func (e *Env) members() *members { return e.changer().members }

// voters lists the voting members in order.
func (e *Env) voters() []sut.NodeID { return e.members().list() }

// allIDs lists all nodes in order, members or not.
func (e *Env) allIDs() []sut.NodeID {
	var ids []sut.NodeID
	for _, n := range e.nodes() {
		ids = append(ids, n.ID)
	}
	return ids
}

// nodes returns the initial nodes, followed by the spare nodes that may join later.
func (e *Env) nodes() []sut.Node {
	all := e.initialNodes()
	if r, ok := e.Cluster.(cluster.Managed); ok {
		all = append(all, r.Spares()...)
	}
	return all
}

const (
	// leaderTimeout is how long a fault that targets the leader waits for a leader. It leaves time for
	// an overlapping fault that stops the majority to end, and for a few elections of a fast store.
	leaderTimeout = 10 * time.Second
	// verifyTimeout bounds the wait for evidence. A node on a JVM takes two seconds until it reads its
	// disk, and a node may send nothing for as long during an election.
	verifyTimeout = 3 * time.Second
)

// withTimeout returns a context that ends after limit, or later if the cluster is slow.
func (e *Env) withTimeout(
	ctx context.Context, limit time.Duration,
) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, e.Pace.Extend(limit))
}

// awaitLeader waits until a node leads.
func (e *Env) awaitLeader(ctx context.Context) (sut.NodeID, error) {
	id, limit := e.awaitRole(ctx, Leader, e.currentLeader)
	if id == "" {
		unknown := e.describeUnknownLeader(ctx)
		return "", skipError{reason: fmt.Sprintf("there was no leader for %v%s", limit, unknown),
			lacksRole: true, permanent: unknown != "" && !e.foundLeader.Load()}
	}
	e.foundLeader.Store(true)
	return id, nil
}

// awaitRole polls current until it returns the node that has the role. It returns that node, or ""
// after a timeout, and the timeout that it used.
func (e *Env) awaitRole(
	ctx context.Context, role Target, current func(context.Context) sut.NodeID,
) (id sut.NodeID, limit time.Duration) {
	limit = e.scaleTimeout(max(leaderTimeout, e.electionTime()))
	ctx, cancel := e.waits.begin(ctx, limit, "a "+string(role)+", which a fault needs")
	defer cancel()
	_ = poll(ctx, func() bool { id = current(ctx); return id != "" }) // a timeout leaves id empty
	return id, limit.Round(time.Second)
}

// describeUnknownLeader returns a suffix for an error message if a member reports a leader whose
// name matches no node, and "" otherwise.
func (e *Env) describeUnknownLeader(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, statusGrace)
	defer cancel()
	for _, id := range e.voters() {
		st, err := e.Admin.Status(ctx, id)
		if err == nil && st.Leader != "" && !slices.Contains(e.allIDs(), st.Leader) {
			return fmt.Sprintf(": %s reports %.80q as the leader, but no node has that name; "+
				"correct status.leader, or add status.role", id, st.Leader)
		}
	}
	return ""
}

// leaderDuringFault is [Env.awaitLeader] for a fault that is already in effect. Only one such fault
// waits at a time: two faults may together stop the majority, and would then wait for each other.
func (e *Env) leaderDuringFault(ctx context.Context) (sut.NodeID, error) {
	if e.awaitingLeader.TryLock() {
		defer e.awaitingLeader.Unlock()
		return e.awaitLeader(ctx)
	}
	if id := e.currentLeader(ctx); id != "" {
		return id, nil
	}
	return "", Skip("there is no leader, and another fault is already waiting for a leader")
}

const (
	// statusTimeout bounds a status request; a paused node does not respond.
	statusTimeout = 2 * time.Second
	// statusGrace is how long to wait for the other responses once a node has said that it leads.
	statusGrace = 300 * time.Millisecond
)

// queryStatuses asks nodes for their status, all at once. The channel gets a status for each node,
// which is the zero value if the node does not respond. The caller need not receive them all.
func (e *Env) queryStatuses(ctx context.Context, ids []sut.NodeID) <-chan sut.Status {
	responses, admin := make(chan sut.Status, len(ids)), e.Admin
	for _, id := range ids {
		go func() {
			ctx, cancel := context.WithTimeout(ctx, statusTimeout)
			defer cancel()
			st, err := admin.Status(ctx, id)
			st.ID = id
			if err != nil {
				st = sut.Status{}
			}
			responses <- st
		}()
	}
	return responses
}

// currentLeader asks all members for their role, and returns the leader with the highest term, or
// "" if no member leads.
func (e *Env) currentLeader(ctx context.Context) sut.NodeID {
	ids := union(slices.Concat(e.topology().VoterSets()...), nil)
	return e.leaderAmong(ctx, ids, func(st sut.Status) string { return st.Role })
}

// leaderAmong is like [Env.currentLeader], but asks the nodes ids, and calls role to derive the
// role of each from its status.
func (e *Env) leaderAmong(
	ctx context.Context, ids []sut.NodeID, role func(sut.Status) string,
) sut.NodeID {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var t topology.Topology[sut.NodeID]
	responses := e.queryStatuses(ctx, ids)
	grace := time.After(statusGrace)
	for graceOver, received := false, 0; received < len(ids) && (t.Leader() == "" || !graceOver); {
		select {
		case st := <-responses:
			received++
			t.Observe(st.ID, role(st), st.Term)
		case <-grace:
			graceOver = true
		}
	}
	return t.Leader()
}

// resolve returns the nodes of a step's target: the nodes that it names, and the members that have
// its roles now. If the step holds the nodes that an earlier run chose, resolve returns them again.
func (e *Env) resolve(ctx context.Context, c *chooser) (nodes []sut.NodeID, err error) {
	_ = e.StartExited(ctx, e.activeNodes()) // a node that does not start is reported through its exit
	t := c.step.Target
	defer func() { e.subjects.update(c.step, nodes) }()
	if role, names, named := strings.Cut(string(t), "="); named {
		return e.resolvePinned(Target(role), names, c.rng)
	}
	var variableRoles []Target
	for name := range strings.SplitSeq(string(t), "+") {
		switch part := Target(name); {
		case part == All:
			nodes = append(nodes, e.activeNodes()...)
		case isVariableRole(part):
			variableRoles = append(variableRoles, part)
		case slices.Contains(e.allIDs(), sut.NodeID(name)):
			nodes = append(nodes, sut.NodeID(name))
		default:
			return nil, Skip("there is no node %s", name)
		}
	}
	if len(variableRoles) == 0 {
		return nodes, nil
	}
	chosen := choose(c, nodesChoice, func(rng *rand.Rand) (ids []sut.NodeID) {
		for _, role := range variableRoles {
			var more []sut.NodeID
			if more, err = e.resolveRole(ctx, role, rng); err != nil {
				return nil
			}
			ids = append(ids, without(more, ids)...)
		}
		return ids
	})
	if !subset(chosen, e.allIDs()) {
		return nil, Skip("some of the nodes %v do not exist", chosen)
	}
	return append(nodes, without(chosen, nodes)...), err
}

// resolveRole finds the nodes that have a role.
func (e *Env) resolveRole(ctx context.Context, t Target, rng *rand.Rand) ([]sut.NodeID, error) {
	if t.kindName() != "" {
		return e.resolveKind(t, rng)
	}
	ids := e.groupVoters(ctx)
	tolerated := e.faultTolerance(len(ids))
	switch t {
	case Minority:
		return sampleNodes(ids, tolerated, rng, t)
	case Majority: // the fewest nodes that leave the others no majority
		return sampleNodes(ids, topology.Minority(len(ids))+1, rng, t)
	case subject, third, others:
		return e.resolveSubjectRole(ctx, t, rng)
	case Primary:
		return e.awaitPrimary(ctx, rng)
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
		if tolerated == 1 {
			return []sut.NodeID{leader}, nil
		}
		followers, err := sampleNodes(ids, tolerated-1, rng, t)
		return append(followers, leader), err
	case FollowerMinority:
		return sampleNodes(ids, tolerated, rng, t)
	}
	return e.pickMemberExcept(ctx, rng, t, leader)
}

// faultTolerance returns how many of its voters the cluster can lose, so that no Raft group loses
// its majority. If a request to shrink the cluster has an unknown outcome, the smaller cluster
// counts. Such a request never lowers the result to zero, so that faults still have a target.
func (e *Env) faultTolerance(voters int) int {
	tolerated := topology.Minority(voters)
	for _, r := range e.members().listIndeterminate() {
		tolerated = min(tolerated, max(topology.Minority(len(r.voters)), 1))
	}
	if t := e.topology(); t.Sharded {
		return min(tolerated, t.Groups.Tolerance())
	}
	return tolerated
}

// StartExited starts the nodes of ids that have exited although no fault stops them. A process may,
// for example, exit because of a full disk after the disk was healed.
func (e *Env) StartExited(ctx context.Context, ids []sut.NodeID) error {
	return inParallel(ids, func(id sut.NodeID) error {
		if e.faults.stateOf(id).mayBeDown() {
			return nil
		}
		if st, err := e.Cluster.Host(id).State(ctx); err != nil || st != cluster.Gone {
			return err
		}
		return ensureRunning(ctx, e, id)
	})
}

// resolvePinned returns the nodes of a target of the form role=names. It consumes as many random
// numbers as resolving the role would, so that all later random choices of the step are the same.
func (e *Env) resolvePinned(role Target, names string, rng *rand.Rand) ([]sut.NodeID, error) {
	candidates := len(e.voters())
	switch role {
	case Follower, LeaderMinority, FollowerMinority:
		candidates--
	case Leader, Primary:
		candidates = 0
	}
	rng.Shuffle(candidates, func(int, int) {})
	var ids []sut.NodeID
	for name := range strings.SplitSeq(names, "+") {
		if !slices.Contains(e.allIDs(), sut.NodeID(name)) {
			return nil, Skip("there is no node %s", name)
		}
		ids = append(ids, sut.NodeID(name))
	}
	return ids, nil
}

// pinnedTo returns the role of t pinned to the given nodes, such as "minority=n1+n4".
func (t Target) pinnedTo(ids []sut.NodeID) Target {
	role, _, _ := strings.Cut(string(t), "=")
	names := make([]string, 0, len(ids))
	for _, id := range ids {
		names = append(names, string(id))
	}
	return Target(role + "=" + strings.Join(names, "+"))
}

// isVariableRole reports whether t is a role that may resolve to different nodes each time.
func isVariableRole(t Target) bool { return t != All && t.isAnyRole() }

// sampleNodes shuffles ids, and returns n of them, sorted by name. t is for the error message.
func sampleNodes(ids []sut.NodeID, n int, rng *rand.Rand, t Target) ([]sut.NodeID, error) {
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
