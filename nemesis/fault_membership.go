package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/wire"
)

func membershipFaults() []fault {
	change := func(name, doc string, minNodes int, inject injector, targets ...Target) fault {
		return fault{name: name, family: "membership", doc: doc, minNodes: minNodes,
			harms: history.ChangesMembers, targets: targets, needs: []string{wire.SignalProcesses},
			missingFeature: needsMembership, majority: alwaysKept, staysAvailable: true,
			changesMembersOrLeader: true, configure: noParams(inject)}
	}
	oneSpare := func(int) int { return 1 }
	add := change(faultname.MembershipAdd, "another node joins as a member, and later leaves", 1,
		withMemberEvidence(addMember(false)), All)
	add.spares = oneSpare
	add.groups = []string{usualGroup}
	remove := change(faultname.MembershipRemove,
		"a member is removed while its process runs, and is added again", 3,
		onMembers(removeMember(false)), Leader, Follower)
	remove.groups = []string{defaultGroup, usualGroup}
	replace := change("membership-replace", "a member is killed and its disk is lost; another node "+
		"replaces it permanently", 3, onMembers(replaceMember), Leader, Follower)
	replace.losesNode, replace.staysAvailable = true, false
	rotate := change(faultname.MembershipRotate,
		"each member in turn is permanently replaced by another node", 1, nil, All)
	rotate.spares = oneSpare
	rotate.configure = func(params *paramReader) injector {
		as, _ := params.choice("as", "the role in which new nodes join", "member", "learner")
		return onMembers(rotateMembers(as))
	}
	swap := change(faultname.MembershipSwap,
		"all members are permanently replaced by other nodes at once", 1, onMembers(swapMembers), All)
	swap.spares = onePerMember
	transfer := change(faultname.MembershipTransfer,
		"the leader transfers leadership to a follower", 2, nil, Follower)
	transfer.configure = configureTransfer
	transfer.harms = history.HarmsNothing // the members stay
	transfer.missingFeature = needsTransfer
	transfer.commands = usesIfNamed()
	transfer.groups = []string{defaultGroup, usualGroup}
	exchange := change("membership-exchange",
		"a minority of the members is replaced by other nodes in one change, and later changed back",
		5, onMembers(exchangeMembers), LeaderMinority, FollowerMinority)
	exchange.missingFeature = needsJointChange
	exchange.spares = topology.Minority
	crash := change("membership-crash",
		"a joining node crashes, and is then restarted, abandoned or replaced; "+
			"a node also joins while a member is down", 3, onMembers(crashJoiningNode), Follower)
	crash.missingFeature = needsJointChange
	crash.spares = func(int) int { return 2 }
	crash.groups = []string{usualGroup}
	crash.exclusive, crash.staysAvailable = true, false
	withMemberDown := change("membership-beside-dead",
		"another node joins while a member is down, and later leaves",
		5, onMembers(addWithMemberDown), Follower)
	withMemberDown.spares = oneSpare
	withMemberDown.exclusive, withMemberDown.staysAvailable = true, false
	race := change("membership-race",
		"two membership changes are requested at the same time: an addition and a removal",
		3, onMembers(raceAdmins), Follower)
	race.spares = oneSpare
	race.exclusive, race.staysAvailable = true, false
	learner := change(faultname.MembershipLearner,
		"another node joins as a learner, becomes a voting member, and leaves again",
		1, withMemberEvidence(addMember(true)), All)
	learner.missingFeature = needsLearners
	learner.spares = oneSpare
	demote := change(faultname.MembershipDemote,
		"a member becomes a learner, and later votes again", 3,
		onMembers(removeMember(true)), Leader, Follower)
	demote.missingFeature = needsDemotion
	return []fault{add, remove, replace, rotate, swap, transfer, exchange, crash, learner, demote,
		withMemberDown, race, memberStep()}
}

// onePerMember returns n, for faults that need a spare node for each member.
func onePerMember(n int) int { return n }

// missingUnless returns "" if a feature is offered, and the name of the feature otherwise. The
// functions below use it to implement [fault.missingFeature].
func missingUnless(offered bool, feature sut.Feature) string {
	if offered {
		return ""
	}
	return string(feature)
}

func needsMembership(s sut.System) string {
	return missingUnless(capability.Of(s).Membership != nil, sut.FeatureMembership)
}

func needsLearners(s sut.System) string {
	return missingUnless(capability.Of(s).Learning != nil, sut.FeatureLearners)
}

// needsDemotion requires that a voter can become a learner. A system file declares that explicitly.
// Any other system can demote a voter if it has learners and joint changes.
func needsDemotion(s sut.System) string {
	if _, described := s.(sut.Described); described { // in a system file, demotion implies learners
		return missingUnless(sut.Offers[sut.Learning](s, sut.FeatureDemotion), sut.FeatureDemotion)
	}
	return cmp.Or(needsLearners(s), missingUnless(needsJointChange(s) == "", sut.FeatureDemotion))
}

func needsTransfer(s sut.System) string {
	return missingUnless(capability.Of(s).Transferring != nil, sut.FeatureTransfer)
}

// needsJointChange requires that several members can be added in one change.
func needsJointChange(s sut.System) string {
	caps := capability.Of(s)
	self := sut.Node{ID: "n1"}
	joint := caps.JointChange && !caps.Membership.Joining(self, nil, []sut.Node{self}).AddFirst
	return missingUnless(joint, sut.FeatureJointChange)
}

// withMemberEvidence returns an injector whose evidence is the members before and after the fault.
func withMemberEvidence(inject injector) injector {
	return func(ctx context.Context, env *Env, step Step) (Effect, error) {
		before := env.voters()
		eff, err := inject(ctx, env, step)
		if err == nil {
			eff.Evidence = map[string]any{"before": before, "after": env.voters()}
		}
		return eff, err
	}
}

// onMembers returns an injector that calls do with the nodes of the target, and skips the fault
// unless they all are voters.
func onMembers(do targetedInjector) injector {
	return withMemberEvidence(targetedIf(votes,
		func(ctx context.Context, env *Env, c *chooser, target []sut.NodeID) (Effect, error) {
			if !subset(target, env.voters()) {
				return Effect{}, Skip("%v is not a member", target)
			}
			return do(ctx, env, c, target)
		}))
}

// addMember returns an injector that adds a joining node, first as a learner if asLearner is set.
// Healing removes it and ends its process.
func addMember(asLearner bool) injector {
	return func(ctx context.Context, env *Env, _ Step) (eff Effect, err error) {
		joining, err := env.changer().reserveSpares(1, false)
		if err != nil {
			return eff, err
		}
		eff = Effect{Nodes: joining, Undo: env.changer().undoJoin(joining, asLearner)}
		if asLearner {
			return eff, env.changer().makeLearner(ctx, joining[0], true)
		}
		return eff, env.changer().admit(ctx, joining, nil)
	}
}

// undoJoin returns a function that removes the one node in joining from the cluster, and ends its
// process. If asLearner is set, the node is a learner, and is promoted to a voter first.
func (mc *memberChanger) undoJoin(
	joining []sut.NodeID, asLearner bool,
) func(ctx context.Context) (any, error) {
	return func(ctx context.Context) (any, error) {
		if asLearner && !slices.Contains(mc.env.voters(), joining[0]) {
			if err := mc.changeVoters(ctx, joining, nil); err != nil {
				return nil, err
			}
		}
		voters, leaving := mc.env.voters(), joining
		if !slices.Contains(voters, joining[0]) {
			leaving = nil
			if len(voters) > len(mc.members.initialVoters) { // another fault has replaced the node,
				leaving = voters[:1] // so remove some voter to restore the size of the cluster
			}
		}
		return mc.restoreMembers(ctx, nil, leaving, joining)
	}
}

// removeMember returns an injector that removes a member while its process keeps running. The node
// may not know that it was removed, and may ask for votes. If asLearner is set, it stays as a
// learner. Healing makes it a voting member again.
func removeMember(asLearner bool) targetedInjector {
	return func(
		ctx context.Context, env *Env, _ *chooser, target []sut.NodeID,
	) (Effect, error) {
		reserved := env.members().tryReserve(target)
		eff := Effect{Nodes: target, Undo: func(ctx context.Context) (any, error) {
			return env.changer().restoreMembers(ctx, env.members().removedMembers(reserved), nil, reserved)
		}}
		var err error
		if asLearner {
			err = env.changer().makeLearner(ctx, target[0], false)
		} else {
			err = env.changer().changeVoters(ctx, nil, target)
		}
		if Skipped(err) { // release the node, since Undo adds reserved nodes back
			env.members().setReserved(reserved, false)
		}
		return eff, err
	}
}

// replaceMember kills a member, deletes its disk, and replaces it with another node, preferably a
// node that never was a member. If the system allows it, the same node rejoins instead, with an
// empty disk.
func replaceMember(
	ctx context.Context, env *Env, c *chooser, target []sut.NodeID,
) (Effect, error) {
	eff := Effect{Nodes: target}
	wipe := env.changer().joinConfig(target[0], env.voters()).Wipe
	joining := target
	if !wipe {
		fresh, err := env.changer().reserveSpares(len(target), true)
		if err != nil {
			return eff, err
		}
		joining = fresh
		eff.Nodes = slices.Concat(target, joining)
	}
	env.changer().changeMu.Lock() // no other fault may remove them after they are killed
	defer env.changer().changeMu.Unlock()
	dead := sameState(target, faultState{process: cluster.Kill})
	eligible, err := env.eligibleNodes(target, dead[target[0]])
	if err == nil {
		err = env.awaitMajority(ctx, c.step, dead)
	}
	if err == nil && env.changer().openChange != nil {
		err = errOpenChange
	}
	if err == nil && (len(eligible) < len(target) || !subset(target, env.voters())) {
		err = Skip("some of %v have left or were killed meanwhile", target)
	}
	if err == nil {
		err = env.changer().checkLoss(target)
	}
	if err != nil {
		env.members().setReserved(joining, false)
		return eff, err
	}
	reserved := joining
	eff.Undo = func(ctx context.Context) (any, error) {
		// Finish the replacement: the killed nodes must not come back.
		var err error
		if gone := stillMembers(env, target, joining); len(gone) > 0 {
			err = env.changer().admit(ctx, joining, gone)
		} else {
			env.members().setReserved(reserved, false)
		}
		err = errors.Join(err, env.apply(ctx, c.step.partID(), nil))
		return map[string]any{"members": env.voters()}, err
	}
	if err := env.apply(ctx, c.step.partID(), dead); err != nil {
		return eff, err
	}
	if !wipe { // otherwise its next start deletes the disk
		env.members().markDiskLost(target)
		err := inParallel(target, func(id sut.NodeID) error { return env.changer().wipe(ctx, id) })
		if err != nil {
			return eff, asSkip(err)
		}
	}
	err = env.changer().changeVotersLocked(ctx, joining, target, defaultRetry)
	env.members().setReserved(joining, err != nil) // after an error, Undo still needs them
	if err != nil {
		return eff, err
	}
	reserved = nil // from now on other faults may use them
	return eff, env.apply(ctx, c.step.partID(), nil)
}

// checkLoss returns a [Skip] error unless the cluster can lose the disks of the target. It checks
// every set of voters that may be in effect. A node that has never started counts as a lost disk.
func (mc *memberChanger) checkLoss(target []sut.NodeID) error {
	for _, voters := range mc.env.topology().VoterSets() {
		lost := slices.DeleteFunc(slices.Clone(voters), func(id sut.NodeID) bool {
			return !slices.Contains(target, id) && !mc.members.isUnstarted(id)
		})
		if err := mc.members.checkDisks(voters, lost); err != nil {
			return err
		}
	}
	return nil
}

// wipe deletes the data of a node.
func (mc *memberChanger) wipe(ctx context.Context, id sut.NodeID) error {
	joiner, err := hostOf[cluster.ManagedHost](mc.env, id)
	if err != nil {
		return err
	}
	return joiner.Wipe(ctx)
}

// stillMembers returns the nodes of target that are still voters, except those in joining.
func stillMembers(env *Env, target, joining []sut.NodeID) (still []sut.NodeID) {
	for _, id := range without(target, joining) {
		if slices.Contains(env.voters(), id) {
			still = append(still, id)
		}
	}
	return still
}

// rotateMembers returns an injector that replaces each member with another node, one after the
// other. A removed node may join again in the next replacement. New nodes join in the given role,
// "member" or "learner". If role is empty and the system has learners, it is chosen at random.
func rotateMembers(role string) targetedInjector {
	return func(ctx context.Context, env *Env, c *chooser, target []sut.NodeID) (Effect, error) {
		role := role // each step makes its own choice
		if role == "" && needsLearners(env.System) == "" {
			role = choose(c, "as", func(rng *rand.Rand) string {
				return []string{"member", "learner"}[rng.IntN(2)]
			})
		}
		var joining, gone []sut.NodeID
		eff := Effect{Nodes: target, Undo: func(ctx context.Context) (any, error) {
			return env.changer().release(ctx, joining, gone)
		}}
		for _, old := range target {
			var err error
			if joining, err = env.changer().reserveSpares(1, false); err != nil {
				return eff, err
			}
			leaving := []sut.NodeID{old}
			gone = append(gone, old)
			if role == "learner" {
				err = env.changer().makeLearner(ctx, joining[0], true)
				if err == nil {
					err = env.changer().admit(ctx, joining, nil)
				}
				if err == nil {
					err = env.changer().changeVoters(ctx, nil, leaving)
				}
			} else {
				err = env.changer().admit(ctx, joining, leaving)
			}
			if err != nil {
				return eff, fmt.Errorf("replace %s by %s: %w", old, joining[0], err)
			}
			joining = nil // from now on other faults may use it
		}
		return eff, nil
	}
}

// swapMembers replaces all members at once.
func swapMembers(ctx context.Context, env *Env, _ *chooser, target []sut.NodeID) (Effect, error) {
	joining, err := env.changer().reserveSpares(len(target), false)
	if err != nil {
		return Effect{}, err
	}
	reserved := joining
	eff := Effect{Nodes: slices.Concat(target, joining)}
	eff.Undo = func(ctx context.Context) (any, error) {
		return env.changer().release(ctx, reserved, target)
	}
	if err := env.changer().admit(ctx, joining, target); err != nil {
		return eff, err
	}
	reserved = nil // from now on other faults may use them
	return eff, nil
}

// exchangeMembers replaces a minority of the members in one change, so that a majority of the old
// members remains. Healing changes the members back.
func exchangeMembers(
	ctx context.Context, env *Env, _ *chooser, target []sut.NodeID,
) (Effect, error) {
	joining, err := env.changer().reserveSpares(len(target), false)
	if err != nil {
		return Effect{}, err
	}
	reserved := slices.Concat(joining, env.members().tryReserve(target))
	eff := Effect{Nodes: slices.Concat(target, joining)}
	eff.Undo = func(ctx context.Context) (any, error) {
		// Other faults may have changed the members meanwhile; keep the number of members.
		returning, leaving := env.members().removedMembers(target), stillMembers(env, joining, nil)
		n := min(len(returning), len(leaving))
		return env.changer().restoreMembers(ctx, returning[:n], leaving[:n], reserved)
	}
	err = env.changer().changeVoters(ctx, joining, target)
	if Skipped(err) { // release the nodes, since Undo adds reserved nodes back
		env.members().setReserved(reserved, false)
	}
	return eff, err
}

// restoreMembers heals a temporary membership change: it adds the nodes in returning and removes
// the nodes in leaving. Then it ends the reservation of the nodes in reserved.
func (mc *memberChanger) restoreMembers(
	ctx context.Context, returning, leaving, reserved []sut.NodeID,
) (any, error) {
	if len(returning)+len(leaving) > 0 {
		if err := mc.changeVoters(ctx, returning, leaving); err != nil {
			return nil, err
		}
	}
	return mc.release(ctx, reserved, leaving)
}

// release kills the nodes in reserved and leaving that are not members, and lets other faults use
// the nodes in reserved. It returns the members as evidence.
func (mc *memberChanger) release(ctx context.Context, reserved, leaving []sut.NodeID) (any, error) {
	err := mc.killRemoved(ctx, union(reserved, leaving))
	mc.members.setReserved(reserved, false)
	return map[string]any{"members": mc.env.voters()}, err
}

// killRemoved kills the processes of the nodes of ids that are certainly not members.
func (mc *memberChanger) killRemoved(ctx context.Context, ids []sut.NodeID) error {
	return inParallel(ids, func(id sut.NodeID) error {
		if mc.env.topology().IsMember(id) {
			return nil
		}
		return mc.env.Cluster.Host(id).Signal(ctx, cluster.Kill)
	})
}
