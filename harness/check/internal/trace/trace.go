// Package trace checks Raft's internal invariants, which no client can see, using the events that
// nodes print to their logs. docs/reference/TRACE.md describes the events.
//
// [Read] parses the traces of a run into a [Set] (events.go, eventline.go, applied.go). Each of the
// [Rules] walks through the events while it tracks the state of each node (rule_*.go,
// nodestate.go). [Set.Replay] executes the applied log on a model of the store, and compares the
// responses of clients with it (replay_*.go).
//
// Package check shares two of its building blocks: [ReadLog] reads a node's log line by line, and
// [DigestGroup] finds the replicas whose state deviates.
//
// In comments, "paper" is Ongaro and Ousterhout, In Search of an Understandable Consensus Algorithm
// (extended version, 2014), and "thesis" is Ongaro, Consensus: Bridging Theory and Practice (2014).
package trace

import (
	"fmt"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/class"
)

// Result is what the traces show about one promise. The promise was kept if there are no findings
// and it is observable.
type Result struct {
	// Summary says what was checked.
	Summary  string
	Findings []Finding
	// NotObservable says why the traces cannot show whether the promise was kept, or is empty. If it
	// is set, there are no findings. Details may continue its text.
	NotObservable SkipReason
	Details       string
}

// SkipReason says why the traces cannot show whether a promise was kept.
type SkipReason string

// Error implements error, for the reasons that concern all promises.
func (r SkipReason) Error() string { return string(r) }

// Finding is a violation of a promise. Its fields mean the same as those of a finding of package
// check, which imports this package.
type Finding struct {
	Class           class.Class
	Key, Node, Text string
	Ops             []int64
	Time            time.Duration
	// Expected is set if the response to the first of Ops contradicts the log. It says what a correct
	// store would have returned.
	Expected string
	// Line is the line in the log of Node that shows the violation, or 0.
	Line int
}

// findings collects findings about nodes.
type findings []Finding

// add appends a finding and returns a pointer to it, which is valid until the next call.
func (f *findings) add(node string, kind class.Class, format string, args ...any) *Finding {
	*f = append(*f, Finding{Class: kind, Node: node, Text: fmt.Sprintf(format, args...)})
	return &(*f)[len(*f)-1]
}

// addAt appends a finding that cites the log line of e.
func (f *findings) addAt(e *event, node string, kind class.Class, format string, args ...any) {
	f.add(node, kind, format, args...).Line = e.Line
}

// rounded rounds a duration to three significant digits.
func rounded(d time.Duration) time.Duration {
	unit := time.Nanosecond
	for d/unit >= 1000 {
		unit *= 10
	}
	return d.Round(unit)
}
