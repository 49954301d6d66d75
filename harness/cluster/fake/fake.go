// Package fake is an in-memory cluster: a store that is linearizable, or has a selected bug, on
// nodes that can be cut off, stopped and killed. With it a whole run takes milliseconds and has a
// known verdict. It does not implement consensus: all nodes share one lock.
//
// This package is a part of raftcheck itself. Its exported names are kept for compatibility, and
// new programs should not use them.
package fake

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/system/topology"
)

// Behaviour is how the store behaves. The zero value is correct.
type Behaviour struct {
	// LocalReads: a node answers reads from its own state without asking other nodes.
	LocalReads bool
	// LaggingReads: like LocalReads, but followers catch up half a second after the last change.
	LaggingReads bool
	// EarlyAck: a leader acknowledges a write before a majority has it, so writes that it accepts
	// while it is cut off are lost.
	EarlyAck bool
	// Diverge: the state of n1 differs from the state of the other nodes.
	Diverge bool
	// NeverReady: there is never a leader.
	NeverReady bool
	// DieAtBoot: n1 exits when it is started.
	DieAtBoot bool
	// TwiceApplied: a retried request is applied again.
	TwiceApplied bool
	// ForgetsRequests: a new leader does not know which requests were carried out before.
	ForgetsRequests bool
	// TornReads: the second read in a transaction sometimes returns an older value.
	TornReads bool
	// NeedsAll: a write needs all members, not only a majority.
	NeedsAll bool
	// Deaf: n1 answers no reads after it has received this many requests; 0 for never.
	Deaf int
	// Crash: n1 panics after this many requests; 0 for never.
	Crash int
}

// Store is both the system under test and the runtime. A Store runs one cluster at a time.
type Store struct {
	behaviour Behaviour
	sessions  atomic.Uint64 // connections that have made a request that may be retried

	mu   sync.Mutex // guards the fields below
	up   *memory
	seen int // requests served by n1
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
	m := &memory{store: s, exits: make(chan cluster.Exit, 1024), term: 1, logDir: spec.LogDir,
		lines: spec.Lines, answers: map[[2]uint64]any{},
		before: map[string]cell{}}
	for i := range spec.Nodes + spec.Spares {
		id := sut.NodeID(fmt.Sprintf("n%d", i+1))
		addr := netip.AddrFrom4([4]byte{127, 0, 0, byte(i + 1)})
		n := &node{
			memory: m, Node: sut.Node{ID: id, Addr: addr}, member: true,
			state: cluster.Running, cut: map[sut.NodeID]bool{}, dataCut: map[sut.NodeID]bool{},
			dropped: map[sut.NodeID]uint64{}, data: map[string]cell{},
		}
		m.nodes = append(m.nodes, n)
		if i >= spec.Nodes {
			n.member, n.state = false, cluster.Gone
			m.spares = append(m.spares, n.Node)
			continue
		}
		m.log(id, "started")
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.up != nil {
		return nil, errors.New("the fake store is up already")
	}
	s.up = m
	m.elect()
	if s.behaviour.DieAtBoot {
		m.log("n1", "panic: no configuration")
		m.nodes[0].end(2, "")
	}
	return m, nil
}

// memory is a cluster of the Store. The Store's lock guards all of it.
type memory struct {
	store  *Store
	nodes  []*node
	spares []sut.Node // the last nodes, which are not started initially
	exits  chan cluster.Exit
	down   bool
	logDir string
	lines  func(sut.NodeID, []byte)

	term    uint64
	leader  *node
	answers map[[2]uint64]any // cached, to deduplicate requests that are retried
	before  map[string]cell   // the previous value of each key
	changed time.Time         // when the latest change was made
	latest  []string          // the keys that the last request changed
}

// cell is the value of a key.
type cell struct {
	text    string
	version uint64
	lease
}

// node is one node. Its data is what it has received; the leader's data is the current state.
type node struct {
	*memory
	sut.Node
	member     bool
	state      cluster.State
	newer      bool          // upgraded
	resumed    chan struct{} // closed when it is continued; nil if it is not stopped
	waiting    int           // requests that arrived since it was stopped
	cut        map[sut.NodeID]bool
	dataCut    map[sut.NodeID]bool // cut for data
	dropped    map[sut.NodeID]uint64
	clientsCut bool // cut off from clients
	shaped     map[sut.NodeID]cluster.Link
	carried    uint64 // packets on shaped links
	wall       cluster.Skew
	mono       cluster.Skew
	skewed     time.Time
	data       map[string]cell
	have       uint64 // number of writes applied
	knows      uint64 // the newest term that it knows
	leads      bool   // it considers itself the leader, which may be wrong if it is cut off
}

// Nodes implements [cluster.Cluster].
func (m *memory) Nodes() []sut.Node {
	var all []sut.Node
	for _, n := range m.nodes[:len(m.nodes)-len(m.spares)] {
		all = append(all, n.Node)
	}
	return all
}

// Host implements [cluster.Cluster].
func (m *memory) Host(id sut.NodeID) cluster.Host {
	for _, n := range m.nodes {
		if n.ID == id {
			return n
		}
	}
	return nil
}

// Exits implements [cluster.Cluster].
func (m *memory) Exits() <-chan cluster.Exit { return m.exits }

// Collect implements [cluster.Cluster]. The logs are always complete.
func (m *memory) Collect(context.Context, string) error { return nil }

// Down implements [cluster.Cluster].
func (m *memory) Down(context.Context) error {
	m.store.mu.Lock()
	defer m.store.mu.Unlock()
	if m.down {
		return nil
	}
	m.down = true
	for _, n := range m.nodes {
		n.resume()
		n.state = cluster.Gone
	}
	close(m.exits)
	m.store.up = nil
	return nil
}

// log appends a line to a node's log.
func (m *memory) log(id sut.NodeID, line string) {
	if m.lines != nil {
		m.lines(id, []byte(line+"\n"))
	}
	if m.logDir == "" {
		return
	}
	name := filepath.Join(m.logDir, string(id)+".log")
	f, err := os.OpenFile(name, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return // a run that needs the log will report that it is missing
	}
	defer f.Close()
	fmt.Fprintln(f, line)
}

// hears reports whether n receives packets from another node.
func (n *node) hears(from *node) bool {
	return n == from || !n.cut[from.ID] && !n.dataCut[from.ID]
}

// talks reports whether two nodes run and can talk to each other.
func talks(a, b *node) bool {
	return a.state == cluster.Running && b.state == cluster.Running && a.hears(b) && b.hears(a)
}

// quorum reports whether n is a member that can talk to a majority.
func (m *memory) quorum(n *node) bool {
	return m.majority(n, func(*node) bool { return true })
}

// electable reports whether n is a member that can talk to a majority of nodes that have no newer
// writes. A node with newer writes would not vote for n.
func (m *memory) electable(n *node) bool {
	return m.majority(n, func(o *node) bool { return o.have <= n.have })
}

// majority reports whether n is a member that can talk to a majority of nodes for which is returns
// true.
func (m *memory) majority(n *node, is func(*node) bool) bool {
	with, of := 0, 0 // of the members
	for _, o := range m.nodes {
		if o.member {
			of++
			if talks(n, o) && is(o) {
				with++
			}
		}
	}
	return n.member && with >= topology.Majority(of)
}

// elect updates the leader after a change: a leader without a majority is replaced by the electable
// node with the most writes, and all nodes that can talk to the leader catch up.
func (m *memory) elect() {
	if m.store.behaviour.NeverReady {
		return
	}
	if m.leader == nil || !m.quorum(m.leader) {
		old := m.leader
		m.leader = nil
		for _, n := range m.nodes {
			if m.electable(n) && (m.leader == nil || n.have > m.leader.have) {
				m.leader = n
			}
		}
		if m.leader != nil && m.leader != old {
			m.lead(m.leader)
		}
	}
	for _, n := range m.nodes {
		alone := m.leader == nil || !talks(n, m.leader)
		// A deposed leader does not know that until it can talk to the new leader.
		n.leads = n == m.leader || alone && n.leads && n.state != cluster.Gone
		if !alone {
			n.knows = m.term
		}
	}
	m.replicate()
}

// lead makes n the leader of the next term.
func (m *memory) lead(n *node) {
	m.leader = n
	m.term++
	if m.store.behaviour.ForgetsRequests {
		clear(m.answers)
	}
	m.log(n.ID, fmt.Sprintf(`{"ev":"vote_granted","term":%d}`, m.term))
	m.log(n.ID, fmt.Sprintf(`{"ev":"become_leader","term":%d}`, m.term))
	m.log(n.ID, fmt.Sprintf(`{"ev":"commit","term":%d}`, m.term))
}

// replicate copies the leader's data to all nodes that it can talk to.
func (m *memory) replicate() {
	if m.leader == nil {
		return
	}
	for _, n := range m.nodes {
		if n == m.leader || !talks(n, m.leader) || n.have == m.leader.have && !n.mayHaveDiverged() {
			continue
		}
		clear(n.data)
		maps.Copy(n.data, m.leader.data)
		n.have = m.leader.have
	}
}

// mayHaveDiverged reports whether n may have data that the leader does not have, because it
// accepted writes alone.
func (n *node) mayHaveDiverged() bool { return n.store.behaviour.EarlyAck }

// Cut implements [cluster.Host].
func (n *node) Cut(ctx context.Context, from []sut.NodeID) error {
	defer n.lockForFault(ctx)()
	return n.cutOff(n.cut, from)
}

// cutOff replaces the nodes in set, whose packets are dropped.
func (n *node) cutOff(set map[sut.NodeID]bool, from []sut.NodeID) error {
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
	all := map[sut.NodeID]uint64{}
	for _, set := range []map[sut.NodeID]bool{n.cut, n.dataCut} {
		for id := range set {
			n.dropped[id]++
		}
	}
	if n.clientsCut {
		n.dropped[cluster.Clients]++
	}
	maps.Copy(all, n.dropped)
	return all, nil
}

// Signal implements [cluster.Host].
func (n *node) Signal(ctx context.Context, sig cluster.Signal) error {
	defer n.lockForFault(ctx)()
	switch {
	case n.state == cluster.Gone:
		return nil
	case sig == cluster.Kill:
		n.end(137, sig)
	case sig == cluster.Term:
		n.end(0, sig)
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
		n.end(137, "")
		n.elect()
	}
	return nil
}

func (n *node) resume() {
	if n.resumed != nil {
		close(n.resumed)
		n.resumed, n.waiting = nil, 0
	}
}

// end ends the process: by a signal, or by itself if by is empty.
func (n *node) end(code int, by cluster.Signal) {
	n.resume()
	n.state, n.leads = cluster.Gone, false
	n.exits <- cluster.Exit{Node: n.ID, At: time.Now(), Code: code, Asked: by != "",
		Terminated: by == cluster.Term, Actions: cluster.Actions{
			Killed: by == cluster.Kill, Terminated: by == cluster.Term}}
}

// State implements [cluster.Host].
func (n *node) State(context.Context) (cluster.State, error) {
	n.store.mu.Lock()
	defer n.store.mu.Unlock()
	return n.state, nil
}

// Upgrade implements [cluster.Upgrader]; both builds are the same.
func (n *node) Upgrade() bool {
	n.store.mu.Lock()
	defer n.store.mu.Unlock()
	news := !n.newer
	n.newer = true
	return news
}

// Start implements [cluster.Host].
func (n *node) Start(ctx context.Context) error {
	defer n.lockForFault(ctx)()
	if n.state == cluster.Gone {
		n.state = cluster.Running
		n.log(n.ID, "started")
	}
	n.elect()
	return nil
}
