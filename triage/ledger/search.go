package ledger

import (
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/internal/stats"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// SearchSetup identifies how a search chooses and checks its runs. The zero value is unknown.
type SearchSetup struct {
	// Digest does not depend on the build or the seed. Budget limits the length of a run.
	Digest string        `json:"digest"`
	Budget time.Duration `json:"budget_ns"`
}

// Without returns the setup of the runs that avoided some writes and faults. They are evidence only
// for runs that avoided the same.
func (s SearchSetup) Without(avoided []string) SearchSetup {
	if s.Digest != "" && len(avoided) > 0 {
		s.Digest += " without " + strings.Join(avoided, ", ")
	}
	return s
}

// Covers reports whether a search can show what an earlier search has shown.
func (s SearchSetup) Covers(earlier SearchSetup) bool {
	return s.Digest != "" && s.Digest == earlier.Digest && s.Budget >= earlier.Budget
}

// SearchEvidence compares the search of the round in which a failure last showed with the same
// search in later rounds. Older rounds are ignored, since a partial fix may have made the failure
// rarer. The zero value is no evidence.
type SearchEvidence struct {
	Setup SearchSetup `json:"setup"`
	// Rate counts the runs of builds with the bug. In Effects of its failed runs, the failure followed
	// from another. Undecided counts the further runs of these builds, which had no verdict.
	Rate      confidence.Rate `json:"rate"`
	Effects   int             `json:"effects,omitempty"`
	Undecided int             `json:"undecided,omitempty"`
	// Others names the problems of the runs that did not show the failure.
	Others []cause.ID `json:"others,omitempty"`
	// Passed counts the valid runs of other builds. Suspect counts their runs with a problem that is
	// not in Others, which may hide the failure or be the same bug in another form.
	Passed  int `json:"passed"`
	Suspect int `json:"suspect"`
	// Expected is the number of passes that the next round should add after a fix.
	Expected int `json:"expected"`
}

// measureSearch returns the evidence of a round that has shown the failure.
func measureSearch(round Round) (s SearchEvidence) {
	for _, e := range round {
		if e.Source == Search && e.Result == failure.Shown && e.Setup.Budget > s.Setup.Budget {
			s.Setup = e.Setup
		}
	}
	for _, e := range s.runsIn(round) {
		s.addToRate(e)
		s.Others = collect.AppendUnique(s.Others, e.Others...)
		if e.IsEffect {
			s.Effects += e.Runs
		} else if e.Result == failure.Shown || e.isValid() {
			s.Expected += e.Runs
		}
	}
	return s
}

// with returns the evidence after a round that did not show the failure.
func (s SearchEvidence) with(round Round, failedOn Inputs) SearchEvidence {
	isNew := func(name cause.ID) bool { return !slices.Contains(s.Others, name) }
	if len(round) > 0 { // a shard may have no run of the system
		s.Expected = 0
	}
	for _, e := range s.runsIn(round) {
		switch {
		case failedOn.IncludeBuild(e.Inputs):
			s.addToRate(e)
		case e.isValid():
			s.Passed += e.Runs
			s.Expected += e.Runs
		case slices.ContainsFunc(e.Others, isNew):
			s.Suspect += e.Runs
		}
	}
	return s
}

// runsIn returns the entries of the searches that are like s.Setup.
func (s SearchEvidence) runsIn(round Round) Round {
	return slices.DeleteFunc(slices.Clone(round),
		func(e Entry) bool { return e.Source != Search || !e.Setup.Covers(s.Setup) })
}

func (s *SearchEvidence) addToRate(e Entry) {
	if s.Rate = with(s.Rate, e.Result, e.Runs); e.Result == failure.Inconclusive {
		s.Undecided += e.Runs
	}
}

func (e Entry) isValid() bool { return e.Result == failure.Passed && len(e.Others) == 0 }

// chance returns the probability that a build with the bug does this well in the search, even if
// every suspect run had the failure. An effect does not count as failed, since fixing only its
// cause would cure it. One more failed run is left out, since only a failure that has been seen is
// tracked at all. A pass counts half, since a search prefers what it has tried least, and so may
// favor a bug on one night and not on the next.
//
// A result that is not significant by itself is no evidence, and gives 1. It usually belongs to a
// very rare bug, for which the rate of the plan is an overestimate already.
func (s SearchEvidence) chance() float64 {
	const significant = 0.05
	failed := s.Rate.Failed - s.Effects - 1
	if failed < 1 {
		return 1
	}
	chance := stats.Fisher(s.Suspect, s.Suspect+s.Passed/2, failed, s.Rate.Runs+s.Undecided-1)
	if chance >= significant {
		return 1
	}
	return chance
}

// Counts reports whether the search is evidence of a fix.
func (s SearchEvidence) Counts() bool { return s.chance() < 1 }
