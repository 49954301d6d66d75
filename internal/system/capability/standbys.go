package capability

import (
	"github.com/raftcheck/raftcheck/harness/sut"
)

// standbyFinder is a system whose protocol may tell whether a node accepts writes.
type standbyFinder interface {
	FindsStandbys() (finds, rolesByAccess bool)
}

// AfterBoot returns the capabilities of a cluster that has booted with read-only standbys, or without.
// It returns c unless [Set.FindsStandbys] is set.
func (c Set) AfterBoot(standbys bool) Set {
	if c.FindsStandbys {
		c.FindsStandbys, c.OnlyLeader = false, standbys
		c.Leaderless = c.Leaderless || c.RolesByAccess && !standbys
	}
	return c
}

// HasPrimary reports whether a single node serves that is not a voter. Before [Set.Decide], it
// reports whether that is possible.
func (c Set) HasPrimary() bool {
	return (c.OnlyLeader || c.FindsStandbys) && !c.Kinds.VotersServe()
}

// FilterStatus returns the status of a node without the fields that say nothing in this cluster. A
// gateway may pass on the status of any voter, and where all nodes accept writes, doing so makes
// no node a leader or a primary.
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
