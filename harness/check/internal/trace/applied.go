package trace

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check/internal/digest"
	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/finding/limit"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// appliedEntry is an entry, as printed by the first node that applied it.
type appliedEntry struct {
	eventLine
	at int // the number of the event in the node's trace
	// same has a bit for each node with the same state after the entry, by position in
	// [appliedLog.nodes].
	same uint64
}

// disagreement says that nodes had different states after the same entry.
type disagreement struct {
	others []digest.Group // without the nodes that agree with the first node
	pair   string         // describes the first node and the first that deviates
}

// appliedLog has the entries that the nodes applied, by index.
type appliedLog struct {
	entries  map[uint64]*appliedEntry
	findings findings
	nodes    []string                 // whose traces were read, including the current one
	differ   map[uint64]*disagreement // by index
	last     uint64                   // the last index that the current node applied
	compared bool                     // two nodes applied the same entry
}

// begin starts the trace of a node.
func (l *appliedLog) begin(node string) {
	l.last, l.nodes = 0, append(l.nodes, node)
}

// restart notes that a new process starts: it applies entries after its snapshot again.
func (l *appliedLog) restart() { l.last = 0 }

// add adds an entry that a node applied, and compares it with the same entry on other nodes.
func (l *appliedLog) add(node string, at int, e *eventLine) {
	if len(l.findings)+len(l.differ) >= limit.TraceFindings.Value() && l.differ[e.Index] == nil {
		return // further differences are symptoms of the first
	}
	if e.Index <= l.last {
		l.findings.add(node, class.EntryAppliedTwice,
			"%s applied index %d when it had already applied up to index %d. Entries must be applied "+
				"once, in order.\n"+
				"See event %d of its trace.", node, e.Index, l.last, at)
		return
	}
	l.last = e.Index
	first, same := l.entries[e.Index], uint64(1)<<(len(l.nodes)-1)
	if first != nil {
		l.compared = l.compared || first.Node != node
		if l.differs(first, e, at) {
			return
		}
		first.same |= same
		same = first.same
	}
	if first == nil || e.hasDetails() && !first.hasDetails() {
		a := &appliedEntry{*e, at, same}
		a.Node, a.Ev, a.Op, a.Key = intern(a.Node), intern(a.Ev), intern(a.Op), intern(a.Key)
		l.entries[e.Index] = a
	}
}

// indices returns the indices of all entries, in order.
func (l *appliedLog) indices() []uint64 { return slices.Sorted(maps.Keys(l.entries)) }

// differs compares an entry with the entry that another node applied at the same index, and records
// a difference.
func (l *appliedLog) differs(a *appliedEntry, b *eventLine, at int) bool {
	same := a.sameEntry(b)
	if same && (a.Digest == "" || b.Digest == "" || a.Digest == b.Digest) {
		return false
	}
	where := fmt.Sprintf(
		"%s applied: %s.\n%s applied: %s.\n"+
			"See event %d in the trace of %[1]s, and event %[6]d in the trace of %[3]s.",
		a.Node, a.describe(), b.Node, b.describe(), a.at, at)
	if !same {
		l.findings.add(strings.Clone(b.Node), class.TwoEntriesApplied,
			"%s and %s applied different entries at index %d. All nodes must apply the same entry.\n"+
				"%s", a.Node, b.Node, b.Index, where)
		return true
	}
	d := l.differ[b.Index]
	if d == nil {
		d = &disagreement{pair: fmt.Sprintf(
			"%s and %s had different states after applying the same entry at index %d.\n"+
				"%s\n"+
				"Their state digests were %s and %s.", a.Node, b.Node, b.Index, where, a.Digest, b.Digest)}
		if l.differ == nil {
			l.differ = map[uint64]*disagreement{}
		}
		l.differ[b.Index] = d
	}
	d.others = digest.Add(d.others, strings.Clone(b.Digest), l.nodes[len(l.nodes)-1])
	return true
}

// finish adds a finding for each index at which states differ. It names the nodes that deviate from
// the majority, or the first two nodes that differ if there is no majority.
func (l *appliedLog) finish(traces []nodeTrace) {
	for _, index := range slices.Sorted(maps.Keys(l.differ)) {
		d, first := l.differ[index], l.entries[index]
		var same []string
		for i, node := range l.nodes {
			if first.same&(1<<i) != 0 {
				same = append(same, node)
			}
		}
		groups := digest.Add(d.others, first.Digest, same...)
		most := digest.Majority(groups)
		if most == nil {
			l.findings.add(d.others[0].Nodes[0], class.ReplicasDiffer, "%s", d.pair)
			continue
		}
		for _, c := range groups {
			if c.Digest == most.Digest {
				continue
			}
			for _, node := range c.Nodes {
				restart := ""
				if at := slices.IndexFunc(traces, func(t nodeTrace) bool { return t.node == node }); at >= 0 {
					restart = traces[at].lastRestart(index)
				}
				l.findings.add(node, class.ReplicasDiffer,
					"%s had a different state from %s after applying the same entry at index %d.\n"+
						"Its state digest was %s; theirs was %s.%s",
					node, phrase.List(most.Nodes), index, c.Digest, most.Digest, restart)
			}
		}
	}
}

// hasDetails reports whether a line says what the entry does, not only that it was applied.
func (l *eventLine) hasDetails() bool {
	switch l.Op {
	case "none", "get", "put", "append", "delete", "cas", "increment", "txn",
		"open_session", "close_session", "keep_session":
		return true
	}
	return false
}

// sameEntry reports whether two lines describe the same entry. An older build may print less.
func (l *eventLine) sameEntry(o *eventLine) bool {
	if l.hasDetails() != o.hasDetails() {
		return l.Term == o.Term
	}
	return l.Term == o.Term && l.Op == o.Op && l.Key == o.Key && l.Value == o.Value &&
		l.Session == o.Session && l.Request == o.Request &&
		(l.Old == nil) == (o.Old == nil) && (l.Old == nil || *l.Old == *o.Old) &&
		(l.Delta == o.Delta || l.Delta == 0 || o.Delta == 0) &&
		(l.Txn == nil || o.Txn == nil || bytes.Equal(l.Txn, o.Txn))
}

// describe describes an entry.
func (l *eventLine) describe() string {
	s := l.Op
	if l.Key != "" {
		s += fmt.Sprintf(" %.200q = %.200q", l.Key, l.Value)
	}
	if l.Delta != 0 {
		s += fmt.Sprintf(" by %d", l.Delta)
	}
	if l.Txn != nil {
		s += fmt.Sprintf(" %.200s", l.Txn)
	}
	if l.Old != nil {
		s += fmt.Sprintf(" old %.200q", *l.Old)
	}
	s += fmt.Sprintf(" (term %d", l.Term)
	if l.Session > 0 {
		s += fmt.Sprintf(", request %d of client session %d", l.Request, l.Session)
	}
	return s + ")"
}

// judgeApplied checks that replicas apply the same entries, each once and in the same order, and
// have the same state after each (state machine safety, paper §5.4.3).
func judgeApplied(all *Set) (string, []Finding) {
	return phrase.Count(len(all.applied.entries), "applied entry"), all.applied.findings
}
