package suitereport

import (
	"cmp"

	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/triage/night"
)

// splitSets divides the sets into those that every report lists, and the rest. Beyond the most
// frequent sets, a set is listed if it has a finding that no set before it has.
func (f *Failure) splitSets() (listed, rest []night.FindingSet) {
	const frequent = 6
	seen := map[string]bool{}
	for i, set := range f.tracked().Sets {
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

// setFacts describes the variants and the sets of findings.
func (f *Failure) setFacts() (all []render.Fact) {
	for _, v := range f.tracked().Variants {
		all = append(all, render.Fact{"variant", v.Headline + " (other errors; see " + v.Dir + ")"})
	}
	listed, rest := f.splitSets()
	for _, set := range listed {
		all = append(all, render.Fact{"findings",
			set.String() + "; see " + cmp.Or(set.Dir, f.runName(set.Run))})
	}
	if len(rest) > 0 {
		all = append(all, render.Fact{"findings",
			"index.html lists " + phrase.Count(len(rest), "more combination") + " of these"})
	}
	return all
}
