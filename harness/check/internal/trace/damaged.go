package trace

import (
	"slices"
	"strings"
)

// raftcheck writes these marker events into a node's log.
const (
	evDamaged  = "damaged"  // the next processes run on files that a fault has damaged
	evRepaired = "repaired" // the next processes run on the restored files
)

// withoutDamaged drops the events of processes that ran on files which a fault had damaged. Such a
// process is cut off from all others, and its files are restored afterwards.
func withoutDamaged(events []event) []event {
	isMarker := func(e event) bool { return e.Ev == evDamaged || e.Ev == evRepaired }
	if !slices.ContainsFunc(events, isMarker) {
		return withoutUnmarkedDamaged(events)
	}
	var kept []event
	// Markers and cuts divide the events into segments, and from is the start of the current segment.
	// A cut, where raftcheck left out part of the log, may hide a marker. So a segment is dropped if
	// it follows evDamaged or precedes evRepaired.
	from, damaged := 0, false
	for i, e := range events {
		isCut := e.Ev == evGap && e.Detail == CutEvent
		if !isMarker(e) && !isCut {
			continue
		}
		if !damaged && e.Ev != evRepaired {
			kept = append(kept, events[from:i]...)
		}
		if isCut {
			kept = append(kept, e)
		}
		from, damaged = i+1, e.Ev == evDamaged
	}
	if !damaged {
		kept = append(kept, events[from:]...)
	}
	return kept
}

// withoutUnmarkedDamaged is [withoutDamaged] for logs from earlier versions of raftcheck, which
// have no markers. It drops a process that stayed below the term of earlier processes, if the next
// process starts with that term again. Only restored files explain that: a node that loses its term
// through a bug has to learn the term again from its peers.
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
	kept := events[:starts[0]:starts[0]]
	var maxTerm uint64 // the latest term of the processes so far
	for k, from := range starts {
		to := len(events)
		if k+1 < len(starts) {
			to = starts[k+1]
		}
		process := events[from:to]
		processTerm := newestTerm(process)
		if to < len(events) && processTerm < maxTerm && events[to].Term >= maxTerm {
			continue
		}
		maxTerm = max(maxTerm, processTerm)
		kept = append(kept, process...)
	}
	return kept
}

// newestTerm returns the highest term that a node entered. It ignores the terms of messages.
func newestTerm(events []event) (term uint64) {
	for i := range events {
		e := &events[i]
		if e.Ev == "start" || e.Ev == "saved_vote" || strings.HasPrefix(e.Ev, "become_") {
			term = max(term, e.Term)
		}
	}
	return term
}
