package nemesis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// memberChanger changes the members and the leader of a cluster. It sends the requests, starts the
// nodes that join, kills the nodes that have left, and records the results in [members].
type memberChanger struct {
	env     *Env
	members *members
	// upgrading says that an upgrade has begun. From then on nodes join with the new build.
	upgrading atomic.Bool

	changeMu   longMutex   // one change at a time; guards the fields below
	openChange *openChange // the incomplete change of a membership-step fault, or nil
	// strayLearner is set if the store may have a learner that is missing from members. That happens
	// when a request to add or remove a learner has an unknown outcome: nodes report only the voters,
	// so the nemesis cannot find out, and stops tracking the learner.
	strayLearner bool
}

// admit calls [memberChanger.changeVoters] with joining nodes that the caller has reserved, and
// ends their reservation if the change succeeds.
func (mc *memberChanger) admit(ctx context.Context, joining, leaving []sut.NodeID) error {
	err := mc.changeVoters(ctx, joining, leaving)
	mc.members.setReserved(joining, err != nil)
	return err
}

// changeVoters makes the nodes in joining voters, and removes the nodes in leaving. Usually that is
// one membership change. The removal is a separate, earlier change if the system must add a node
// before its process starts, or changes only one member at a time. The same holds if a node leaves
// and joins again, since it must not vote with an empty disk.
func (mc *memberChanger) changeVoters(ctx context.Context, joining, leaving []sut.NodeID) error {
	mc.changeMu.Lock()
	defer mc.changeMu.Unlock()
	return mc.changeVotersLocked(ctx, joining, leaving, defaultRetry)
}

// changeVotersLocked is [memberChanger.changeVoters] for a caller that holds changeMu.
func (mc *memberChanger) changeVotersLocked(
	ctx context.Context, joining, leaving []sut.NodeID, policy retryPolicy,
) error {
	voters := mc.env.voters()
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
	toStart := without(joining, mc.env.topology().Learners) // learners are running
	addsSingly := len(joining) > 0 && !capability.Of(mc.env.System).JointChange
	rejoins := len(without(joining, leaving)) < len(joining)
	if mc.mustAddFirst(toStart) || addsSingly || rejoins {
		if len(joining) > 1 {
			return Skip("this system adds only one member at a time")
		}
		if len(leaving) > 0 {
			if err := mc.setMembers(ctx, want, policy); err != nil {
				return err
			}
		}
	}
	return mc.startAndAdd(ctx, toStart, func() error {
		return mc.setMembers(ctx, append(want, joining...), policy)
	})
}

// makeLearner makes a node a learner: a reserved joining node if joins is set, otherwise a voting
// member.
func (mc *memberChanger) makeLearner(ctx context.Context, id sut.NodeID, joins bool) error {
	mc.changeMu.Lock()
	defer mc.changeMu.Unlock()
	voters := mc.env.voters()
	node := []sut.NodeID{id}
	changedMeanwhile := slices.Contains(voters, id) == joins
	if changedMeanwhile || len(without(voters, node)) == 0 {
		return Skip("%s has joined or left meanwhile, or is the last member", id)
	}
	become := func() error {
		mc.members.setLearner(id, true)
		err := mc.setMembers(ctx, without(voters, node), defaultRetry)
		// Forget the learner after an error: changeVoters assumes that learners already run.
		mc.members.setLearner(id, err == nil)
		return err
	}
	if !joins {
		return become()
	}
	return mc.startAndAdd(ctx, node, become)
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
func (mc *memberChanger) recordChange(via sut.NodeID, op MemberOp, do func() error) error {
	record := func(kind history.Type, err error) {
		op.Type = kind.String()
		if err != nil {
			op.Error = err.Error()
			op.Deposed = errors.Is(err, errDeposed)
		}
		if mc.env.Note != nil {
			mc.env.Note("membership", via, op)
		}
	}
	record(history.Invoke, nil)
	err := do()
	switch {
	case err == nil:
		record(history.Ok, nil)
	case sut.Definite(err):
		record(history.Fail, err)
	default:
		record(history.Info, err)
	}
	return err
}

// transfer asks the leader via to transfer leadership to another node.
func (mc *memberChanger) transfer(ctx context.Context, via, to sut.NodeID) error {
	err := mc.recordChange(via, MemberOp{Op: "transfer", To: to}, func() error {
		return mc.env.activity.send(request{transferRequest, to},
			func() error { return mc.env.Admin.Transfer(ctx, via, to) })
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

// askForMembers asks a node once to make want the voting members and learners the non-voting
// members.
func (mc *memberChanger) askForMembers(
	ctx context.Context, via sut.NodeID, want, learners []sut.NodeID,
) error {
	if len(learners) == 0 {
		return mc.env.Admin.SetMembers(ctx, via, want)
	}
	return mc.env.Admin.ChangeMembers(ctx, via, want, learners)
}

// setMembers makes want the voting members. Learners that are not in want stay learners. The caller
// holds changeMu.
func (mc *memberChanger) setMembers(
	ctx context.Context, want []sut.NodeID, policy retryPolicy,
) error {
	if len(want) == 0 {
		return Skip("%v are the last members", mc.env.voters())
	}
	if mc.openChange != nil {
		return errOpenChange
	}
	want = sorted(want)
	rollback := mc.members.addPending(want)
	learners := without(mc.env.topology().Learners, want)
	via, unknown, err := mc.requestMembers(ctx, want, learners, policy)
	switch {
	case err == nil:
		mc.members.setVoters(want)
		mc.recordMembers(ctx, via)
	case !unknown:
		rollback()
	}
	return err
}

// requestMembers asks the leader to make want the voting members and learners the non-voting
// members, and retries within the limits of policy. It returns the leader that made the change.
// After an error, unknown says that a request may still take effect.
func (mc *memberChanger) requestMembers(
	ctx context.Context, want, learners []sut.NodeID, policy retryPolicy,
) (via sut.NodeID, unknown bool, err error) {
	if err := mc.members.checkDisks(want, nil); err != nil {
		return "", false, err
	}
	ctx, cancel := mc.env.withTimeout(ctx, policy.total)
	defer cancel()
	err = errors.New("no node leads")
	timeoutErr := mc.retryOnLeader(ctx, func(leader sut.NodeID) bool {
		via = leader
		err = mc.sendMembers(ctx, via, want, learners, policy.perAttempt)
		if err == nil {
			return true
		}
		unknown = unknown || !sut.Definite(err)
		return !unknown && errors.Is(err, errors.ErrUnsupported)
	})
	switch {
	case timeoutErr != nil:
		err = fmt.Errorf("could not change the members to %v within %v: %w",
			want, mc.env.Pace.Extend(policy.total), err)
	case err != nil:
		err = Skip("%v", err)
	}
	return via, unknown, err
}

// sendMembers sends and records one request for the given members, which may take as long as limit.
func (mc *memberChanger) sendMembers(
	ctx context.Context, via sut.NodeID, want, learners []sut.NodeID, limit time.Duration,
) error {
	op := MemberOp{Op: "set-members", Members: want, Learners: learners}
	return mc.recordChange(via, op, func() error {
		ctx, cancel := mc.whileLeader(ctx, via, limit)
		defer cancel()
		err := mc.askForMembers(ctx, via, want, learners)
		if err != nil && errors.Is(context.Cause(ctx), errDeposed) {
			err = fmt.Errorf("%w: %w", errDeposed, err)
		}
		mc.members.recordResponse(memberRequest{sorted(want), learners}, err)
		return err
	})
}

// retryOnLeader calls ask with the current leader until ask returns true. It returns an error if
// ctx ends first.
func (mc *memberChanger) retryOnLeader(
	ctx context.Context, ask func(leader sut.NodeID) bool,
) error {
	for ctx.Err() == nil {
		if id := mc.env.currentLeader(ctx); id != "" && ask(id) {
			return nil
		}
		wait.Sleep(ctx, changeRetryInterval)
	}
	return context.Cause(ctx)
}

// whileLeader returns a context that ends after limit, or soon after via has stopped being the
// leader: a former leader may never respond to a request that only a leader can serve.
func (mc *memberChanger) whileLeader(
	ctx context.Context, via sut.NodeID, limit time.Duration,
) (context.Context, context.CancelFunc) {
	ctx, cancelCause := context.WithCancelCause(ctx)
	ctx, cancel := mc.env.withTimeout(ctx, limit)
	go func() {
		defer cancelCause(nil)
		var term uint64
		for ctx.Err() == nil {
			st, err := mc.env.Admin.Status(ctx, via)
			termChanged := term > 0 && st.Term != term
			if err == nil && (!topology.Leads(st.Role) || termChanged) {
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
func (mc *memberChanger) recordMembers(ctx context.Context, via sut.NodeID) {
	if mc.env.Note == nil {
		return
	}
	ctx, cancel := mc.env.withTimeout(ctx, listMembersTimeout)
	defer cancel()
	if ids, err := mc.env.Admin.Members(ctx, via); err == nil {
		mc.env.Note("membership", via, MemberOp{Op: "members", Members: sorted(ids), Type: "ok"})
	}
}

// refreshMembers reads the members from the leader if the outcome of a change is unknown, and
// starts a joining node that turns out to have been added. It is called when everything else is
// healed.
func (mc *memberChanger) refreshMembers(ctx context.Context) error {
	change := mc.openChange
	if err := mc.awaitOpenChange(ctx); err != nil && change.applied {
		mc.closeChange(change.after) // the checkers report nodes that disagree or do not respond
	}
	if !mc.members.isChanging() {
		mc.adoptLateChange(ctx)
		return nil
	}
	ctx, cancel := mc.env.withTimeout(ctx, changeTimeout)
	defer cancel()
	sets := mc.env.topology().VoterSets()
	var lastErr error
	err := mc.retryOnLeader(ctx, func(leader sut.NodeID) bool {
		var ids []sut.NodeID
		if ids, lastErr = mc.env.Admin.Members(ctx, leader); lastErr != nil {
			return false
		}
		ids = sorted(ids)
		if hasSet(sets, ids) {
			mc.closeChange(ids)
			return true
		}
		lastErr = fmt.Errorf("%s says that the members are %v", leader, ids)
		return false
	})
	if err != nil {
		return errors.Join(errors.New("the current members are unknown"), err, lastErr)
	}
	return inParallel(mc.env.voters(), func(id sut.NodeID) error {
		if !mc.members.isUnstarted(id) {
			return nil
		}
		return mc.startJoining(ctx, id, mc.env.voters())
	})
}
