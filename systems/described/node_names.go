package described

import (
	"slices"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// topologyOf returns a topology that has the nodes in the given order, each with all of its names.
func (l *layout) topologyOf(nodes []tmpl.Node) *topology.Topology[sut.NodeID] {
	var t topology.Topology[sut.NodeID]
	for _, n := range nodes {
		names := topology.Node[sut.NodeID]{ID: sut.NodeID(n.ID), Service: n.Name, Addr: n.Addr}
		if n.Number >= 1 && n.Number <= len(l.aliases) {
			names.Aliases = l.aliases[n.Number-1]
		}
		t.Nodes = append(t.Nodes, names)
	}
	return &t
}

// findNode returns the index of the node that a response names, or -1.
func (l *layout) findNode(name string, nodes []tmpl.Node) int {
	if l.spec.Attach != nil {
		return findAttached(name, nodes)
	}
	return l.topologyOf(nodes).Find(name)
}

// findAttached is [layout.findNode] for a cluster that was already running. It cannot use
// [topology.Topology.Find], which ignores ports and compares hosts exactly: these nodes may share a
// host, and may know each other by longer or shorter names than their endpoints.
//
// The rules are tried from the most specific to the least. The first rule that matches decides, and
// the result is -1 if it matches several nodes.
func findAttached(name string, nodes []tmpl.Node) int {
	want := sysfile.ParseAddress(name)
	if want.Host == "" {
		return -1
	}
	for _, matches := range []func(n tmpl.Node, known sysfile.Address) bool{
		func(n tmpl.Node, _ sysfile.Address) bool { return n.Name == name && n.Name != n.Addr },
		func(_ tmpl.Node, known sysfile.Address) bool { return want.Port != "" && known == want },
		func(_ tmpl.Node, known sysfile.Address) bool { return known.Host == want.Host },
		func(n tmpl.Node, _ sysfile.Address) bool { return n.ID == name },
		func(_ tmpl.Node, known sysfile.Address) bool {
			return known.IsQualifiedFormOf(want) || want.IsQualifiedFormOf(known)
		},
	} {
		isNamed := func(n tmpl.Node) bool {
			return matches(n, sysfile.ParseAddress(n.Name)) ||
				matches(n, sysfile.ParseAddress(n.HostPort(n.Port)))
		}
		if i := slices.IndexFunc(nodes, isNamed); i >= 0 {
			if slices.ContainsFunc(nodes[i+1:], isNamed) {
				return -1
			}
			return i
		}
	}
	return -1
}

// leaderID returns the ID of the node that a response names as the leader. It returns an unknown
// name unchanged, so that messages can show it.
func (l *layout) leaderID(name string, nodes []tmpl.Node) sut.NodeID {
	if i := l.findNode(name, nodes); i >= 0 {
		return sut.NodeID(nodes[i].ID)
	}
	return sut.NodeID(name)
}
