package capability

import (
	"strconv"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/system/topology"
)

// KindsOf returns the kinds as the system declares them, in the order of [Set.Kinds].
func KindsOf(s sut.System) []sut.Kind { return valueOf(s, sut.Heterogeneous.Kinds) }

// numberNodes gives each kind its nodes, as [sut.Heterogeneous] describes.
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
