package trace

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// checkReads checks two conditions for serving a read (Raft thesis, §6.4). The leader must have
// committed an entry of its own term. It must also have heard from a majority since the read
// arrived, or hold a lease.
func checkReads(set *Set) (string, []Finding) {
	c := readChecker{set: set, causality: newCausality(len(set.traces)), index: map[string]int{}}
	c.tracesReadIndex = set.hasEvent["send read_index"] && set.hasEvent["recv read_index"] &&
		set.hasEvent["send read_index_resp"] && set.hasEvent["recv read_index_resp"]
	for i := range set.traces {
		t := &set.traces[i]
		c.index[t.node] = i
		c.nodes = append(c.nodes, readState{pending: map[uint64]pendingRead{}})
		for k := range t.events {
			var m members
			m.update(&t.events[k])
			if m.known && !slices.ContainsFunc(c.memberships,
				func(o members) bool { return m.sameVoters(&o) }) {
				c.memberships = append(c.memberships, m)
			}
		}
	}
	set.visitInCausalOrder(c.update)
	if c.reads == 0 {
		return "", nil
	}
	return phrase.Count(c.reads, "read"), c.findings
}

// readChecker holds the state of [checkReads]. It receives the events of all nodes in causal order.
type readChecker struct {
	set             *Set
	tracesReadIndex bool // the traces show the ReadIndex messages of followers
	causality       *causality
	index           map[string]int // by node name, the position in nodes
	nodes           []readState
	memberships     []members // all memberships in the traces
	reads           int
	findings        findings
}

// readState is the state of [readChecker] for one node. The node's events are numbered from 1.
type readState struct {
	times        []time.Duration        // element i is the time of event i+1
	prevMembers  members                // the previous membership
	roleStart    uint32                 // the number of the event that began its current role
	timeoutNowAt time.Duration          // when it sent TimeoutNow in this role; 0 for never
	pending      map[uint64]pendingRead // by read ID
}

// pendingRead is a read that has not been served yet.
type pendingRead struct {
	arrival uint32  // the number of its ask_read event
	members members // the membership at that event
}

func (c *readChecker) update(before, n *nodeState, e *event) {
	i := c.index[n.node]
	from, known := c.index[e.Peer]
	if !known {
		from = -1
	}
	c.causality.update(i, e, from)
	r := &c.nodes[i]
	r.times = append(r.times, e.Time)
	switch e.Ev {
	case "start":
		*r = readState{times: r.times, pending: map[uint64]pendingRead{}}
	case evGap:
		clear(r.pending)
	case "become_leader", "become_follower", "become_candidate", "become_precandidate":
		r.roleStart, r.timeoutNowAt = c.causality.eventCount[i], 0
	case "config":
		r.prevMembers = before.members
	case "send timeout_now":
		r.timeoutNowAt = e.Time
	case "ask_read":
		r.pending[e.ID] = pendingRead{c.causality.eventCount[i], n.members}
	case "read":
		if read, ok := r.pending[e.ID]; ok {
			delete(r.pending, e.ID)
			c.checkRead(i, n, e, &read)
		}
	}
}

// checkRead checks e, in which node i serves a pending read. It skips a read with the same time as
// the node's last role change, since events with the same time may be printed in any order.
func (c *readChecker) checkRead(i int, n *nodeState, e *event, read *pendingRead) {
	r, isLeader := &c.nodes[i], n.leaderTerm > 0
	isCheckable := isLeader || n.followerTerm != 0 && c.tracesReadIndex
	if !isCheckable || r.times[r.roleStart-1] >= e.Time {
		return
	}
	c.reads++
	if start, hasLeader := c.set.lineage[n.term]; hasLeader && e.Index < start.firstIndex {
		c.findings.addAt(e, n.node, class.ReadBeforeEntryOfTerm,
			"%s served a read at index %d instead of waiting until the leader of term %d had committed "+
				"its first entry (index %d).\n"+
				"Until then, the leader's commit index may be out of date.",
			n.node, e.Index, n.term, start.firstIndex)
		return
	}
	if n.guarantees.lease > 0 && !isLeader {
		return // the leader may have had a lease
	}
	if c.causality.hasGap {
		return // the confirmation may be among the missing events
	}
	// A majority of any membership that may have applied to the read suffices. For a follower's read,
	// the leader's membership is not known, so all are tried.
	memberships := []members{read.members, n.members}
	if r.prevMembers.known {
		memberships = append(memberships, r.prevMembers)
	}
	if !isLeader {
		memberships = c.memberships
	}
	var voters []string
	for k := range memberships {
		voters = memberships[k].lackingMajority(func(id string) bool {
			return c.lastConfirmed(i, id) >= read.arrival
		})
		if voters == nil {
			return
		}
	}
	switch {
	case !isLeader || n.guarantees.lease == 0:
		c.findings.addAt(e, n.node, class.ReadWithoutMajority,
			"%s served a read in term %d, although no majority of %s had confirmed the leader since the "+
				"read arrived. The result could be stale.", n.node, n.term, phrase.List(voters))
	case r.timeoutNowAt > 0 && r.timeoutNowAt < e.Time:
		c.findings.addAt(e, n.node, class.LeaseKeptDuringTransfer,
			"%s, the leader of term %d, served a read from its lease after sending TimeoutNow. Another "+
				"node could already have been leader.", n.node, n.term)
	default:
		c.checkLease(i, n, e, r.times[read.arrival-1], memberships)
	}
}

// checkLease checks a read that node i served from its lease. The lease only has to last until the
// read arrived: a write that another leader acknowledges later may be ordered after the read.
func (c *readChecker) checkLease(
	i int, n *nodeState, e *event, arrived time.Duration, memberships []members,
) {
	r := &c.nodes[i]
	var voters []string
	for k := range memberships {
		voters = memberships[k].lackingMajority(func(id string) bool {
			number := c.lastConfirmed(i, id)
			return number >= r.roleStart && arrived-r.times[number-1] < n.guarantees.lease
		})
		if voters == nil {
			return
		}
	}
	c.findings.addAt(e, n.node, class.ReadAfterItsLease,
		"%s, the leader of term %d, served a read after its lease of %v had expired. No majority of "+
			"%s had renewed the lease.", n.node, n.term, n.guarantees.lease, phrase.List(voters))
}

// lastConfirmed returns the number of node i's latest event that i knows to have reached node id,
// or 0 if there is none.
func (c *readChecker) lastConfirmed(i int, id string) uint32 {
	other, known := c.index[id]
	if !known {
		return c.causality.eventCount[i] // id has no trace, so assume that it confirmed everything
	}
	return c.causality.lastDelivered(i, other)
}
