package nemesis

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// faultState is the state in which faults put one node. The zero value is a healthy node. It
// describes what is in effect now, whereas [history.Harms] declares what a fault may ever do.
type faultState struct {
	// process is the signal that stops the node's process: after Kill and Term the process is gone,
	// after Stop and freeze it is suspended.
	process cluster.Signal
	// cutFrom lists the nodes whose packets are all dropped on arrival. cutDataFrom lists the nodes
	// whose packets are dropped only if they carry data: acknowledgements pass.
	cutFrom, cutDataFrom []sut.NodeID
	// cutServices is like cutFrom, for the services that are not nodes. It is set only with cutFrom.
	cutServices []sut.NodeID
	// links and messages hold the faults of packets and messages to other nodes; seed decides which
	// packets and messages are affected.
	links    map[sut.NodeID]wire.Link
	messages map[sut.NodeID]wire.MessageFaults
	reorders bool // a delayed message is evidence only if it is overtaken
	seed     uint64
	// noClients is set if clients cannot reach the node.
	noClients bool
	// wall and monotonic are the skews of its clocks; nil for none.
	wall, monotonic *wire.Skew
	limits          cluster.Limits
	disk            wire.DiskFaults
	// damaged is set if the node's files are damaged. The node then runs only while it is isolated.
	damaged bool
	// addressChanged is set if the node has an address that its peers and clients do not know.
	addressChanged bool
	// secondProcess is set if the node's program runs a second time on the same data.
	secondProcess bool
	// repeated is set for the whole duration of a repeated fault, even between two injections.
	repeated bool
	// declaredHarms is what custom faults and armed failpoints may do to the node. These faults cause
	// the harms themselves, without a [mechanism].
	declaredHarms history.Harms
}

// faultStates holds the state in which a fault puts each of its nodes.
type faultStates map[sut.NodeID]faultState

// nodes returns the affected nodes in order.
func (s faultStates) nodes() []sut.NodeID { return slices.Sorted(maps.Keys(s)) }

// sameState returns a map that gives all the nodes the same state.
func sameState(nodes []sut.NodeID, state faultState) faultStates {
	all := faultStates{}
	for _, id := range nodes {
		all[id] = state
	}
	return all
}

// plus combines s with the state of a later fault. This is the only place that decides what happens
// when faults overlap.
func (s faultState) plus(later faultState) faultState {
	if severity(later.process) > severity(s.process) {
		s.process = later.process
	}
	s.cutFrom, s.cutDataFrom = union(s.cutFrom, later.cutFrom), union(s.cutDataFrom, later.cutDataFrom)
	s.cutServices = union(s.cutServices, later.cutServices)
	s.links = merge(s.links, later.links, worseLink)
	s.messages = merge(s.messages, later.messages, worseMessages)
	s.seed = cmp.Or(later.seed, s.seed)
	s.wall, s.monotonic = cmp.Or(later.wall, s.wall), cmp.Or(later.monotonic, s.monotonic)
	s.limits.CPU = tighter(s.limits.CPU, later.limits.CPU)
	s.limits.Memory = tighter(s.limits.Memory, later.limits.Memory)
	s.disk = worseDisk(s.disk, later.disk)
	s.noClients = s.noClients || later.noClients
	s.damaged = s.damaged || later.damaged
	s.addressChanged = s.addressChanged || later.addressChanged
	s.secondProcess = s.secondProcess || later.secondProcess
	s.repeated = s.repeated || later.repeated
	s.declaredHarms |= later.declaredHarms
	return s
}

// severity orders signals by how severely they affect a process.
func severity(sig cluster.Signal) int {
	return slices.Index([]cluster.Signal{cluster.Stop, freeze, cluster.Term, cluster.Kill}, sig)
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

func worseLink(a, b wire.Link) wire.Link {
	return wire.Link{
		Delay: a.Delay + b.Delay, Jitter: a.Jitter + b.Jitter, Rate: tighter(a.Rate, b.Rate),
		Loss: max(a.Loss, b.Loss), Duplicate: max(a.Duplicate, b.Duplicate),
		Reorder: max(a.Reorder, b.Reorder), Corrupt: max(a.Corrupt, b.Corrupt),
		Hold: a.Hold || b.Hold,
	}
}

func worseMessages(a, b wire.MessageFaults) wire.MessageFaults {
	return wire.MessageFaults{Duplicate: max(a.Duplicate, b.Duplicate), Late: max(a.Late, b.Late),
		Loss: max(a.Loss, b.Loss), Delay: max(a.Delay, b.Delay)}
}

func worseDisk(a, b wire.DiskFaults) wire.DiskFaults {
	return wire.DiskFaults{
		Read: a.Read || b.Read, Write: a.Write || b.Write, Sync: a.Sync || b.Sync,
		Full: a.Full || b.Full, Copies: a.Copies || b.Copies, Reverts: a.Reverts || b.Reverts,
		SyncDelay: max(a.SyncDelay, b.SyncDelay),
	}
}

// hasNoProcess reports whether a fault has ended the node's process.
func (s faultState) hasNoProcess() bool { return severity(s.process) >= severity(cluster.Term) }

// hasDiskFault reports whether a fault affects the node's disk.
func (s faultState) hasDiskFault() bool { return s.damaged || s.disk != wire.DiskFaults{} }

// mayExit reports whether a fault gives the node a reason to exit, or a custom fault may stop it.
// A disk that is only slow is no such reason: nodes are restarted on it.
func (s faultState) mayExit() bool {
	if s.disk.SyncDelay < wire.Stall {
		s.disk.SyncDelay = 0
	}
	return s.hasDiskFault() || s.addressChanged || s.declaredHarms.Any(mayStopProcess)
}

// mayBeDown reports whether a fault stops the node or may make it exit. No other fault may start
// such a node.
func (s faultState) mayBeDown() bool { return s.process != "" || s.mayExit() }

// isUnreliable reports whether Raft guarantees nothing about the node.
func (s faultState) isUnreliable() bool {
	return s.mayBeDown() || s.wall != nil || s.monotonic != nil || s.limits != cluster.Limits{} ||
		s.hasDiskFault() || s.repeated || s.declaredHarms != 0
}

// activeFaults records the faults in effect: the state in which each part of each step puts each
// node. It only keeps the records; [Env.apply] changes the nodes. Its methods may be called
// concurrently.
type activeFaults struct {
	mu         sync.Mutex
	entries    []faultEntry        // in the order in which they began, guarded by mu
	recordings map[int]faultStates // by step, guarded by mu; see startRecording

	locks sync.Map // a *longMutex for each lockKey
}

type faultEntry struct {
	part   partID
	states faultStates
}

// lockKey identifies one [mechanism] on one node.
type lockKey struct {
	node      sut.NodeID
	mechanism string
}

// lock keeps other goroutines from applying the same mechanism to the same node.
func (a *activeFaults) lock(key lockKey) (unlock func()) {
	mu, _ := a.locks.LoadOrStore(key, &longMutex{})
	mu.(*longMutex).Lock()
	return mu.(*longMutex).Unlock
}

// set replaces the entry of a part of a fault, and returns the old entry. nil removes the entry.
func (a *activeFaults) set(part partID, states faultStates) (old faultStates) {
	a.mu.Lock()
	defer a.mu.Unlock()
	i := slices.IndexFunc(a.entries, func(e faultEntry) bool { return e.part == part })
	switch {
	case i < 0 && states != nil:
		a.entries = append(a.entries, faultEntry{part, states})
	case i >= 0:
		old = a.entries[i].states
		a.entries[i].states = states
		if states == nil {
			a.entries = slices.Delete(a.entries, i, i+1)
		}
	}
	for id, state := range states {
		if a.recordings[part.step] != nil {
			a.recordings[part.step][id] = a.recordings[part.step][id].plus(state)
		}
	}
	return old
}

// stateOf returns the combined state of all faults on a node.
func (a *activeFaults) stateOf(id sut.NodeID) (sum faultState) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, e := range a.entries {
		sum = sum.plus(e.states[id])
	}
	return sum
}

// startRecording starts to accumulate every state that a step sets, including states that it
// removes again.
func (a *activeFaults) startRecording(step int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.recordings == nil {
		a.recordings = map[int]faultStates{}
	}
	a.recordings[step] = faultStates{}
}

// stopRecording returns the current states of a step, and the sum of all states that it has set
// since [activeFaults.startRecording].
func (a *activeFaults) stopRecording(step int) (now, past faultStates) {
	a.mu.Lock()
	defer a.mu.Unlock()
	now, past = faultStates{}, a.recordings[step]
	delete(a.recordings, step)
	for _, e := range a.entries {
		for id, state := range e.states {
			if e.part.step == step {
				now[id] = now[id].plus(state)
			}
		}
	}
	return now, past
}
