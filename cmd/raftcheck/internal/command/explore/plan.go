package explore

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/command/explore/scenario"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/command/explore/walk"
	"github.com/raftcheck/raftcheck/internal/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/internal/system/capability"
	"github.com/raftcheck/raftcheck/nemesis"
)

// OnEvents is the share of the faults that wait for an event, in the runs that have such faults. If
// all faults waited for events, the cluster would never be stable for long enough.
const OnEvents = 0.3

// Every outagePeriod-th run has an outage, in which no node reaches another. It finds nodes whose
// backoff grows so far that they still wait afterwards. The outage lasts from shortestOutage to
// twice as long: backoffs do not depend on the election timeout, and most of them double, so this
// range ends at every phase of a backoff.
const (
	outagePeriod   = 16
	shortestOutage = 20 * time.Second
)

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
func (d *runBuilder) generatePlan(n int, covered *EventCoverage) nemesis.Schedule {
	t := d.chooseFaultTiming()
	d.prefersLeader = oneIn(d.rng, 3)
	steps := d.generateBackground(t)
	upgrades := d.cfg.UpgradeTo != ""
	hasWalk := upgrades || oneIn(d.rng, 2)
	if hasWalk {
		k := walk.Cluster{Nodes: d.cfg.Nodes, System: d.System, Has: d.hasFault, Upgrade: upgrades}
		steps = append(steps, walk.Generate(k, t.from, t.to, d.rng)...)
	}
	var inLanes []nemesis.Fault
	for _, f := range d.Faults {
		switch {
		case f.Name() == nemesis.UpgradeFault:
		case !d.isFixed("faults") && (walk.Replaces(f) || hasWalk && changesMembers(f)):
		case d.isFixed("faults") && strings.Contains(nemesis.Spec(f), ":when="):
			steps = append(steps, d.singleStep(f, t))
		default:
			inLanes = append(inLanes, f)
		}
	}
	steps = append(steps, d.generateLanes(d.chooseFaultClasses(inLanes), t, covered)...)
	if n%outagePeriod == outagePeriod/4 { // early enough for a short search
		steps = append(steps, d.generateOutage(t)...)
	}
	for i := range steps {
		steps[i].KeepMajority = d.cfg.KeepMajority
	}
	slices.SortStableFunc(steps, func(a, b nemesis.Step) int { return cmp.Compare(a.At, b.At) })
	return scenario.End(nemesis.Schedule{Steps: steps}, d.cluster(), d.rng)
}

// chooseFaultTiming randomly chooses the time limit and the timing of faults. Faults last from a
// tenth of an election timeout to [runBuilder.longestWait]. Half of the runs are dense instead,
// with faults of at most two election timeouts, since races need many tries.
func (d *runBuilder) chooseFaultTiming() faultTiming {
	c, election := &d.cfg, d.electionTimeout()
	t, span := faultTiming{shortest: election / 10, longest: d.longestWait()}, d.longestWait()*5/4
	if oneIn(d.rng, 2) {
		t.longest, span = 2*election, min(span, 10*election)
	}
	if !d.isFixed("time-limit") {
		span = min(logUniform(d.rng, span*2/3, span), d.planTime()).Round(100 * time.Millisecond)
		c.TimeLimit = max(c.TimeLimit, span+scenario.EndingTime)
	}
	t.from = roundToMillis(min(c.Quiet, c.TimeLimit/8))
	t.to = max(c.TimeLimit-scenario.EndingTime, c.TimeLimit/2)
	return t
}

// generateLanes randomly chooses one to three sequences of faults that run side by side. The fault
// classes take turns.
func (d *runBuilder) generateLanes(
	classes []faultClass, t faultTiming, covered *EventCoverage,
) []nemesis.Step {
	c := &d.cfg
	if !d.isFixed("max-concurrent-faults") {
		c.Overlap = oneOf(d.rng, 1, 2, 2, 3, 3, 3)
	}
	var plan nemesis.Schedule
	var round []int // the indexes of the classes that have not had their turn
	lanes := time.Duration(max(c.Overlap, 1))
	for lane := range lanes {
		_, interval := d.chooseStepTimes(t)
		for at := t.from + interval*lane/lanes; at < t.to && len(classes) > 0; at += interval {
			if len(round) == 0 {
				round = d.rng.Perm(len(classes))
			}
			var duration time.Duration
			duration, interval = d.chooseStepTimes(t)
			step := d.generateStep(oneOf(d.rng, classes[round[0]]...), at, min(duration, t.to-at))
			if len(plan.Steps) == 0 && c.LongFault > 0 {
				step.For = c.LongFault
			} else {
				interval = max(interval, step.For) // a parameter may set the duration
			}
			plan.Steps, round = append(plan.Steps, step), round[1:]
		}
	}
	share, events := c.OnEvents, d.events()
	if !d.isFixed("on-events") {
		share = 0
		if lanes > 1 && oneIn(d.rng, 2) { // most events need another fault that causes them
			share = OnEvents
		}
	}
	if share > 0 && len(events) > 0 {
		plan = plan.On([]string{cmp.Or(c.Event, covered.choose(plan.Steps, events))}, share, d.rng)
	}
	return plan.Steps
}

// chooseStepTimes returns the duration of a fault, and the time from its start to the next in its
// lane.
func (d *runBuilder) chooseStepTimes(t faultTiming) (duration, interval time.Duration) {
	duration = logUniform(d.rng, t.shortest, t.longest)
	if d.isFixed("fault-duration") {
		duration = d.cfg.FaultDuration
	}
	if d.isFixed("fault-interval") {
		return min(duration, d.cfg.FaultInterval*9/10), d.cfg.FaultInterval
	}
	return duration, duration + logUniform(d.rng, t.shortest, 2*d.electionTimeout())
}

// generateBackground returns faults that go on throughout a run, and under which a store still
// serves. Such a fault overlaps every other fault, so the overlap does not depend on chance.
func (d *runBuilder) generateBackground(t faultTiming) (steps []nemesis.Step) {
	delay := roundToMillis(logUniform(d.rng, 2*time.Millisecond,
		min(d.electionTimeout()/8, time.Second)))
	for _, b := range []struct {
		fault  string
		oneIn  int
		params nemesis.Params
	}{
		{faultname.Maintenance, 3, nemesis.Params{"when": "throughout"}},
		{faultname.DiskSlow, 4, nemesis.Params{"when": "throughout", "delay": delay.String()}},
	} {
		if f := d.fault(b.fault); f != nil && oneIn(d.rng, b.oneIn) {
			step := d.generateStep(f, t.from, t.to-t.from)
			step.Target, step.Params = oneOf(d.rng, nemesis.All, step.Target), b.params
			steps = append(steps, step)
		}
	}
	return steps
}

// generateOutage returns an outage to follow the other faults, and extends the time limit.
func (d *runBuilder) generateOutage(t faultTiming) []nemesis.Step {
	f := d.fault(faultname.PartitionAll)
	if f == nil || d.isFixed("time-limit") || d.isFixed("fault-duration") ||
		d.runTime() < shortestOutage {
		return nil
	}
	duration := roundToMillis(logUniform(d.rng, shortestOutage, 2*shortestOutage))
	d.cfg.TimeLimit += duration
	return []nemesis.Step{d.generateStep(f, t.to, duration)}
}

// singleStep returns the only step of a fault to which the user has given the parameter "when".
func (d *runBuilder) singleStep(f nemesis.Fault, t faultTiming) nemesis.Step {
	if step := d.generateStep(f, t.from, t.to-t.from); step.Params["when"] == "throughout" {
		return step
	}
	return d.generateStep(f, max(t.to-t.shortest, t.from), t.shortest)
}

// leaderTries bounds the attempts to generate a step that should hit the leader, since not every
// fault can.
const leaderTries = 10

// generateStep randomly chooses the target and the parameters of a fault.
func (d *runBuilder) generateStep(f nemesis.Fault, at, duration time.Duration) nemesis.Step {
	wishes := nemesis.Wishes{Nodes: d.cfg.Nodes, System: d.System, KeepMajority: d.cfg.KeepMajority,
		Leaderless: capability.Of(d.System).Leaderless}
	step := wishes.Step(f, roundToMillis(duration), d.rng)
	for try := 0; d.prefersLeader && step.Target != nemesis.Leader && try < leaderTries; try++ {
		step = wishes.Step(f, roundToMillis(duration), d.rng)
	}
	step.At = roundToMillis(at)
	if oneIn(d.rng, 2) {
		return step
	}
	// Half of the steps get parameters outside the range from which a fault chooses by itself.
	delay := min(logUniform(d.rng, d.electionTimeout()/10, 4*d.electionTimeout()), time.Minute)
	unusualParams := map[string]nemesis.Params{
		"network":    {"way": oneOf(d.rng, "hear", "speak"), "delay": roundToMillis(delay).String()},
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
