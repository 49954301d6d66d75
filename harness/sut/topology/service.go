package topology

import "slices"

// OwesService reports whether the cluster is required to be available. It is if a sufficient set of
// nodes (see [Topology.Suffice]) is up, with no link between them cut in either direction. During a
// membership change, that must hold for each set of voters.
func (t *Topology[ID]) OwesService(down func(ID) bool, cut func(from, to ID) bool) bool {
	for _, voters := range t.VoterSets() {
		set := Topology[ID]{Voters: voters, Kinds: t.Kinds, Sharded: t.Sharded, Groups: t.Groups}
		up := slices.DeleteFunc(slices.Concat(voters, t.Kinds.NonVoters()), down)
		if !hasClique(up, set.Suffice, cut) {
			return false
		}
	}
	return true
}

// Suffice reports whether nodes can serve without the others, if they can all talk to each other:
// they include a majority of every Raft group, as many nodes of each kind as are needed, and a node
// that serves.
func (t *Topology[ID]) Suffice(nodes []ID) bool {
	if !t.IsMajority(nodes) || t.Sharded && !t.coverEveryGroup(nodes) {
		return false
	}
	for _, k := range t.Kinds {
		needed := k.Needed
		if k.Votes { // voters may have left
			needed = min(needed, t.Kinds.count(k, t.Voters))
		}
		if t.Kinds.count(k, nodes) < needed {
			return false
		}
	}
	return slices.ContainsFunc(nodes, func(id ID) bool { return t.Kinds.Of(id).Serves })
}

// coverEveryGroup reports whether nodes include a majority of every Raft group. If their members
// are not known, a group may consist of any three voters, or of the voters of one kind. Then only
// one voter may be missing, and it must be a minority of its kind.
func (t *Topology[ID]) coverEveryGroup(nodes []ID) bool {
	if t.Groups.HaveMembers() {
		lacksQuorum := func(g Group[ID]) bool { return !Of(g.Members).IsMajority(nodes) }
		return !slices.ContainsFunc(t.Groups, lacksQuorum)
	}
	missing := slices.DeleteFunc(slices.Clone(t.Voters), func(id ID) bool {
		return slices.Contains(nodes, id)
	})
	return len(missing) == 0 ||
		len(missing) == 1 && Minority(t.Kinds.count(t.Kinds.Of(missing[0]), t.Voters)) > 0
}

// hasClique reports whether some fully connected subset of nodes satisfies enough. enough must be
// monotonic: adding nodes never makes it false.
func hasClique[ID comparable](nodes []ID, enough func([]ID) bool, cut func(from, to ID) bool) bool {
	if !enough(nodes) {
		return false
	}
	for i, id := range nodes {
		reached := slices.DeleteFunc(slices.Clone(nodes), func(peer ID) bool {
			return peer != id && (cut(id, peer) || cut(peer, id))
		})
		if len(reached) < len(nodes) { // try the cliques with this node, then those without it
			return hasClique(reached, enough, cut) ||
				hasClique(slices.Concat(nodes[:i], nodes[i+1:]), enough, cut)
		}
	}
	return true
}
