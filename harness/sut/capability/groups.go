package capability

import (
	"cmp"
	"context"
	"slices"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
)

func (c *Set) addGroups(s sut.System) {
	for _, name := range valueOf(s, sut.Grouped.Groups) {
		c.Groups = append(c.Groups, topology.Group[sut.NodeID]{Name: name})
		c.Sharded, c.grouped = true, s.(sut.Grouped)
	}
}

// MixesGroups reports whether the system has several Raft groups that raftcheck cannot tell apart.
// The leaders, terms and indexes of its nodes cannot be compared then.
func (c *Set) MixesGroups() bool { return c.Sharded && len(c.Groups) == 0 }

// GroupOf returns the Raft group of an operation on a key. It returns "" if the system names no
// groups, and for the empty key of an operation that may span several groups.
func (c *Set) GroupOf(key string) string {
	if c.grouped == nil || key == "" {
		return ""
	}
	return c.grouped.GroupOf(key)
}

// WithDefaultGroup returns a context that names the first Raft group, unless ctx names a group.
func (c *Set) WithDefaultGroup(ctx context.Context) context.Context {
	return sut.WithGroup(ctx, cmp.Or(sut.GroupFrom(ctx), c.Groups.Names()[0]))
}

// IsOutside reports whether a node is a voter that is known not to be a member of a Raft group.
func (c *Set) IsOutside(group string, id sut.NodeID) bool {
	return c.Kinds.Of(id).Votes && id != c.Balancer && !c.Groups.Named(group).MayInclude(id)
}

// SetGroupMembers sets the members of a Raft group, without affecting copies of c.
func (c *Set) SetGroupMembers(group string, members []sut.NodeID) {
	c.Groups = slices.Clone(c.Groups)
	for i := range c.Groups {
		if c.Groups[i].Name == group {
			c.Groups[i].Members = members
		}
	}
}
