package fake

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"net/netip"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// The in-memory store has no packets, so faults of packets only change counters.

// CutData implements [cluster.ManagedHost]. In this store everything is data.
func (n *node) CutData(ctx context.Context, from []sut.NodeID) error {
	defer n.lockForFault(ctx)()
	return n.setCut(n.dataCut, from)
}

// CutClients implements [cluster.ManagedHost].
func (n *node) CutClients(ctx context.Context, cut bool) error {
	defer n.lockForFault(ctx)()
	n.clientsCut = cut
	return nil
}

// Limit implements [cluster.ManagedHost]. The in-memory store needs no resources.
func (n *node) Limit(context.Context, cluster.Limits) error { return nil }

// Double implements [cluster.ManagedHost]: a second process would refuse to start.
func (n *node) Double(context.Context, bool) (running bool, output string, err error) {
	return false, "already running", nil
}

// Move implements [cluster.ManagedHost]. The in-memory store does not use addresses.
func (n *node) Move(context.Context, bool) (netip.Addr, error) { return n.Addr, nil }

// Reset implements [cluster.ManagedHost]: there is one connection to each peer.
func (n *node) Reset(_ context.Context, peers []sut.NodeID) (int, error) { return len(peers), nil }

// Freeze implements [cluster.ManagedHost].
func (n *node) Freeze(ctx context.Context) error { return n.Signal(ctx, cluster.Stop) }

// Thaw implements [cluster.ManagedHost].
func (n *node) Thaw(ctx context.Context) error { return n.Signal(ctx, cluster.Cont) }

// Shape implements [cluster.ManagedHost].
func (n *node) Shape(_ context.Context, to map[sut.NodeID]wire.Link, _ uint64) error {
	n.store.mu.Lock()
	defer n.store.mu.Unlock()
	n.shapedLinks = to
	return nil
}

// Shaped implements [cluster.ManagedHost]. Each call adds one packet to every shaped link.
func (n *node) Shaped(context.Context) (map[sut.NodeID]wire.LinkCount, error) {
	n.store.mu.Lock()
	defer n.store.mu.Unlock()
	counts := map[sut.NodeID]wire.LinkCount{}
	for id := range n.shapedLinks {
		n.shapedPackets++
		counts[id] = wire.LinkCount{Packets: n.shapedPackets}
	}
	return counts, nil
}

// SkewClocks implements [cluster.ClockSkewer]. The in-memory store does not use clocks.
func (n *node) SkewClocks(_ context.Context, wall, monotonic *wire.Skew) error {
	n.store.mu.Lock()
	defer n.store.mu.Unlock()
	n.wall, n.mono, n.skewedAt = wire.Skew{}, wire.Skew{}, time.Now()
	if wall != nil {
		n.wall = *wall
	}
	if monotonic != nil {
		n.mono = *monotonic
	}
	return nil
}

// ReadClocks implements [cluster.ClockSkewer].
func (n *node) ReadClocks(context.Context) (wall, monotonic time.Duration, err error) {
	n.store.mu.Lock()
	defer n.store.mu.Unlock()
	return n.ahead(n.wall), n.ahead(n.mono), nil
}

// ahead returns how far the clock with this skew is ahead.
func (n *node) ahead(s wire.Skew) time.Duration {
	if s.Rate == 0 {
		return s.Offset
	}
	return s.Offset + time.Duration((s.Rate-1)*float64(time.Since(n.skewedAt)))
}

// Process is what the process of a node knows about itself. Tests that build a store on top of
// this one make its responses depend on that.
type Process struct {
	Now                 time.Time // on its wall clock
	Restarted, Upgraded bool
}

// ProcessOf returns the latest process of a node, or the zero value if no cluster is up.
func (s *Store) ProcessOf(id sut.NodeID) Process {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.current == nil {
		return Process{}
	}
	n := s.current.Host(id).(*node)
	return Process{Now: time.Now().Add(n.ahead(n.wall)), Restarted: n.restarted, Upgraded: n.upgraded}
}

// ErrDown is returned when the cluster is not running.
var ErrDown = errors.New("the fake store is not up")

// conn is a client of one node. Once and Repeat return copies of a conn, each of which sends one
// request under a fixed ID, so that the store can recognize retries.
type conn struct {
	store      *Store
	id         sut.NodeID
	leaderHint *sut.NodeID // the leader that the last response named; shared with the copies

	sessionID  uint64 // first part of a request ID; 0 until Once is called
	lastSeq    uint64 // the last sequence number that Once assigned
	requestSeq uint64 // second part of a request ID; 0 except in a copy
}

// Dial implements [sut.System].
func (s *Store) Dial(_ context.Context, n sut.Node) (sut.Conn, error) {
	return &conn{store: s, id: n.ID, leaderHint: new(sut.NodeID)}, nil
}

// Status implements [sut.System].
func (s *Store) Status(ctx context.Context, n sut.Node) (sut.Status, error) {
	awaitTurn(ctx, n, statusStep)
	st := sut.Status{ID: n.ID}
	err := s.serve(ctx, n.ID, func(n *node) error {
		st.Term, st.Role = n.knownTerm, "follower"
		st.Commit, st.Applied = n.applied, n.applied
		if n.claimsLead {
			st.Role = "leader"
		}
		if n.leader != nil && (n == n.leader || connected(n, n.leader)) {
			st.Leader = n.leader.ID
		}
		st.Digest = n.digest()
		return nil
	})
	return st, err
}

// digest returns a hash of the node's data.
func (n *node) digest() string {
	var sum uint64
	for k, v := range n.data {
		h := fnv.New64a()
		fmt.Fprintf(h, "%s=%s", k, v.text)
		sum += h.Sum64()
	}
	if n.store.behaviour.Diverge && n.ID == "n1" {
		sum++
	}
	return fmt.Sprintf("%016x", sum)
}

// serve calls do on the node as soon as its process runs. If the process is gone, it returns an
// error; if the process is stopped, it waits.
func (s *Store) serve(ctx context.Context, id sut.NodeID, do func(*node) error) error {
	for {
		s.mu.Lock()
		if s.current == nil {
			s.mu.Unlock()
			return sut.Failed(ErrDown)
		}
		n := s.current.Host(id).(*node)
		if n.clientsCut {
			s.mu.Unlock()
			<-ctx.Done()
			return ctx.Err()
		}
		switch n.state {
		case cluster.Running:
			err := do(n)
			s.mu.Unlock()
			return err
		case cluster.Gone:
			s.mu.Unlock()
			return sut.Failed(errors.New("connection refused"))
		}
		n.waitingRequests++
		resumed, position := n.resumed, n.waitingRequests
		s.mu.Unlock()
		select {
		case <-resumed:
			wait.Sleep(ctx, time.Duration(position)*backlogStep)
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// request is like [Store.serve], but also counts the request, and crashes n1 if [Behaviour.Crash]
// says so.
func (c *conn) request(ctx context.Context, do func(*node) error) error {
	*c.leaderHint = ""
	return c.store.serve(ctx, c.id, func(n *node) error {
		if n.ID == "n1" {
			c.store.n1Requests++
		}
		crashAtRequest := c.store.behaviour.Crash
		if n.ID == "n1" && crashAtRequest > 0 && c.store.n1Requests == crashAtRequest {
			n.log(n.ID, "panic: runtime error: index out of range [3] with length 3")
			n.exit(2, "")
			n.elect()
			return errors.New("EOF")
		}
		return do(n)
	})
}

// Leader returns the leader that the node last named.
func (c *conn) Leader() sut.NodeID { return *c.leaderHint }

// Close implements [sut.Conn].
func (c *conn) Close() error { return nil }

// checkCanWrite returns an error if n cannot accept a write, usually because it is not the leader.
func (c *conn) checkCanWrite(n *node) error {
	switch {
	case c.store.behaviour.NeedsAll && slices.ContainsFunc(n.nodes, func(o *node) bool {
		return o.member && !connected(n, o)
	}):
		return sut.Failed(errors.New("some members are unreachable"))
	case n == n.leader, n.claimsLead && c.store.behaviour.EarlyAck:
		return nil
	case n.leader == nil || !connected(n, n.leader):
		return sut.Failed(errors.New("no_leader"))
	}
	*c.leaderHint = n.leader.ID
	return sut.Failed(errors.New("not_leader"))
}
