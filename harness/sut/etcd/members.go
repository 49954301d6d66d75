package etcd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/faultinfo/faultname"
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

// list returns the members that the node knows.
func (c *Conn) list(ctx context.Context) ([]member, error) {
	var a struct {
		Members []member `json:"members"`
	}
	err := c.call(ctx, "cluster/member/list", object{"linearizable": false}, &a)
	return a.Members, err
}

// Members implements [sut.Membership].
func (s Changing) Members(ctx context.Context, n sut.Node) ([]sut.NodeID, error) {
	c := s.conn(n)
	defer c.Close()
	list, err := c.list(ctx)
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
	list, err := c.list(ctx)
	if err != nil { // nothing has been changed
		return sut.Failed(fmt.Errorf("ask for the members: %w", err))
	}
	var steps []func() error
	step := func(do string, m member) {
		steps = append(steps, func() error {
			err := c.call(ctx, "cluster/member/"+do, object{"ID": fmt.Sprint(m.ID)}, &struct{}{})
			if do == "promote" {
				return promotionError(err)
			}
			return err
		})
	}
	all := slices.Concat(voters, learners)
	fresh := slices.Clone(all)
	for _, m := range list {
		is := func(n sut.Node) bool { return n.ID == s.idOf(m) }
		fresh = slices.DeleteFunc(fresh, is)
		switch {
		case !slices.ContainsFunc(all, is):
			step("remove", m)
		case m.Learner && slices.ContainsFunc(voters, is):
			step("promote", m)
		case !m.Learner && slices.ContainsFunc(learners, is):
			return sut.Failed(fmt.Errorf("etcd cannot make a voting member a learner: %w",
				errors.ErrUnsupported))
		}
	}
	for _, n := range fresh {
		learns := slices.Contains(learners, n)
		steps = append(steps, func() error { return s.addMember(ctx, c, n, learns, all) })
	}
	switch len(steps) {
	case 0:
		return nil
	case 1:
		return steps[0]()
	}
	return sut.Failed(fmt.Errorf("etcd changes one member at a time: %w", errors.ErrUnsupported))
}

// addMember adds a member, and waits until the other members know it, if they can. A new node asks
// a member for its own identity, and exits if that member does not know it yet.
func (s *System) addMember(
	ctx context.Context, c *Conn, fresh sut.Node, learns bool, all []sut.Node,
) error {
	var a struct {
		Member member `json:"member"`
	}
	args := object{"peerURLs": []string{peerURL(fresh)}, "isLearner": learns}
	if err := c.call(ctx, "cluster/member/add", args, &a); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, newMemberTimeout)
	defer cancel()
	for _, n := range all {
		if n.ID != fresh.ID {
			s.awaitMember(ctx, n, a.Member.ID)
		}
	}
	return nil
}

// awaitMember waits until a node knows a member, or ctx is done.
func (s *System) awaitMember(ctx context.Context, n sut.Node, id number) {
	c := s.conn(n)
	defer c.Close()
	for ctx.Err() == nil {
		list, _ := c.list(ctx) // after an error, try again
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
	list, err := c.list(ctx)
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
