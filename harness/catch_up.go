package harness

import (
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timeline"
)

// appliedIndexes follows the applied index of each node, to tell a member that is stuck from a
// member that is slow. Its methods may be called concurrently.
type appliedIndexes struct {
	mu    sync.Mutex
	nodes map[sut.NodeID]appliedIndex
	// required is an index that some node had applied before an acknowledged write began. The write
	// comes after that index, so a node below the index lacks the write. This holds even if the store
	// also counts entries that change no data.
	required uint64
	// candidate is the highest index that was known at the time candidate.since. It becomes required
	// as soon as a write that began after that time is acknowledged.
	candidate appliedIndex
}

// appliedIndex is an index with the time at which it was first seen.
type appliedIndex struct {
	index uint64
	since time.Duration
	// stalledAt is when [appliedIndexes.newStall] last reported the index, or 0.
	stalledAt time.Duration
}

// observe records the status of a node. A node that only ever reports 0 gets no entry in a.nodes,
// since its store does not expose an applied index. A node whose index cannot be parsed loses its
// entry, since it may have made progress.
func (a *appliedIndexes) observe(id sut.NodeID, st sut.Status, now time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.nodes == nil {
		a.nodes = map[sut.NodeID]appliedIndex{}
	}
	if st.Applied == 0 && st.Unparsed != "" {
		delete(a.nodes, id)
	} else if st.Applied != a.nodes[id].index {
		a.nodes[id] = appliedIndex{index: st.Applied, since: now}
	}
}

// recordWrite records that a write that began at the time began has succeeded.
func (a *appliedIndexes) recordWrite(began, now time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if began < a.candidate.since {
		return
	}
	a.required = a.candidate.index
	a.candidate = appliedIndex{since: now}
	for _, n := range a.nodes {
		a.candidate.index = max(a.candidate.index, n.index)
	}
}

// newStall returns the lag of a node that lacks an acknowledged write, and has applied nothing for
// [timeline.StallInterval]. It reports such a node once in each interval.
func (a *appliedIndexes) newStall(id sut.NodeID, now time.Duration) (_ timeline.Lag, ok bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	n, hasIndex := a.nodes[id]
	lacksWrite := hasIndex && n.index < a.required
	if !lacksWrite || now-max(n.since, n.stalledAt) < timeline.StallInterval {
		return timeline.Lag{}, false
	}
	n.stalledAt = now
	a.nodes[id] = n
	return timeline.Lag{Index: n.index, Since: n.since, AheadIndex: a.required}, true
}

// behind returns the lag of each node in statuses that lacks an acknowledged write which another
// node has applied.
func (a *appliedIndexes) behind(statuses map[sut.NodeID]sut.Status) map[sut.NodeID]timeline.Lag {
	a.mu.Lock()
	defer a.mu.Unlock()
	var ahead sut.NodeID
	for id, st := range statuses {
		winsTie := st.Applied == statuses[ahead].Applied && id < ahead
		if st.Applied > statuses[ahead].Applied || winsTie {
			ahead = id
		}
	}
	lags := map[sut.NodeID]timeline.Lag{}
	for id := range statuses {
		if n, hasIndex := a.nodes[id]; hasIndex && n.index < min(a.required, statuses[ahead].Applied) {
			lags[id] = timeline.Lag{Index: n.index, Since: n.since, Ahead: string(ahead),
				AheadIndex: statuses[ahead].Applied}
		}
	}
	return lags
}
