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

// admit calls change for reserved newcomers, and releases them once they have certainly become
// members.
func (e *Env) admit(ctx context.Context, newcomers, leaving []sut.NodeID) error {
	err := e.change(ctx, newcomers, leaving)
	e.members.reserve(newcomers, err != nil)
	return err
}

// change makes newcomers voting members and removes the nodes in leaving. That takes one
// membership change, or two if the system must add a newcomer before its process starts, or changes
// only one member at a time.
func (e *Env) change(ctx context.Context, newcomers, leaving []sut.NodeID) error {
	e.members.change.Lock()
	defer e.members.change.Unlock()
	return e.changeLocked(ctx, newcomers, leaving, defaultRetry)
}

// changeLocked is change for a caller that holds members.change. It repeats requests as p says.
func (e *Env) changeLocked(ctx context.Context, newcomers, leaving []sut.NodeID, p retry) error {
	now := e.ids()
	// The nodes were chosen before the caller held the lock.
	for _, id := range newcomers {
		if slices.Contains(now, id) && !slices.Contains(leaving, id) {
			return Skip("%s has become a member meanwhile", id)
		}
	}
	if !subset(leaving, now) {
		return Skip("some of %v have left meanwhile", leaving)
	}
	want := without(now, leaving)
	fresh := without(newcomers, e.topology().Learners) // learners are running
	if e.addFirst(fresh) || len(newcomers) > 0 && e.changesSingly() {
		if len(newcomers) > 1 {
			return Skip("this system adds only one member at a time")
		}
		if len(leaving) > 0 {
			if err := e.setMembers(ctx, want, p); err != nil {
				return err
			}
		}
	}
	return e.startAndAdd(ctx, fresh, func() error {
		return e.setMembers(ctx, append(want, newcomers...), p)
	})
}

// addFirst reports whether the system must add newcomers before their processes start.
func (e *Env) addFirst(newcomers []sut.NodeID) bool {
	return len(newcomers) > 0 && e.joining(newcomers[0], e.ids()).AddFirst
}

// changesSingly reports whether the file of the system can change only one member at a time.
func (e *Env) changesSingly() bool {
	return !capability.Of(e.System).JointChange
}

// startAndAdd starts the processes of newcomers and calls add, which adds them, in the order that
// the system needs.
func (e *Env) startAndAdd(ctx context.Context, newcomers []sut.NodeID, add func() error) error {
	start := func() error {
		now := e.ids()
		return each(newcomers, func(id sut.NodeID) error { return e.start(ctx, id, now) })
	}
	steps := []func() error{start, add}
	if e.addFirst(newcomers) {
		steps = []func() error{add, start}
		e.members.setUnstarted(newcomers[0]) // such a system adds one member at a time
	}
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// makeLearner makes a node a learner: a reserved newcomer if joins is set, otherwise a voting
// member.
func (e *Env) makeLearner(ctx context.Context, id sut.NodeID, joins bool) error {
	e.members.change.Lock()
	defer e.members.change.Unlock()
	now, one := e.ids(), []sut.NodeID{id}
	if slices.Contains(now, id) == joins || len(without(now, one)) == 0 {
		return Skip("%s has joined or left meanwhile, or is the last member", id)
	}
	become := func() error {
		e.members.setLearner(id, true)
		err := e.setMembers(ctx, without(now, one), defaultRetry)
		e.members.setLearner(id, err == nil) // otherwise a newcomer may never be started
		return err
	}
	if !joins {
		return become()
	}
	return e.startAndAdd(ctx, one, become)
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

// errOpenStep skips a change while the current members are unknown.
var errOpenStep = Skip("an earlier membership change is not known to have completed")

// recordChange records op, calls do, and records the result.
func (e *Env) recordChange(via sut.NodeID, op MemberOp, do func() error) error {
	note := func(kind string, err error) {
		op.Type = kind
		if err != nil {
			op.Error, op.Deposed = err.Error(), errors.Is(err, errDeposed)
		}
		if e.Note != nil {
			e.Note("membership", via, op)
		}
	}
	note("invoke", nil)
	err := do()
	switch {
	case err == nil:
		note("ok", nil)
	case sut.Definite(err):
		note("fail", err)
	default:
		note("info", err)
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
	// changeLimit bounds how long a change is retried.
	changeLimit = 8 * time.Second
	// changePause is the pause between two attempts.
	changePause = 100 * time.Millisecond
)

// retry says how long a change is retried, and how long each attempt may take.
type retry struct{ limit, try time.Duration }

// defaultRetry ends an attempt early: the node may no longer be the leader without knowing it.
var defaultRetry = retry{changeLimit, 3 * time.Second}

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
// holds members.change.
func (e *Env) setMembers(ctx context.Context, want []sut.NodeID, p retry) error {
	if len(want) == 0 {
		return Skip("%v are the last members", e.ids())
	}
	if e.members.open != nil {
		return errOpenStep
	}
	want = sorted(want)
	rollback := e.members.begin(want)
	learners := without(e.topology().Learners, want)
	via, unknown, err := e.requestMembers(ctx, want, learners, p)
	switch {
	case err == nil:
		e.members.set(want)
		e.recordMembers(ctx, via)
	case !unknown:
		rollback()
	}
	return err
}

// requestMembers asks the leader to make want the voting members and learners the non-voting
// members, and retries within the limits of p. It returns the leader that made the change. After an
// error, unknown says that a request may still take effect.
func (e *Env) requestMembers(
	ctx context.Context, want, learners []sut.NodeID, p retry,
) (via sut.NodeID, unknown bool, err error) {
	ctx, cancel := e.within(ctx, p.limit)
	defer cancel()
	err = errors.New("no node leads")
	late := e.askLeader(ctx, func(leader sut.NodeID) bool {
		via = leader
		err = e.sendMembers(ctx, via, want, learners, p.try)
		unknown = unknown || err != nil && !sut.Definite(err)
		return err == nil || errors.Is(err, errors.ErrUnsupported) && !unknown
	})
	switch {
	case late != nil:
		err = fmt.Errorf("could not change the members to %v within %v: %w",
			want, e.Pace.Extend(p.limit), err)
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
		e.members.noteResponse(memberRequest{sorted(want), learners}, err)
		return err
	})
}

// askLeader calls ask for the node that leads, again and again until ask returns true. It returns
// an error if ctx ends first.
func (e *Env) askLeader(ctx context.Context, ask func(leader sut.NodeID) bool) error {
	for ctx.Err() == nil {
		if id := e.currentLeader(ctx); id != "" && ask(id) {
			return nil
		}
		wait.Sleep(ctx, changePause)
	}
	return context.Cause(ctx)
}

// whileLeader returns a context that ends after limit, or soon after via has stopped being the
// leader: a former leader may never respond to a request that only a leader can serve.
func (e *Env) whileLeader(
	ctx context.Context, via sut.NodeID, limit time.Duration,
) (context.Context, context.CancelFunc) {
	ctx, lost := context.WithCancelCause(ctx)
	ctx, cancel := e.within(ctx, limit)
	go func() {
		defer lost(nil)
		var term uint64
		for ctx.Err() == nil {
			st, err := e.Admin.Status(ctx, via)
			if err == nil && (!topology.Leads(st.Role) || term > 0 && st.Term != term) {
				lost(errDeposed)
			}
			term = st.Term
			wait.Sleep(ctx, changePause)
		}
	}()
	return ctx, cancel
}

// listMembersLimit bounds the request for the list of members.
const listMembersLimit = 300 * time.Millisecond

// recordMembers records the members according to via, which has just completed a change.
func (e *Env) recordMembers(ctx context.Context, via sut.NodeID) {
	if e.Note == nil {
		return
	}
	ctx, cancel := e.within(ctx, listMembersLimit)
	defer cancel()
	if ids, err := e.Admin.Members(ctx, via); err == nil {
		e.Note("membership", via, MemberOp{Op: "members", Members: sorted(ids), Type: "ok"})
	}
}

// refresh reads the members from the leader if the outcome of a change is unknown, and starts a
// newcomer that turns out to have been added. It is called when everything else is healed.
func (e *Env) refresh(ctx context.Context) error {
	if o := e.members.open; e.settle(ctx) != nil && o.done {
		e.closeStep(o.after) // the checkers report nodes that disagree or do not respond
	}
	if !e.isChanging() {
		e.adoptLateChange(ctx)
		return nil
	}
	ctx, cancel := e.within(ctx, changeLimit)
	defer cancel()
	sets := e.topology().VoterSets()
	var last error
	err := e.askLeader(ctx, func(leader sut.NodeID) bool {
		var ids []sut.NodeID
		if ids, last = e.Admin.Members(ctx, leader); last != nil {
			return false
		}
		ids = sorted(ids)
		if hasSet(sets, ids) {
			e.closeStep(ids)
			return true
		}
		last = fmt.Errorf("%s says that the members are %v", leader, ids)
		return false
	})
	if err != nil {
		return errors.Join(errors.New("the current members are unknown"), err, last)
	}
	return each(e.ids(), func(id sut.NodeID) error {
		if !e.members.isUnstarted(id) {
			return nil
		}
		return e.start(ctx, id, e.ids())
	})
}
