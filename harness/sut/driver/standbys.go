package driver

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/files/document"
	"github.com/raftcheck/raftcheck/internal/system/topology"
)

// FindsStandbys reports whether [sut.Status.Access] in the booted cluster decides which nodes
// serve, since the file does not say, and whether the roles of voters only repeat their access.
func (s *System) FindsStandbys() (finds, rolesByAccess bool) {
	return s.spec.sql() != nil && s.spec.Serves == "",
		slices.ContainsFunc(s.spec.allKinds(), s.spec.roleIsAccess)
}

// asksAccess reports whether the nodes of a kind are asked if they accept writes.
func (s *spec) asksAccess(k kindSpec) bool { return s.sql() != nil && k.serves() }

// roleIsAccess reports whether a node of a kind counts as the leader because it accepts writes.
func (s *spec) roleIsAccess(k kindSpec) bool {
	return k.votes() && s.asksAccess(k) && !s.reportsLeader(k) && s.Serves != "all"
}

// withAccess returns st, the status of n, with its Access if that can be known.
func (s *System) withAccess(
	ctx context.Context, n sut.Node, kind kindSpec, st sut.Status,
) (sut.Status, error) {
	if s.spec.asksAccess(kind) {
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

// includesPrimary reports whether the file says that only one node of a non-voting kind serves.
func (s *spec) includesPrimary(k kindSpec) bool {
	return s.Serves == onlyLeader && k.serves() && !k.votes()
}

// validatePrimary checks that the primary can be found, if it is of the kind k.
func (s *spec) validatePrimary(wrong *mistakes, k kindSpec, from document.Value) {
	if !s.includesPrimary(k) {
		return
	}
	votersServe := slices.ContainsFunc(s.Kinds, func(k kindSpec) bool {
		return k.votes() && k.serves()
	})
	wrong.add(votersServe, from.At("serves"), `with "serves: leader", either the leader of the `+
		`voters or a primary among these nodes serves; set "serves: false" for one of the kinds`)
	wrong.add(!votersServe && !s.reportsLeader(k) && !s.asksAccess(k), from.At("serves"),
		`with "serves: leader", these nodes need a "status" whose "role" is "leader" on the primary`)
}
