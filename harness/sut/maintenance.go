package sut

import "context"

// Maintained is a System whose nodes can do maintenance on request: compaction, defragmentation, a
// snapshot. Clients must not notice the maintenance. Without Maintained, the faults that run
// maintenance tasks are not available.
type Maintained interface {
	// Maintenance returns the names of the maintenance tasks.
	Maintenance() []string
	// Maintain runs a task on n, and returns when it is done. After an error the task may still be
	// done.
	Maintain(ctx context.Context, n Node, work string) error
}

// Transferring is a System whose leader can transfer leadership. Every [Membership] implements it.
// Without Transferring, or if [Limited] says that "transfer" is lacking, the faults that transfer
// leadership are not available.
type Transferring interface {
	// Transfer is described at [Membership].
	Transfer(ctx context.Context, n, to Node) error
}

// CanTransfer reports whether the leader of s can transfer leadership.
func CanTransfer(s System) bool {
	if limited, ok := s.(Limited); ok && limited.Lacks("transfer") {
		return false
	}
	_, can := s.(Transferring)
	return can
}
