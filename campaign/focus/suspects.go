package focus

import (
	"cmp"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
)

// Suspects holds what a failed run says about the cause of its failure.
type Suspects struct {
	run *campaign.Plan
	// steps and background are the faults that began before the failure, as they really ran.
	steps, background []nemesis.Step
	// sighting is the first evidence of the failure, with times of the plan. If its time is unknown,
	// it is at the end of the run.
	sighting cause.Sighting
	election time.Duration // the election timeout of the run's nodes
}

// SuspectsOf examines a run that showed run.Target.
func SuspectsOf(run *campaign.Plan) *Suspects {
	h := run.History
	s := &Suspects{run: run, election: electionTimeout(run)}
	var isSeen bool
	if s.sighting, isSeen = run.Target.FirstSighting(run.Evidence); !isSeen {
		s.sighting.From, s.sighting.To = h.Ops.End(), h.Ops.End()
	}
	s.sighting.From -= campaign.WorkBegan(h)
	s.sighting.To -= campaign.WorkBegan(h)
	lastNeeded := s.sighting.To
	if s.isOutage() { // it has delayed the heals
		lastNeeded = s.sighting.From
	}
	steps := before(campaign.Recorded(h, run.Schedule).Repeat(h).Steps, s.sighting.To)
	for i, step := range steps {
		step.For = min(step.For, max(lastNeeded-step.At, 0)+2*s.election)
		steps[i] = repeatable(step, run.Config.Nodes)
	}
	s.background, s.steps = splitBackground(steps)
	return s
}

// electionTimeout returns the election timeout of a run's nodes.
func electionTimeout(run *campaign.Plan) time.Duration {
	system := capability.Of(run.System)
	isQuick := len(system.QuickOptions) > 0
	for name, value := range system.QuickOptions {
		isQuick = isQuick && run.Config.SystemOptions[name] == value
	}
	return campaign.ElectionTimeout(run.System, isQuick)
}

// isOutage reports whether the failure is a lack of service, which takes time to show.
func (s *Suspects) isOutage() bool {
	return s.sighting.Checker != check.NodeHealth{}.Name() &&
		check.KindOf(s.sighting.Checker) == check.Liveness
}

// recentSteps is the number of steps before a failure that are its likeliest causes.
const recentSteps = 3

// RecentFaults returns the kinds of fault that were active shortly before the failure.
func (s *Suspects) RecentFaults() []string {
	return campaign.KindsOf(lastSteps(s.steps, recentSteps))
}

// RepeatTime returns a good time for [Repeat]: long enough for many elections, and to be worth
// the boot.
func (s *Suspects) RepeatTime() time.Duration {
	return max(10*time.Second, 8*s.election, 2*campaign.WorkBegan(s.run.History))
}

// Candidates returns plans that repeat parts of the run for some time, the most promising first.
// Each part comes in two forms. The dense form has short faults and a concentrated load, for races.
// The other form keeps the durations and the load, for bugs that need a node to fall behind or a
// timeout to expire. A cluster that was already running gets only that form.
func (s *Suspects) Candidates(repeatFor time.Duration) (all []run.Plan) {
	recorded := s.run.Config
	recorded.Paced = false
	if len(recorded.CrashPoints) == 0 {
		recorded.CrashStates = "" // they take time, and none has failed
	}
	dense := recorded
	dense.Load = s.concentratedLoad()
	add := func(cfg config.Config, round []nemesis.Step, pause time.Duration) {
		p := Repeat(cfg, slices.Concat(s.background, round), repeatFor, pause)
		isSimilar := func(o run.Plan) bool { return Resembles(p, o) }
		if len(p.Steps()) > 0 && !slices.ContainsFunc(all, isSimilar) {
			all = append(all, p)
		}
	}
	for _, round := range s.parts() {
		inScenario := func(step nemesis.Step) bool { return step.Policy().KeepsOrder }
		if s.isOutage() || slices.ContainsFunc(round, inScenario) {
			round = asScenario(round)
		}
		if s.run.Rights().SoleUser {
			add(dense, shortened(round, s.election/2, true), s.election/2)
		}
		add(recorded, shortened(round, s.election, false), s.election)
	}
	return all
}

// concentratedLoad returns the run's load without the padding of values, which makes runs slow. If
// wrong responses show the failure, most operations go to as few keys as the proof has, of the same
// kind.
func (s *Suspects) concentratedLoad() config.Load {
	load, keys := s.run.Config.Load, s.sighting.Keys
	load.ValueBytes = 0
	if len(keys) == 0 || keys[0] == "" || check.KindOf(s.sighting.Checker) != check.Safety {
		return load
	}
	load.Keys, load.Lull = min(len(keys), cmp.Or(load.Keys, len(keys))), 0
	if s.run.Config.Workload == "mixed" {
		load.Focus = keys[0][:1]
	}
	return load
}

// parts returns the groups of steps that may have caused the failure, the likeliest first.
func (s *Suspects) parts() [][]nemesis.Step {
	if len(s.steps) == 0 {
		return [][]nemesis.Step{nil, s.leaderFault()}
	}
	last, recent := s.steps[len(s.steps)-1], lastSteps(s.steps, recentSteps)
	all := [][]nemesis.Step{s.unitOf(last), lastSteps(s.steps, 2), recent,
		// A write may be lost long before a read shows it.
		lastSteps(before(s.steps, s.sighting.From+s.election), 2),
		s.leaderFault(),
	}
	for _, step := range slices.Backward(recent) {
		all = append(all, independent(step))
	}
	h := s.run.History
	if tied, ok := tieToElections(lastSteps(s.steps, 2), elections(h, campaign.WorkBegan(h))); ok {
		all = append(all, tied)
	}
	// The last fault, often a restart, may only have revealed the damage of any earlier fault.
	all = append(all, s.steps)
	for _, step := range slices.Backward(s.steps) {
		unit := s.unitOf(step)
		if unit[len(unit)-1].ID != last.ID {
			all = append(all, append(unit, independent(last)...))
		}
	}
	return all
}

// leaderFault returns the last step of the plan that hits the leader, if any, even if it came after
// the failure. Many bugs need only an election, and in a search that step causes one.
func (s *Suspects) leaderFault() []nemesis.Step {
	for _, step := range slices.Backward(s.run.Schedule.FaultSteps()) {
		if step.Target == nemesis.Leader && !step.IsBackground() {
			step.For = s.election
			return independent(repeatable(step, s.run.Config.Nodes))
		}
	}
	return nil
}

// unitOf returns a step with the steps that it may depend on: the other steps of its scenario, or
// else the faults that were active when it began.
func (s *Suspects) unitOf(step nemesis.Step) []nemesis.Step {
	if !step.Policy().NeedsScenario {
		return independent(lastSteps(before(s.steps, step.At+1), 1)...)
	}
	return slices.DeleteFunc(slices.Clone(s.steps),
		func(o nemesis.Step) bool { return o.Scenario != step.Scenario })
}

// before returns the steps that began before a time.
func before(steps []nemesis.Step, t time.Duration) []nemesis.Step {
	return slices.DeleteFunc(slices.Clone(steps), func(s nemesis.Step) bool { return s.At >= t })
}

// lastSteps returns the last n steps, and the earlier steps that were still active when those
// began. steps must be in order of time.
func lastSteps(steps []nemesis.Step, n int) []nemesis.Step {
	from := firstStart(steps[max(len(steps)-n, 0):])
	return slices.DeleteFunc(slices.Clone(steps), func(s nemesis.Step) bool {
		return s.At+s.For <= from && s.At < from
	})
}
