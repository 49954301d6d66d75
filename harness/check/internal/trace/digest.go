package trace

import (
	"slices"

	"github.com/raftcheck/raftcheck/harness/sut/topology"
)

// DigestGroup is a set of nodes that reported the same state digest.
type DigestGroup struct {
	Digest string
	Nodes  []string
}

// AddDigest adds nodes to the group with their digest.
func AddDigest(groups []DigestGroup, digest string, nodes ...string) []DigestGroup {
	i := slices.IndexFunc(groups, func(g DigestGroup) bool { return g.Digest == digest })
	if i < 0 {
		i = len(groups)
		groups = append(groups, DigestGroup{Digest: digest})
	}
	groups[i].Nodes = append(groups[i].Nodes, nodes...)
	return groups
}

// MajorityGroup returns the group of more than half of the nodes, or nil.
func MajorityGroup(groups []DigestGroup) *DigestGroup {
	total := 0
	for _, g := range groups {
		total += len(g.Nodes)
	}
	needed := topology.Majority(total)
	i := slices.IndexFunc(groups, func(g DigestGroup) bool { return len(g.Nodes) >= needed })
	if i < 0 {
		return nil
	}
	return &groups[i]
}
