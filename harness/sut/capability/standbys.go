package capability

import (
	"github.com/raftcheck/raftcheck/harness/sut"
)

// AfterBoot returns the final capabilities, given whether the booted cluster has read-only
// standbys. It returns c unchanged unless [Set.FindsStandbys] is set.
func (c Set) AfterBoot(hasStandbys bool) Set {
	if c.FindsStandbys {
		c.FindsStandbys, c.OnlyLeader = false, hasStandbys
		c.Leaderless = c.Leaderless || c.RolesByAccess && !hasStandbys
	}
	return c
}

// HasPrimary reports whether clients are served by a primary: a single node that is not a voter.
// Before [Set.AfterBoot], it reports whether that is possible.
func (c Set) HasPrimary() bool {
	return (c.OnlyLeader || c.FindsStandbys) && !c.Kinds.VotersServe()
}

// FilterStatus clears the fields of a node's status that would mislead in this cluster. A node that
// does not vote, such as a gateway, may just relay the status of any voter. If all nodes accept
// writes, accepting writes does not make a node the leader or the primary.
func (c Set) FilterStatus(id sut.NodeID, st sut.Status) sut.Status {
	if !c.FindsStandbys && !c.HasPrimary() || !c.Kinds.Of(id).Serves {
		st.Access = ""
	}
	if !c.Kinds.Of(id).Votes || id == c.Balancer {
		return sut.Status{ID: id, Access: st.Access}
	}
	if c.RolesByAccess && c.Leaderless {
		st.Role, st.Leader = "", ""
	}
	return st
}
