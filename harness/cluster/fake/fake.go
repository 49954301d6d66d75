// Package fake is an in-memory cluster: a store that is linearizable, or has a selected bug, on
// nodes that can be cut off, stopped and killed. With it a whole run takes milliseconds and has a
// known verdict. It does not implement consensus: all nodes share one lock.
package fake

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/observe/outside"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// killedCode is the exit code of a process that was killed by SIGKILL.
const killedCode = 128 + 9

// Behaviour is how the store behaves. The zero value is correct.
type Behaviour struct {
	// LocalReads: a node serves reads from its own state without asking other nodes.
	LocalReads bool
	// LaggingReads: like LocalReads, but followers catch up half a second after the last change.
	LaggingReads bool
	// FlakyReads: one read in three, on any node, misses the last change of each key.
	FlakyReads bool
	// EarlyAck: a leader acknowledges a write before a majority has it, so writes that it accepts
	// while it is cut off are lost.
	EarlyAck bool
	// Diverge: the state of n1 differs from the state of the other nodes.
	Diverge bool
	// NeverReady: there is never a leader.
	NeverReady bool
	// DieAtBoot: n1 exits when it is started.
	DieAtBoot bool
	// CallsOut: the nodes try to reach another host.
	CallsOut bool
	// TwiceApplied: a retried request is applied again.
	TwiceApplied bool
	// ForgetsRequests: a new leader does not know which requests were carried out before.
	ForgetsRequests bool
	// TornReads: the second read in a transaction sometimes returns an older value.
	TornReads bool
	// NeedsAll: a write needs all members, not only a majority.
	NeedsAll bool
	// Deaf: n1 rejects all reads after it has received this many requests; 0 for never.
	Deaf int
	// Crash: n1 panics after this many requests; 0 for never.
	Crash int
}

// Store is both the system under test and the runtime. A Store runs one cluster at a time.
type Store struct {
	behaviour Behaviour
	sessions  atomic.Uint64 // connections that have made a request that may be retried

	mu         sync.Mutex   // guards the fields below
	current    *fakeCluster // nil if no cluster is up
	n1Requests int          // requests served by n1
	flaky      rand.PCG     // chooses the stale reads of FlakyReads
}

// New returns a Store.
func New(b Behaviour) *Store { return &Store{behaviour: b} }

// Name implements [sut.System] and [cluster.Runtime].
func (*Store) Name() string { return "fake" }

// Traced implements [sut.Traced].
func (*Store) Traced() bool { return true }

// Command implements [sut.System]; there is no process to start.
func (*Store) Command(sut.Node, []sut.Node) sut.Command { return sut.Command{} }

// Check implements [cluster.Runtime].
func (*Store) Check(context.Context) error { return nil }

// Up implements [cluster.Runtime].
func (s *Store) Up(_ context.Context, spec cluster.Spec) (cluster.Cluster, error) {
	c := &fakeCluster{store: s, exits: make(chan cluster.Exit, 1024), term: 1, logDir: spec.LogDir,
		onLine: spec.Lines, responses: map[requestID]any{}, previous: map[string]entry{}}
	for i := range spec.Nodes + spec.Spares {
		id := sut.NodeID(fmt.Sprintf("n%d", i+1))
		addr := netip.AddrFrom4([4]byte{127, 0, 0, byte(i + 1)})
		n := &node{
			fakeCluster: c, Node: sut.Node{ID: id, Addr: addr}, member: true,
			state: cluster.Running, cut: map[sut.NodeID]bool{}, dataCut: map[sut.NodeID]bool{},
			dropped: map[sut.NodeID]uint64{}, data: map[string]entry{},
		}
		c.nodes = append(c.nodes, n)
		if i >= spec.Nodes {
			n.member, n.state = false, cluster.Gone
			c.spares = append(c.spares, n.Node)
			continue
		}
		c.log(id, "started")
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.current != nil {
		return nil, errors.New("the fake store is up already")
	}
	s.current = c
	c.elect()
	if s.behaviour.DieAtBoot {
		c.log("n1", "panic: no configuration")
		c.nodes[0].exit(2, "")
	}
	return c, nil
}

// Refused returns the other hosts that the nodes have tried to reach.
func (c *fakeCluster) Refused(context.Context) (tried outside.Attempts) {
	if c.store.behaviour.CallsOut {
		tried.Hosts = []string{"telemetry.example"}
	}
	return tried
}

// fakeCluster implements [cluster.Cluster]. The mutex of the Store guards the cluster and its
// nodes.
type fakeCluster struct {
	store  *Store
	nodes  []*node
	spares []sut.Node // the last nodes, which are not started initially
	exits  chan cluster.Exit
	down   bool
	logDir string
	onLine func(sut.NodeID, []byte) // see [cluster.Spec.Lines]

	term        uint64
	leader      *node             // nil if there is no leader
	responses   map[requestID]any // to deduplicate retries
	previous    map[string]entry  // the previous value of each key
	lastWriteAt time.Time         // when the last write request was executed
	lastKeys    []string          // the keys that the last request changed
}

// requestID identifies a request that may be retried.
type requestID struct{ session, seq uint64 }

// entry is the value of a key.
type entry struct {
	text    string
	version uint64
	lease
}

// node is one node. Its data is what it has received; the leader's data is the current state.
type node struct {
	*fakeCluster
	sut.Node
	member          bool
	state           cluster.State
	upgraded        bool          // Upgrade was called
	restarted       bool          // Start was called
	resumed         chan struct{} // closed when the node resumes; nil unless it is stopped
	waitingRequests int           // requests that arrived since the node was stopped

	// The state of network and clock faults.
	cut           map[sut.NodeID]bool // senders passed to Cut
	dataCut       map[sut.NodeID]bool // senders passed to CutData
	dropped       map[sut.NodeID]uint64
	clientsCut    bool // cut off from clients
	shapedLinks   map[sut.NodeID]wire.Link
	shapedPackets uint64 // packets on shaped links
	wall          wire.Skew
	mono          wire.Skew
	skewedAt      time.Time // when wall and mono were set

	// The state of replication.
	data       map[string]entry
	applied    uint64 // number of writes applied
	knownTerm  uint64 // the newest term that the node has seen
	claimsLead bool   // the node considers itself the leader, even if it was deposed
}

// Nodes implements [cluster.Cluster].
func (c *fakeCluster) Nodes() []sut.Node {
	var all []sut.Node
	for _, n := range c.nodes[:len(c.nodes)-len(c.spares)] {
		all = append(all, n.Node)
	}
	return all
}

// Host implements [cluster.Cluster].
func (c *fakeCluster) Host(id sut.NodeID) cluster.Host {
	for _, n := range c.nodes {
		if n.ID == id {
			return n
		}
	}
	return nil
}

// Exits implements [cluster.Cluster].
func (c *fakeCluster) Exits() <-chan cluster.Exit { return c.exits }

// Collect implements [cluster.Cluster]. The logs are always complete.
func (c *fakeCluster) Collect(context.Context, string) error { return nil }

// Down implements [cluster.Cluster].
func (c *fakeCluster) Down(context.Context) error {
	c.store.mu.Lock()
	defer c.store.mu.Unlock()
	if c.down {
		return nil
	}
	c.down = true
	for _, n := range c.nodes {
		n.resume()
		n.state = cluster.Gone
	}
	close(c.exits)
	c.store.current = nil
	return nil
}

// log appends a line to a node's log.
func (c *fakeCluster) log(id sut.NodeID, line string) {
	if c.onLine != nil {
		c.onLine(id, []byte(line+"\n"))
	}
	if c.logDir == "" {
		return
	}
	name := filepath.Join(c.logDir, string(id)+".log")
	f, err := os.OpenFile(name, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return // a run that needs the log will report that it is missing
	}
	defer f.Close()
	fmt.Fprintln(f, line)
}

// receivesFrom reports whether n receives packets from another node.
func (n *node) receivesFrom(from *node) bool {
	return n == from || !n.cut[from.ID] && !n.dataCut[from.ID]
}

// connected reports whether two nodes run and can talk to each other.
func connected(a, b *node) bool {
	return a.state == cluster.Running && b.state == cluster.Running &&
		a.receivesFrom(b) && b.receivesFrom(a)
}

// hasQuorum reports whether n is a member that can talk to a majority.
func (c *fakeCluster) hasQuorum(n *node) bool {
	return c.reachesMajority(n, func(*node) bool { return true })
}

// electable reports whether n is a member that can talk to a majority of nodes that have no newer
// writes. A node with newer writes would not vote for n.
func (c *fakeCluster) electable(n *node) bool {
	return c.reachesMajority(n, func(o *node) bool { return o.applied <= n.applied })
}

// reachesMajority reports whether n is a member and is connected to a majority of the members,
// counting only the members for which accept returns true.
func (c *fakeCluster) reachesMajority(n *node, accept func(*node) bool) bool {
	reachable, members := 0, 0
	for _, o := range c.nodes {
		if o.member {
			members++
			if connected(n, o) && accept(o) {
				reachable++
			}
		}
	}
	return n.member && reachable >= topology.Majority(members)
}

// elect updates the leader after a change: a leader without a majority is replaced by the electable
// node with the most writes, and all nodes that can talk to the leader catch up.
func (c *fakeCluster) elect() {
	if c.store.behaviour.NeverReady {
		return
	}
	if c.leader == nil || !c.hasQuorum(c.leader) {
		old := c.leader
		c.leader = nil
		for _, n := range c.nodes {
			if c.electable(n) && (c.leader == nil || n.applied > c.leader.applied) {
				c.leader = n
			}
		}
		if c.leader != nil && c.leader != old {
			c.makeLeader(c.leader)
		}
	}
	for _, n := range c.nodes {
		leaderUnreachable := c.leader == nil || !connected(n, c.leader)
		// A deposed leader considers itself the leader until it can reach the new leader.
		stillClaimsLead := n.claimsLead && leaderUnreachable && n.state != cluster.Gone
		n.claimsLead = n == c.leader || stillClaimsLead
		if !leaderUnreachable {
			n.knownTerm = c.term
		}
	}
	c.replicate()
}

// makeLeader makes n the leader of the next term.
func (c *fakeCluster) makeLeader(n *node) {
	c.leader = n
	c.term++
	if c.store.behaviour.ForgetsRequests {
		clear(c.responses)
	}
	c.log(n.ID, fmt.Sprintf(`{"ev":"vote_granted","term":%d}`, c.term))
	c.log(n.ID, fmt.Sprintf(`{"ev":"become_leader","term":%d}`, c.term))
	c.log(n.ID, fmt.Sprintf(`{"ev":"commit","term":%d}`, c.term))
}

// replicate copies the leader's data to all nodes that it can talk to.
func (c *fakeCluster) replicate() {
	if c.leader == nil {
		return
	}
	for _, n := range c.nodes {
		upToDate := n.applied == c.leader.applied && !n.mayHaveDiverged()
		if n == c.leader || !connected(n, c.leader) || upToDate {
			continue
		}
		clear(n.data)
		maps.Copy(n.data, c.leader.data)
		n.applied = c.leader.applied
	}
}

// mayHaveDiverged reports whether n may have data that the leader does not have, even if both have
// applied the same number of writes. That needs EarlyAck, with which a deposed leader accepts
// writes alone.
func (n *node) mayHaveDiverged() bool { return n.store.behaviour.EarlyAck }

// Cut implements [cluster.Host].
func (n *node) Cut(ctx context.Context, from []sut.NodeID) error {
	defer n.lockForFault(ctx)()
	return n.setCut(n.cut, from)
}

// setCut replaces the contents of set, which is n.cut or n.dataCut, with the given senders.
func (n *node) setCut(set map[sut.NodeID]bool, from []sut.NodeID) error {
	for _, id := range from {
		if n.Host(id) == nil {
			return fmt.Errorf("there is no node %s", id)
		}
	}
	clear(set)
	for _, id := range from {
		set[id] = true
	}
	n.elect()
	return nil
}

// Dropped implements [cluster.Host]. Each call adds one dropped packet to every cut link.
func (n *node) Dropped(context.Context) (map[sut.NodeID]uint64, error) {
	n.store.mu.Lock()
	defer n.store.mu.Unlock()
	for _, set := range []map[sut.NodeID]bool{n.cut, n.dataCut} {
		for id := range set {
			n.dropped[id]++
		}
	}
	if n.clientsCut {
		n.dropped[cluster.Clients]++
	}
	return maps.Clone(n.dropped), nil
}

// Signal implements [cluster.Host].
func (n *node) Signal(ctx context.Context, sig cluster.Signal) error {
	defer n.lockForFault(ctx)()
	switch {
	case n.state == cluster.Gone:
		return nil
	case sig == cluster.Kill:
		n.exit(killedCode, sig)
	case sig == cluster.Term:
		n.exit(0, sig)
	case sig == cluster.Stop && n.state == cluster.Running:
		n.state, n.resumed = cluster.Stopped, make(chan struct{})
	case sig == cluster.Cont:
		n.resume()
		n.state = cluster.Running
	}
	n.elect()
	return nil
}

// Crash ends the process as if it had died by itself.
func (n *node) Crash(ctx context.Context) error {
	defer n.lockForFault(ctx)()
	if n.state != cluster.Gone {
		n.exit(killedCode, "")
		n.elect()
	}
	return nil
}

func (n *node) resume() {
	if n.resumed != nil {
		close(n.resumed)
		n.resumed, n.waitingRequests = nil, 0
	}
}

// exit ends the node's process and reports the exit. sig is the signal that the harness sent, or
// empty if the process exited by itself.
func (n *node) exit(code int, sig cluster.Signal) {
	n.resume()
	n.state, n.claimsLead = cluster.Gone, false
	n.exits <- cluster.Exit{Node: n.ID, At: time.Now(), Code: code, Asked: sig != "",
		Terminated: sig == cluster.Term, Actions: cluster.Actions{
			Killed: sig == cluster.Kill, Terminated: sig == cluster.Term}}
}

// State implements [cluster.Host].
func (n *node) State(context.Context) (cluster.State, error) {
	n.store.mu.Lock()
	defer n.store.mu.Unlock()
	return n.state, nil
}

// Upgrade implements [cluster.ManagedHost]; both builds are the same.
func (n *node) Upgrade() bool {
	n.store.mu.Lock()
	defer n.store.mu.Unlock()
	isFirst := !n.upgraded
	n.upgraded = true
	return isFirst
}

// Start implements [cluster.Host].
func (n *node) Start(ctx context.Context) error {
	defer n.lockForFault(ctx)()
	if n.state == cluster.Gone {
		n.state, n.restarted = cluster.Running, true
		n.log(n.ID, "started")
	}
	n.elect()
	return nil
}
