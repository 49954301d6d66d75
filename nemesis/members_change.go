package nemesis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/internal/system/capability"
	"github.com/raftcheck/raftcheck/internal/system/topology"
)

// admit calls [Env.changeVoters] with joining nodes that the caller has reserved, and releases them
// if the change succeeds.
func (e *Env) admit(ctx context.Context, joining, leaving []sut.NodeID) error {
	err := e.changeVoters(ctx, joining, leaving)
	e.members.setReserved(joining, err != nil)
	return err
}

// changeVoters makes the nodes in joining voters, and removes the nodes in leaving. Usually that is
// one membership change. The removal is a separate, earlier change if the system must add a node
// before its process starts, or changes only one member at a time.
func (e *Env) changeVoters(ctx context.Context, joining, leaving []sut.NodeID) error {
	e.members.changeMu.Lock()
	defer e.members.changeMu.Unlock()
	return e.changeVotersLocked(ctx, joining, leaving, defaultRetry)
}

// changeVotersLocked is [Env.changeVoters] for a caller that holds members.changeMu.
func (e *Env) changeVotersLocked(
	ctx context.Context, joining, leaving []sut.NodeID, policy retryPolicy,
) error {
	voters := e.voters()
	// The nodes were chosen before the caller held the lock.
	for _, id := range joining {
		if slices.Contains(voters, id) && !slices.Contains(leaving, id) {
			return Skip("%s has become a member meanwhile", id)
		}
	}
	if !subset(leaving, voters) {
		return Skip("some of %v have left meanwhile", leaving)
	}
	want := without(voters, leaving)
	toStart := without(joining, e.topology().Learners) // learners are running
	if e.mustAddFirst(toStart) || len(joining) > 0 && e.changesSingly() {
		if len(joining) > 1 {
			return Skip("this system adds only one member at a time")
		}
		if len(leaving) > 0 {
			if err := e.setMembers(ctx, want, policy); err != nil {
				return err
			}
		}
	}
	return e.startAndAdd(ctx, toStart, func() error {
		return e.setMembers(ctx, append(want, joining...), policy)
	})
}

// mustAddFirst reports whether the system must add joining nodes before their processes start.
func (e *Env) mustAddFirst(joining []sut.NodeID) bool {
	return len(joining) > 0 && e.joinConfig(joining[0], e.voters()).AddFirst
}

// changesSingly reports whether the system can change only one member at a time.
func (e *Env) changesSingly() bool {
	return !capability.Of(e.System).JointChange
}

// startAndAdd starts the processes of joining nodes and calls add, which adds them, in the order
// that the system needs.
func (e *Env) startAndAdd(ctx context.Context, joining []sut.NodeID, add func() error) error {
	start := func() error {
		voters := e.voters()
		return inParallel(joining, func(id sut.NodeID) error { return e.startJoining(ctx, id, voters) })
	}
	steps := []func() error{start, add}
	if e.mustAddFirst(joining) {
		steps = []func() error{add, start}
		e.members.setUnstarted(joining[0]) // such a system adds one member at a time
	}
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// makeLearner makes a node a learner: a reserved joining node if joins is set, otherwise a voting
// member.
func (e *Env) makeLearner(ctx context.Context, id sut.NodeID, joins bool) error {
	e.members.changeMu.Lock()
	defer e.members.changeMu.Unlock()
	voters, node := e.voters(), []sut.NodeID{id}
	if slices.Contains(voters, id) == joins || len(without(voters, node)) == 0 {
		return Skip("%s has joined or left meanwhile, or is the last member", id)
	}
	become := func() error {
		e.members.setLearner(id, true)
		err := e.setMembers(ctx, without(voters, node), defaultRetry)
		e.members.setLearner(id, err == nil) // otherwise a joining node may never be started
		return err
	}
	if !joins {
		return become()
	}
	return e.startAndAdd(ctx, node, become)
}

// MemberOp is an entry of the history about the members. Each request of a fault to a node has one
// entry, and its result has another.
type MemberOp struct {
	Op      string       `json:"op"` // "set-members", "transfer", or "members" for a node's response
	Members []sut.NodeID `json:"members,omitempty"`
	// Learners are the additional members that do not vote.
	Learners []sut.NodeID `json:"learners,omitempty"`
	To       sut.NodeID   `json:"to,omitempty"`
	// Type is the type as for client operations: "invoke", then "ok", "fail" or "info".
	Type  string `json:"type"`
	Error string `json:"error,omitempty"`
	// Deposed says that the node stopped being the leader during the request.
	Deposed bool `json:"deposed,omitempty"`
}

// errDeposed cancels a request to a node that is no longer the leader.
var errDeposed = errors.New("the node is no longer the leader")

// errOpenChange skips a change while the current members are unknown.
var errOpenChange = Skip("an earlier membership change is not known to have completed")

// recordChange records op, calls do, and records the result.
func (e *Env) recordChange(via sut.NodeID, op MemberOp, do func() error) error {
	record := func(kind string, err error) {
		op.Type = kind
		if err != nil {
			op.Error, op.Deposed = err.Error(), errors.Is(err, errDeposed)
		}
		if e.Note != nil {
			e.Note("membership", via, op)
		}
	}
	record("invoke", nil)
	err := do()
	switch {
	case err == nil:
		record("ok", nil)
	case sut.Definite(err):
		record("fail", err)
	default:
		record("info", err)
	}
	return err
}

// transfer asks the leader via to transfer leadership to another node.
func (e *Env) transfer(ctx context.Context, via, to sut.NodeID) error {
	err := e.recordChange(via, MemberOp{Op: "transfer", To: to}, func() error {
		return e.activity.send(request{transferRequest, to},
			func() error { return e.Admin.Transfer(ctx, via, to) })
	})
	if errors.Is(err, errors.ErrUnsupported) {
		return Skip("%v", err)
	}
	return err
}

const (
	// changeTimeout bounds how long a change is retried.
	changeTimeout = 8 * time.Second
	// changeRetryInterval is the pause between two attempts.
	changeRetryInterval = 100 * time.Millisecond
)

// retryPolicy says how long a change is retried, and how long each attempt may take.
type retryPolicy struct{ total, perAttempt time.Duration }

// defaultRetry keeps attempts short, since the node may have lost its leadership without knowing
// it.
var defaultRetry = retryPolicy{changeTimeout, 3 * time.Second}

// learnerAdmin is an [Admin] that can make members learners.
type learnerAdmin interface {
	ChangeMembers(ctx context.Context, via sut.NodeID, voters, learners []sut.NodeID) error
}

// askForMembers asks a node once to make want the voting members and learners the non-voting
// members.
func (e *Env) askForMembers(
	ctx context.Context, via sut.NodeID, want, learners []sut.NodeID,
) error {
	if len(learners) == 0 {
		return e.Admin.SetMembers(ctx, via, want)
	}
	admin, ok := e.Admin.(learnerAdmin)
	if !ok {
		return sut.Failed(fmt.Errorf("learners: %w", errors.ErrUnsupported))
	}
	return admin.ChangeMembers(ctx, via, want, learners)
}

// setMembers makes want the voting members. Learners that are not in want stay learners. The caller
// holds members.changeMu.
func (e *Env) setMembers(ctx context.Context, want []sut.NodeID, policy retryPolicy) error {
	if len(want) == 0 {
		return Skip("%v are the last members", e.voters())
	}
	if e.members.openChange != nil {
		return errOpenChange
	}
	want = sorted(want)
	rollback := e.members.addPending(want)
	learners := without(e.topology().Learners, want)
	via, unknown, err := e.requestMembers(ctx, want, learners, policy)
	switch {
	case err == nil:
		e.members.setVoters(want)
		e.recordMembers(ctx, via)
	case !unknown:
		rollback()
	}
	return err
}

// requestMembers asks the leader to make want the voting members and learners the non-voting
// members, and retries within the limits of policy. It returns the leader that made the change.
// After an error, unknown says that a request may still take effect.
func (e *Env) requestMembers(
	ctx context.Context, want, learners []sut.NodeID, policy retryPolicy,
) (via sut.NodeID, unknown bool, err error) {
	ctx, cancel := e.withTimeout(ctx, policy.total)
	defer cancel()
	err = errors.New("no node leads")
	timeoutErr := e.retryOnLeader(ctx, func(leader sut.NodeID) bool {
		via = leader
		err = e.sendMembers(ctx, via, want, learners, policy.perAttempt)
		unknown = unknown || err != nil && !sut.Definite(err)
		return err == nil || errors.Is(err, errors.ErrUnsupported) && !unknown
	})
	switch {
	case timeoutErr != nil:
		err = fmt.Errorf("could not change the members to %v within %v: %w",
			want, e.Pace.Extend(policy.total), err)
	case err != nil:
		err = Skip("%v", err)
	}
	return via, unknown, err
}

// sendMembers sends and records one request for the given members, which may take as long as limit.
func (e *Env) sendMembers(
	ctx context.Context, via sut.NodeID, want, learners []sut.NodeID, limit time.Duration,
) error {
	op := MemberOp{Op: "set-members", Members: want, Learners: learners}
	return e.recordChange(via, op, func() error {
		ctx, cancel := e.whileLeader(ctx, via, limit)
		defer cancel()
		err := e.askForMembers(ctx, via, want, learners)
		if err != nil && errors.Is(context.Cause(ctx), errDeposed) {
			err = fmt.Errorf("%w: %w", errDeposed, err)
		}
		e.members.recordResponse(memberRequest{sorted(want), learners}, err)
		return err
	})
}

// retryOnLeader calls ask with the current leader until ask returns true. It returns an error if
// ctx ends first.
func (e *Env) retryOnLeader(ctx context.Context, ask func(leader sut.NodeID) bool) error {
	for ctx.Err() == nil {
		if id := e.currentLeader(ctx); id != "" && ask(id) {
			return nil
		}
		wait.Sleep(ctx, changeRetryInterval)
	}
	return context.Cause(ctx)
}

// whileLeader returns a context that ends after limit, or soon after via has stopped being the
// leader: a former leader may never respond to a request that only a leader can serve.
func (e *Env) whileLeader(
	ctx context.Context, via sut.NodeID, limit time.Duration,
) (context.Context, context.CancelFunc) {
	ctx, cancelCause := context.WithCancelCause(ctx)
	ctx, cancel := e.withTimeout(ctx, limit)
	go func() {
		defer cancelCause(nil)
		var term uint64
		for ctx.Err() == nil {
			st, err := e.Admin.Status(ctx, via)
			if err == nil && (!topology.Leads(st.Role) || term > 0 && st.Term != term) {
				cancelCause(errDeposed)
			}
			term = st.Term
			wait.Sleep(ctx, changeRetryInterval)
		}
	}()
	return ctx, cancel
}

// listMembersTimeout bounds the request for the list of members.
const listMembersTimeout = 300 * time.Millisecond

// recordMembers records the members according to via, which has just completed a change.
func (e *Env) recordMembers(ctx context.Context, via sut.NodeID) {
	if e.Note == nil {
		return
	}
	ctx, cancel := e.withTimeout(ctx, listMembersTimeout)
	defer cancel()
	if ids, err := e.Admin.Members(ctx, via); err == nil {
		e.Note("membership", via, MemberOp{Op: "members", Members: sorted(ids), Type: "ok"})
	}
}

// refreshMembers reads the members from the leader if the outcome of a change is unknown, and
// starts a joining node that turns out to have been added. It is called when everything else is
// healed.
func (e *Env) refreshMembers(ctx context.Context) error {
	if o := e.members.openChange; e.awaitOpenChange(ctx) != nil && o.applied {
		e.closeChange(o.after) // the checkers report nodes that disagree or do not respond
	}
	if !e.isChanging() {
		e.adoptLateChange(ctx)
		return nil
	}
	ctx, cancel := e.withTimeout(ctx, changeTimeout)
	defer cancel()
	sets := e.topology().VoterSets()
	var lastErr error
	err := e.retryOnLeader(ctx, func(leader sut.NodeID) bool {
		var ids []sut.NodeID
		if ids, lastErr = e.Admin.Members(ctx, leader); lastErr != nil {
			return false
		}
		ids = sorted(ids)
		if hasSet(sets, ids) {
			e.closeChange(ids)
			return true
		}
		lastErr = fmt.Errorf("%s says that the members are %v", leader, ids)
		return false
	})
	if err != nil {
		return errors.Join(errors.New("the current members are unknown"), err, lastErr)
	}
	return inParallel(e.voters(), func(id sut.NodeID) error {
		if !e.members.isUnstarted(id) {
			return nil
		}
		return e.startJoining(ctx, id, e.voters())
	})
}
