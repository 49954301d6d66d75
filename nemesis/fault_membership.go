package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/internal/system/capability"
	"github.com/raftcheck/raftcheck/internal/system/topology"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

func memberships() []fault {
	change := func(name, doc string, min int, inject injector, targets ...Target) fault {
		return fault{name: name, family: "membership", doc: doc, min: min,
			harms:   history.ChangesMembers,
			targets: targets, needs: []string{wire.SignalProcesses}, lacks: lacksMembership,
			majority: always, available: true, changesMembers: true, configure: fixed(inject)}
	}
	one := func(int) int { return 1 }
	add := change(faultname.MembershipAdd, "another node joins as a member, and later leaves", 1,
		withMembers(addMember(false)), All)
	add.spares, add.usual, add.lengthy = one, true, true
	remove := change(faultname.MembershipRemove,
		"a member is removed while its process runs, and is added again", 3,
		onMembers(removeMember(false)), Leader, Follower)
	remove.usual = true
	replace := change("membership-replace", "a member is killed and its disk is lost; another node "+
		"replaces it permanently", 3, onMembers(replaceMember), Leader, Follower)
	replace.loses, replace.available = true, false
	rotate := change(faultname.MembershipRotate,
		"each member in turn is permanently replaced by another node", 1, nil, All)
	rotate.spares = one
	rotate.configure = func(s *settings) injector {
		as, _ := s.choice("as", "the role in which new nodes join", "member", "learner")
		return onMembers(rotateMembers(as))
	}
	swap := change(faultname.MembershipSwap,
		"all members are permanently replaced by other nodes at once", 1, onMembers(swapMembers), All)
	swap.spares = onePerMember
	transfer := change(faultname.MembershipTransfer,
		"the leader transfers leadership to a follower", 2, nil, Follower)
	transfer.configure = configureTransfer
	transfer.harms = history.HarmsNothing // the members stay
	transfer.lacks, transfer.usual, transfer.commands = lacksTransfer, true, usesIfNamed()
	exchange := change("membership-exchange",
		"a minority of the members is replaced by other nodes in one change, and later changed back",
		5, onMembers(exchangeMembers), LeaderMinority, FollowerMinority)
	exchange.lacks, exchange.spares = lacksJointChange, topology.Minority
	crash := change("membership-crash",
		"a joining node crashes, and is then restarted, abandoned or replaced; "+
			"a node also joins while a member is down", 3, onMembers(crashNewcomer), Follower)
	crash.lacks, crash.spares = lacksJointChange, func(int) int { return 2 }
	crash.usual, crash.lengthy, crash.solitary, crash.available = true, true, true, false
	beside := change("membership-beside-dead",
		"another node joins while a member is down, and later leaves",
		5, onMembers(addWithMemberDown), Follower)
	beside.spares, beside.solitary, beside.available = one, true, false
	race := change("membership-race",
		"two membership changes are requested at the same time: an addition and a removal",
		3, onMembers(raceAdmins), Follower)
	race.spares, race.solitary, race.available = one, true, false
	learner := change(faultname.MembershipLearner,
		"another node joins as a learner, becomes a voting member, and leaves again",
		1, withMembers(addMember(true)), All)
	learner.lacks, learner.spares = lacksLearners, one
	demote := change(faultname.MembershipDemote,
		"a member becomes a learner, and later votes again", 3,
		onMembers(removeMember(true)), Leader, Follower)
	demote.lacks = lacksDemotion
	return []fault{add, remove, replace, rotate, swap, transfer, exchange, crash, learner, demote,
		beside, race, memberStep()}
}

// onePerMember returns n, for faults that need a spare node for each member.
func onePerMember(n int) int { return n }

// missingUnless returns a result for the field lacks of a fault: nothing if the system offers the
// feature, and otherwise the feature.
func missingUnless(offered bool, feature sut.Feature) string {
	if offered {
		return ""
	}
	return string(feature)
}

func lacksMembership(s sut.System) string {
	return missingUnless(capability.Of(s).Membership != nil, sut.FeatureMembership)
}

func lacksLearners(s sut.System) string {
	return missingUnless(capability.Of(s).Learning != nil, sut.FeatureLearners)
}

// lacksDemotion uses the system file if there is one. Any other system can demote a member if it
// has learners and joint changes.
func lacksDemotion(s sut.System) string {
	if _, described := s.(sut.Described); described { // its keys for demotion include learners
		return missingUnless(sut.Offers[sut.Learning](s, sut.FeatureDemotion), sut.FeatureDemotion)
	}
	return cmp.Or(lacksLearners(s), missingUnless(lacksJointChange(s) == "", sut.FeatureDemotion))
}

func lacksTransfer(s sut.System) string {
	return missingUnless(capability.Of(s).Transferring != nil, sut.FeatureTransfer)
}

// lacksJointChange is for faults that add several members in one change.
func lacksJointChange(s sut.System) string {
	has, self := capability.Of(s), sut.Node{ID: "n1"}
	joint := has.JointChange && !has.Membership.Joining(self, nil, []sut.Node{self}).AddFirst
	return missingUnless(joint, sut.FeatureJointChange)
}

// withMembers returns an injector whose evidence is the members before and after the fault.
func withMembers(inject injector) injector {
	return func(ctx context.Context, env *Env, step Step) (Effect, error) {
		before := env.ids()
		eff, err := inject(ctx, env, step)
		if err == nil {
			eff.Evidence = map[string]any{"before": before, "after": env.ids()}
		}
		return eff, err
	}
}

// onMembers returns an injector that changes the members of its target.
func onMembers(do targetedInjector) injector {
	return withMembers(aimedAt(votes,
		func(ctx context.Context, env *Env, c *chooser, target []sut.NodeID) (Effect, error) {
			if !subset(target, env.ids()) {
				return Effect{}, Skip("%v is not a member", target)
			}
			return do(ctx, env, c, target)
		}))
}

func subset(part, whole []sut.NodeID) bool { return len(without(part, whole)) == 0 }

// addMember returns an injector that adds a newcomer, first as a learner if asLearner is set.
// Healing removes it and ends its process.
func addMember(asLearner bool) injector {
	return func(ctx context.Context, env *Env, _ Step) (eff Effect, err error) {
		newcomers, err := env.newcomers(1, false)
		if err != nil {
			return eff, err
		}
		eff = Effect{Nodes: newcomers, Undo: env.removeNewcomer(newcomers, asLearner)}
		if asLearner {
			return eff, env.makeLearner(ctx, newcomers[0], true)
		}
		return eff, env.admit(ctx, newcomers, nil)
	}
}

// removeNewcomer returns a function that removes a newcomer and ends its process. If asLearner is
// set, the newcomer is a learner, and becomes a voting member first.
func (e *Env) removeNewcomer(
	newcomers []sut.NodeID, asLearner bool,
) func(ctx context.Context) (any, error) {
	return func(ctx context.Context) (any, error) {
		if asLearner && !slices.Contains(e.ids(), newcomers[0]) {
			if err := e.change(ctx, newcomers, nil); err != nil {
				return nil, err
			}
		}
		now, leaving := e.ids(), newcomers
		if !slices.Contains(now, newcomers[0]) {
			leaving = nil
			if len(now) > len(e.members.founders) { // another fault has replaced it
				leaving = now[:1]
			}
		}
		return e.restoreMembers(ctx, nil, leaving, newcomers)
	}
}

// removeMember returns an injector that removes a member while its process keeps running. The node
// may not know that it was removed, and may ask for votes. If asLearner is set, it stays as a
// learner. Healing makes it a voting member again.
func removeMember(asLearner bool) targetedInjector {
	return func(
		ctx context.Context, env *Env, _ *chooser, target []sut.NodeID,
	) (Effect, error) {
		held := env.members.hold(target)
		eff := Effect{Nodes: target, Undo: func(ctx context.Context) (any, error) {
			return env.restoreMembers(ctx, env.removedMembers(held), nil, held)
		}}
		var err error
		if asLearner {
			err = env.makeLearner(ctx, target[0], false)
		} else {
			err = env.change(ctx, nil, target)
		}
		if Skipped(err) { // healing must not add it again
			env.members.reserve(held, false)
		}
		return eff, err
	}
}

// replaceMember kills a member, deletes its disk, and replaces it with another node, preferably a
// node that never was a member. If the system allows it, the same node rejoins with an empty disk.
func replaceMember(
	ctx context.Context, env *Env, c *chooser, target []sut.NodeID,
) (Effect, error) {
	eff := Effect{Nodes: target}
	wipe := env.joining(target[0], env.ids()).Wipe
	newcomers := target
	if !wipe {
		fresh, err := env.newcomers(len(target), true)
		if err != nil {
			return eff, err
		}
		newcomers = fresh
		eff.Nodes = slices.Concat(target, newcomers)
	}
	env.members.change.Lock() // no other fault may remove them after they are killed
	defer env.members.change.Unlock()
	dead := forEach(target, impact{process: cluster.Kill})
	able, err := env.reachable(target, dead[target[0]])
	if err == nil {
		err = env.awaitMajority(ctx, c.step, dead)
	}
	if err == nil && env.members.open != nil {
		err = errOpenStep
	}
	if err == nil && (len(able) < len(target) || !subset(target, env.ids())) {
		err = Skip("some of %v have left or were killed meanwhile", target)
	}
	if err != nil {
		env.members.reserve(newcomers, false)
		return eff, err
	}
	reserved := newcomers
	eff.Undo = func(ctx context.Context) (any, error) {
		// Finish the replacement: the killed nodes must not come back.
		var err error
		if gone := stillMembers(env, target, newcomers); len(gone) > 0 {
			err = env.admit(ctx, newcomers, gone)
		} else {
			env.members.reserve(reserved, false)
		}
		err = errors.Join(err, env.impose(ctx, c.step.piece(), nil))
		return map[string]any{"members": env.ids()}, err
	}
	if err := env.impose(ctx, c.step.piece(), dead); err != nil {
		return eff, err
	}
	if !wipe { // otherwise its next start deletes the disk
		env.members.lose(target)
		if err := each(target, func(id sut.NodeID) error { return env.wipe(ctx, id) }); err != nil {
			return eff, asSkip(err)
		}
	}
	err = env.changeLocked(ctx, newcomers, target, defaultRetry)
	if env.members.reserve(newcomers, err != nil); err != nil {
		return eff, err
	}
	reserved = nil // from now on other faults may use them
	return eff, env.impose(ctx, c.step.piece(), nil)
}

// wipe deletes the data of a node.
func (e *Env) wipe(ctx context.Context, id sut.NodeID) error {
	joiner, err := hostOf[cluster.Joiner](e, id)
	if err != nil {
		return err
	}
	return joiner.Wipe(ctx)
}

// stillMembers returns the nodes of target that are still members and not in newcomers.
func stillMembers(env *Env, target, newcomers []sut.NodeID) (still []sut.NodeID) {
	for _, id := range without(target, newcomers) {
		if slices.Contains(env.ids(), id) {
			still = append(still, id)
		}
	}
	return still
}

// lose records that ids have lost their disks.
func (m *members) lose(ids []sut.NodeID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, id := range ids {
		m.lost[id] = true
	}
}

func (m *members) isLost(id sut.NodeID) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.lost[id]
}

// rotateMembers returns an injector that replaces each member with another node, one after the
// other. A removed node may be the newcomer of the next replacement. New nodes join in the role as,
// "member" or "learner". If as is empty and the system has learners, the role is chosen at random.
func rotateMembers(as string) targetedInjector {
	return func(ctx context.Context, env *Env, c *chooser, target []sut.NodeID) (Effect, error) {
		as := as // each step makes its own choice
		if as == "" && lacksLearners(env.System) == "" {
			as = choose(c, "as", func(rng *rand.Rand) string {
				return []string{"member", "learner"}[rng.IntN(2)]
			})
		}
		var newcomers, gone []sut.NodeID
		eff := Effect{Nodes: target, Undo: func(ctx context.Context) (any, error) {
			return env.release(ctx, newcomers, gone)
		}}
		for _, old := range target {
			var err error
			if newcomers, err = env.newcomers(1, false); err != nil {
				return eff, err
			}
			leaving := []sut.NodeID{old}
			gone = append(gone, old)
			if as == "learner" {
				err = env.makeLearner(ctx, newcomers[0], true)
				if err == nil {
					err = env.admit(ctx, newcomers, nil)
				}
				if err == nil {
					err = env.change(ctx, nil, leaving)
				}
			} else {
				err = env.admit(ctx, newcomers, leaving)
			}
			if err != nil {
				return eff, fmt.Errorf("replace %s by %s: %w", old, newcomers[0], err)
			}
			newcomers = nil // from now on other faults may use it
		}
		return eff, nil
	}
}

// swapMembers replaces all members at once.
func swapMembers(ctx context.Context, env *Env, _ *chooser, target []sut.NodeID) (Effect, error) {
	newcomers, err := env.newcomers(len(target), false)
	if err != nil {
		return Effect{}, err
	}
	held := newcomers
	eff := Effect{Nodes: slices.Concat(target, newcomers)}
	eff.Undo = func(ctx context.Context) (any, error) {
		return env.release(ctx, held, target)
	}
	if err := env.admit(ctx, newcomers, target); err != nil {
		return eff, err
	}
	held = nil // from now on other faults may use them
	return eff, nil
}

// exchangeMembers replaces a minority of the members in one change, so that a majority of the old
// members remains. Healing changes the members back.
func exchangeMembers(
	ctx context.Context, env *Env, _ *chooser, target []sut.NodeID,
) (Effect, error) {
	newcomers, err := env.newcomers(len(target), false)
	if err != nil {
		return Effect{}, err
	}
	held := slices.Concat(newcomers, env.members.hold(target))
	eff := Effect{Nodes: slices.Concat(target, newcomers)}
	eff.Undo = func(ctx context.Context) (any, error) {
		// Other faults may have changed the members meanwhile; keep the number of members.
		back, leaving := env.removedMembers(target), stillMembers(env, newcomers, nil)
		n := min(len(back), len(leaving))
		return env.restoreMembers(ctx, back[:n], leaving[:n], held)
	}
	err = env.change(ctx, newcomers, target)
	if Skipped(err) { // other faults use these nodes
		env.members.reserve(held, false)
	}
	return eff, err
}

// restoreMembers heals a temporary membership change: it adds the nodes in back again and removes
// the nodes in leaving. Then it releases the nodes in held.
func (e *Env) restoreMembers(ctx context.Context, back, leaving, held []sut.NodeID) (any, error) {
	if len(back)+len(leaving) > 0 {
		if err := e.change(ctx, back, leaving); err != nil {
			return nil, err
		}
	}
	return e.release(ctx, held, leaving)
}

// release ends the processes of the nodes in held and gone that are not members, and lets other
// faults use the nodes in held. It returns the members as evidence.
func (e *Env) release(ctx context.Context, held, gone []sut.NodeID) (any, error) {
	err := e.endRemoved(ctx, union(held, gone))
	e.members.reserve(held, false)
	return map[string]any{"members": e.ids()}, err
}

// removedMembers returns the reserved nodes of ids that are not members and still have their disks.
func (e *Env) removedMembers(ids []sut.NodeID) (absent []sut.NodeID) {
	for _, id := range without(ids, e.ids()) {
		if e.members.isReserved(id) && !e.members.isLost(id) {
			absent = append(absent, id)
		}
	}
	return absent
}

// endRemoved kills the processes of the nodes of ids that are certainly not members.
func (e *Env) endRemoved(ctx context.Context, ids []sut.NodeID) error {
	return each(ids, func(id sut.NodeID) error {
		if e.topology().IsMember(id) {
			return nil
		}
		return e.Cluster.Host(id).Signal(ctx, cluster.Kill)
	})
}
