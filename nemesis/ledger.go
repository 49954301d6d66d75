package nemesis

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// impact is the state in which faults put one node. The zero value is a healthy node. In contrast,
// [history.Harms] is what a fault may do at any time.
type impact struct {
	// process is the signal that stops the node's process: after Kill and Term the process is gone,
	// after Stop and freeze it is suspended.
	process cluster.Signal
	// cut lists the nodes whose packets are all dropped on arrival, and cutData lists the nodes whose
	// packets are dropped only if they carry data: acknowledgements pass.
	cut, cutData []sut.NodeID
	// links and messages hold the faults of packets and messages to other nodes; seed decides which
	// packets and messages are affected.
	links    map[sut.NodeID]cluster.Link
	messages map[sut.NodeID]cluster.MessageFaults
	reorders bool // a delayed message is evidence only if it is overtaken
	seed     uint64
	// noClients: clients cannot reach the node.
	noClients bool
	// wall and monotonic are the skews of its clocks; nil for none.
	wall, monotonic *cluster.Skew
	limits          cluster.Limits
	disk            cluster.DiskFaults
	// damaged: its files are damaged. It runs only while it is isolated.
	damaged bool
	// moved: it has an address that its peers and clients were not told.
	moved bool
	// doubled: its program runs a second time on the same data.
	doubled bool
	// repeated: it is broken and healed again and again.
	repeated bool
	// declared is what custom faults may do to the node. The faults apply these harms themselves.
	declared history.Harms
}

// impacts is the impact of a fault on each node.
type impacts map[sut.NodeID]impact

// nodes returns the affected nodes in order.
func (h impacts) nodes() []sut.NodeID { return slices.Sorted(maps.Keys(h)) }

// forEach returns impacts with h for each node.
func forEach(nodes []sut.NodeID, h impact) impacts {
	all := impacts{}
	for _, id := range nodes {
		all[id] = h
	}
	return all
}

// plus returns the combined effect of h and the later o on a node. This is the only place that
// decides what happens when faults overlap.
func (h impact) plus(o impact) impact {
	if severity(o.process) > severity(h.process) {
		h.process = o.process
	}
	h.cut, h.cutData = union(h.cut, o.cut), union(h.cutData, o.cutData)
	h.links = merge(h.links, o.links, worseLink)
	h.messages = merge(h.messages, o.messages, worseMessages)
	h.seed = cmp.Or(o.seed, h.seed)
	h.wall, h.monotonic = cmp.Or(o.wall, h.wall), cmp.Or(o.monotonic, h.monotonic)
	h.limits.CPU = tighter(h.limits.CPU, o.limits.CPU)
	h.limits.Memory = tighter(h.limits.Memory, o.limits.Memory)
	h.disk = worseDisk(h.disk, o.disk)
	h.noClients = h.noClients || o.noClients
	h.damaged = h.damaged || o.damaged
	h.moved = h.moved || o.moved
	h.doubled = h.doubled || o.doubled
	h.repeated = h.repeated || o.repeated
	h.declared |= o.declared
	return h
}

// severity orders signals by how severely they affect a process.
func severity(sig cluster.Signal) int {
	return slices.Index([]cluster.Signal{cluster.Stop, freeze, cluster.Term, cluster.Kill}, sig)
}

func union(a, b []sut.NodeID) []sut.NodeID {
	both := slices.Concat(a, b)
	slices.Sort(both)
	return slices.Compact(both)
}

// merge returns the entries of a and b, and uses worse to combine entries with the same key.
func merge[V any](a, b map[sut.NodeID]V, worse func(a, b V) V) map[sut.NodeID]V {
	if len(b) == 0 {
		return a
	}
	both := maps.Clone(b)
	for id, v := range a {
		if other, ok := b[id]; ok {
			v = worse(v, other)
		}
		both[id] = v
	}
	return both
}

// tighter returns the lower of two limits; 0 means no limit.
func tighter[N int64 | uint64 | float64](a, b N) N {
	if a == 0 || b > 0 && b < a {
		return b
	}
	return a
}

func worseLink(a, b cluster.Link) cluster.Link {
	return cluster.Link{
		Delay: a.Delay + b.Delay, Jitter: a.Jitter + b.Jitter, Rate: tighter(a.Rate, b.Rate),
		Loss: max(a.Loss, b.Loss), Duplicate: max(a.Duplicate, b.Duplicate),
		Reorder: max(a.Reorder, b.Reorder), Corrupt: max(a.Corrupt, b.Corrupt),
		Hold: a.Hold || b.Hold,
	}
}

func worseMessages(a, b cluster.MessageFaults) cluster.MessageFaults {
	return cluster.MessageFaults{Duplicate: max(a.Duplicate, b.Duplicate), Late: max(a.Late, b.Late),
		Loss: max(a.Loss, b.Loss), Delay: max(a.Delay, b.Delay)}
}

func worseDisk(a, b cluster.DiskFaults) cluster.DiskFaults {
	return cluster.DiskFaults{
		Read: a.Read || b.Read, Write: a.Write || b.Write, Sync: a.Sync || b.Sync,
		Full: a.Full || b.Full, Copies: a.Copies || b.Copies, Reverts: a.Reverts || b.Reverts,
		SyncDelay: max(a.SyncDelay, b.SyncDelay),
	}
}

// hasNoProcess reports whether a fault has ended the node's process.
func (h impact) hasNoProcess() bool { return severity(h.process) >= severity(cluster.Term) }

// badDisk reports whether a fault affects the node's disk.
func (h impact) badDisk() bool { return h.damaged || h.disk != cluster.DiskFaults{} }

// mayExit reports whether a fault gives the node a reason to exit, or a custom fault may stop it.
// A disk that is only slow is no such reason: nodes are restarted on it.
func (h impact) mayExit() bool {
	if h.disk.SyncDelay < wire.Stall {
		h.disk.SyncDelay = 0
	}
	return h.badDisk() || h.moved || h.declared.Any(holdsProcess)
}

// isHeld reports whether a fault stops the node or may make it exit, so that no other fault may
// start it.
func (h impact) isHeld() bool { return h.process != "" || h.mayExit() }

// isUnreliable reports whether Raft guarantees nothing about the node.
func (h impact) isUnreliable() bool {
	return h.isHeld() || h.wall != nil || h.monotonic != nil || h.limits != cluster.Limits{} ||
		h.badDisk() || h.repeated || h.declared != 0
}

// ledger records what each part of each fault does to each node.
type ledger struct {
	mu      sync.Mutex
	entries []entry         // in the order in which they began, guarded by mu
	past    map[int]impacts // effects since [ledger.begin] by step, guarded by mu

	locks sync.Map // a mutex for each change, so that only one goroutine applies it
}

type entry struct {
	by      piece
	impacts impacts
}

// change is one kind of impact on one node.
type change struct {
	node sut.NodeID
	kind string
}

func (l *ledger) lock(c change) (unlock func()) {
	mu, _ := l.locks.LoadOrStore(c, &longMutex{})
	mu.(*longMutex).Lock()
	return mu.(*longMutex).Unlock
}

// set replaces the entry of a part of a fault, and returns the old entry. nil removes the entry.
func (l *ledger) set(by piece, now impacts) (old impacts) {
	l.mu.Lock()
	defer l.mu.Unlock()
	at := slices.IndexFunc(l.entries, func(e entry) bool { return e.by == by })
	switch {
	case at < 0 && now != nil:
		l.entries = append(l.entries, entry{by, now})
	case at >= 0:
		old = l.entries[at].impacts
		if l.entries[at].impacts = now; now == nil {
			l.entries = slices.Delete(l.entries, at, at+1)
		}
	}
	for id, h := range now {
		if l.past[by.step] != nil {
			l.past[by.step][id] = l.past[by.step][id].plus(h)
		}
	}
	return old
}

// of returns the sum of all faults on a node.
func (l *ledger) of(id sut.NodeID) (sum impact) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, e := range l.entries {
		sum = sum.plus(e.impacts[id])
	}
	return sum
}

// begin starts recording all effects of a step, until [ledger.end].
func (l *ledger) begin(step int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.past == nil {
		l.past = map[int]impacts{}
	}
	l.past[step] = impacts{}
}

// end returns the current effects of a step, and all its effects since [ledger.begin].
func (l *ledger) end(step int) (now, past impacts) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now, past = impacts{}, l.past[step]
	delete(l.past, step)
	for _, e := range l.entries {
		for id, h := range e.impacts {
			if e.by.step == step {
				now[id] = now[id].plus(h)
			}
		}
	}
	return now, past
}
