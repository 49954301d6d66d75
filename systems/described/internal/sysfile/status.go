package sysfile

import (
	"slices"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

// HasStatus reports whether the nodes of a kind report their status.
func (s *Spec) HasStatus(k KindSpec) bool {
	return k.Status != nil || s.StatusFromProgram(k) || s.QueriesAccess(k)
}

// ChecksOnlyPort reports whether a node of the kind counts as ready as soon as its port is open,
// because it gets neither a status request nor a readiness probe.
func (s *Spec) ChecksOnlyPort(k KindSpec) bool {
	// The first kind votes. A probe is needed only if the voters report no status.
	return !s.HasStatus(k) && (!k.ServesClients() || s.HasStatus(s.AllKinds()[0]))
}

// ReportsOnlyRole reports whether the status request gives the role of a node, but not the leader.
func (s *StatusSpec) ReportsOnlyRole() bool {
	return s != nil && s.Leader.Template == nil && s.Role.Template != nil
}

// FollowersReportOnlyRole reports whether followers may report nothing but their role.
func (s *Spec) FollowersReportOnlyRole(st *StatusSpec) bool {
	hasFollowerRule := st != nil &&
		slices.ContainsFunc(st.Answers, func(r Rule) bool { return r.Is == MeansFollower })
	return s.Serves == OnlyLeader || s.Client.terseFollowers || hasFollowerRule
}

// QueriesAccess reports whether the nodes of a kind are asked if they accept writes.
func (s *Spec) QueriesAccess(k KindSpec) bool { return s.Client.ReportsAccess && k.ServesClients() }

// RoleFromAccess reports whether a node of a kind counts as the leader because it accepts writes.
func (s *Spec) RoleFromAccess(k KindSpec) bool {
	return k.IsVoter() && s.QueriesAccess(k) && !s.ReportsLeader(k) && s.Serves != "all"
}

// IncludesPrimary reports whether k is a non-voting kind in which only one node, the primary,
// serves clients.
func (s *Spec) IncludesPrimary(k KindSpec) bool {
	return s.Serves == OnlyLeader && k.ServesClients() && !k.IsVoter()
}

// validatePrimary checks that raftcheck can tell which node is the primary, if k includes the
// primary.
func (s *Spec) validatePrimary(errs *Errors, k KindSpec, from yamldoc.Value) {
	if !s.IncludesPrimary(k) {
		return
	}
	votersServe := slices.ContainsFunc(s.Kinds, func(k KindSpec) bool {
		return k.IsVoter() && k.ServesClients()
	})
	errs.AddIf(votersServe, from.At("serves"), `with "serves: leader", either the leader of the `+
		`voters or a primary among these nodes serves; set "serves: false" for one of the kinds`)
	errs.AddIf(!votersServe && !s.ReportsLeader(k) && !s.QueriesAccess(k), from.At("serves"),
		`with "serves: leader", these nodes need a "status" whose "role" is "leader" on the primary`)
}

// Leaderless reports whether some voters do not show if they are the leader.
func (s *Spec) Leaderless() bool {
	return slices.ContainsFunc(s.AllKinds(), func(k KindSpec) bool {
		return k.IsVoter() && !s.ReportsLeader(k) && !s.RoleFromAccess(k)
	})
}

// ReportsLeader reports whether the status of a node of the kind shows if the node is the leader.
func (s *Spec) ReportsLeader(k KindSpec) bool {
	if s.StatusFromProgram(k) {
		return s.Client.ownLeader
	}
	return k.Status != nil && (k.Status.Leader.Template != nil || k.Status.Role.Template != nil)
}

// StatusFromProgram reports whether the nodes of a kind get their status from the client program.
// Voters always need a status. Other nodes that serve clients need one if they have no port to show
// that they are ready, or if raftcheck must find the primary among them.
func (s *Spec) StatusFromProgram(k KindSpec) bool {
	needed := k.IsVoter() || k.ServesClients() && (len(k.Ports) == 0 || s.Serves == OnlyLeader)
	return needed && k.Status == nil && s.Client.ownStatus
}
