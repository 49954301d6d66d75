package trace

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// judgeReads checks that before it answers a read, a leader has heard from a majority since the
// read arrived, or has a lease, and has committed an entry of its own term (thesis, §6.4).
func judgeReads(all *Set) (string, []Finding) {
	j := readJudge{all: all, causality: newCausality(len(all.traces)), index: map[string]int{}}
	j.forwarded = !slices.ContainsFunc([]string{"send read_index", "recv read_index",
		"send read_index_resp", "recv read_index_resp"}, func(ev string) bool { return !all.kinds[ev] })
	for i := range all.traces {
		t := &all.traces[i]
		j.index[t.node] = i
		j.nodes = append(j.nodes, readState{asked: map[uint64]pendingRead{}})
		for k := range t.events {
			var m members
			if m.update(&t.events[k]); m.known && !slices.ContainsFunc(j.ever,
				func(o members) bool { return m.same(&o) }) {
				j.ever = append(j.ever, m)
			}
		}
	}
	all.inOrder(j.update)
	if j.reads == 0 {
		return "", nil
	}
	return phrase.Count(j.reads, "read"), j.findings
}

// readJudge processes the events of all nodes, causes before effects.
type readJudge struct {
	all       *Set
	forwarded bool // the traces show how followers ask their leader
	causality *causality
	index     map[string]int // of nodes, by name
	nodes     []readState
	ever      []members // all memberships in the traces
	reads     int
	findings  findings
}

// readState is what a node that answers reads knows besides its state.
type readState struct {
	times        []time.Duration // of its events
	before       members         // the previous membership
	since        uint32          // the event with which its role began
	timeoutNowAt time.Duration   // when it told another node to campaign, in this role; 0 for never
	asked        map[uint64]pendingRead
}

// pendingRead is a read that has not been answered yet.
type pendingRead struct {
	at      uint32 // the event with which it arrived
	members members
}

func (j *readJudge) update(before, n *nodeState, e *event) {
	i := j.index[n.node]
	from, known := j.index[e.Peer]
	if !known {
		from = -1
	}
	j.causality.update(i, e, from)
	r := &j.nodes[i]
	r.times = append(r.times, e.Time)
	switch e.Ev {
	case "start":
		*r = readState{times: r.times, asked: map[uint64]pendingRead{}}
	case evGap:
		clear(r.asked)
	case "become_leader", "become_follower", "become_candidate", "become_precandidate":
		r.since, r.timeoutNowAt = j.causality.at[i], 0
	case "config":
		r.before = before.members
	case "send timeout_now":
		r.timeoutNowAt = e.Time
	case "ask_read":
		r.asked[e.ID] = pendingRead{j.causality.at[i], n.members}
	case "read":
		if q, ok := r.asked[e.ID]; ok {
			delete(r.asked, e.ID)
			j.judge(i, n, e, &q)
		}
	}
}

// judge checks the response to a read. Events of one step have the same time and may be in any
// order, so only events with an earlier time count.
func (j *readJudge) judge(i int, n *nodeState, e *event, q *pendingRead) {
	r, leads := &j.nodes[i], n.leads > 0
	if !leads && (n.follows == 0 || !j.forwarded) || r.times[r.since-1] >= e.Time {
		return
	}
	j.reads++
	if b, led := j.all.lineage[n.term]; led && e.Index < b.first {
		j.findings.addAt(e, n.node, class.ReadBeforeEntryOfTerm,
			"%s served a read at index %d instead of waiting until the leader of term %d had committed "+
				"its first entry (index %d).\n"+
				"Until then, the leader's commit index may be out of date.",
			n.node, e.Index, n.term, b.first)
		return
	}
	if n.guarantees.lease > 0 && !leads {
		return // the leader may have had a lease
	}
	if j.causality.gap {
		return // missing events may explain it
	}
	sets := []members{q.members, n.members}
	if r.before.known {
		sets = append(sets, r.before)
	}
	if !leads {
		sets = j.ever
	}
	var half []string
	for k := range sets {
		half = sets[k].lackingMajority(func(id string) bool { return j.heard(i, id) >= q.at })
		if half == nil {
			return
		}
	}
	switch {
	case !leads || n.guarantees.lease == 0:
		j.findings.addAt(e, n.node, class.ReadWithoutMajority,
			"%s served a read in term %d, although no majority of %s had confirmed the leader since the "+
				"read arrived. The result could be stale.", n.node, n.term, phrase.List(half))
	case r.timeoutNowAt > 0 && r.timeoutNowAt < e.Time:
		j.findings.addAt(e, n.node, class.LeaseKeptDuringTransfer,
			"%s, the leader of term %d, served a read from its lease after sending TimeoutNow. Another "+
				"node could already have been leader.", n.node, n.term)
	default:
		j.leased(i, n, r.times[q.at-1], sets)
	}
}

// leased checks a read that was answered by a lease. The lease must last until the read arrived: a
// write that another leader acknowledges after that may be ordered after the read.
func (j *readJudge) leased(i int, n *nodeState, arrived time.Duration, sets []members) {
	r := &j.nodes[i]
	var half []string
	for k := range sets {
		half = sets[k].lackingMajority(func(id string) bool {
			at := j.heard(i, id)
			return at >= r.since && arrived-r.times[at-1] < n.guarantees.lease
		})
		if half == nil {
			return
		}
	}
	j.findings.add(n.node, class.ReadAfterItsLease,
		"%s, the leader of term %d, served a read after its lease of %v had expired. No majority of "+
			"%s had renewed the lease.", n.node, n.term, n.guarantees.lease, phrase.List(half))
}

// heard returns the last event of node i of which i knows that node id has heard of it; 0 for none.
func (j *readJudge) heard(i int, id string) uint32 {
	other, known := j.index[id]
	if !known {
		return j.causality.at[i] // it has no trace
	}
	return j.causality.lastDelivered(i, other)
}
