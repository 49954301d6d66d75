package nemesis

import (
	"context"
	"maps"
	"slices"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// link is the connection from one node to another, in one direction.
type link struct{ from, to sut.NodeID }

// checkMajority returns a [Skip] error if step must leave a majority working, and adding states to
// the current faults would not.
func (e *Env) checkMajority(step Step, states faultStates) error {
	if step.KeepMajority && !e.majorityWith(states) {
		if len(e.nonVoters()) > 0 {
			return Skip("the plan requires a healthy quorum and enough healthy nodes of each kind, " +
				"and this fault would leave too few")
		}
		return Skip("the plan requires a healthy quorum, and this fault would break the quorum")
	}
	return nil
}

// awaitMajority is like [Env.checkMajority], but also waits until the remaining majority responds,
// since a node may still be starting or rejoining after an earlier fault. Only one step may wait at
// a time. Otherwise all waiting steps would begin together as soon as the node responds.
func (e *Env) awaitMajority(ctx context.Context, step Step, states faultStates) error {
	if !step.KeepMajority {
		return nil
	}
	decided := func() bool { return !e.majorityWith(states) || e.majorityResponds(ctx, states) }
	ok := decided()
	if !ok && e.awaitingMajority.TryLock() {
		defer e.awaitingMajority.Unlock()
		waitCtx, cancel := e.waits.begin(ctx, e.Pace.Extend(readyTimeout), "a quorum to respond")
		defer cancel()
		ok = poll(waitCtx, decided) == nil
	}
	if !ok {
		return Skip("the plan requires a healthy quorum, and too few other nodes respond")
	}
	return e.checkMajority(step, states)
}

// majorityResponds is like [Env.majorityWith], but counts only the nodes that report their status.
func (e *Env) majorityResponds(ctx context.Context, extraStates faultStates) bool {
	ids := e.activeNodes()
	responses := e.queryStatuses(ctx, ids)
	silent := ids // the nodes that have not responded yet
	for range ids {
		st := <-responses
		silent = without(silent, []sut.NodeID{st.ID})
		if e.majorityWith(extraStates, silent...) {
			return true
		}
	}
	return false
}

// majorityWorks reports whether more than half of the members are up and can all talk to each other
// and to clients: then Raft guarantees service. While the members change, this must hold for both
// the old and the new members. If the cluster has several kinds of node, enough nodes of each kind
// must work, too.
func (e *Env) majorityWorks() bool { return e.majorityWith(nil) }

// lostMajorityToCrashes reports whether nodes have crashed, and no majority works without them.
func (e *Env) lostMajorityToCrashes() bool {
	if !e.sawCrash.Load() {
		return false
	}
	crashed := e.Crashed()
	return len(crashed) > 0 && !e.majorityWith(nil, crashed...)
}

// majorityWith reports what [Env.majorityWorks] would report if extraStates were added to the
// active faults. A node that is slow or has a wrong clock counts as down, and a link that is slow
// or loses packets as cut: Raft guarantees nothing for them. The silent nodes count as down too.
func (e *Env) majorityWith(extraStates faultStates, silent ...sut.NodeID) bool {
	down, cut := map[sut.NodeID]bool{}, map[link]bool{}
	for _, id := range e.allIDs() {
		state := e.faults.stateOf(id).plus(extraStates[id])
		if state.noClients || state.addressChanged || state.declaredHarms.Any(mayCutClients) {
			return false // clients may need this node
		}
		down[id] = state.isUnreliable() || e.members().isUnstarted(id) || slices.Contains(silent, id)
		for _, l := range slices.Concat(state.cutLinks(id), state.degradedLinks(id)) {
			cut[l] = true
		}
	}
	return e.topology().OwesService(
		func(id sut.NodeID) bool { return down[id] },
		func(from, to sut.NodeID) bool { return cut[link{from, to}] })
}

// cutLinks returns the links to a node that s cuts, for all packets or only for data.
func (s faultState) cutLinks(id sut.NodeID) (links []link) {
	for _, from := range slices.Concat(s.cutFrom, s.cutDataFrom, s.cutServices) {
		links = append(links, link{from, id})
	}
	if s.noClients {
		links = append(links, link{cluster.Clients, id})
	}
	return links
}

// degradedLinks returns the links from a node on which s affects packets or messages.
func (s faultState) degradedLinks(id sut.NodeID) (links []link) {
	peers := union(slices.Collect(maps.Keys(s.links)), slices.Collect(maps.Keys(s.messages)))
	for _, to := range peers {
		links = append(links, link{id, to})
	}
	return links
}
