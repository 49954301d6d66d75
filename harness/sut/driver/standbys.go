package driver

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/internal/system/topology"
)

// FindsStandbys reports how [sut.Status.Access], which says whether a node accepts writes, is used.
//
// finds is true if the file does not say which SQL nodes serve clients, so that the caller must
// find the read-only standbys once the cluster has booted. rolesByAccess is true if voters report
// no role of their own, so that their role is derived from their access.
func (s *System) FindsStandbys() (finds, rolesByAccess bool) {
	return s.spec.sql() != nil && s.spec.Serves == "",
		slices.ContainsFunc(s.spec.allKinds(), s.spec.roleFromAccess)
}

// ReadsStandbys reports whether the clients can read from a read-only standby.
func (s *System) ReadsStandbys() bool { return s.spec.sql() != nil }

// queriesAccess reports whether the nodes of a kind are asked if they accept writes.
func (s *spec) queriesAccess(k kindSpec) bool { return s.sql() != nil && k.serves() }

// roleFromAccess reports whether a node of a kind counts as the leader because it accepts writes.
func (s *spec) roleFromAccess(k kindSpec) bool {
	return k.votes() && s.queriesAccess(k) && !s.reportsLeader(k) && s.Serves != "all"
}

// withAccess returns st, the status of n, with its Access if that can be known.
func (s *System) withAccess(
	ctx context.Context, n sut.Node, kind kindSpec, st sut.Status,
) (sut.Status, error) {
	if s.spec.queriesAccess(kind) {
		writable, err := s.writable(ctx, n)
		if err != nil {
			return st, err
		}
		st.Access = topology.ReadOnly
		if writable {
			st.Access = topology.ReadWrite
		}
	}
	if s.spec.includesPrimary(kind) && s.spec.reportsLeader(kind) {
		st.Access = accessOf(cmp.Or(st.Role, topology.RoleOf(n.ID, st.Leader)))
	}
	return st, nil
}

func accessOf(role string) string {
	if topology.Leads(strings.ToLower(role)) {
		return topology.ReadWrite
	}
	return topology.ReadOnly
}

// includesPrimary reports whether k is a non-voting kind in which only one node, the primary,
// serves clients.
func (s *spec) includesPrimary(k kindSpec) bool {
	return s.Serves == onlyLeader && k.serves() && !k.votes()
}

// validatePrimary checks that raftcheck can tell which node is the primary, if k includes the
// primary.
func (s *spec) validatePrimary(errs *validationErrors, k kindSpec, from yamldoc.Value) {
	if !s.includesPrimary(k) {
		return
	}
	votersServe := slices.ContainsFunc(s.Kinds, func(k kindSpec) bool {
		return k.votes() && k.serves()
	})
	errs.addIf(votersServe, from.At("serves"), `with "serves: leader", either the leader of the `+
		`voters or a primary among these nodes serves; set "serves: false" for one of the kinds`)
	errs.addIf(!votersServe && !s.reportsLeader(k) && !s.queriesAccess(k), from.At("serves"),
		`with "serves: leader", these nodes need a "status" whose "role" is "leader" on the primary`)
}
