package harness

import (
	"slices"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// setNodes replaces the nodes of the cluster.
func (in *interpreter) setNodes(nodes []sut.Node) {
	in.members = nodes
	in.serving = slices.DeleteFunc(slices.Clone(nodes), func(n sut.Node) bool {
		return !in.kinds.Of(string(n.ID)).Serves
	})
}

// setMembers follows a change of the voters, and spreads the clients over the nodes that serve now.
// A roaming client keeps its node, unless that node has left.
func (in *interpreter) setMembers(voters []sut.NodeID) {
	if len(voters) == 0 {
		return
	}
	ids := slices.Clone(voters)
	for _, name := range in.kinds.NonVoters() {
		ids = append(ids, sut.NodeID(name))
	}
	nodes, before := in.lookupNodes(ids), in.serving
	if slices.Equal(namesOf(nodes), namesOf(in.members)) {
		return
	}
	if in.setNodes(nodes); len(in.serving) == 0 { // all voters that serve have left
		in.serving = before
	}
	for _, w := range in.workers {
		at := in.servingIndex(before[w.at].ID)
		if at < 0 || !w.roams {
			at = w.seat % len(in.serving)
		}
		w.at = at
	}
	in.addReaders()
	in.onMembers(in.members)
}

// servingIndex returns the index of a node in in.serving, or -1.
func (in *interpreter) servingIndex(id sut.NodeID) int {
	return slices.IndexFunc(in.serving, func(n sut.Node) bool { return n.ID == id })
}

// servingLeader returns the latest known leader if clients may use it, and otherwise "".
func (in *interpreter) servingLeader() sut.NodeID {
	if leader, _ := in.latestLeader(); in.servingIndex(leader) >= 0 {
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
