package ledger

import (
	"slices"

	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// Series observes the runs of one plan, and learns from them which faults the failure needs.
type Series struct {
	// Target is narrowed by each run that shows the failure.
	Target failure.Target
	// OtherBuild reports that the runs test a fix. Their other failures may be new, and hide Target.
	OtherBuild bool

	runs  []failure.Run
	round Round
	// changed counts the runs that have a [failure.Target.WhyChanged], and no failure that may explain
	// it. canAccept says that the user can accept the latest change.
	changed   int
	canAccept bool
}

// Add adds a run, and returns what it says about the failure. If it teaches something about the
// failure, the earlier runs are observed again, so that all count by the same rule.
func (s *Series) Add(r failure.Run) Entry {
	others := len(s.Target.Others)
	if !r.Cut {
		if !s.OtherBuild {
			s.Target.AddOthers(r)
		}
		s.Target.Narrow(r)
	}
	if s.round = slices.Clone(s.round); s.Target.ShowsIn(r) || len(s.Target.Others) > others {
		s.round, s.changed = nil, 0
		for _, earlier := range s.runs {
			s.observe(earlier)
		}
	}
	s.runs = append(slices.Clip(s.runs), r)
	return s.observe(r)
}

func (s *Series) observe(r failure.Run) Entry {
	e := Entry{Runs: 1}
	if e.Result, e.Why = s.Target.Observe(r); r.Cut && e.Result == failure.Shown {
		e.Source = Uncounted
	}
	if e.Why != "" && e.Why == s.Target.WhyChanged(r) {
		s.canAccept = s.Target.WhyNotCompared(r) == ""
		if r.Outcome == failure.Valid || r.Outcome == failure.Unknown {
			s.changed++
		}
	}
	s.round.Add(e)
	return e
}

// AddAll adds the runs of another series of the same plan.
func (s *Series) AddAll(other Series) {
	for _, r := range other.runs {
		s.Add(r)
	}
}

// Len returns the number of runs, including those that do not count.
func (s *Series) Len() int { return len(s.runs) }

// Round returns what the runs have shown.
func (s *Series) Round() Round { return s.round }

// Rate returns how often the plan has shown the failure.
func (s *Series) Rate() confidence.Rate { return s.round.Rate(Plan) }

// HasChanged reports whether the store's own requests have changed in too many runs for chance.
func (s *Series) HasChanged() bool { return s.changed >= 3 && s.Rate().Runs == 0 }

// CanAccept reports whether the user can accept the latest change of the store's own requests.
func (s *Series) CanAccept() bool { return s.canAccept }
