// Package focus builds focused plans, which repeat a few faults many times with varied timing. An
// ordinary plan gives a narrow race one chance per run, and spends the rest of its time on the boot
// and on unrelated faults. A focused plan gives the race dozens of chances.
//
// Commands that reproduce a failure repeat the faults that preceded it, see [Suspects].
package focus

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// maxRounds bounds how often a plan repeats its steps.
const maxRounds = 50

// Repeat returns a plan whose rounds fill the time repeatFor, with a pause between them. If either
// is 0, there is a single round. steps are the faults of one round, and the background faults.
//
// The run ends soon after the last round. The first comes at its beginning, unless the clients must
// write a volume of data first: a cluster under faults would accept too little of it.
func Repeat(cfg config.Config, steps []nemesis.Step, repeatFor, pause time.Duration) run.Plan {
	start := firstStart(steps)
	if hasVolume := cfg.Load.Volume > 0 && cfg.Load.ValueBytes > 0; !hasVolume {
		start = min(start, cfg.Quiet)
	}
	rounds := nemesis.Rounds{Repeat: 1}
	if background, round := splitBackground(steps); pause > 0 && len(round) > 0 {
		rounds = roundsOf(round, repeatFor, pause, waitPerRound(steps, pause))
		for i := range background {
			background[i].At, background[i].For = 0, time.Duration(rounds.Repeat)*rounds.Period-pause
		}
		steps = slices.Concat(startingAt(background, start), startingAt(round, start))
	} else {
		steps = startingAt(steps, start)
	}
	end := rounds.End(steps)
	limit := max(end+campaign.AfterFaults, 3*campaign.AfterFaults).Round(time.Second)
	if rounds.Repeat == 1 {
		// Stay within the saved time limit. But the saved run may have been cut during a long fault, and
		// the limit must cover all steps.
		limit = min(limit, max(cfg.TimeLimit.Round(time.Millisecond), end))
	}
	return planOf(cfg, limit, steps, rounds)
}

// AsSaved returns a plan that keeps the times of the steps and the time limit.
func AsSaved(cfg config.Config, steps []nemesis.Step) run.Plan {
	steps = startingAt(steps, firstStart(steps))
	return planOf(cfg, max(cfg.TimeLimit, campaign.End(steps)), steps, nemesis.Rounds{Repeat: 1})
}

func planOf(
	cfg config.Config, limit time.Duration, steps []nemesis.Step, rounds nemesis.Rounds,
) run.Plan {
	schedule := &nemesis.Schedule{Steps: steps}
	cfg.TimeLimit, cfg.LongFault = limit, 0
	if !schedule.Uses(nemesis.UpgradeFault) {
		cfg.UpgradeTo = "" // the plan has no upgrade any more
	}
	return run.Plan{Config: cfg, Schedule: schedule, Rounds: rounds}
}

func roundsOf(round []nemesis.Step, repeatFor, pause, wait time.Duration) nemesis.Rounds {
	r := nemesis.Rounds{Repeat: 1, Period: (length(round) + pause).Round(time.Millisecond)}
	if !(nemesis.Schedule{Steps: round}).Uses(nemesis.UpgradeFault) { // nodes are upgraded only once
		r.Repeat = min(max(int(repeatFor/(r.Period+wait)), 1), maxRounds)
		if r.Period < repeatFor {
			r.Repeat = max(r.Repeat, 2)
		}
	}
	r.Focused = r.Repeat > 1
	return r
}

// PauseOf returns the pause with which [Repeat] has made a plan.
func PauseOf(p run.Plan) time.Duration {
	_, round := splitBackground(p.Steps())
	return max(p.Rounds.Period-length(round), 0)
}

// waitPerRound estimates how long a round waits for the cluster, beyond its planned times. Only the
// steps of scenarios delay later steps.
func waitPerRound(steps []nemesis.Step, pause time.Duration) (wait time.Duration) {
	for _, step := range steps {
		if step.Policy().KeepsOrder {
			wait += pause
		}
	}
	return wait
}

// length returns the time from the first injection to the last heal.
func length(steps []nemesis.Step) (last time.Duration) {
	for _, step := range startingAt(steps, 0) {
		last = max(last, step.At+step.For)
	}
	return last
}

// Target returns the target for runs of a plan, given the target of the saved run. It assumes that
// the failure needs every kind of fault in the plan.
func Target(p run.Plan, t failure.Target) failure.Target {
	t.RestrictFaults(campaign.KindsOf(p.Steps()))
	t.Faults = campaign.KindsOf(p.Steps())
	return t
}

// Resembles reports whether two plans have the same load and the same faults, at about the same
// pace.
func Resembles(p, o run.Plan) bool {
	a, b := p.Rounds.Repeat, o.Rounds.Repeat
	similarPace := 2*max(a, b) < 3*min(a, b)
	sameFaults := slices.EqualFunc(p.Steps(), o.Steps(), func(a, b nemesis.Step) bool {
		return a.Fault == b.Fault && a.Target == b.Target && a.On == b.On && a.During == b.During
	})
	return p.Config.Load == o.Config.Load && sameFaults && similarPace
}

// Runnable removes the plans that request refuses, for example because the system excludes a fault.
func Runnable(all []run.Plan, request run.Requester) []run.Plan {
	return slices.DeleteFunc(all, func(p run.Plan) bool {
		_, err := request(p)
		return err != nil
	})
}
