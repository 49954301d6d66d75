package suitereport

import (
	"cmp"

	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/triage/night"
)

// splitFindingSets divides the failure's finding sets, which are the combinations of findings that
// its runs had. The first result has the most frequent sets, and each further set that adds a new
// finding. Every report format shows these. The second result has the other sets, which only the
// HTML page shows.
func (f *listedFailure) splitFindingSets() (listed, rest []night.FindingSet) {
	const alwaysListedSets = 6
	seenFindings := map[string]bool{}
	for i, set := range f.Details().Sets {
		countBefore := len(seenFindings)
		for _, name := range set.Findings {
			seenFindings[name] = true
		}
		if i < alwaysListedSets || len(seenFindings) > countBefore {
			listed = append(listed, set)
		} else {
			rest = append(rest, set)
		}
	}
	return listed, rest
}

// findingSetFacts returns a line for each variant of the failure and for each listed finding set,
// with a run to look at.
func (f *listedFailure) findingSetFacts() (all []render.Fact) {
	for _, v := range f.Details().Variants {
		all = append(all, render.Fact{"also", v.Headline + " (other errors; see " + v.Dir + ")"})
	}
	listed, rest := f.splitFindingSets()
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
