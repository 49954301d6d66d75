package nemesis

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// memberStep returns the fault that changes the membership of one node, and does not change it
// back. A plan chains such steps to walk through many configurations.
func memberStep() fault {
	return fault{name: faultname.MembershipStep, family: "membership", optional: true,
		doc:   "one node is permanently added, promoted, demoted or removed",
		harms: history.ChangesMembers, targets: []Target{Leader, Follower},
		needs: []string{wire.SignalProcesses}, missingFeature: needsMembership,
		majority: alwaysKept, changesMembersOrLeader: true,
		configure: func(params *paramReader) injector {
			var names []string
			for _, tr := range transitions() {
				names = append(names, tr.name)
			}
			do, _ := params.choice("do", "the membership change", names...)
			return withMemberEvidence(changeOneMember(do))
		}}
}

// memberState says whether a node is a voter, a learner or not a member.
type memberState int

const (
	stateNonMember memberState = iota
	stateLearner
	stateVoter
)

// transition is a change of the memberState of one node.
type transition struct {
	name           string
	from, to       memberState
	missingFeature func(sut.System) string
}

func transitions() []transition {
	return []transition{
		{"add", stateNonMember, stateVoter, needsMembership},
		{"add-learner", stateNonMember, stateLearner, needsLearners},
		{"promote", stateLearner, stateVoter, needsLearners},
		{"demote", stateVoter, stateLearner, needsDemotion},
		{"remove", stateVoter, stateNonMember, needsMembership},
		{"remove-learner", stateLearner, stateNonMember, needsLearners},
	}
}

// transitionNamed returns the transition with the given name, and whether there is one.
func transitionNamed(name string) (transition, bool) {
	for _, tr := range transitions() {
		if tr.name == name {
			return tr, true
		}
	}
	return transition{}, false
}

// maxAddedMembers returns how many members the membership-step faults of s have added at the peak.
// Removals are subtracted, since nodes that have left can join again.
func (s Schedule) maxAddedMembers() (most int) {
	added := 0
	byTime := func(a, b Step) int { return cmp.Compare(a.At, b.At) }
	for _, step := range slices.SortedStableFunc(slices.Values(s.Steps), byTime) {
		if step.Fault != faultname.MembershipStep {
			continue
		}
		switch tr, known := transitionNamed(step.Params["do"]); {
		case !known: // the run chooses a random transition, which may add a node
			most = max(most, added+1)
		case tr.from == stateNonMember:
			added++
			most = max(most, added)
		case tr.to == stateNonMember:
			added--
		}
	}
	return most
}

// check returns a [Skip] error if the transition is not possible now.
func (tr transition) check(e *Env) error {
	switch t := e.topology(); {
	case tr.missingFeature(e.System) != "":
		return skipError{reason: tr.name + " needs " + tr.missingFeature(e.System), permanent: true}
	case tr.from == stateLearner && len(t.Learners) == 0:
		return Skip("there is no learner")
	case tr.from == stateNonMember &&
		len(t.Voters)+len(t.Learners)+len(e.nonVoters()) == len(e.allIDs()):
		return Skip("all nodes are members")
	case tr.from == stateVoter && len(t.Voters) <= 2:
		// Going from two voters to one is unsafe: if a store applies a change only when it is committed,
		// the remaining voter may never learn of the commit.
		return Skip("too few voters would remain: the only voters are %v", t.Voters)
	}
	return nil
}

// chooseTransition returns the transition with the given name, or a random possible transition if
// name is empty.
func (mc *memberChanger) chooseTransition(c *chooser, name string) (transition, error) {
	possible := slices.DeleteFunc(transitions(),
		func(tr transition) bool { return tr.check(mc.env) != nil })
	if name == "" && len(possible) > 0 {
		name = choose(c, "do", func(rng *rand.Rand) string {
			return possible[rng.IntN(len(possible))].name
		})
	}
	tr, known := transitionNamed(name)
	if !known {
		return tr, Skip("no membership change is possible")
	}
	return tr, tr.check(mc.env)
}

// reserveFor reserves and returns one node for a transition: a spare node, a learner, or a voter of
// the step's target.
func (mc *memberChanger) reserveFor(
	ctx context.Context, c *chooser, tr transition,
) ([]sut.NodeID, error) {
	ids := mc.env.topology().Learners
	switch tr.from {
	case stateNonMember:
		return mc.reserveSpares(1, true)
	case stateVoter:
		target, err := mc.env.resolve(ctx, c)
		if err != nil {
			return nil, err
		}
		ids = stillMembers(mc.env, target, nil)
	}
	for _, i := range c.rng.Perm(len(ids)) {
		if reserved := mc.members.tryReserve(ids[i : i+1]); reserved != nil {
			return reserved, nil
		}
	}
	return nil, Skip("the target is not a member, or another fault is changing it")
}

// changeOneMember returns an injector that makes the named transition. Healing does not reverse it,
// and only kills the node if it is certainly not a member. So a removed node keeps running until
// its step ends.
func changeOneMember(name string) injector {
	return func(ctx context.Context, env *Env, step Step) (Effect, error) {
		if !env.changer().changeMu.lockWithin(env.Pace.Extend(changeTimeout)) {
			return Effect{}, Skip("another fault is changing the members")
		}
		defer env.changer().changeMu.Unlock()
		if err := env.changer().prepareStep(ctx); err != nil {
			return Effect{}, Skip("%v", err)
		}
		c := env.chooser(step)
		tr, err := env.changer().chooseTransition(c, name)
		if err != nil {
			return Effect{}, err
		}
		node, err := env.changer().reserveFor(ctx, c, tr)
		if err != nil {
			return Effect{}, err
		}
		defer env.members().setReserved(node, false)
		return Effect{Nodes: node, Undo: func(ctx context.Context) (any, error) {
			return env.changer().release(ctx, env.members().tryReserve(node), nil)
		}}, env.changer().applyTransition(ctx, step, tr, node[0])
	}
}

// prepareStep resolves earlier membership changes, and returns an error if the members are still
// uncertain. A request lists all members, so one that is based on a wrong list would change several
// nodes.
func (mc *memberChanger) prepareStep(ctx context.Context) error {
	t := mc.env.topology()
	_ = mc.env.StartExited(ctx, union(t.Voters, t.Learners)) // a failure is reported through the exit
	if err := mc.awaitOpenChange(ctx); err != nil {
		return err
	}
	if mc.members.isChanging() {
		return errors.New("the outcome of an earlier change is unknown")
	}
	mc.adoptLateChange(ctx)
	t = mc.env.topology()
	if mc.strayLearner {
		if err := mc.requestOnce(ctx, t.Voters, t.Learners); err != nil {
			return err
		}
		mc.strayLearner = false
	}
	return nil
}

// applyTransition requests the transition tr for the node id, and waits until it has completed. The
// caller holds changeMu.
func (mc *memberChanger) applyTransition(
	ctx context.Context, step Step, tr transition, id sut.NodeID,
) error {
	t := mc.env.topology()
	node := []sut.NodeID{id}
	change := &openChange{transition: tr, id: id, before: t.Voters, after: without(t.Voters, node)}
	learners := without(t.Learners, node)
	switch tr.to {
	case stateVoter:
		change.after = sorted(union(change.after, node))
	case stateLearner:
		learners = union(learners, node)
	}
	change.addFirst = tr.from == stateNonMember && mc.mustAddFirst(node)
	if change.addFirst {
		mc.members.setUnstarted(id)
	} else if tr.from == stateNonMember {
		if err := mc.startJoining(ctx, id, change.before); err != nil {
			return Skip("%v", err)
		}
		_ = mc.env.awaitResponse(ctx, id, verifyTimeout) // in some stores only members respond
	}
	rollback := mc.members.addPending(change.after)
	err := mc.env.checkMajority(step, nil)
	if err == nil {
		err = mc.requestOnce(ctx, change.after, learners)
	}
	if Skipped(err) {
		rollback()
		return err
	}
	mc.openChange = change
	if err == nil {
		mc.markApplied(change)
	} else if !change.changesVoters() { // the outcome is unknown; see [memberChanger.strayLearner]
		mc.members.setLearner(id, false)
		mc.strayLearner = true
	}
	awaitErr := mc.awaitOpenChange(ctx)
	if change.applied {
		return awaitErr
	}
	return err
}

const (
	// refusalTimeout is how long a refused change is retried, since a new leader or learner is not
	// ready at once. After that the step is skipped.
	refusalTimeout = 2 * time.Second
	// responseTimeout bounds the wait for the response to a step. It is long enough for the membership
	// checker to report a request that hangs.
	responseTimeout = 10 * time.Second
)

// requestOnce asks the leader for the given members. It never repeats a request that may have had
// an effect, since a second request could unblock a stuck store and hide the bug. The error is a
// [Skip] error if the members have certainly not changed.
func (mc *memberChanger) requestOnce(ctx context.Context, voters, learners []sut.NodeID) error {
	if err := mc.members.checkDisks(voters, nil); err != nil {
		return err
	}
	if _, err := mc.env.awaitLeader(ctx); err != nil {
		return err
	}
	retryCtx, cancel := mc.env.withTimeout(ctx, refusalTimeout)
	defer cancel()
	err := sut.Failed(errors.New("no leader reports the expected list of members"))
	_ = mc.retryOnLeader(retryCtx, func(via sut.NodeID) bool { // err has the reason
		// An adapter may compute its request from the member list of via, so wait until that list is up
		// to date.
		if !slices.Equal(mc.votersReportedBy(retryCtx, []sut.NodeID{via})[via], mc.env.voters()) {
			return false
		}
		if err = mc.sendMembers(ctx, via, voters, learners, responseTimeout); err == nil {
			mc.recordMembers(ctx, via)
		}
		mayHaveApplied := err == nil || !sut.Definite(err)
		return mayHaveApplied || errors.Is(err, errors.ErrUnsupported)
	})
	if err != nil && sut.Definite(err) {
		return Skip("%v", err)
	}
	return err
}
