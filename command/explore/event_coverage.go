package explore

import (
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/report/runreport"
)

// eventAndFault is an event of the cluster, such as a change of the leader, and a kind of fault
// that begins at the event.
type eventAndFault struct{ event, fault string }

// EventCoverage counts how often a search has covered each pair of event and fault. The zero value
// is ready for use.
type EventCoverage struct{ hits map[eventAndFault]int }

// choose returns the events at which the faults of steps have begun least often, joined by "+", the
// rarest first. It returns at least half of the events, since most events never occur in a given
// run.
func (e *EventCoverage) choose(steps []nemesis.Step, events []string) string {
	hits := map[string]int{}
	for _, step := range steps {
		for _, event := range events {
			hits[event] += e.hits[eventAndFault{event, step.Fault}]
		}
	}
	events = slices.Clone(events)
	slices.SortStableFunc(events, func(x, y string) int { return hits[x] - hits[y] })
	median := hits[events[(len(events)-1)/2]]
	events = slices.DeleteFunc(events, func(event string) bool { return hits[event] > median })
	return strings.Join(events, "+")
}

// add counts the faults of a run that began at an event.
func (e *EventCoverage) add(faults []runreport.Fault) {
	if e.hits == nil {
		e.hits = map[eventAndFault]int{}
	}
	for _, f := range faults {
		if f.Event != "" {
			e.hits[eventAndFault{f.Event, f.Name}]++
		}
	}
}
