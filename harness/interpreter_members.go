package harness

import (
	"slices"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// setNodes sets the initial members of the cluster.
func (in *interpreter) setNodes(nodes []sut.Node) {
	in.members, in.serving, in.targets = nodes, in.filterServing(nodes), in.filterServing(nodes)
}

// filterServing returns the nodes whose kind serves clients.
func (in *interpreter) filterServing(nodes []sut.Node) []sut.Node {
	return slices.DeleteFunc(slices.Clone(nodes), func(n sut.Node) bool {
		return !in.kinds.Of(string(n.ID)).Serves
	})
}

// setMembers updates the members after the voters have changed, and reassigns the clients. An empty
// list means no change.
func (in *interpreter) setMembers(voters []sut.NodeID) {
	if len(voters) == 0 {
		return
	}
	ids := slices.Clone(voters)
	for _, name := range in.kinds.NonVoters() {
		ids = append(ids, sut.NodeID(name))
	}
	nodes := in.lookupNodes(ids)
	if slices.Equal(namesOf(nodes), namesOf(in.members)) {
		return
	}
	in.members = nodes
	// If no member serves clients any more, keep the old list, since each worker needs a node.
	if serving := in.filterServing(nodes); len(serving) > 0 {
		in.serving = serving
	}
	in.spreadClients()
}

// spreadClients distributes the workers over the members that serve now. A roaming worker, which
// follows the leader, keeps its node as long as that node may still be a member.
func (in *interpreter) spreadClients() {
	oldTargets, possible := in.targets, in.possibleNodes()
	in.targets = slices.Concat(in.serving, in.filterServing(possible))
	for _, w := range in.workers {
		index := in.targetIndex(oldTargets[w.nodeIndex].ID)
		if index < 0 || !w.roams {
			index = w.ordinal % len(in.serving)
		}
		w.nodeIndex = index
	}
	in.addReaders()
	in.onMembers(in.members, possible)
}

// targetIndex returns the index of a node in in.targets, or -1.
func (in *interpreter) targetIndex(id sut.NodeID) int {
	return slices.IndexFunc(in.targets, func(n sut.Node) bool { return n.ID == id })
}

// connect wires the interpreter to the watcher. The watcher supplies observations and the current
// leader, and the interpreter reports membership changes.
func (in *interpreter) connect(w *watcher) {
	in.observations, in.onMembers, in.applied = w.out, w.setNodes, w.applied
	in.latestLeader, in.onlyLeader = w.latestLeader, w.system.OnlyLeader
	if w.system.HasPrimary() {
		in.latestPrimary = w.latestPrimary
	}
}

// servingLeader returns the latest known primary, or leader of a group, if clients may use it.
// Otherwise it returns "".
func (in *interpreter) servingLeader(group string) sut.NodeID {
	if in.latestPrimary != nil {
		return in.latestPrimary()
	}
	if leader, _ := in.latestLeader(group); in.targetIndex(leader) >= 0 {
		return leader
	}
	return ""
}

// voterNames returns the members that vote.
func (in *interpreter) voterNames() []string { return in.kinds.Voting(namesOf(in.members)) }

func namesOf(nodes []sut.Node) (names []string) {
	for _, n := range nodes {
		names = append(names, string(n.ID))
	}
	return names
}

func hasNode(nodes []sut.Node, id sut.NodeID) bool {
	return slices.ContainsFunc(nodes, func(n sut.Node) bool { return n.ID == id })
}
