package nemesis

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

func memberStep() fault {
	return fault{name: faultname.MembershipStep, family: "membership", optional: true,
		doc:   "one node is permanently added, promoted, demoted or removed",
		harms: history.ChangesMembers, targets: []Target{Leader, Follower},
		needs: []string{wire.SignalProcesses}, lacks: lacksMembership,
		majority: always, changesMembers: true,
		configure: func(s *settings) injector {
			var names []string
			for _, m := range memberMoves() {
				names = append(names, m.name)
			}
			do, _ := s.choice("do", "the membership change", names...)
			return withMembers(takeStep(do))
		}}
}

// memberState says whether a node is a voter, a learner or not a member.
type memberState int

const (
	outside memberState = iota
	learning
	voting
)

// memberMove is a change of the memberState of one node.
type memberMove struct {
	name     string
	from, to memberState
	lacks    func(sut.System) string
}

func memberMoves() []memberMove {
	return []memberMove{
		{"add", outside, voting, lacksMembership},
		{"add-learner", outside, learning, lacksLearners},
		{"promote", learning, voting, lacksLearners},
		{"demote", voting, learning, lacksDemotion},
		{"remove", voting, outside, lacksMembership},
		{"remove-learner", learning, outside, lacksLearners},
	}
}

// memberMoveNamed returns the move with the given name, and whether there is one.
func memberMoveNamed(name string) (memberMove, bool) {
	for _, m := range memberMoves() {
		if m.name == name {
			return m, true
		}
	}
	return memberMove{}, false
}

// growth returns the largest number of members that the single steps of s add to the cluster at any
// time. Nodes that have left can join again.
func (s Schedule) growth() (most int) {
	now := 0
	byTime := func(a, b Step) int { return cmp.Compare(a.At, b.At) }
	for _, step := range slices.SortedStableFunc(slices.Values(s.Steps), byTime) {
		switch m, known := memberMoveNamed(step.Params["do"]); {
		case step.Fault != faultname.MembershipStep:
		case !known:
			most = max(most, now+1)
		case m.from == outside:
			now++
			most = max(most, now)
		case m.to == outside:
			now--
		}
	}
	return most
}

// check returns an error of [Skip] if the move is not possible now.
func (m memberMove) check(e *Env) error {
	switch t := e.topology(); {
	case m.lacks(e.System) != "":
		return skip{reason: m.name + " needs " + m.lacks(e.System), permanent: true}
	case m.from == learning && len(t.Learners) == 0:
		return Skip("there is no learner")
	case m.from == outside && len(t.Voters)+len(t.Learners)+len(e.nonVoters()) == len(e.all()):
		return Skip("all nodes are members")
	case m.from == voting && len(t.Voters) <= 2:
		// If a store applies changes when they are committed, the last voter may never learn of that.
		return Skip("too few voters would remain: the only voters are %v", t.Voters)
	}
	return nil
}

// chooseMove returns the move with the name do, or randomly chooses a possible move if do is empty.
func (e *Env) chooseMove(c *chooser, do string) (memberMove, error) {
	possible := slices.DeleteFunc(memberMoves(), func(m memberMove) bool { return m.check(e) != nil })
	if do == "" && len(possible) > 0 {
		do = choose(c, "do", func(rng *rand.Rand) string {
			return possible[rng.IntN(len(possible))].name
		})
	}
	m, known := memberMoveNamed(do)
	if !known {
		return m, Skip("no membership change is possible")
	}
	return m, m.check(e)
}

// reserveFor reserves and returns one node for a move: a newcomer, a learner, or a voter of the
// step's target.
func (e *Env) reserveFor(ctx context.Context, c *chooser, m memberMove) ([]sut.NodeID, error) {
	ids := e.topology().Learners
	switch m.from {
	case outside:
		return e.newcomers(1, true)
	case voting:
		target, err := e.resolve(ctx, c)
		if err != nil {
			return nil, err
		}
		ids = stillMembers(e, target, nil)
	}
	for _, i := range c.rng.Perm(len(ids)) {
		if held := e.members.hold(ids[i : i+1]); held != nil {
			return held, nil
		}
	}
	return nil, Skip("the target is not a member, or another fault is changing it")
}

// takeStep returns an injector that makes one move. Healing only ends the process of a node that is
// certainly not a member, so a removed node keeps running until its step ends.
func takeStep(do string) injector {
	return func(ctx context.Context, env *Env, step Step) (Effect, error) {
		if !env.members.change.lockWithin(env.Pace.Extend(changeLimit)) {
			return Effect{}, Skip("another fault is changing the members")
		}
		defer env.members.change.Unlock()
		if err := env.prepareStep(ctx); err != nil {
			return Effect{}, Skip("%v", err)
		}
		c := env.chooser(step)
		m, err := env.chooseMove(c, do)
		if err != nil {
			return Effect{}, err
		}
		one, err := env.reserveFor(ctx, c, m)
		if err != nil {
			return Effect{}, err
		}
		defer env.members.reserve(one, false)
		return Effect{Nodes: one, Undo: func(ctx context.Context) (any, error) {
			return env.release(ctx, env.members.hold(one), nil)
		}}, env.move(ctx, step, m, one[0])
	}
}

// prepareStep returns an error unless the members are known, so that a step changes only one node.
func (e *Env) prepareStep(ctx context.Context) error {
	t := e.topology()
	_ = e.StartExited(ctx, union(t.Voters, t.Learners)) // a failure is reported through the exit
	if err := e.settle(ctx); err != nil {
		return err
	}
	if e.isChanging() {
		return errors.New("the outcome of an earlier change is unknown")
	}
	e.adoptLateChange(ctx)
	if t = e.topology(); e.members.strayLearner {
		if err := e.requestOnce(ctx, t.Voters, t.Learners); err != nil {
			return err
		}
		e.members.strayLearner = false
	}
	return nil
}

// move changes the memberState of id. The caller holds members.change.
func (e *Env) move(ctx context.Context, step Step, m memberMove, id sut.NodeID) error {
	t, one := e.topology(), []sut.NodeID{id}
	o := &openStep{memberMove: m, id: id, before: t.Voters, after: without(t.Voters, one)}
	learners := without(t.Learners, one)
	switch m.to {
	case voting:
		o.after = sorted(union(o.after, one))
	case learning:
		learners = union(learners, one)
	}
	if o.addFirst = m.from == outside && e.addFirst(one); o.addFirst {
		e.members.setUnstarted(id)
	} else if m.from == outside {
		if err := e.start(ctx, id, o.before); err != nil {
			return Skip("%v", err)
		}
		_ = e.awaitResponse(ctx, id, verifyLimit) // in some stores only members respond
	}
	rollback := e.members.begin(o.after)
	err := e.checkMajority(step, nil)
	if err == nil {
		err = e.requestOnce(ctx, o.after, learners)
	}
	if Skipped(err) {
		rollback()
		return err
	}
	if e.members.open = o; err == nil {
		e.accept(o)
	} else if !o.changesVoters() {
		e.members.setLearner(id, false)
		e.members.strayLearner = true
	}
	if unsettled := e.settle(ctx); o.done {
		return unsettled
	}
	return err
}

const (
	// refusalLimit is how long a refused step is retried: a new leader or learner needs
	// a moment until it is ready. A step that is still refused after that is skipped.
	refusalLimit = 2 * time.Second
	// responseLimit bounds the wait for the response to a step. It is long enough for the membership
	// checker to report a request that hangs.
	responseLimit = 10 * time.Second
)

// requestOnce asks the leader for the given members. It never repeats a request that may have had
// an effect, since that could cure a store that is stuck. The error is one of [Skip] if the members
// have certainly not changed.
func (e *Env) requestOnce(ctx context.Context, voters, learners []sut.NodeID) error {
	if _, err := e.leader(ctx); err != nil {
		return err
	}
	offering, cancel := e.within(ctx, refusalLimit)
	defer cancel()
	err := sut.Failed(errors.New("no leader reports the expected list of members"))
	_ = e.askLeader(offering, func(via sut.NodeID) bool { // err has the reason
		// An adapter may derive its request from the list of the node, which must not be outdated.
		if !slices.Equal(e.votersNamedBy(offering, []sut.NodeID{via})[via], e.ids()) {
			return false
		}
		if err = e.sendMembers(ctx, via, voters, learners, responseLimit); err == nil {
			e.recordMembers(ctx, via)
		}
		return err == nil || !sut.Definite(err) || errors.Is(err, errors.ErrUnsupported)
	})
	if err != nil && sut.Definite(err) {
		return Skip("%v", err)
	}
	return err
}
