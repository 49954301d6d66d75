package explore

import (
	"fmt"
	"maps"
	"slices"

	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/report/runreport"
)

// maxIneffectiveRuns is the number of runs without an effect from which a kind of fault is
// suspected never to work.
const maxIneffectiveRuns = 3

// Effects records which kinds of fault take effect in a search. A single run does not need all of
// its faults, so only the search can tell that a kind never works. The zero value is ready to use.
type Effects struct {
	tookEffect map[string]bool // by the name of the fault
	// failures has, for each kind that was never seen to take effect, a reason from each run.
	failures map[string][]string
}

// add records the faults of a run.
func (e *Effects) add(faults []runreport.Fault) {
	if e.tookEffect == nil {
		e.tookEffect, e.failures = map[string]bool{}, map[string][]string{}
	}
	reasons := map[string]string{}
	for _, f := range faults {
		e.tookEffect[f.Name] = e.tookEffect[f.Name] || f.Outcome == runreport.Installed
		reasons[f.Name] = f.Reason
	}
	for name, why := range reasons {
		e.failures[name] = append(e.failures[name], why)
		if e.tookEffect[name] {
			delete(e.failures, name)
		}
	}
}

// suspectedIneffective lists the kinds of fault that have had no effect too often for chance. Later
// runs require them to take effect, see [run.FaultPolicy].
func (e *Effects) suspectedIneffective() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(e.failures)),
		func(name string) bool { return len(e.failures[name]) < maxIneffectiveRuns })
}

// Missing returns a sentence for each kind that was tried and never took effect.
func (e *Effects) Missing() (all []string) {
	for _, name := range slices.Sorted(maps.Keys(e.failures)) {
		why := e.failures[name]
		all = append(all, fmt.Sprintf("%s was tried in %s, and never took effect: %.400s", name,
			phrase.Count(len(why), "run"), render.Printable(why[len(why)-1])))
	}
	return all
}
