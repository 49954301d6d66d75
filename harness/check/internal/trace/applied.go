package trace

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/finding/limit"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// appliedEntry is an entry, as printed by the first node that applied it.
type appliedEntry struct {
	eventLine
	eventNumber int // the number of the event in the node's trace
	// agreeing is a bit set of the nodes that had the same state after applying the entry. Bit i
	// stands for element i of [appliedLog.nodes].
	agreeing uint64
}

// disagreement says that nodes had different states after the same entry.
type disagreement struct {
	others   []DigestGroup  // the nodes that differ from the first node, by digest
	pairText string         // the text of the finding if no digest has a majority
	lines    map[string]int // by node, the line of its log that reports the state
}

// appliedLog merges the entries that all nodes applied, and records where the nodes disagree.
// Traces are added one node at a time.
type appliedLog struct {
	entries       map[uint64]*appliedEntry
	findings      findings
	nodes         []string                 // the nodes so far; the last is the current node
	disagreements map[uint64]*disagreement // by index
	lastIndex     uint64                   // the last index that the current node applied
	hasOverlap    bool                     // some index was applied by two nodes
}

// beginNode starts the trace of a node.
func (l *appliedLog) beginNode(node string) {
	l.lastIndex, l.nodes = 0, append(l.nodes, node)
}

// restart records that the current node restarted, and so may apply earlier entries again.
func (l *appliedLog) restart() { l.lastIndex = 0 }

// add adds an entry that a node applied, and compares it with the same entry on other nodes.
func (l *appliedLog) add(node string, eventNumber int, e *eventLine) {
	atLimit := len(l.findings)+len(l.disagreements) >= limit.TraceFindings.Value()
	if atLimit && l.disagreements[e.Index] == nil {
		return // further differences are symptoms of the first
	}
	if e.Index <= l.lastIndex {
		l.findings.add(node, class.EntryAppliedTwice,
			"%s applied index %d when it had already applied up to index %d. Entries must be applied "+
				"once, in order.\n"+
				"See event %d of its trace.", node, e.Index, l.lastIndex, eventNumber).Line = e.line
		return
	}
	l.lastIndex = e.Index
	first, agreeing := l.entries[e.Index], uint64(1)<<(len(l.nodes)-1)
	if first != nil {
		l.hasOverlap = l.hasOverlap || first.Node != node
		if l.recordDifference(first, e, eventNumber) {
			return
		}
		first.agreeing |= agreeing
		agreeing = first.agreeing
	}
	if first == nil || e.hasDetails() && !first.hasDetails() {
		a := &appliedEntry{*e, eventNumber, agreeing}
		a.Node, a.Ev, a.Op, a.Key = intern(a.Node), intern(a.Ev), intern(a.Op), intern(a.Key)
		l.entries[e.Index] = a
	}
}

// indices returns the indices of all entries, in order.
func (l *appliedLog) indices() []uint64 { return slices.Sorted(maps.Keys(l.entries)) }

// recordDifference compares b with a, the entry that was first applied at the same index. If the
// entries or the resulting states differ, it records the difference and returns true.
func (l *appliedLog) recordDifference(a *appliedEntry, b *eventLine, eventNumber int) bool {
	sameEntry := a.sameEntry(b)
	if sameEntry && (a.Digest == "" || b.Digest == "" || a.Digest == b.Digest) {
		return false
	}
	where := fmt.Sprintf(
		"%s applied: %s.\n%s applied: %s.\n"+
			"See event %d in the trace of %[1]s, and event %[6]d in the trace of %[3]s.",
		a.Node, a.describe(), b.Node, b.describe(), a.eventNumber, eventNumber)
	if !sameEntry {
		l.findings.add(strings.Clone(b.Node), class.TwoEntriesApplied,
			"%s and %s applied different entries at index %d. All nodes must apply the same entry.\n"+
				"%s", a.Node, b.Node, b.Index, where).Line = b.line
		return true
	}
	d := l.disagreements[b.Index]
	if d == nil {
		d = &disagreement{lines: map[string]int{a.Node: a.line}, pairText: fmt.Sprintf(
			"%s and %s had different states after applying the same entry at index %d.\n"+
				"%s\n"+
				"Their state digests were %s and %s.", a.Node, b.Node, b.Index, where, a.Digest, b.Digest)}
		if l.disagreements == nil {
			l.disagreements = map[uint64]*disagreement{}
		}
		l.disagreements[b.Index] = d
	}
	node := l.nodes[len(l.nodes)-1]
	d.others, d.lines[node] = AddDigest(d.others, strings.Clone(b.Digest), node), b.line
	return true
}

// finish adds a finding for each index at which states differ. It names the nodes that deviate from
// the majority, or the first two nodes that differ if there is no majority.
func (l *appliedLog) finish(traces []nodeTrace) {
	for _, index := range slices.Sorted(maps.Keys(l.disagreements)) {
		d, first := l.disagreements[index], l.entries[index]
		var agreeing []string
		for i, node := range l.nodes {
			if first.agreeing&(1<<i) != 0 {
				agreeing = append(agreeing, node)
			}
		}
		groups := AddDigest(d.others, first.Digest, agreeing...)
		majority := MajorityGroup(groups)
		if majority == nil {
			node := d.others[0].Nodes[0]
			l.findings.add(node, class.ReplicasDiffer, "%s", d.pairText).Line = d.lines[node]
			continue
		}
		for _, g := range groups {
			if g.Digest == majority.Digest {
				continue
			}
			for _, node := range g.Nodes {
				restart := ""
				if at := slices.IndexFunc(traces, func(t nodeTrace) bool { return t.node == node }); at >= 0 {
					restart = traces[at].lastRestart(index)
				}
				l.findings.add(node, class.ReplicasDiffer,
					"%s had a different state from %s after applying the same entry at index %d.\n"+
						"Its state digest was %s; theirs was %s.%s",
					node, phrase.List(majority.Nodes), index, g.Digest, majority.Digest,
					restart).Line = d.lines[node]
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
	sameOld := l.Old == o.Old || l.Old != nil && o.Old != nil && *l.Old == *o.Old
	deltasAgree := l.Delta == 0 || o.Delta == 0 || l.Delta == o.Delta
	txnsAgree := l.Txn == nil || o.Txn == nil || bytes.Equal(l.Txn, o.Txn)
	return l.Term == o.Term && l.Op == o.Op && l.Key == o.Key && l.Value == o.Value &&
		l.Session == o.Session && l.Request == o.Request && sameOld && deltasAgree && txnsAgree
}

// describe formats an applied entry for the text of a finding.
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

// checkApplied checks that replicas apply the same entries, each once and in the same order, and
// have the same state after each (state machine safety, paper §5.4.3).
func checkApplied(set *Set) (string, []Finding) {
	return phrase.Count(len(set.applied.entries), "applied entry"), set.applied.findings
}
