package clientdriver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// change is a request about the membership, or for maintenance. At most one of Members, Transfer
// and Maintain is set; if none is set, the request asks for the members.
type change struct {
	// Node is the node that gets the request.
	Node sut.NodeID `json:"node"`
	// Members are the new voting members.
	Members []sut.NodeID `json:"members,omitempty"`
	// Learners are the new members that do not vote, see [sut.Learning].
	Learners []sut.NodeID `json:"learners,omitempty"`
	// Transfer is the new leader.
	Transfer sut.NodeID `json:"transfer,omitempty"`
	// Maintain is the maintenance task, see [sut.Maintained].
	Maintain string `json:"maintain,omitempty"`
}

// changeLimit is the time limit of a change. A change may still take effect later.
const changeLimit = 10 * time.Second

// changeFunc sends a membership or maintenance request. Its result is the list of members, if the
// request asks for it. [Local] and [Remote] embed a changeFunc to share the methods below.
type changeFunc func(context.Context, change) ([]sut.NodeID, error)

// Members asks via for the voting members. The error wraps [errors.ErrUnsupported] if the system
// cannot list them; so do the errors of SetMembers and Transfer if it does not support those.
func (f changeFunc) Members(ctx context.Context, via sut.NodeID) ([]sut.NodeID, error) {
	return f(ctx, change{Node: via})
}

// SetMembers asks via to make want the voting members, and returns when the change has taken
// effect.
func (f changeFunc) SetMembers(ctx context.Context, via sut.NodeID, want []sut.NodeID) error {
	_, err := f(ctx, change{Node: via, Members: want})
	return err
}

// ChangeMembers asks via for a change of the voting members and the learners, see [sut.Learning].
func (f changeFunc) ChangeMembers(
	ctx context.Context, via sut.NodeID, voters, learners []sut.NodeID,
) error {
	_, err := f(ctx, change{Node: via, Members: voters, Learners: learners})
	return err
}

// Transfer asks via to transfer leadership to another node.
func (f changeFunc) Transfer(ctx context.Context, via, to sut.NodeID) error {
	_, err := f(ctx, change{Node: via, Transfer: to})
	return err
}

// Maintain runs a maintenance task on a node, see [sut.Maintained].
func (f changeFunc) Maintain(ctx context.Context, id sut.NodeID, task string) error {
	_, err := f(ctx, change{Node: id, Maintain: task})
	return err
}

// change sends the request c, and returns the members if it asks for them.
func (l *Local) change(ctx context.Context, c change) ([]sut.NodeID, error) {
	ctx, cancel := context.WithTimeout(l.capabilities.WithDefaultGroup(ctx), changeLimit)
	defer cancel()
	via, err := l.lookupNode(c.Node)
	if err != nil {
		return nil, err
	}
	unsupportedErr := sut.Failed(fmt.Errorf("%s does not support this change: %w", l.system.Name(),
		errors.ErrUnsupported))
	if c.Transfer != "" {
		t := l.capabilities.Transferring
		if t == nil {
			return nil, unsupportedErr
		}
		to, err := l.lookupNode(c.Transfer)
		if err != nil {
			return nil, err
		}
		return nil, t.Transfer(ctx, via, to)
	}
	if c.Maintain != "" {
		m := l.capabilities.Maintained
		if m == nil {
			return nil, unsupportedErr
		}
		return nil, m.Maintain(ctx, via, c.Maintain)
	}
	if m := l.capabilities.MemberList; m != nil && len(c.Members) == 0 {
		return m.Members(ctx, via)
	}
	m := l.capabilities.Membership
	if m == nil {
		return nil, unsupportedErr
	}
	voters, err1 := l.lookupNodes(c.Members)
	learners, err2 := l.lookupNodes(c.Learners)
	if err := cmp.Or(err1, err2); err != nil {
		return nil, err
	}
	if len(learners) == 0 {
		return nil, m.SetMembers(ctx, via, voters)
	}
	learning := l.capabilities.Learning
	if learning == nil {
		return nil, unsupportedErr
	}
	return nil, learning.ChangeMembers(ctx, via, voters, learners)
}

func (l *Local) lookupNodes(ids []sut.NodeID) (nodes []sut.Node, err error) {
	for _, id := range ids {
		n, err := l.lookupNode(id)
		if err != nil {
			return nil, err
		}
		nodes = append(nodes, n)
	}
	return nodes, nil
}

func (l *Local) lookupNode(id sut.NodeID) (sut.Node, error) {
	n, ok := l.nodes[id]
	if !ok {
		return n, sut.Failed(fmt.Errorf("there is no node %q", id))
	}
	return n, nil
}

// changeResult is the result of a change in the format of the stream.
type changeResult struct {
	Members     []sut.NodeID `json:"members,omitempty"`
	Error       string       `json:"error,omitempty"`
	Definite    bool         `json:"definite,omitempty"`
	Unsupported bool         `json:"unsupported,omitempty"`
}

func newChangeResult(ids []sut.NodeID, err error) *changeResult {
	c := &changeResult{Members: ids, Definite: sut.Definite(err),
		Unsupported: errors.Is(err, errors.ErrUnsupported)}
	if err != nil {
		c.Error = err.Error()
	}
	return c
}

// unsupportedError is an error from the other side of the stream that wraps
// [errors.ErrUnsupported].
type unsupportedError struct{ text string }

func (u unsupportedError) Error() string { return u.text }

// Is reports whether target is [errors.ErrUnsupported].
func (u unsupportedError) Is(target error) bool { return target == errors.ErrUnsupported }

func (c *changeResult) unwrap() ([]sut.NodeID, error) {
	if c.Error == "" {
		return c.Members, nil
	}
	err := errors.New(c.Error)
	if c.Unsupported {
		err = unsupportedError{c.Error}
	}
	if c.Definite {
		err = sut.Failed(err)
	}
	return nil, err
}

func (r *Remote) change(ctx context.Context, c change) ([]sut.NodeID, error) {
	rep, err := r.callWithin(ctx, request{Change: &c}, changeLimit+5*time.Second)
	switch {
	case err != nil:
		return nil, err
	case rep.Changed == nil:
		return nil, errors.New("the client driver sent an invalid answer")
	}
	return rep.Changed.unwrap()
}
