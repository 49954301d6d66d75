package sut

import "context"

// Grouped is a System whose keys are divided among a fixed set of Raft groups. It counts as
// [Sharded], but faults are aimed at single groups, and each group is checked by itself.
//
// [System.Status], [Transferring.Transfer] and [Maintained.Maintain] then refer to the group that
// [GroupFrom] returns for their context. A node that is not a member of that group must still
// return a status, which may be empty.
type Grouped interface {
	// Groups returns the names of the groups, or nil if the nodes form a single group.
	Groups() []string
	// GroupOf returns the name of the group that stores a key. The result for a key never changes.
	// It is "" for a key that stands for a range whose keys lie in several groups.
	GroupOf(key string) string
}

type groupKey struct{}

// WithGroup returns a context for requests that refer to one group of a [Grouped] system.
func WithGroup(ctx context.Context, group string) context.Context {
	if group == GroupFrom(ctx) {
		return ctx
	}
	return context.WithValue(ctx, groupKey{}, group)
}

// GroupFrom returns the group that was set by [WithGroup], or "".
func GroupFrom(ctx context.Context) string {
	group, _ := ctx.Value(groupKey{}).(string)
	return group
}
