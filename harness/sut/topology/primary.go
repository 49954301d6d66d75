package topology

import "slices"

// The values of sut.Status.Access.
const (
	ReadWrite = "read-write"
	ReadOnly  = "read-only"
)

// RoleByAccess returns [Leader] for a node that accepts writes, and [Follower] otherwise. It is for
// clusters in which only one of the serving nodes should accept writes.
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
