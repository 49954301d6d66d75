package sut

import "context"

// Membership is a System whose members can be changed while it runs. Without Membership, the faults
// that change the members are not available. Its methods may be called concurrently. They do not
// retry: a node that is not the leader refuses.
type Membership interface {
	// Joining returns how to start self so that it joins the cluster. members lists the current
	// voters, followed by the learners if [Joining.AddFirst] is set. all lists every node of the run,
	// including self and the nodes that may join later.
	Joining(self Node, members, all []Node) Joining
	// Members asks n for the voting members that it knows. While a change is under way, it returns
	// both the old and the new members.
	Members(ctx context.Context, n Node) ([]NodeID, error)
	// SetMembers asks n to make want the voting members, and returns when the change has taken effect.
	// A system that cannot do this in one step returns [errors.ErrUnsupported]. After any error that
	// is not [Definite], the change may still take place.
	SetMembers(ctx context.Context, n Node, want []Node) error
	// Transfer asks n to transfer leadership to another member, and returns when that member leads.
	Transfer(ctx context.Context, n, to Node) error
}

// Learning is a [Membership] whose members can be learners: they receive the log and do not vote.
// Without Learning, the faults that involve learners are not available.
type Learning interface {
	// ChangeMembers is like SetMembers, and also sets the members that do not vote. SetMembers removes
	// all learners.
	ChangeMembers(ctx context.Context, n Node, voters, learners []Node) error
}

// Joining describes how a node becomes a member.
type Joining struct {
	// Command starts its process.
	Command
	// AddFirst says that the node must be added to the cluster before its process starts; otherwise
	// its process must be running first.
	AddFirst bool
	// Wipe says that a former member rejoins with an empty disk. Otherwise it rejoins with its old
	// disk, and cannot become a member again without it.
	Wipe bool
}
