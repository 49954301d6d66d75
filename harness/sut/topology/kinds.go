package topology

import "slices"

// Kind is a set of nodes that do the same work. The fields mean what they mean in sut.Kind.
type Kind[ID ~string] struct {
	Name string `json:"name"`
	// Nodes are the nodes of this kind with which the cluster starts.
	Nodes  []ID `json:"nodes"`
	Votes  bool `json:"votes"`
	Serves bool `json:"serves"`
	Needed int  `json:"needed,omitempty"`
}

// Kinds are the kinds of node of a cluster. It is empty if all nodes are alike.
type Kinds[ID ~string] []Kind[ID]

// Of returns the kind of a node. A node that has joined later is of the first kind. If all nodes
// are alike, the result is an unnamed kind that votes and serves.
func (kinds Kinds[ID]) Of(id ID) Kind[ID] {
	if len(kinds) == 0 {
		return Kind[ID]{Votes: true, Serves: true}
	}
	i := slices.IndexFunc(kinds, func(k Kind[ID]) bool { return slices.Contains(k.Nodes, id) })
	return kinds[max(i, 0)]
}

// Voting returns the nodes whose kind votes.
func (kinds Kinds[ID]) Voting(nodes []ID) []ID {
	return slices.DeleteFunc(slices.Clone(nodes), func(id ID) bool { return !kinds.Of(id).Votes })
}

// Serving returns the nodes whose kind serves clients.
func (kinds Kinds[ID]) Serving(nodes []ID) []ID {
	return slices.DeleteFunc(slices.Clone(nodes), func(id ID) bool { return !kinds.Of(id).Serves })
}

// NonVoters returns the nodes of the kinds that do not vote. They never join or leave.
func (kinds Kinds[ID]) NonVoters() (nodes []ID) {
	for _, k := range kinds {
		if !k.Votes {
			nodes = append(nodes, k.Nodes...)
		}
	}
	return nodes
}

// count returns how many of the nodes are of a kind.
func (kinds Kinds[ID]) count(k Kind[ID], nodes []ID) (n int) {
	for _, id := range nodes {
		if kinds.Of(id).Name == k.Name {
			n++
		}
	}
	return n
}

// WithNonVoters returns all nodes of a cluster with these members.
func (kinds Kinds[ID]) WithNonVoters(members []ID) []ID {
	return append(kinds.Voting(members), kinds.NonVoters()...)
}

// Strings returns the kinds with plain strings as the names of nodes, as histories have them.
func (kinds Kinds[ID]) Strings() (plain Kinds[string]) {
	for _, k := range kinds {
		kind := Kind[string]{Name: k.Name, Votes: k.Votes, Serves: k.Serves, Needed: k.Needed}
		for _, id := range k.Nodes {
			kind.Nodes = append(kind.Nodes, string(id))
		}
		plain = append(plain, kind)
	}
	return plain
}
