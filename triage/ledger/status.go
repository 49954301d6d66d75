package ledger

import (
	"cmp"
	"fmt"

	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// ThreeNights is roughly how many replays of saved plans fit into three one-hour nights.
const ThreeNights = 250

// Status says how far the proof of a fix has come with a round.
type Status struct {
	// IsShown reports that a run of the round has shown the failure.
	IsShown bool
	// Replays is the rate of the plan in the round. Of its passes, NewPasses count towards a fix. The
	// others are from builds that have shown the failure.
	Replays   confidence.Rate
	NewPasses int
	// Inconclusive counts the other runs of the plan. Why is the reason of the last one, or why the
	// plan cannot run.
	Inconclusive int
	Why          string
	// Passes of all rounds count towards a fix, which takes Needed of them. Needed is 0 if no number
	// is enough.
	Passes, Needed int
	// Search includes the round. It lowers Needed if it is evidence of a fix.
	Search SearchEvidence
}

// Status returns the status after a round on a branch, which is "" if it is not known.
func (r Record) Status(round Round, branch string) Status {
	s := Status{IsShown: round.IsShown(), Replays: round.Rate(Plan), Needed: r.Needed}
	for _, e := range round {
		switch {
		case e.Source != Plan:
		case e.Result == failure.Inconclusive:
			s.Inconclusive, s.Why = s.Inconclusive+e.Runs, cmp.Or(e.Why, s.Why)
		case e.Result == failure.Passed && !r.FailedOn.IncludeBuild(e.Inputs):
			s.NewPasses += e.Runs
		}
	}
	if s.Replays.Failed == 0 {
		s.Passes = r.passedOn(branch) + s.NewPasses
	}
	if !s.IsShown && !r.IsOpenElsewhere(branch) {
		s.Search = r.Search.with(round, r.FailedOn)
	}
	// Only replays show that the necessary faults still take effect, and that the fix covers the case
	// of the plan. So some are always needed, one of them in this round.
	const minReplays = 10
	if s.Search.Counts() && r.Rate.Failed > 0 {
		s.Needed = min(r.Needed, max(r.passesNeeded(s.Search.chance()), minReplays, r.passedOn(branch)+1))
	}
	return s
}

// IsFixed reports whether the runs prove a fix.
func (s Status) IsFixed() bool { return !s.IsShown && s.Needed > 0 && s.PassesLeft() <= 0 }

// PassesLeft returns how many more passes a fix needs.
func (s Status) PassesLeft() int { return s.Needed - s.Passes }

// VoidPasses returns the passes of the round that prove nothing, since their build has the bug.
func (s Status) VoidPasses() int { return s.Replays.Runs - s.Replays.Failed - s.NewPasses }

// IsFutile reports whether too few runs of the plan are evidence for more to be worth making.
func (s Status) IsFutile() bool { return confidence.IsFutile(s.Inconclusive, s.Replays.Runs) }

// RunsWanted returns how many more runs of the plan the round takes if all of them pass. A build
// with the bug gets no more runs than a fix would.
func (s Status) RunsWanted() int {
	if s.IsShown || s.IsFutile() {
		return 0
	}
	return max(s.PassesLeft()-s.VoidPasses(), 0)
}

// RoundsLeft returns how many more rounds like this one the proof takes, or 0 if this one has added
// no pass to it.
func (s Status) RoundsLeft() int {
	if s.NewPasses == 0 {
		return 0
	}
	return (s.PassesLeft() + s.NewPasses - 1) / s.NewPasses
}

// Shortfall says why an undecided proof has too few passes.
func (s Status) Shortfall() string {
	text := fmt.Sprintf("%d of %s passed", s.Passes, phrase.Count(s.Needed, "required run"))
	if s.Inconclusive > 0 {
		text += fmt.Sprintf("; %s could not have shown the failure: %s",
			phrase.Count(s.Inconclusive, "run"), s.Why)
	}
	return text
}
