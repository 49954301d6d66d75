package trace

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"strings"
	"time"
	"unique"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline"
)

// event is a parsed event of a node's trace. Apply events are kept in [appliedLog] instead.
type event struct {
	// Ev names the event, and for a message also its kind: "send vote_resp".
	Ev string
	// Peer is the other node involved. Detail says more, such as "reject" for a message.
	Peer, Detail       string
	Term, Index, First uint64
	// ID identifies a message or a read. Time counts from the start of the process.
	ID   uint64
	Time time.Duration
	// Guarantees are the timing guarantees that a process declares when it starts.
	Guarantees guarantees
	// Line is the number of the event's line in the log.
	Line int
}

// guarantees holds the timing guarantees that a node declares. The zero value declares none.
type guarantees struct {
	// electionTimeout is the minimum election timeout: for this long after hearing from a leader, the
	// node grants no vote.
	electionTimeout time.Duration
	// lease is how long a leader may serve reads locally after a majority has responded to it. It is
	// 0 if the node uses no leases.
	lease time.Duration
}

// evGap marks a place where events are missing. Nothing is known of the node's state after it.
const evGap = "gap"

// These pseudo-events can be listed in [Rule.requiredEvents] like real events. Each stands for an
// event with certain fields, or for a property of the traces as a whole.
const (
	// inSession is an applied request of a session, with the version that it led to.
	inSession = "apply with a session and a version"
	// withMembers is an event that names the members.
	withMembers = "start or config with a list of members"
	// withElectionTimeout is a start event that declares the node's election timeout.
	withElectionTimeout = "start with patience"
	// withReply is a heartbeat response with a message ID, which links it to its send event.
	withReply = "recv heartbeat_resp with mid"
	// twoTraces says that at least two nodes have traces. appliedByTwo is an entry that two nodes
	// applied.
	twoTraces    = "of a second node"
	appliedByTwo = "apply for an entry that another node also applied"
	// eachTerm says that nodes report each term in which they follow.
	eachTerm = "become_follower in each term"
)

// nodeTrace holds the events of one node in order, across all its restarts.
type nodeTrace struct {
	node       string
	events     []event
	eventCount int  // the number of events, including apply events
	gaps       int  // the number of places where events are missing
	cut        bool // one of the gaps is a part of the log that raftcheck cut out
	// lostAtRestart is the finding about a start with a log that was too short, or nil. It is kept
	// here because the events of that process may be dropped later.
	lostAtRestart *Finding
}

// Set has the traces of all nodes.
type Set struct {
	traces  []nodeTrace
	applied appliedLog
	// lineage says which entries precede the entries of each term.
	lineage lineage
	// hasEvent is the set of events and pseudo-events that occur in the traces. If nodes were
	// upgraded, it holds only the events that both builds printed.
	hasEvent map[string]bool
	upgraded bool // a node was upgraded to another build
	// TruncatedNodes lists the nodes whose logs were so large that raftcheck left out the middle.
	TruncatedNodes []string
	// Dropped has a finding with the cause for each node whose trace is partly or wholly unusable.
	Dropped []Finding
	// runLength is the duration of the run, against which [checkTimeouts] compares the nodes' timers.
	// It is 0 unless faults changed wall clocks and left monotonic clocks alone.
	runLength time.Duration
}

// These errors of [Read] say that the run has no traces.
const (
	errNoLogs  SkipReason = "there are no node logs"
	errNoTrace SkipReason = "the nodes print no trace"
)

// Read reads the traces of the nodes from dir, the directory of the run with the history h. If
// there are none, the error is a [SkipReason].
func Read(dir fs.FS, nodes []string, h *history.History) (*Set, error) {
	if dir == nil {
		return nil, errNoLogs
	}
	faults, declared := timeline.Attempted(h), declaredTraces(h)
	r := &traceReader{filesTruncated: faults.ShortenFiles,
		eventsByBuild: [2]map[string]bool{{}, {}},
		set:           &Set{applied: appliedLog{entries: map[uint64]*appliedEntry{}}}}
	for _, id := range nodes {
		if _, err := fs.Stat(dir, LogPath(id)); errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err := r.read(dir, id, declared[id]); err != nil {
			return nil, err
		}
	}
	if len(r.set.traces) == 0 && len(r.set.Dropped) == 0 {
		return nil, errNoTrace
	}
	r.set.applied.finish(r.set.traces)
	r.set.hasEvent = r.eventsByBuild[0]
	if r.set.upgraded {
		maps.DeleteFunc(r.set.hasEvent, func(ev string, _ bool) bool { return !r.eventsByBuild[1][ev] })
	}
	r.set.lineage = newLineage(r.set.traces)
	if faults.SetOnlyWallClocks {
		r.set.runLength = h.Ops.End()
	}
	r.set.hasEvent[twoTraces] = len(r.set.traces) > 1
	r.set.hasEvent[appliedByTwo] = r.set.applied.hasOverlap
	r.set.hasEvent[eachTerm] = r.set.hasEvent["become_follower"] && r.set.followersReportEachTerm()
	if !r.set.hasEvent["config"] && (faults.ChangeMembers || !r.set.startedWithSameMembers()) {
		r.set.hasEvent[withMembers] = false // only the first members are known, not the changes
	}
	return r.set, nil
}

// startedWithSameMembers reports whether all processes started with the same members, as far as is
// known.
func (set *Set) startedWithSameMembers() bool {
	var last members
	same := true
	set.visitByNode(func(string) visitor {
		return func(_, n *nodeState, e *event) {
			if e.Ev == "start" && n.members.known {
				same = same && (!last.known || last.sameVoters(&n.members))
				last = n.members
			}
		}
	})
	return same
}

// traceReader reads traces, one after the other.
type traceReader struct {
	set            *Set
	filesTruncated bool // a fault cut files short
	// damaged is set while the lines come from a process whose files a fault had damaged.
	damaged bool
	// eventsByBuild holds the set of events that the original build (0) and the upgraded build (1)
	// printed. build is the index of the build whose lines are being read.
	eventsByBuild [2]map[string]bool
	build         int
}

// read adds the trace of node id to the set. declared says whether the node must have a trace.
func (r *traceReader) read(dir fs.FS, id string, declared bool) error {
	t := nodeTrace{node: id}
	r.build, r.damaged = 0, false
	r.set.applied.beginNode(id)
	var seq uint64
	var skipped skippedLines
	err := ReadLog(context.Background(), dir, id, func(n int, text []byte) bool {
		switch l, ok := parseLine(text); {
		case ok && l.Node == id:
			seq = r.add(&t, &l, n, seq)
		case ok:
			skipped.recordWrongName(&l)
		case declared:
			skipped.recordMalformed(n, text)
		}
		return true
	})
	if err != nil {
		return err
	}
	if cause := skipped.whyDropped(&t, declared); cause != "" {
		r.set.Dropped = append(r.set.Dropped, Finding{Class: class.TraceDropped, Node: id, Text: cause})
	}
	if t.eventCount > 0 {
		if !r.filesTruncated {
			t.lostAtRestart = entriesLostAtRestart(t.node, t.events)
		}
		t.events = withoutDamaged(t.events)
		r.set.traces = append(r.set.traces, t)
		if t.cut {
			r.set.TruncatedNodes = append(r.set.TruncatedNodes, id)
		}
	}
	return nil
}

// add adds l, which is line n of a log, to t. seq is the sequence number of the previous event, and
// the result is the value of seq for the next call.
func (r *traceReader) add(t *nodeTrace, l *eventLine, n int, seq uint64) uint64 {
	if l.Ev == "upgraded" { // written by raftcheck
		r.build, r.set.upgraded = 1, true
		return seq
	}
	if l.Ev == evDamaged || l.Ev == evRepaired {
		r.damaged = l.Ev == evDamaged
		t.events = append(t.events, event{Ev: l.Ev})
		return seq
	}
	cut := l.Ev == CutEvent
	if cut || l.Seq != 1 && l.Seq != seq+1 {
		t.gaps++
		r.set.applied.restart()
		t.events = append(t.events, event{Ev: evGap})
	}
	if cut {
		t.events[len(t.events)-1].Detail, t.cut, r.damaged = CutEvent, true, false
		return l.Seq
	}
	t.eventCount++
	kinds := r.eventsByBuild[r.build]
	if l.Ev == "apply" {
		if r.damaged {
			return l.Seq
		}
		kinds[l.Ev] = true
		kinds[inSession] = kinds[inSession] || l.Session > 0 && l.Version > 0
		l.line = n
		r.set.applied.add(t.node, t.eventCount, l)
		return l.Seq
	}
	e := event{
		Ev: l.Ev, Peer: intern(l.Peer), Detail: l.Detail,
		Term: l.Term, Index: l.Index, First: l.First,
		ID: uint64(l.MessageID), Time: time.Duration(l.Time), Line: n,
	}
	if l.ElectionTimeout > 0 {
		e.Guarantees = guarantees{time.Duration(l.ElectionTimeout), time.Duration(l.Lease)}
	}
	if l.Ev == "send" || l.Ev == "recv" {
		kind, detail, _ := strings.Cut(l.Detail, " ")
		e.Ev, e.Detail = l.Ev+" "+kind, detail
	}
	e.Ev, e.Detail = intern(e.Ev), intern(e.Detail)
	if e.Ev == "start" {
		r.set.applied.restart()
	}
	var m members
	m.update(&e)
	kinds[e.Ev] = true
	kinds[withElectionTimeout] = kinds[withElectionTimeout] || l.ElectionTimeout > 0
	kinds[withReply] = kinds[withReply] || e.Ev == "recv heartbeat_resp" && e.ID != 0
	kinds[withMembers] = kinds[withMembers] || m.known
	t.events = append(t.events, e)
	return l.Seq
}

// intern returns a copy of s that shares its memory with all equal strings.
func intern(s string) string { return unique.Make(s).Value() }

// parseLine parses a line of a node's log and skips lines that are not events. A kill may cut a
// line short; the first event of the next process then follows on the same line.
func parseLine(text []byte) (l eventLine, ok bool) {
	if !bytes.Contains(text, []byte(`"ev":`)) {
		return l, false
	}
	start := bytes.IndexByte(text, '{')
	if start < 0 {
		return l, false
	}
	if l.parse(text[start:]) {
		return l, true
	}
	last := bytes.LastIndex(text, []byte(`{"`))
	if last <= start {
		return l, false
	}
	l = eventLine{}
	return l, l.parse(text[last:])
}

// lastRestart returns a sentence about the last restart or snapshot of a node before it committed
// the entry at index, which may have changed its state; "" if there was none.
func (t *nodeTrace) lastRestart(index uint64) (last string) {
	for i, e := range t.events {
		switch {
		case e.Ev == "commit" && e.Index >= index:
			return last
		case e.Ev == "start" && i > 0:
			last = fmt.Sprintf(" Before that, %s was restarted.", t.node)
		case e.Ev == "snapshot" && e.Detail == "installed":
			last = fmt.Sprintf(" Before that, %s installed a snapshot up to index %d.", t.node, e.Index)
		}
	}
	return last
}

// LastRestart returns a sentence about the last restart or snapshot of a node before it committed
// the entry at index, or "" if there was none. traced is false if the node has no trace.
func (set *Set) LastRestart(node string, index uint64) (sentence string, traced bool) {
	for i := range set.traces {
		if t := &set.traces[i]; t.node == node {
			return t.lastRestart(index), true
		}
	}
	return "", false
}
