package topology

import "slices"

// The values of sut.Status.Access.
const (
	ReadWrite = "read-write"
	ReadOnly  = "read-only"
)

// RoleByAccess returns the role of a node among the nodes that serve, if only one of them should
// accept writes.
func RoleByAccess(access string) string {
	if access == ReadWrite {
		return Leader
	}
	return Follower
}

// VotersServe reports whether clients talk to any voter. If they do not, and only one node serves,
// that node is the primary, and the voters have a leader of their own.
func (kinds Kinds[ID]) VotersServe() bool {
	return len(kinds) == 0 ||
		slices.ContainsFunc(kinds, func(k Kind[ID]) bool { return k.Votes && k.Serves })
}
