package explore

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/command/explore/internal/scenario"
	"github.com/raftcheck/raftcheck/command/explore/internal/walk"
	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/nemesis"
)

// OnEvents is the share of the faults that wait for an event, in the runs that have such faults. If
// all faults waited for events, the cluster would never be stable for long enough.
const OnEvents = 0.3

// Every outagePeriod-th run has an outage, in which no node reaches another. It finds nodes whose
// backoff grows so far that they still wait afterwards. The outage lasts from shortestOutage to
// twice as long. It is not scaled to the election timeout, since backoffs are not either. Most
// backoffs double, so with this range an outage can end at any point between two retries.
const (
	outagePeriod   = 16
	shortestOutage = 20 * time.Second
)

// hasOutage reports whether the nth random run has an outage. The first outage comes early enough
// for a short search.
func hasOutage(n int) bool { return n%outagePeriod == outagePeriod/4 }

// faultTiming says when the faults of a random plan may occur, and how long they last.
type faultTiming struct {
	// from is when the first fault begins, and to is when the liveness phase begins.
	from, to time.Duration
	// shortest and longest bound the duration of a fault.
	shortest, longest time.Duration
}

// generatePlan randomly chooses the time limit and the plan of the nth random run: one or more
// lanes, which are sequences of faults that run side by side, and the liveness phase of
// [scenario.End]. Half of the runs also have a fault in the background, and half have random
// membership changes.
func (b *runBuilder) generatePlan(n int, covered *EventCoverage) nemesis.Schedule {
	t := b.chooseFaultTiming()
	b.prefersLeader = oneIn(b.rng, 3)
	steps := b.generateBackground(t)
	upgrades := b.cfg.UpgradeTo != ""
	hasWalk := upgrades || oneIn(b.rng, 2)
	if hasWalk {
		cluster := walk.Cluster{Nodes: b.cfg.Nodes, System: b.System, HasFault: b.hasFault,
			CanUpgrade: upgrades}
		steps = append(steps, walk.Generate(cluster, t.from, t.to, b.rng)...)
	}
	var laneFaults []nemesis.Fault
	for _, f := range b.Faults {
		switch {
		case f.Name() == nemesis.UpgradeFault:
		case !b.isFixed("faults") && (walk.Replaces(f) || hasWalk && changesMembers(f)):
		case b.isFixed("faults") && strings.Contains(nemesis.Spec(f), ":when="):
			steps = append(steps, b.singleStep(f, t))
		default:
			laneFaults = append(laneFaults, f)
		}
	}
	steps = append(steps, b.generateLanes(b.chooseFaultClasses(laneFaults), t, covered)...)
	if hasOutage(n) {
		steps = append(steps, b.generateOutage(t)...)
	}
	for i := range steps {
		steps[i].KeepMajority = b.cfg.KeepMajority
	}
	slices.SortStableFunc(steps, func(a, b nemesis.Step) int { return cmp.Compare(a.At, b.At) })
	return scenario.End(nemesis.Schedule{Steps: steps}, b.cluster(), b.rng)
}

// chooseFaultTiming randomly chooses the time limit and the timing of faults. Faults last from a
// tenth of an election timeout to [runBuilder.longestWait]. Half of the runs are dense instead,
// with faults of at most two election timeouts, since races need many tries.
func (b *runBuilder) chooseFaultTiming() faultTiming {
	election := b.electionTimeout()
	t, span := faultTiming{shortest: election / 10, longest: b.longestWait()}, b.longestWait()*5/4
	if oneIn(b.rng, 2) {
		t.longest, span = 2*election, min(span, 10*election)
	}
	return b.fitFaults(t, span)
}

// fitFaults chooses a time limit that leaves the faults about the time span, and returns t with
// their period.
func (b *runBuilder) fitFaults(t faultTiming, span time.Duration) faultTiming {
	c := &b.cfg
	if !b.isFixed("time-limit") {
		span = min(logUniform(b.rng, span*2/3, span), b.planTime()).Round(100 * time.Millisecond)
		c.TimeLimit = max(c.TimeLimit, span+scenario.EndingTime)
	}
	t.from = roundToMillis(min(c.Quiet, c.TimeLimit/8))
	t.to = max(c.TimeLimit-scenario.EndingTime, c.TimeLimit/2)
	return t
}

// generateLanes randomly chooses one to three sequences of faults that run side by side. The fault
// classes take turns.
func (b *runBuilder) generateLanes(
	classes []faultClass, t faultTiming, covered *EventCoverage,
) []nemesis.Step {
	c := &b.cfg
	if !b.isFixed("max-concurrent-faults") {
		c.Overlap = oneOf(b.rng, 1, 2, 2, 3, 3, 3)
	}
	var plan nemesis.Schedule
	var round []int // the indexes of the classes that have not had their turn
	lanes := time.Duration(max(c.Overlap, 1))
	for lane := range lanes {
		_, interval := b.chooseStepTimes(t)
		for at := t.from + interval*lane/lanes; at < t.to && len(classes) > 0; at += interval {
			if len(round) == 0 {
				round = b.rng.Perm(len(classes))
			}
			var duration time.Duration
			duration, interval = b.chooseStepTimes(t)
			step := b.generateStep(oneOf(b.rng, classes[round[0]]...), at, min(duration, t.to-at))
			if len(plan.Steps) == 0 && c.LongFault > 0 {
				step.For = c.LongFault
			} else {
				interval = max(interval, step.For) // a parameter may set the duration
			}
			plan.Steps, round = append(plan.Steps, step), round[1:]
		}
	}
	share, events := c.OnEvents, b.events()
	if !b.isFixed("on-events") {
		share = 0
		if lanes > 1 && oneIn(b.rng, 2) { // most events need another fault that causes them
			share = OnEvents
		}
	}
	if share > 0 && len(events) > 0 {
		plan = plan.On([]string{cmp.Or(c.Event, covered.choose(plan.Steps, events))}, share, b.rng)
	}
	return plan.Steps
}

// chooseStepTimes returns the duration of a fault, and the time from its start to the next in its
// lane.
func (b *runBuilder) chooseStepTimes(t faultTiming) (duration, interval time.Duration) {
	duration = logUniform(b.rng, t.shortest, t.longest)
	if b.isFixed("fault-duration") {
		duration = b.cfg.FaultDuration
	}
	if b.isFixed("fault-interval") {
		return min(duration, b.cfg.FaultInterval*9/10), b.cfg.FaultInterval
	}
	return duration, duration + logUniform(b.rng, t.shortest, 2*b.electionTimeout())
}

// generateBackground returns faults that go on throughout a run, and under which a store still
// serves. Such a fault overlaps every other fault, so the overlap does not depend on chance.
func (b *runBuilder) generateBackground(t faultTiming) (steps []nemesis.Step) {
	delay := roundToMillis(logUniform(b.rng, 2*time.Millisecond,
		min(b.electionTimeout()/8, time.Second)))
	for _, background := range []struct {
		fault  string
		oneIn  int
		params nemesis.Params
	}{
		{faultname.Maintenance, 3, nemesis.Params{"when": "throughout"}},
		{faultname.DiskSlow, 4, nemesis.Params{"when": "throughout", "delay": delay.String()}},
	} {
		if f := b.fault(background.fault); f != nil && oneIn(b.rng, background.oneIn) {
			step := b.generateStep(f, t.from, t.to-t.from)
			step.Target, step.Params = oneOf(b.rng, nemesis.All, step.Target), background.params
			steps = append(steps, step)
		}
	}
	return steps
}

// generateOutage returns an outage to follow the other faults, and extends the time limit.
func (b *runBuilder) generateOutage(t faultTiming) []nemesis.Step {
	f := b.fault(faultname.PartitionAll)
	if f == nil || b.isFixed("time-limit") || b.isFixed("fault-duration") ||
		b.runTime() < shortestOutage {
		return nil
	}
	duration := roundToMillis(logUniform(b.rng, shortestOutage, 2*shortestOutage))
	b.cfg.TimeLimit += duration
	return []nemesis.Step{b.generateStep(f, t.to, duration)}
}

// singleStep returns the only step of a fault to which the user has given the parameter "when".
func (b *runBuilder) singleStep(f nemesis.Fault, t faultTiming) nemesis.Step {
	if step := b.generateStep(f, t.from, t.to-t.from); step.Params["when"] == "throughout" {
		return step
	}
	return b.generateStep(f, max(t.to-t.shortest, t.from), t.shortest)
}

// leaderTries bounds the attempts to generate a step that should hit the leader, since not every
// fault can.
const leaderTries = 10

// generateStep randomly chooses the target and the parameters of a fault.
func (b *runBuilder) generateStep(f nemesis.Fault, at, duration time.Duration) nemesis.Step {
	wishes := nemesis.Wishes{Nodes: b.cfg.Nodes, System: b.System, KeepMajority: b.cfg.KeepMajority,
		Leaderless: capability.Of(b.System).Leaderless}
	step := wishes.Step(f, roundToMillis(duration), b.rng)
	for try := 0; b.prefersLeader && step.Target != nemesis.Leader && try < leaderTries; try++ {
		step = wishes.Step(f, roundToMillis(duration), b.rng)
	}
	step.At = roundToMillis(at)
	if oneIn(b.rng, 2) {
		return step
	}
	// Half of the steps get parameters outside the range from which a fault chooses by itself.
	delay := min(logUniform(b.rng, b.electionTimeout()/10, 4*b.electionTimeout()), time.Minute)
	unusualParams := map[string]nemesis.Params{
		"network":    {"way": oneOf(b.rng, "hear", "speak"), "delay": roundToMillis(delay).String()},
		"disk":       {"survivor": "restart"}, // a restart reads what the error left on disk
		"membership": {"race": "yes"},
	}[f.Family()]
	params := nemesis.Params{}
	maps.Copy(params, step.Params)
	for _, p := range nemesis.ParamsOf(f) {
		isGiven := strings.Contains(nemesis.Spec(f), ":"+p.Key+"=")
		if value, ok := unusualParams[p.Key]; ok && !isGiven {
			params[p.Key] = value
		}
	}
	step.Params = params
	return step
}
