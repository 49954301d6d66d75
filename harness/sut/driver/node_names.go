package driver

import (
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/topology"
)

// topologyOf returns a topology with all names of nodes, in the same order.
func (s *System) topologyOf(nodes []node) *topology.Topology[sut.NodeID] {
	var t topology.Topology[sut.NodeID]
	for _, n := range nodes {
		names := topology.Node[sut.NodeID]{ID: sut.NodeID(n.ID), Service: n.Name, Addr: n.Addr}
		if n.Number >= 1 && n.Number <= len(s.aliases) {
			names.Aliases = s.aliases[n.Number-1]
		}
		t.Nodes = append(t.Nodes, names)
	}
	return &t
}

// leaderID returns the ID of the node that a response names as the leader. It returns an unknown
// name unchanged, so that messages can show it.
func (s *System) leaderID(name string, nodes []node) sut.NodeID {
	if i := s.topologyOf(nodes).Find(name); i >= 0 {
		return sut.NodeID(nodes[i].ID)
	}
	return sut.NodeID(name)
}
