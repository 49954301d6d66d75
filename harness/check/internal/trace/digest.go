package trace

import (
	"slices"

	"github.com/raftcheck/raftcheck/internal/system/topology"
)

// DigestGroup is a set of nodes that reported the same state digest.
type DigestGroup struct {
	Digest string
	Nodes  []string
}

// AddDigest adds nodes to the group with their digest.
func AddDigest(groups []DigestGroup, digest string, nodes ...string) []DigestGroup {
	at := slices.IndexFunc(groups, func(c DigestGroup) bool { return c.Digest == digest })
	if at < 0 {
		at = len(groups)
		groups = append(groups, DigestGroup{Digest: digest})
	}
	groups[at].Nodes = append(groups[at].Nodes, nodes...)
	return groups
}

// MajorityGroup returns the group of more than half of the nodes, or nil.
func MajorityGroup(groups []DigestGroup) *DigestGroup {
	all := 0
	for _, c := range groups {
		all += len(c.Nodes)
	}
	needed := topology.Majority(all)
	at := slices.IndexFunc(groups, func(c DigestGroup) bool { return len(c.Nodes) >= needed })
	if at < 0 {
		return nil
	}
	return &groups[at]
}
