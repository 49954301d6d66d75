package explore

import (
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/report"
)

// pair is a kind of fault that begins at an event.
type pair struct{ event, fault string }

// Aims counts the pairs of event and fault that a search has covered. The zero value has none.
type Aims struct{ hits map[pair]int }

// Covered returns the number of pairs whose fault was injected at its event.
func (a *Aims) Covered() int { return len(a.hits) }

// choose returns the events at which the faults of a run have begun least often: at least half of
// all, since most events never come in a given run. They are joined by "+", the rarest first.
func (a *Aims) choose(c config.Config, events []string) string {
	hits := map[string]int{}
	for _, spec := range c.Faults {
		name, _, _ := strings.Cut(spec, ":")
		for _, event := range events {
			hits[event] += a.hits[pair{event, name}]
		}
	}
	events = slices.Clone(events)
	slices.SortStableFunc(events, func(x, y string) int { return hits[x] - hits[y] })
	median := hits[events[(len(events)-1)/2]]
	events = slices.DeleteFunc(events, func(e string) bool { return hits[e] > median })
	return strings.Join(events, "+")
}

// add counts the faults of a run that began at an event.
func (a *Aims) add(faults []report.Fault) {
	if a.hits == nil {
		a.hits = map[pair]int{}
	}
	for _, f := range faults {
		if f.Event != "" {
			a.hits[pair{f.Event, f.Name}]++
		}
	}
}
