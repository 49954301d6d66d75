package trial

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

const (
	// delay is how long after its response a request may still harm the cluster.
	delay = 1500 * time.Millisecond
	// patience is how long a node may take to respond again, to exit, or to catch up.
	patience = 5 * time.Second
	// terminated is the exit code of a process that has sent itself SIGTERM.
	terminated = 128 + 15
)

// health is what a session knows about the state of its cluster.
type health struct {
	// statuses has the status of each node after the latest round, and members their list.
	statuses map[string]sut.Status
	members  []sut.NodeID
	harm     *Harm // nil while the cluster is well
}

// statusOf returns the status of a node, and whether an error is a timeout.
func (t *Trials) statusOf(ctx context.Context, node string) (_ sut.Status, timedOut bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, timing.StatusTimeout)
	defer cancel()
	status, err := t.clients.Status(ctx, sut.NodeID(node))
	return status, err != nil && timeoutText.MatchString(err.Error()), err
}

// begin notes the state of a new cluster.
func (t *Trials) begin(ctx context.Context, nodes []sut.Node) {
	t.firstRound, t.statuses = t.round, map[string]sut.Status{}
	for i, n := range nodes {
		node := string(n.ID)
		t.nodes = append(t.nodes, node)
		if t.statuses[node], _, _ = t.statusOf(ctx, node); topology.Leads(t.statuses[node].Role) {
			t.nodes[0], t.nodes[i] = t.nodes[i], t.nodes[0]
		}
	}
	t.members, _ = t.clients.Members(ctx, sut.NodeID(t.nodes[0])) // most files have no such request
}

// noteHarm notes the first harm to the cluster. An exit explains any other.
func (t *Trials) noteHarm(ctx context.Context, isFailure bool, format string, args ...any) {
	if t.hasExit(); t.harm == nil && ctx.Err() == nil {
		t.harm = &Harm{What: fmt.Sprintf(format, args...), IsFailure: isFailure}
	}
}

// hasExit reports whether a node has exited since the last call, and notes that harm.
func (t *Trials) hasExit() bool {
	select {
	case exit := <-t.cluster.Exits():
		if t.harm = (&Harm{What: "a node exits"}); exit.Code != 0 && exit.Code != terminated {
			t.harm = &Harm{What: "a node crashes", IsFailure: true, IsCrash: true}
		}
		return true
	default:
		return false
	}
}

// await reports whether a condition comes true before patience ends or a node exits.
func (t *Trials) await(ctx context.Context, condition func() bool) (isTrue bool) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	_ = wait.Until(ctx, wait.Interval, func() bool { // a timeout leaves isTrue false
		isTrue = t.harm == nil && !t.hasExit() && condition()
		return isTrue || t.harm != nil
	})
	return isTrue
}

// checkNode returns the status of a node, and notes a harm if it has none. A node that responds
// with an error may do so by design, but one that hangs has failed.
func (t *Trials) checkNode(ctx context.Context, node string) (status sut.Status) {
	var hangs bool
	var err error
	if !t.await(ctx, func() bool {
		status, hangs, err = t.statusOf(ctx, node)
		return err == nil
	}) {
		t.noteHarm(ctx, hangs, "a node no longer reports its status (%.100v)", err)
	}
	return status
}

// check notes whether a node has exited, or the leader has changed. It returns the leader's index.
func (t *Trials) check(ctx context.Context) (index uint64) {
	before, now := t.statuses[t.nodes[0]], t.checkNode(ctx, t.nodes[0])
	isDeposed := !topology.Leads(now.Role) || now.Term != before.Term
	if t.harm == nil && topology.Leads(before.Role) && isDeposed {
		wait.Sleep(ctx, delay) // the leader may be about to exit
		t.noteHarm(ctx, false, "the leader changes")
	}
	return max(now.Commit, now.Applied)
}

// deniesService reports whether a status of HTTP or gRPC may be the response to any request.
func deniesService(status int) bool {
	const permissionDenied, unavailable, unauthenticated = 7, 14, 16
	return slices.Contains([]int{http.StatusUnauthorized, http.StatusForbidden,
		http.StatusServiceUnavailable, permissionDenied, unavailable, unauthenticated}, status)
}

// checkService notes whether the store no longer serves the first write that it has accepted. An
// ordinary refusal is service too.
func (t *Trials) checkService(ctx context.Context) {
	i := slices.IndexFunc(t.journal, func(s sent) bool { return !s.request.IsRead && s.isAccepted })
	if i < 0 {
		return
	}
	var o outcome
	if !t.await(ctx, func() bool {
		o = t.exchange(ctx, t.journal[i])
		return !o.timedOut && !deniesService(o.status)
	}) {
		t.noteHarm(ctx, o.timedOut, "the store no longer serves %s (%.100s)", t.journal[i].request.Name,
			o.response)
	}
}

// checkAll is [Trials.check] for all nodes, and also notes whether the members have changed. A node
// that has stopped applying entries has failed, unless it has left its role or its leader.
func (t *Trials) checkAll(ctx context.Context) {
	t.check(ctx)
	members, err := t.clients.Members(ctx, sut.NodeID(t.nodes[0]))
	if err == nil && t.members != nil && len(members) != len(t.members) {
		t.noteHarm(ctx, false, "the members change")
	}
	leader := t.checkNode(ctx, t.nodes[0])
	hasApplied := leader.Applied > t.statuses[t.nodes[0]].Applied && topology.Leads(leader.Role)
	for _, node := range t.nodes[1:] {
		before, now := t.statuses[node], t.checkNode(ctx, node)
		if hasApplied && !t.await(ctx, func() bool {
			now = t.checkNode(ctx, node)
			return now.Applied > before.Applied || now.Applied >= leader.Applied
		}) {
			t.noteHarm(ctx, now.Role == before.Role && now.Leader == before.Leader,
				"a node no longer applies entries")
		}
		t.statuses[node] = now
	}
	t.statuses[t.nodes[0]] = leader
}

// checkAfterDelay makes all checks once the latest request has had its effect.
func (t *Trials) checkAfterDelay(ctx context.Context) {
	if t.harm == nil {
		wait.Sleep(ctx, delay)
		t.checkAll(ctx)
	}
	if t.harm == nil {
		t.checkService(ctx)
		t.checkAll(ctx)
	}
}
