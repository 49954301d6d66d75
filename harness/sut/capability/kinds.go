package capability

import (
	"strconv"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
)

// KindsOf returns the kinds of node, such as voters and gateways, that the system declares, in the
// order of [Set.Kinds].
func KindsOf(s sut.System) []sut.Kind { return valueOf(s, sut.Heterogeneous.Kinds) }

// numberNodes assigns the IDs n1, n2 and so on to the kinds in order; see [sut.Heterogeneous].
func numberNodes(kinds []sut.Kind) (numbered topology.Kinds[sut.NodeID]) {
	last := 0
	for _, k := range kinds {
		kind := topology.Kind[sut.NodeID]{
			Name: k.Name, Votes: k.Votes, Serves: k.Serves, Needed: k.Needed}
		for range k.Count {
			last++
			kind.Nodes = append(kind.Nodes, sut.NodeID("n"+strconv.Itoa(last)))
		}
		numbered = append(numbered, kind)
	}
	return numbered
}
