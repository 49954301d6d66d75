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

	"github.com/raftcheck/raftcheck/harness/check/internal/nodelog"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/internal/finding/class"
)

// event is an event in a node's trace, except for applied entries.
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
	// patience is how long the node grants no vote after it heard from a leader.
	patience time.Duration
	// lease is how long a leader answers reads by itself after a majority has answered it; 0 for
	// never.
	lease time.Duration
}

// evGap marks a place where events are missing. Nothing is known of the node's state after it.
const evGap = "gap"

// These constants are pseudo-events for [Rule.needed]: events with certain details, or properties
// of the traces as a whole.
const (
	// inSession is an applied request of a session, with the version that it led to.
	inSession = "apply with a session and a version"
	// withMembers is an event that names the members.
	withMembers = "start or config with a list of members"
	// withPatience is a start that says how long the node grants no vote after it heard from a leader.
	withPatience = "start with patience"
	// withReply is a response to a leader, with the id that the other node gave to it.
	withReply = "recv heartbeat_resp with mid"
	// twoTraces says that at least two nodes have traces. appliedByTwo is an entry that two nodes
	// applied.
	twoTraces    = "of a second node"
	appliedByTwo = "apply for an entry that another node also applied"
	// eachTerm says that nodes report each term in which they follow.
	eachTerm = "become_follower in each term"
)

// nodeTrace has the events of one node in order, of all its processes.
type nodeTrace struct {
	node   string
	events []event
	lines  int  // events, including applied entries
	gaps   int  // places where events are missing in between
	cut    bool // one of the gaps is a part of the log that raftcheck cut out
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
	// kinds are the events that some node printed at least once. After an upgrade, both builds did.
	kinds    map[string]bool
	upgraded bool // a node was upgraded to another build
	// Cut are the nodes from whose traces raftcheck cut a part.
	Cut []string
	// Dropped says for each node whose trace cannot be used, wholly or in part, what the cause is.
	Dropped []Finding
	// runLength is how long the run took if its faults set wall clocks and no monotonic ones;
	// otherwise 0.
	runLength time.Duration
}

// These errors of [Read] say that the run has no traces.
var (
	ErrNoLogs  = errors.New("there are no node logs")
	ErrNoTrace = errors.New("the nodes print no trace")
)

// Read reads the traces of the nodes from dir, the directory of the run with the history h.
func Read(dir fs.FS, nodes []string, h *history.History) (*Set, error) {
	if dir == nil {
		return nil, ErrNoLogs
	}
	tried, declared := timeline.Attempted(h), declaredTraces(h)
	r := &traceReader{filesTruncated: tried.ShortenFiles,
		kinds: [2]map[string]bool{{}, {}},
		all:   &Set{applied: appliedLog{entries: map[uint64]*appliedEntry{}}}}
	for _, id := range nodes {
		if _, err := fs.Stat(dir, nodelog.Path(id)); errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err := r.read(dir, id, declared[id]); err != nil {
			return nil, err
		}
	}
	if len(r.all.traces) == 0 && len(r.all.Dropped) == 0 {
		return nil, ErrNoTrace
	}
	r.all.applied.finish(r.all.traces)
	r.all.kinds = r.kinds[0]
	if r.all.upgraded {
		maps.DeleteFunc(r.all.kinds, func(ev string, _ bool) bool { return !r.kinds[1][ev] })
	}
	r.all.lineage = newLineage(r.all.traces)
	if tried.SetOnlyWallClocks {
		r.all.runLength = h.Ops.End()
	}
	r.all.kinds[twoTraces] = len(r.all.traces) > 1
	r.all.kinds[appliedByTwo] = r.all.applied.compared
	r.all.kinds[eachTerm] = r.all.kinds["become_follower"] && r.all.reportTerms()
	if !r.all.kinds["config"] && (tried.ChangeMembers || !r.all.sameStart()) {
		r.all.kinds[withMembers] = false // only the first members are known, not the changes
	}
	return r.all, nil
}

// sameStart reports whether all processes started with the same members, as far as is known.
func (all *Set) sameStart() bool {
	var last members
	same := true
	all.each(func(string) visitor {
		return func(_, n *nodeState, e *event) {
			if e.Ev == "start" && n.members.known {
				same = same && (!last.known || last.same(&n.members))
				last = n.members
			}
		}
	})
	return same
}

// traceReader reads traces, one after the other.
type traceReader struct {
	all            *Set
	filesTruncated bool // a fault cut files short
	// damaged says that the lines are those of processes on damaged files.
	damaged bool
	// kinds are the events of the first build, and of the build that nodes were upgraded to. build is
	// the index of the build whose lines are being read.
	kinds [2]map[string]bool
	build int
}

func (r *traceReader) read(dir fs.FS, id string, declared bool) error {
	t := nodeTrace{node: id}
	r.build, r.damaged = 0, false
	r.all.applied.begin(id)
	var seq uint64
	var skipped skippedLines
	err := nodelog.Read(context.Background(), dir, id, func(n int, text []byte) bool {
		switch l, ok := parseLine(text); {
		case ok && l.Node == id:
			seq = r.add(&t, &l, n, seq)
		case ok:
			skipped.noteName(&l)
		case declared:
			skipped.noteMalformed(n, text)
		}
		return true
	})
	if err != nil {
		return err
	}
	if cause := skipped.cause(&t, declared); cause != "" {
		r.all.Dropped = append(r.all.Dropped, Finding{Class: class.TraceDropped, Node: id, Text: cause})
	}
	if t.lines > 0 {
		if !r.filesTruncated {
			t.lostAtRestart = entriesLostAtRestart(t.node, t.events)
		}
		t.events = withoutDamaged(t.events)
		r.all.traces = append(r.all.traces, t)
		if t.cut {
			r.all.Cut = append(r.all.Cut, id)
		}
	}
	return nil
}

// add adds line n of a log to a trace, and returns the sequence number of its event.
func (r *traceReader) add(t *nodeTrace, l *eventLine, n int, seq uint64) uint64 {
	if l.Ev == "upgraded" { // written by raftcheck
		r.build, r.all.upgraded = 1, true
		return seq
	}
	if l.Ev == evDamaged || l.Ev == evRepaired {
		r.damaged = l.Ev == evDamaged
		t.events = append(t.events, event{Ev: l.Ev})
		return seq
	}
	cut := l.Ev == nodelog.CutEvent
	if cut || l.Seq != 1 && l.Seq != seq+1 {
		t.gaps++
		r.all.applied.restart()
		t.events = append(t.events, event{Ev: evGap})
	}
	if cut {
		t.events[len(t.events)-1].Detail, t.cut, r.damaged = nodelog.CutEvent, true, false
		return l.Seq
	}
	t.lines++
	kinds := r.kinds[r.build]
	if l.Ev == "apply" {
		if r.damaged {
			return l.Seq
		}
		kinds[l.Ev] = true
		kinds[inSession] = kinds[inSession] || l.Session > 0 && l.Version > 0
		r.all.applied.add(t.node, t.lines, l)
		return l.Seq
	}
	e := event{
		Ev: l.Ev, Peer: intern(l.Peer), Detail: l.Detail,
		Term: l.Term, Index: l.Index, First: l.First,
		ID: uint64(l.Mid), Time: time.Duration(l.T), Line: n,
	}
	if l.Patience > 0 {
		e.Guarantees = guarantees{time.Duration(l.Patience), time.Duration(l.Lease)}
	}
	if l.Ev == "send" || l.Ev == "recv" {
		kind, detail, _ := strings.Cut(l.Detail, " ")
		e.Ev, e.Detail = l.Ev+" "+kind, detail
	}
	e.Ev, e.Detail = intern(e.Ev), intern(e.Detail)
	if e.Ev == "start" {
		r.all.applied.restart()
	}
	var m members
	m.update(&e)
	kinds[e.Ev] = true
	kinds[withPatience] = kinds[withPatience] || l.Patience > 0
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
func (all *Set) LastRestart(node string, index uint64) (sentence string, traced bool) {
	for i := range all.traces {
		if t := &all.traces[i]; t.node == node {
			return t.lastRestart(index), true
		}
	}
	return "", false
}
