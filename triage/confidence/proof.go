package confidence

import (
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// Proof counts the runs of one plan until they decide whether a build has a failure: a run shows
// it, or enough runs have passed.
type Proof struct {
	Target failure.Target
	// Needed is the number of passes that decide the proof, see [Rate.PassesNeeded].
	Needed int
	// Rate counts the runs that showed the failure or passed.
	Rate Rate
	// Inconclusive counts the other runs, and Why is the reason of the last such run.
	Inconclusive int
	Why          string
	// Changed counts those among them that have a [failure.Target.WhyChanged], and no failure that may
	// explain it. CanAccept says that the user can accept the latest change.
	Changed   int
	CanAccept bool
}

// Add counts a run, and returns what it says about the failure.
func (p *Proof) Add(r failure.Run) failure.Observation {
	o, why := p.Target.Observe(r)
	p.Rate.Add(o)
	if o == failure.Inconclusive {
		p.Inconclusive, p.Why = p.Inconclusive+1, why
	}
	if why != "" && why == p.Target.WhyChanged(r) {
		p.CanAccept = p.Target.WhyNotCompared(r) == ""
		if r.Outcome == failure.Valid || r.Outcome == failure.Unknown {
			p.Changed++
		}
	}
	return o
}

// Passes returns the number of runs that passed.
func (p *Proof) Passes() int { return p.Rate.Runs - p.Rate.Failed }

// IsShown reports whether a run has shown the failure.
func (p *Proof) IsShown() bool { return p.Rate.Failed > 0 }

// IsRuledOut reports whether enough runs have passed, and none has shown the failure.
func (p *Proof) IsRuledOut() bool { return !p.IsShown() && p.Passes() >= p.Needed }

// IsFutile reports whether the proof has been given up, since too few of its runs are evidence.
func (p *Proof) IsFutile() bool { return p.HasChanged() || IsFutile(p.Inconclusive, p.Rate.Runs) }

// HasChanged reports whether the store's own requests have changed in too many runs for chance.
func (p *Proof) HasChanged() bool { return p.Changed >= 3 && p.Rate.Runs == 0 }

// RunsWanted returns how many more runs the proof takes if all of them pass.
func (p *Proof) RunsWanted() int {
	if p.IsShown() || p.IsFutile() {
		return 0
	}
	return max(p.Needed-p.Passes(), 0)
}

// Shortfall says why an undecided proof has too few passes.
func (p *Proof) Shortfall() string {
	text := fmt.Sprintf("%d of %s passed", p.Passes(), phrase.Count(p.Needed, "required run"))
	if p.Inconclusive > 0 {
		text += fmt.Sprintf("; %s could not have shown the failure: %s",
			phrase.Count(p.Inconclusive, "run"), p.Why)
	}
	return text
}

// IsFutile reports whether to stop repeating a plan because too many of its runs were inconclusive.
// The limit is eight such runs, plus four for each conclusive run, so that a plan whose faults
// seldom take effect is not abandoned while it still makes progress.
func IsFutile(inconclusive, conclusive int) bool { return inconclusive >= 8+4*conclusive }

// Sample measures how often a plan shows a failure, and learns which faults the failure needs.
type Sample struct {
	// Target is narrowed by each run that shows the failure.
	Target failure.Target
	// OtherBuild reports that the runs test a fix. Their other failures may be new, and hide Target.
	OtherBuild bool
	runs       []failure.Run
}

// Add adds a run. A run that the budget ended early is ignored: it can fail but never pass, so it
// would bias the rate.
func (s *Sample) Add(r failure.Run) {
	if r.Cut {
		return
	}
	if !s.OtherBuild {
		s.Target.AddOthers(r)
	}
	s.Target.Narrow(r)
	s.runs = append(slices.Clip(s.runs), r)
}

// AddAll adds the runs of another sample of the same plan.
func (s *Sample) AddAll(other Sample) {
	for _, r := range other.runs {
		s.Add(r)
	}
}

// Rate returns the rate of the failure. It evaluates all runs again with the narrowed Target, so
// that they are counted by the same rule as future runs.
func (s *Sample) Rate() (rate Rate) {
	for _, r := range s.runs {
		o, _ := s.Target.Observe(r)
		rate.Add(o)
	}
	return rate
}
