package night

import (
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/ledger"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

// Upgrade converts the results in a suite.json of version 1. It keeps what they already have.
func (s *Results) Upgrade() {
	for _, r := range s.runs() {
		r.upgrade()
	}
	for i := range s.Nights {
		for j := range s.Nights[i].Groups {
			s.Nights[i].Groups[j].upgrade()
		}
	}
	for i := range s.Plans {
		s.Plans[i].upgrade()
	}
}

// AddRecords gives the failures their records, if an earlier release has stored only the summaries
// of the nights. It adds one night after the other, as today's nights do.
func (s *Results) AddRecords() {
	if len(s.Nights) == 0 || s.Nights[0].Records != nil {
		return
	}
	for i := len(s.Nights) - 1; i >= 0; i-- {
		n := &s.Nights[i]
		n.Records = recordsAfter(s.Nights[i:], nil, func(f *Failure) (round ledger.Round) {
			for j := range n.Groups {
				readGroup(&round, f, &n.Groups[j])
			}
			return round
		})
		if i+1 < len(s.Nights) {
			s.Nights[i+1].Records = nil
		}
	}
}

// readGroup adds the runs of a summary to a round, as [Results.matrixRoundOf] would.
func readGroup(round *ledger.Round, f *Failure, g *NightGroup) {
	switch rate, inputs := f.rateIn(g), ledger.InputsOf(g.Builds); {
	case !f.groups[g.Group]:
	case g.isMatrix():
		round.AddRate(ledger.Plan, inputs, rate)
	default:
		round.Add(ledger.Entry{Result: failure.Shown, Runs: rate.Failed, Source: ledger.Uncounted,
			Inputs: inputs})
	}
}

// upgrade derives the fields that the first releases did not record.
func (r *Run) upgrade() {
	if r.Problems == nil {
		r.Problems = r.problemsInReasons()
	}
	if r.Inputs == nil {
		for i, kind := range []runfacts.Kind{runfacts.Build, runfacts.Upgrade} {
			if i < len(r.Builds) && r.Builds[i].Digest != "" {
				r.Inputs = append(r.Inputs,
					runfacts.Input{Kind: kind, Group: r.Group, Digest: r.Builds[i].Digest})
			}
		}
	}
	if !r.PlanOf.IsZero() && r.Observed == "" && r.Outcome == failure.Valid {
		r.Observed = failure.Passed
	}
}

// problemsInReasons returns the problems that [Run.Why] describes.
func (r *Run) problemsInReasons() (all []failure.Problem) {
	outcome := r.Outcome
	switch outcome {
	case failure.Valid, failure.NotRun:
		return nil
	case failure.Failed:
		return []failure.Problem{failure.HarnessProblem(strings.Join(r.Why, "\n"))}
	case failure.Known:
		outcome = failure.Invalid
	}
	for _, why := range r.Why {
		promise, text, _ := strings.Cut(why, ": ")
		all = append(all, failure.Problem{Property: promise, Outcome: outcome, Text: text,
			Known: strings.Join(r.Known, ", ")})
	}
	return all
}

// upgrade converts the problems that an earlier release wrote, which counted each class of findings
// separately, to named failures.
func (g *NightGroup) upgrade() {
	if slices.ContainsFunc(g.Problems, func(p NightProblem) bool { return !p.Failure.IsZero() }) {
		return
	}
	old := g.Problems
	slices.SortStableFunc(old, func(a, b NightProblem) int {
		return failure.CompareCauses(a.problem(), b.problem())
	})
	g.Problems = nil
	for _, p := range old {
		if p.Class != "" {
			p.Failure = p.problem().Failure()
		}
		i := slices.IndexFunc(g.Problems, func(o NightProblem) bool {
			return o.Failure == p.Failure && o.Outcome == p.Outcome
		})
		if i >= 0 {
			g.Problems[i].Runs = max(g.Problems[i].Runs, p.Runs)
			continue
		}
		if len(g.Problems) > 0 && g.Problems[0].Outcome == p.Outcome && !p.Failure.IsZero() {
			p.Under = map[cause.ID]int{g.Problems[0].Failure: min(p.Runs, g.Problems[0].Runs)}
		}
		g.Problems = append(g.Problems, p)
	}
}

func (n *NightProblem) problem() *failure.Problem {
	return &failure.Problem{Checker: n.Checker, Property: n.Property, Class: n.Class,
		Outcome: n.Outcome}
}

// rateLine matches the failure rate in a regression file.
var rateLine = regexp.MustCompile(`(?m)^failure_rate: (.*)$`)

// upgrade sets the rate of a plan that release c25ebf3 saved, which stored the rate only in Text.
func (p *SavedPlan) upgrade() {
	if m := rateLine.FindStringSubmatch(p.Text); m != nil && p.Rate == (confidence.Rate{}) {
		p.Rate, _ = confidence.ParseRate(m[1]) // without a rate, Needed stays as it is
	}
}
