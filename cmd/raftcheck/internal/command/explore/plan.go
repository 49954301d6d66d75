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
// backoff grows so far that they still wait afterwards. Backoffs count seconds, not elections, and
// most of them double, so the durations cover one doubling.
const (
	outagePeriod   = 16
	shortestOutage = 20 * time.Second
)

// tempo has the times of a random plan.
type tempo struct {
	// from is when the first fault begins, and to is when the liveness phase begins.
	from, to time.Duration
	// shortest and longest bound the duration of a fault.
	shortest, longest time.Duration
}

// drawPlan randomly chooses the time limit and the plan of the nth random run: lanes of faults that
// come and go, and the liveness phase. Half of the runs also have a fault in the background, and
// half have random membership changes.
func (d *draft) drawPlan(n int, covered *EventCoverage) nemesis.Schedule {
	t := d.drawTempo()
	d.prefersLeader = oneIn(d.rng, 3)
	steps := d.drawBackground(t)
	upgrades := d.cfg.UpgradeTo != ""
	walks := upgrades || oneIn(d.rng, 2)
	if walks {
		k := walk.Cluster{Nodes: d.cfg.Nodes, System: d.System, Has: d.has, Upgrade: upgrades}
		steps = append(steps, walk.Generate(k, t.from, t.to, d.rng)...)
	}
	var inLanes []nemesis.Fault
	for _, f := range d.Faults {
		switch {
		case f.Name() == nemesis.UpgradeFault:
		case !d.fixed("faults") && (walk.Replaces(f) || walks && changesMembers(f)):
		case d.fixed("faults") && strings.Contains(nemesis.Spec(f), ":when="):
			steps = append(steps, d.once(f, t))
		default:
			inLanes = append(inLanes, f)
		}
	}
	steps = append(steps, d.drawLanes(d.drawFaultClasses(inLanes), t, covered)...)
	if n%outagePeriod == outagePeriod/4 { // early enough for a short search
		steps = append(steps, d.drawOutage(t)...)
	}
	for i := range steps {
		steps[i].KeepMajority = d.cfg.KeepMajority
	}
	slices.SortStableFunc(steps, func(a, b nemesis.Step) int { return cmp.Compare(a.At, b.At) })
	return scenario.End(nemesis.Schedule{Steps: steps}, d.cluster(), d.rng)
}

// drawTempo randomly chooses the time limit and the tempo. Faults last from a tenth of an election
// timeout to [draft.longestWait]. Half of the runs are dense instead, with faults of at most two
// election timeouts, since races need many tries.
func (d *draft) drawTempo() tempo {
	c, election := &d.cfg, d.election()
	t, span := tempo{shortest: election / 10, longest: d.longestWait()}, d.longestWait()*5/4
	if oneIn(d.rng, 2) {
		t.longest, span = 2*election, min(span, 10*election)
	}
	if !d.fixed("time-limit") {
		span = min(logUniform(d.rng, span*2/3, span), d.planTime()).Round(100 * time.Millisecond)
		c.TimeLimit = max(c.TimeLimit, span+scenario.EndingTime)
	}
	t.from = millis(min(c.Quiet, c.TimeLimit/8))
	t.to = max(c.TimeLimit-scenario.EndingTime, c.TimeLimit/2)
	return t
}

// drawLanes randomly chooses one to three sequences of faults that run side by side. The fault
// classes take turns.
func (d *draft) drawLanes(classes []faultClass, t tempo, covered *EventCoverage) []nemesis.Step {
	c := &d.cfg
	if !d.fixed("max-concurrent-faults") {
		c.Overlap = oneOf(d.rng, 1, 2, 2, 3, 3, 3)
	}
	var plan nemesis.Schedule
	var round []int
	lanes := time.Duration(max(c.Overlap, 1))
	for lane := range lanes {
		_, interval := d.drawTimes(t)
		for at := t.from + interval*lane/lanes; at < t.to && len(classes) > 0; at += interval {
			if len(round) == 0 {
				round = d.rng.Perm(len(classes))
			}
			var lasts time.Duration
			lasts, interval = d.drawTimes(t)
			step := d.step(oneOf(d.rng, classes[round[0]]...), at, min(lasts, t.to-at))
			if len(plan.Steps) == 0 && c.LongFault > 0 {
				step.For = c.LongFault
			} else {
				interval = max(interval, step.For) // a parameter may set the duration
			}
			plan.Steps, round = append(plan.Steps, step), round[1:]
		}
	}
	share, events := c.OnEvents, d.events()
	if !d.fixed("on-events") {
		if share = 0; lanes > 1 && oneIn(d.rng, 2) { // most events need another fault that causes them
			share = OnEvents
		}
	}
	if share > 0 && len(events) > 0 {
		plan = plan.On([]string{cmp.Or(c.Event, covered.choose(plan.Steps, events))}, share, d.rng)
	}
	return plan.Steps
}

// drawTimes returns the duration of a fault, and the time from its start to the next in its lane.
func (d *draft) drawTimes(t tempo) (lasts, interval time.Duration) {
	lasts = logUniform(d.rng, t.shortest, t.longest)
	if d.fixed("fault-duration") {
		lasts = d.cfg.FaultDuration
	}
	if d.fixed("fault-interval") {
		return min(lasts, d.cfg.FaultInterval*9/10), d.cfg.FaultInterval
	}
	return lasts, lasts + logUniform(d.rng, t.shortest, 2*d.election())
}

// drawBackground returns faults that go on throughout a run, and under which a store still serves.
// Such a fault overlaps every other fault, so the overlap does not depend on chance.
func (d *draft) drawBackground(t tempo) (steps []nemesis.Step) {
	delay := millis(logUniform(d.rng, 2*time.Millisecond, min(d.election()/8, time.Second)))
	for _, b := range []struct {
		fault  string
		oneIn  int
		params nemesis.Params
	}{
		{faultname.Maintenance, 3, nemesis.Params{"when": "throughout"}},
		{faultname.DiskSlow, 4, nemesis.Params{"when": "throughout", "delay": delay.String()}},
	} {
		if f := d.fault(b.fault); f != nil && oneIn(d.rng, b.oneIn) {
			step := d.step(f, t.from, t.to-t.from)
			step.Target, step.Params = oneOf(d.rng, nemesis.All, step.Target), b.params
			steps = append(steps, step)
		}
	}
	return steps
}

// drawOutage returns an outage to follow the other faults, and extends the time limit.
func (d *draft) drawOutage(t tempo) []nemesis.Step {
	f := d.fault(faultname.PartitionAll)
	if f == nil || d.fixed("time-limit") || d.fixed("fault-duration") || d.runTime() < shortestOutage {
		return nil
	}
	lasts := millis(logUniform(d.rng, shortestOutage, 2*shortestOutage))
	d.cfg.TimeLimit += lasts
	return []nemesis.Step{d.step(f, t.to, lasts)}
}

// once returns the only step of a fault to which the user has given the parameter "when".
func (d *draft) once(f nemesis.Fault, t tempo) nemesis.Step {
	if step := d.step(f, t.from, t.to-t.from); step.Params["when"] == "throughout" {
		return step
	}
	return d.step(f, max(t.to-t.shortest, t.from), t.shortest)
}

// leaderTries bounds the attempts to generate a step that should hit the leader, since not every
// fault can.
const leaderTries = 10

// step randomly chooses the target and the parameters of a fault.
func (d *draft) step(f nemesis.Fault, at, lasts time.Duration) nemesis.Step {
	wishes := nemesis.Wishes{Nodes: d.cfg.Nodes, System: d.System, KeepMajority: d.cfg.KeepMajority,
		Leaderless: capability.Of(d.System).Leaderless}
	step := wishes.Step(f, millis(lasts), d.rng)
	for try := 0; d.prefersLeader && step.Target != nemesis.Leader && try < leaderTries; try++ {
		step = wishes.Step(f, millis(lasts), d.rng)
	}
	step.At = millis(at)
	if oneIn(d.rng, 2) {
		return step
	}
	// The other steps get values that a fault never chooses by itself.
	delay := min(logUniform(d.rng, d.election()/10, 4*d.election()), time.Minute)
	wider := map[string]nemesis.Params{
		"network":    {"way": oneOf(d.rng, "hear", "speak"), "delay": millis(delay).String()},
		"disk":       {"survivor": "restart"}, // which shows what an error has left in the files
		"membership": {"race": "yes"},
	}[f.Family()]
	params := nemesis.Params{}
	maps.Copy(params, step.Params)
	for _, p := range nemesis.ParamsOf(f) {
		isGiven := strings.Contains(nemesis.Spec(f), ":"+p.Key+"=")
		if value, ok := wider[p.Key]; ok && !isGiven {
			params[p.Key] = value
		}
	}
	step.Params = params
	return step
}
