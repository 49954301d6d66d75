package suite

import (
	"cmp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/harness/report/internal/runreport"
	"github.com/raftcheck/raftcheck/internal/collect"
	"github.com/raftcheck/raftcheck/internal/failure"
)

// findingSet counts the runs of a failure that had the same findings. A rare set may be the only
// sign of a second bug.
type findingSet struct {
	// Findings have the names that they would have as failures.
	Findings []string `json:"findings"`
	Runs     int      `json:"runs"`
	// Run is one of the runs, Dir its directory, and Page the link to its report.
	Run  string `json:"run"`
	Dir  string `json:"dir,omitempty"`
	Page string `json:"page,omitempty"`
}

// FailureSet returns a key that is the same for runs with the same causes and symptoms, of which
// the same are known. It is empty for a run that is valid or unknown.
func (r *SuiteRun) FailureSet() string { return setKey(findingsOf(r.problems())) }

func setKey(findings []string) string {
	return strings.Join(slices.Sorted(slices.Values(findings)), "\n")
}

// findingsOf names the failures that the problems of a run are symptoms of.
func findingsOf(problems []failure.Problem) (names []string) {
	for _, p := range problems {
		switch {
		case p.Outcome == failure.Unknown:
		case p.Known != "":
			names = collect.AppendUnique(names, p.Failure()+" (known)")
		default:
			names = collect.AppendUnique(names, p.Failure())
		}
	}
	return names
}

// countSets sets f.sets, the most frequent set first. It leaves f.sets empty if the title of the
// failure says it all.
func (f *Failure) countSets() {
	index := map[string]int{}
	for _, o := range f.occurrences {
		findings := findingsOf(o.problems)
		key := setKey(findings)
		if _, ok := index[key]; !ok {
			index[key] = len(f.sets)
			f.sets = append(f.sets, findingSet{Findings: findings})
		}
		set := &f.sets[index[key]]
		if set.Runs++; set.Dir == "" {
			set.Run, set.Dir, set.Page = o.run.Name, o.run.Dir, runreport.PageOf(o.run.Link)
		}
	}
	if len(f.sets) == 1 && len(f.sets[0].Findings) <= 1 {
		f.sets = nil
	}
	slices.SortStableFunc(f.sets, func(a, b findingSet) int { return b.Runs - a.Runs })
}

// String returns the count and the findings.
func (s findingSet) String() string {
	return countOf(s.Runs, "run") + ": " + strings.Join(s.Findings, " + ")
}

// splitSets divides the sets into those that every report lists, and the rest. Beyond the most
// frequent sets, a set is listed if it has a finding that no set before it has.
func (f *Failure) splitSets() (listed, rest []findingSet) {
	const frequent = 6
	seen := map[string]bool{}
	for i, set := range f.sets {
		before := len(seen)
		for _, name := range set.Findings {
			seen[name] = true
		}
		if i < frequent || len(seen) > before {
			listed = append(listed, set)
		} else {
			rest = append(rest, set)
		}
	}
	return listed, rest
}

// setFacts describes the sets of findings.
func (f *Failure) setFacts() (all []render.Fact) {
	listed, rest := f.splitSets()
	for _, set := range listed {
		all = append(all, render.Fact{"findings", set.String() + "; see " + cmp.Or(set.Dir, set.Run)})
	}
	if len(rest) > 0 {
		all = append(all, render.Fact{"findings",
			"index.html lists " + countOf(len(rest), "more combination") + " of these"})
	}
	return all
}
