package explore

import (
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/report"
)

// pair is an event and a kind of fault that begins at the event.
type pair struct{ event, fault string }

// Aims counts how often a search has covered each pair of event and fault. The zero value is ready
// for use.
type Aims struct{ hits map[pair]int }

// Covered returns the number of pairs whose fault was injected at its event.
func (a *Aims) Covered() int { return len(a.hits) }

// choose returns the events at which the faults in c have begun least often, joined by "+", the
// rarest first. It returns at least half of the events, since most events never occur in a given
// run.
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
