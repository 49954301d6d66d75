package fake

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
)

var (
	_ cluster.Managed     = (*fakeCluster)(nil)
	_ cluster.ManagedHost = (*node)(nil)
	_ sut.Membership      = (*Store)(nil)
	_ sut.Learning        = (*Store)(nil)
)

// Spares implements [cluster.Managed].
func (c *fakeCluster) Spares() []sut.Node { return slices.Clone(c.spares) }

// Join implements [cluster.ManagedHost]: the node starts without data.
func (n *node) Join(ctx context.Context, _ sut.Command) error {
	defer n.lockForFault(ctx)()
	n.wipe()
	n.state = cluster.Running
	n.log(n.ID, "started")
	n.elect()
	return nil
}

// Wipe implements [cluster.ManagedHost].
func (n *node) Wipe(ctx context.Context) error {
	defer n.lockForFault(ctx)()
	n.wipe()
	n.elect()
	return nil
}

func (n *node) wipe() {
	if n.state != cluster.Gone {
		n.exit(killedCode, cluster.Kill)
	}
	clear(n.data)
	n.applied, n.knownTerm = 0, 0
}

// Joining implements [sut.Membership].
func (*Store) Joining(_ sut.Node, _, _ []sut.Node) sut.Joining { return sut.Joining{} }

// Members implements [sut.Membership].
func (s *Store) Members(ctx context.Context, n sut.Node) (ids []sut.NodeID, err error) {
	err = s.serve(ctx, n.ID, func(n *node) error {
		for _, o := range n.nodes {
			if o.member {
				ids = append(ids, o.ID)
			}
		}
		return nil
	})
	return ids, err
}

// SetMembers implements [sut.Membership]. It needs a majority of both the old and the new members.
func (s *Store) SetMembers(ctx context.Context, via sut.Node, want []sut.Node) error {
	return s.serve(ctx, via.ID, func(n *node) error {
		if n != n.leader {
			return sut.Failed(errors.New("not_leader"))
		}
		reachable := 0
		for _, w := range want {
			if o, ok := n.Host(w.ID).(*node); ok && connected(n, o) {
				reachable++
			}
		}
		if reachable < topology.Majority(len(want)) {
			return sut.Failed(errors.New("no majority of the new members is reachable"))
		}
		for _, o := range n.nodes {
			o.member = slices.ContainsFunc(want, func(w sut.Node) bool { return w.ID == o.ID })
		}
		// Log a joint configuration and then the final configuration, as Raft would.
		n.log(n.ID, `{"ev":"config","detail":"n1 (old n1)"}`)
		n.log(n.ID, `{"ev":"config"}`)
		n.elect()
		return nil
	})
}

// ChangeMembers implements [sut.Learning]. Every node of this store that can be reached receives
// the writes, member or not.
func (s *Store) ChangeMembers(ctx context.Context, via sut.Node, voters, _ []sut.Node) error {
	return s.SetMembers(ctx, via, voters)
}

// Transfer implements [sut.Membership].
func (s *Store) Transfer(ctx context.Context, via, to sut.Node) error {
	return s.serve(ctx, via.ID, func(n *node) error {
		o, ok := n.Host(to.ID).(*node)
		switch {
		case n != n.leader:
			return sut.Failed(errors.New("not_leader"))
		case !ok || !n.hasQuorum(o) || !connected(n, o):
			return sut.Failed(fmt.Errorf("%s cannot lead", to.ID))
		}
		n.leader = nil
		n.makeLeader(o)
		n.elect()
		return nil
	})
}

// Maintenance implements [sut.Maintained].
func (*Store) Maintenance() []string { return []string{"tidy up"} }

// Maintain implements [sut.Maintained]. It does nothing, but fails if the node cannot be reached.
func (s *Store) Maintain(ctx context.Context, n sut.Node, _ string) error {
	return s.serve(ctx, n.ID, func(*node) error { return nil })
}
