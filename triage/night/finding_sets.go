package night

import (
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// FindingSet counts the runs of a failure that had the same findings. A rare set may be the only
// sign of a second bug.
type FindingSet struct {
	// Findings holds names of failures.
	Findings []string `json:"findings"`
	Runs     int      `json:"runs"`
	// replays counts those of the runs that repeated a saved plan.
	replays int
	// Names holds the display names of the findings.
	Names []string `json:"-"`
	// Run is one of the runs, Dir its directory, and Page the link to its report.
	Run  string `json:"run"`
	Dir  string `json:"dir,omitempty"`
	Page string `json:"page,omitempty"`
}

// FailureSet returns a key made of the run's failures, and whether each is known. It is empty for a
// run that is valid or unknown.
func (r *Run) FailureSet() string {
	return setKey(findingsOf(r.sortedProblems(), storedName))
}

func storedName(p *failure.Problem) string { return p.Failure().String() }

func setKey(findings []string) string {
	return strings.Join(slices.Sorted(slices.Values(findings)), "\n")
}

// findingsOf names the failures that the problems of a run are symptoms of.
func findingsOf(problems []failure.Problem, name func(*failure.Problem) string) (names []string) {
	for _, p := range problems {
		switch {
		case p.Outcome == failure.Unknown: // a missing verdict is not a finding
		case p.Known != "":
			names = collect.AppendUnique(names, name(&p)+" (known)")
		default:
			names = collect.AppendUnique(names, name(&p))
		}
	}
	return names
}

// countSets sets f.details.Sets, the most frequent set first. It leaves f.details.Sets empty if the
// sets add nothing to the title of the failure.
func (f *Failure) countSets() {
	index := map[string]int{}
	for _, o := range f.occurrences {
		findings := findingsOf(o.problems, storedName)
		key := setKey(findings)
		if _, ok := index[key]; !ok {
			index[key] = len(f.details.Sets)
			f.details.Sets = append(f.details.Sets, FindingSet{Findings: findings})
		}
		set := &f.details.Sets[index[key]]
		set.Runs++
		if !o.run.PlanOf.IsZero() {
			set.replays++
		}
		if set.Dir == "" {
			set.Names = findingsOf(o.problems,
				func(p *failure.Problem) string { return ExampleOf(p).Name })
			set.Run, set.Dir, set.Page = o.run.Name, o.run.Dir, failure.PageOf(o.run.Link)
		}
	}
	if len(f.details.Sets) == 1 && len(f.details.Sets[0].Findings) <= 1 {
		f.details.Sets = nil
	}
	slices.SortStableFunc(f.details.Sets, func(a, b FindingSet) int { return b.Runs - a.Runs })
}

// String returns the count and the findings.
func (s FindingSet) String() string {
	counts := Counts{Runs: failure.Tally{failure.Invalid: s.Runs - s.replays},
		Replays: failure.Tally{failure.Invalid: s.replays}}
	return strings.TrimPrefix(counts.String(), "0 runs and ") + ": " + strings.Join(s.Names, " + ")
}
