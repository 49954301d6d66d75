package trace

import (
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check/internal/nodelog"
)

// These events are written by raftcheck.
const (
	evDamaged  = "damaged"  // the next processes run on files that a fault has damaged
	evRepaired = "repaired" // the next processes run on the restored files
)

// withoutDamaged drops the events of processes that ran on files which a fault had damaged. Such a
// process is cut off from all others, and its files are restored afterwards.
func withoutDamaged(events []event) []event {
	isMark := func(e event) bool { return e.Ev == evDamaged || e.Ev == evRepaired }
	if !slices.ContainsFunc(events, isMark) {
		return withoutUnmarkedDamaged(events)
	}
	var whole []event
	from, damaged := 0, false // the events since the last mark, or since a cut, which may hide one
	for i, e := range events {
		isCut := e.Ev == evGap && e.Detail == nodelog.CutEvent
		if !isMark(e) && !isCut {
			continue
		}
		if !damaged && e.Ev != evRepaired {
			whole = append(whole, events[from:i]...)
		}
		if isCut {
			whole = append(whole, e)
		}
		from, damaged = i+1, e.Ev == evDamaged
	}
	if !damaged {
		whole = append(whole, events[from:]...)
	}
	return whole
}

// withoutUnmarkedDamaged drops the same processes from the logs of earlier versions, which have no
// marks. Such a process lacks a term that the processes before and after it have. A node that
// forgets a term by itself learns the term again from the other nodes.
func withoutUnmarkedDamaged(events []event) []event {
	var starts []int
	for i := range events {
		if events[i].Ev == "start" {
			starts = append(starts, i)
		}
	}
	if len(starts) < 3 {
		return events
	}
	whole := events[:starts[0]:starts[0]]
	var before uint64 // the latest term of the processes so far
	for k, from := range starts {
		to := len(events)
		if k+1 < len(starts) {
			to = starts[k+1]
		}
		process := events[from:to]
		reached := newestTerm(process)
		if to < len(events) && reached < before && events[to].Term >= before {
			continue
		}
		before = max(before, reached)
		whole = append(whole, process...)
	}
	return whole
}

// newestTerm returns the latest term in which a node was, by events other than messages.
func newestTerm(events []event) (term uint64) {
	for i := range events {
		e := &events[i]
		if e.Ev == "start" || e.Ev == "saved_vote" || strings.HasPrefix(e.Ev, "become_") {
			term = max(term, e.Term)
		}
	}
	return term
}
