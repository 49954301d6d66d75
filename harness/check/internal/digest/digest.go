// Package digest groups nodes by the digest of their state, to find the nodes that deviate.
package digest

import (
	"slices"

	"github.com/raftcheck/raftcheck/internal/system/topology"
)

// Group is a set of nodes that reported the same state digest.
type Group struct {
	Digest string
	Nodes  []string
}

// Add adds nodes to the group with their digest.
func Add(groups []Group, digest string, nodes ...string) []Group {
	at := slices.IndexFunc(groups, func(c Group) bool { return c.Digest == digest })
	if at < 0 {
		at = len(groups)
		groups = append(groups, Group{Digest: digest})
	}
	groups[at].Nodes = append(groups[at].Nodes, nodes...)
	return groups
}

// Majority returns the group of more than half of the nodes, or nil.
func Majority(groups []Group) *Group {
	all := 0
	for _, c := range groups {
		all += len(c.Nodes)
	}
	needed := topology.Majority(all)
	at := slices.IndexFunc(groups, func(c Group) bool { return len(c.Nodes) >= needed })
	if at < 0 {
		return nil
	}
	return &groups[at]
}
