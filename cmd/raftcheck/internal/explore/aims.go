package explore

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/report"
)

// pair is a kind of fault that begins at an event.
type pair struct{ event, fault string }

// Aims counts the pairs of event and fault that a search has covered. The zero value has none.
type Aims struct {
	tried, hit map[pair]int
}

// Covered returns the number of pairs whose fault was injected at its event.
func (a *Aims) Covered() int { return len(a.hit) }

// choose returns the event with which the faults of a run are covered least. A try counts too,
// since some events never come in some runs, and would otherwise be chosen for ever.
func (a *Aims) choose(c config.Config, events []string) string {
	pairs := func(event string) (all []pair) {
		for _, spec := range c.Faults {
			name, _, _ := strings.Cut(spec, ":")
			all = append(all, pair{event, name})
		}
		return all
	}
	coverage := func(event string) (n int) {
		for _, p := range pairs(event) {
			n += a.tried[p] + a.hit[p]
		}
		return n
	}
	events = slices.Clone(events)
	rand.New(rand.NewPCG(c.Seed, 0)).Shuffle(len(events), func(i, j int) { // decides ties
		events[i], events[j] = events[j], events[i]
	})
	least := slices.MinFunc(events, func(x, y string) int {
		return cmp.Compare(coverage(x), coverage(y))
	})
	for _, p := range pairs(least) {
		count(&a.tried, p)
	}
	return least
}

// add counts the faults of a run that began at an event.
func (a *Aims) add(faults []report.Fault) {
	for _, f := range faults {
		if f.Event != "" {
			count(&a.hit, pair{f.Event, f.Name})
		}
	}
}

func count(counts *map[pair]int, p pair) {
	if *counts == nil {
		*counts = map[pair]int{}
	}
	(*counts)[p]++
}
