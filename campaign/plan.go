package campaign

import (
	"cmp"
	"path/filepath"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/sut/rights"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// Plan is the fault schedule and the settings of a saved run, ready to be run again.
type Plan struct {
	Config   config.Config
	Saved    config.Config // the settings of the saved run, before the options were applied
	Schedule nemesis.Schedule
	// Story lists the store's own requests and the faults that led to the failure. It is empty if such
	// a list cannot show the failure; see [Plan.findStory].
	Story   nemesis.Schedule
	System  sut.System
	History *history.History // of the saved run
	Options Options          // with which the plan was opened
	Followed
	// OtherBuild reports that the plan does not run on the build of the saved run, see
	// [Plan.FindBuild].
	OtherBuild bool
	// OnlyHistory reports that everything comes from the history file of the run.
	OnlyHistory bool
	// Trusted reports that the plan comes from a regression file or from the user's own run, and so
	// may start programs; see [Plan.Announce].
	Trusted bool

	provenance
}

// ReadRun loads the history and the evidence of res, a run that this command has made, into p.
// target is the failure that the run showed.
func (p *Plan) ReadRun(res run.Result, target failure.Target) (err error) {
	p.Followed = Followed{Evidence: res.Evidence(), Target: target}
	p.History, err = history.ReadFile(filepath.Join(res.Dir, store.HistoryFile))
	return err
}

// ToRun returns what a replay runs: the story if it [Plan.ReplaysStory], or else the schedule.
func (p *Plan) ToRun() run.Plan {
	if p.ReplaysStory() {
		return run.StoryPlan(p.Config, p.Story)
	}
	return run.Plan{Config: p.Config, Schedule: &p.Schedule}
}

// Rights returns what raftcheck may do with the cluster on which the plan runs.
func (p *Plan) Rights() rights.Set { return rights.On(p.Config.Runtime) }

func (p *Plan) savedRights() rights.Set { return rights.In(&p.History.Header) }

// KnowsBuilds reports whether the builds of both the saved run and the plan's runs are known.
func (p *Plan) KnowsBuilds() bool { return p.Rights().KnowsBuild && p.savedRights().KnowsBuild }

// KindsOf returns the kinds of fault that the steps inject, sorted.
func KindsOf(steps []nemesis.Step) (kinds []string) {
	for _, step := range steps {
		if step.IsFault() {
			kinds = append(kinds, step.Fault)
		}
	}
	return collect.Distinct(kinds)
}

// End returns the latest time at which any of the steps ends, or stops waiting for its trigger
// event.
func End(steps []nemesis.Step) time.Duration { return nemesis.Rounds{Repeat: 1}.End(steps) }

// ElectionTimeout returns the election timeout of a system, which is the unit of the times in
// generated plans. A system does not say how much its quick options shorten it; they are taken to
// halve it.
func ElectionTimeout(system sut.System, hasQuickOptions bool) time.Duration {
	timeout := cmp.Or(capability.Of(system).ElectionTimeout, time.Second)
	if hasQuickOptions {
		return timeout / 2
	}
	return timeout
}

// AfterFaults is how long clients continue after the last fault.
const AfterFaults = 2 * time.Second

// Cut ends the plan shortly after until, the time by which the failure had shown, or 0 if that is
// unknown. Later faults did not contribute to it. Cut returns until, or 0 if the plan is unchanged.
func (p *Plan) Cut(until time.Duration) time.Duration {
	if until == 0 || p.ReplaysStory() || until+AfterFaults >= p.Config.TimeLimit {
		return 0
	}
	steps := slices.DeleteFunc(slices.Clone(p.Schedule.Steps), func(s nemesis.Step) bool {
		return s.IsFault() && s.At >= until
	})
	// A run without faults has no final heal. The failure may need that heal, which restarts the nodes
	// that another bug has crashed.
	if !slices.ContainsFunc(steps, nemesis.Step.IsFault) && p.healedBefore(until) {
		return 0
	}
	p.Config.TimeLimit = until + AfterFaults
	p.Schedule.Steps = steps
	p.Target.RestrictFaults(KindsOf(p.Schedule.Steps))
	return until
}

// healedBefore reports whether the final heal of the saved run began before a time.
func (p *Plan) healedBefore(at time.Duration) bool {
	for op := range p.History.Ops.Others() {
		if op.Process == history.Nemesis && op.F == "heal" && op.Time < at {
			return true
		}
	}
	return false
}

// maxPlanErrors is the number of successive runs of a plan that may fail because of raftcheck
// itself.
const maxPlanErrors = 3

// Campaign returns a campaign for runs of the plan that ends at until; the zero time is no limit.
func (p *Plan) Campaign(until time.Time) Campaign {
	return p.Options.Campaign(p.Config.Nodes, until)
}

// Campaign is [Plan.Campaign] for any plan with that many nodes.
func (o Options) Campaign(nodes int, until time.Time) Campaign {
	return Campaign{AtOnce: cmp.Or(o.Jobs, MaxClusters(nodes)), Until: until, MaxErrors: maxPlanErrors}
}
