package server

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/node/peer"
	"github.com/raftcheck/raftcheck/node/raft"
)

// never is an election timeout that no test reaches. With it, a leader stays however slow the
// machine is, and [cluster.leader] starts an election when the test has killed the leader.
const never = time.Hour

// realElections is for tests that hold whichever node leads, and however often that changes.
func realElections(cfg *Config) { cfg.ElectionTimeout = DefaultElectionTimeout }

// onLoop runs f on the loop of a node, and waits for it without a time limit.
func (c *cluster) onLoop(id raft.ID, f func(*loop)) {
	c.t.Helper()
	if err := c.nodes[id].onLoop(func(l *loop) *Error { f(l); return nil }); err != nil {
		c.t.Fatalf("%s: %v", id, err)
	}
}

func (c *cluster) status(id raft.ID) (st Status) {
	c.t.Helper()
	c.onLoop(id, func(l *loop) { st = c.nodes[id].buildStatus(l) })
	return st
}

// leader waits for a leader that the running nodes agree on.
func (c *cluster) leader() (leader raft.ID) {
	c.t.Helper()
	var again time.Time
	pause := time.Second
	eventually(c.t, "a leader", func() bool {
		leaders := map[string]int{}
		for id := range c.nodes {
			leaders[c.status(id).Leader]++
		}
		for id := range c.nodes {
			if leaders[id.String()] > 0 {
				leader = id
				return leaders[id.String()] == len(c.nodes)
			}
		}
		// A candidate loses if another node gets a last entry from the killed leader.
		if c.vacant && time.Now().After(again) {
			c.campaign()
			again, pause = time.Now().Add(pause), 2*pause
		}
		return false
	})
	c.vacant = false
	return leader
}

// campaign makes the running node with the most recent log a candidate, unless the nodes have real
// elections.
func (c *cluster) campaign() {
	c.t.Helper()
	id := slices.MaxFunc(slices.Sorted(maps.Keys(c.nodes)), func(a, b raft.ID) int {
		x, y := c.status(a), c.status(b)
		return cmp.Or(cmp.Compare(x.LastTerm, y.LastTerm), cmp.Compare(x.LastIndex, y.LastIndex))
	})
	if c.nodes[id].cfg.ElectionTimeout != never {
		return
	}
	c.connected()
	c.onLoop(id, func(l *loop) {
		st := c.nodes[id].buildStatus(l)
		l.node.Step(l.now(), raft.Message{Kind: raft.MsgTimeoutNow, From: id + 1, To: id,
			Term: st.Term, Index: st.LastIndex, LogTerm: st.LastTerm})
	})
}

// connected waits until each running node has a connection to each other. Until then its messages
// are dropped, and a vote or a read is not sent again.
func (c *cluster) connected() {
	c.t.Helper()
	for from, s := range c.nodes {
		for to := range c.nodes {
			ignored := raft.Message{Kind: raft.MsgPreVoteResp, From: from, To: to, Reject: true}
			eventually(c.t, "a connection from "+from.String()+" to "+to.String(), func() bool {
				if from == to {
					return true
				}
				before := s.transport.Stats().Dropped
				s.transport.Send(peer.Envelope{Message: ignored})
				return s.transport.Stats().Dropped == before
			})
		}
	}
}

// skip moves the clock of a node ahead.
func (c *cluster) skip(id raft.ID, d time.Duration) {
	c.t.Helper()
	c.onLoop(id, func(l *loop) { l.start = l.start.Add(-d) })
}

// passTimeout lets an election timeout pass for the leader, which then announces its snapshot
// again. It hears from its followers after each step, so it stays the leader.
func (c *cluster) passTimeout() {
	c.t.Helper()
	leader := c.leader()
	c.connected()
	for range 3 {
		c.skip(leader, never/2)
		eventually(c.t, "the followers answer", func() bool {
			return !slices.ContainsFunc(c.status(leader).Peers, func(p PeerStatus) bool {
				return p.SeenMS >= (never / 2).Milliseconds()
			})
		})
	}
}

// stopAll shuts all nodes down cleanly. The leader is last and steps down first, since it would
// otherwise wait for a node that takes over.
func (c *cluster) stopAll() {
	c.t.Helper()
	leader := c.leader()
	for id := range c.nodes {
		if id != leader {
			c.stop(id)
		}
	}
	eventually(c.t, "the leader steps down", func() bool {
		c.skip(leader, 2*never)
		return c.status(leader).Leader == ""
	})
	c.stop(leader)
}
