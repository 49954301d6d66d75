package campaign

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/nemesis"
)

// Plan is the plan of a saved run, with what is needed to run the plan again.
type Plan struct {
	Config   config.Config
	Schedule nemesis.Schedule
	System   sut.System
	History  *history.History // of the saved run
	Options  Options          // with which the plan was opened
	// Results are the results of the checkers for the saved run, and Broken has the names of those
	// whose promises it broke. Until is the time by which its clients had observed the first
	// violation; zero if they observed no violation.
	Results []check.Result
	Broken  []string
	Until   time.Duration
	// OtherBuild reports that the plan does not run on the build of the saved run, see
	// [Plan.FindBuild].
	OtherBuild bool
	// OnlyHistory reports that everything comes from the history file of the run.
	OnlyHistory bool
	// Trusted reports that the user has named the saved file as something that starts programs, such
	// as a bundle; see [Plan.Announce].
	Trusted bool

	copied []string // the builds in the settings that [Plan.FindBuild] has replaced by copies
}

// broken returns the values of [Plan.Broken] and [Plan.Until] for a verdict.
func broken(v check.Verdict) (checkers []string, until time.Duration) {
	for _, row := range v.Results {
		if row.Validity != check.Invalid {
			continue
		}
		checkers = append(checkers, row.Checker)
		for _, found := range row.Findings {
			// A finding without operations describes a period without operations, or has no time at all.
			if len(found.Ops) > 0 && found.Time > 0 && (until == 0 || found.Time < until) {
				until = found.Time
			}
		}
	}
	return checkers, until
}

// FailsAgain reports whether a run broke any promise that the saved run broke. The same bug may
// break different promises in different runs.
func (p *Plan) FailsAgain(res run.Result) bool {
	if res.Report == nil {
		return false
	}
	return slices.ContainsFunc(res.Report.Properties, func(row check.Result) bool {
		return row.Validity == check.Invalid && slices.Contains(p.Broken, row.Checker)
	})
}

// End returns the time at which the last of the steps ends, even if it waits long for its event.
func End(steps []nemesis.Step) (end time.Duration) {
	for _, step := range steps {
		end = max(end, step.At+max(step.For, step.Within))
	}
	return end
}

// Repeated returns a plan that has the steps n times, each time a period later.
func Repeated(steps []nemesis.Step, n int, period time.Duration) (plan nemesis.Schedule) {
	for round := range n {
		for _, step := range steps {
			step.At += time.Duration(round) * period
			if round < n-1 { // the step would wait until all others are over
				step.Params = maps.Clone(step.Params)
				delete(step.Params, "when")
			}
			plan.Steps = append(plan.Steps, step)
		}
	}
	return plan.Number()
}

// AfterFaults is how long clients continue after the last fault.
const AfterFaults = 2 * time.Second

// Cut ends the plan shortly after until: later faults did not contribute to the failure. It returns
// until, or zero if the plan did not change.
func (p *Plan) Cut(until time.Duration) time.Duration {
	if until == 0 || until+AfterFaults >= p.Config.TimeLimit {
		return 0
	}
	p.Config.TimeLimit = until + AfterFaults
	p.Schedule.Steps = slices.DeleteFunc(slices.Clone(p.Schedule.Steps), func(s nemesis.Step) bool {
		return s.At >= until
	})
	return until
}

// patience is the number of successive runs of a plan that may fail because of raftcheck itself.
const patience = 3

// Campaign returns a campaign for runs of the plan that ends at until; the zero time is no limit.
func (p *Plan) Campaign(until time.Time) Campaign {
	return p.Options.Campaign(p.Config.Nodes, until)
}

// Campaign is [Plan.Campaign] for any plan with that many nodes.
func (o Options) Campaign(nodes int, until time.Time) Campaign {
	return Campaign{AtOnce: cmp.Or(o.Jobs, Carried(nodes)), Until: until, Patience: patience}
}
