package etcd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/sut"
)

type member struct {
	ID       number   `json:"ID"`
	Name     string   `json:"name"`
	PeerURLs []string `json:"peerURLs"`
	Learner  bool     `json:"isLearner"`
}

// Changing is etcd with support for membership changes, which users must enable: a removed member
// exits by itself, and may crash while it does.
type Changing struct{ *System }

var (
	_ sut.Membership = Changing{}
	_ sut.Learning   = Changing{}
)

// Joining implements [sut.Membership]. The member must be added first. A member that rejoins gets a
// new identity, which does not match its old disk.
func (s Changing) Joining(self sut.Node, members, _ []sut.Node) sut.Joining {
	return sut.Joining{
		Command:  s.command(self, append(slices.Clone(members), self), "existing"),
		AddFirst: true, Wipe: true,
	}
}

// Without implements [sut.Conditional]: etcd adds only one member at a time.
func (Changing) Without() []string { return []string{faultname.MembershipSwap} }

// listMembers returns the members that the node knows.
func (c *Conn) listMembers(ctx context.Context) ([]member, error) {
	var resp struct {
		Members []member `json:"members"`
	}
	err := c.call(ctx, "cluster/member/list", object{"linearizable": false}, &resp)
	return resp.Members, err
}

// Members implements [sut.Membership].
func (s Changing) Members(ctx context.Context, n sut.Node) ([]sut.NodeID, error) {
	c := s.conn(n)
	defer c.Close()
	list, err := c.listMembers(ctx)
	if err != nil {
		return nil, fmt.Errorf("list the members on %s: %w", n.ID, err)
	}
	var ids []sut.NodeID
	for _, m := range list {
		if !m.Learner {
			ids = append(ids, s.idOf(m))
		}
	}
	return ids, nil
}

// idOf returns the name of a member. A member that has not started yet has only an address.
func (s *System) idOf(m member) sut.NodeID {
	if m.Name != "" || len(m.PeerURLs) == 0 {
		return sut.NodeID(m.Name)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.addresses[m.PeerURLs[0]]
}

// rememberAddresses records the addresses of nodes.
func (s *System) rememberAddresses(nodes ...sut.Node) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.addresses == nil {
		s.addresses = map[string]sut.NodeID{}
	}
	for _, n := range nodes {
		s.addresses[peerURL(n)] = n.ID
	}
}

// SetMembers implements [sut.Membership].
func (s Changing) SetMembers(ctx context.Context, n sut.Node, want []sut.Node) error {
	return s.ChangeMembers(ctx, n, want, nil)
}

// ChangeMembers implements [sut.Learning]. etcd adds, promotes or removes one member at a time.
func (s Changing) ChangeMembers(
	ctx context.Context, n sut.Node, voters, learners []sut.Node,
) error {
	s.rememberAddresses(slices.Concat(voters, learners, []sut.Node{n})...)
	c := s.conn(n)
	defer c.Close()
	return s.changeMembers(ctx, c, voters, learners)
}

func (s *System) changeMembers(
	ctx context.Context, c *Conn, voters, learners []sut.Node,
) error {
	list, err := c.listMembers(ctx)
	if err != nil { // nothing has been changed
		return sut.Failed(fmt.Errorf("ask for the members: %w", err))
	}
	var steps []func() error
	step := func(action string, m member) {
		steps = append(steps, func() error {
			err := c.call(ctx, "cluster/member/"+action, object{"ID": fmt.Sprint(m.ID)}, &struct{}{})
			if action == "promote" {
				return promotionError(err)
			}
			return err
		})
	}
	all := slices.Concat(voters, learners)
	joining := slices.Clone(all)
	for _, m := range list {
		isMember := func(n sut.Node) bool { return n.ID == s.idOf(m) }
		joining = slices.DeleteFunc(joining, isMember)
		switch {
		case !slices.ContainsFunc(all, isMember):
			step("remove", m)
		case m.Learner && slices.ContainsFunc(voters, isMember):
			step("promote", m)
		case !m.Learner && slices.ContainsFunc(learners, isMember):
			return sut.Failed(fmt.Errorf("etcd cannot make a voting member a learner: %w",
				errors.ErrUnsupported))
		}
	}
	for _, n := range joining {
		isLearner := slices.Contains(learners, n)
		steps = append(steps, func() error { return s.addMember(ctx, c, n, isLearner, all) })
	}
	switch len(steps) {
	case 0:
		return nil
	case 1:
		return steps[0]()
	}
	return sut.Failed(fmt.Errorf("etcd changes one member at a time: %w", errors.ErrUnsupported))
}

// addMember adds a member, and waits for at most newMemberTimeout until the other members know it.
// A joining node asks a member for its own identity, and exits if that member does not know it yet.
func (s *System) addMember(
	ctx context.Context, c *Conn, joining sut.Node, isLearner bool, all []sut.Node,
) error {
	var resp struct {
		Member member `json:"member"`
	}
	args := object{"peerURLs": []string{peerURL(joining)}, "isLearner": isLearner}
	if err := c.call(ctx, "cluster/member/add", args, &resp); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, newMemberTimeout)
	defer cancel()
	for _, n := range all {
		if n.ID != joining.ID {
			s.awaitMember(ctx, n, resp.Member.ID)
		}
	}
	return nil
}

// awaitMember waits until a node knows a member, or ctx is done.
func (s *System) awaitMember(ctx context.Context, n sut.Node, id number) {
	c := s.conn(n)
	defer c.Close()
	for ctx.Err() == nil {
		list, _ := c.listMembers(ctx) // after an error, try again
		if slices.ContainsFunc(list, func(m member) bool { return m.ID == id }) {
			return
		}
		select {
		case <-ctx.Done():
		case <-time.After(memberPollInterval):
		}
	}
}

const (
	// newMemberTimeout bounds the wait until all members know a new member, since some members may be
	// unreachable.
	newMemberTimeout = time.Second
	// memberPollInterval is the time between two requests for the members.
	memberPollInterval = 5 * time.Millisecond
)

// Transfer implements [sut.Transferring].
func (s *System) Transfer(ctx context.Context, n, to sut.Node) error {
	s.rememberAddresses(n, to)
	c := s.conn(n)
	defer c.Close()
	list, err := c.listMembers(ctx)
	if err != nil {
		return sut.Failed(fmt.Errorf("ask for the members: %w", err))
	}
	for _, m := range list {
		if s.idOf(m) == to.ID {
			return c.call(ctx, "maintenance/transfer-leadership",
				object{"targetID": fmt.Sprint(m.ID)}, &struct{}{})
		}
	}
	return sut.Failed(fmt.Errorf("%s is not a member", to.ID))
}
