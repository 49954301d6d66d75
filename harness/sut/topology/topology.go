// Package topology describes the shape of a cluster: its nodes and their names, which nodes vote
// and serve, what a majority is, and which node leads. The harness, the nemesis, the checkers and
// the adapters each fill a [Topology] with what they know, so that they all apply the same rules.
package topology

import "slices"

// Topology is a cluster at one point in time. ID is the type of raftcheck's names of nodes, which
// are plain strings in histories and traces. The zero value has no nodes, no majority and no
// leader.
type Topology[ID ~string] struct {
	// Nodes has the names of the nodes, whether they are members or not.
	Nodes []Node[ID]
	// Voters are the members that vote.
	Voters []ID
	// Joint holds the other sets of voters that may be in force while the members change. A decision
	// needs a majority of Voters and of each of these sets.
	Joint [][]ID
	// Learners are the members that do not vote.
	Learners []ID
	// Kinds are the kinds of node. The nodes of a kind that does not vote are not members: they are
	// in none of the lists above.
	Kinds Kinds[ID]
	// Sharded says that the voters form several Raft groups. Groups lists the groups that must
	// have a quorum, if they are known.
	Sharded bool
	Groups  Groups[ID]
	// OnlyLeaderServes says that followers refuse clients.
	OnlyLeaderServes bool

	leader ID // see [Topology.Observe]
	term   uint64
}

// Of returns the topology of a cluster in which every member votes.
func Of[ID ~string](members []ID) *Topology[ID] { return &Topology[ID]{Voters: members} }

// VoterSets returns Voters, followed by the sets in Joint.
func (t *Topology[ID]) VoterSets() [][]ID { return append([][]ID{t.Voters}, t.Joint...) }

// Votes reports whether a node is in any set of voters.
func (t *Topology[ID]) Votes(id ID) bool {
	has := func(voters []ID) bool { return slices.Contains(voters, id) }
	return has(t.Voters) || slices.ContainsFunc(t.Joint, has)
}

// IsMember reports whether a node votes or is a learner.
func (t *Topology[ID]) IsMember(id ID) bool {
	return t.Votes(id) || slices.Contains(t.Learners, id)
}

// MustServe reports whether a node must serve clients whichever node leads. If only the leader
// serves, no particular node must.
func (t *Topology[ID]) MustServe(id ID) bool {
	kind := t.Kinds.Of(id)
	return !t.OnlyLeaderServes && kind.Serves && (!kind.Votes || slices.Contains(t.Voters, id))
}
