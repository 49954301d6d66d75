package scenario

import (
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/nemesis"
)

const (
	// quiet is the time before the first scenario, in which a run measures the cluster's normal
	// service.
	quiet = 600 * time.Millisecond
	// gap is the planned time between two actions of which the second waits for the first. The run
	// takes as much longer as the actions do.
	gap = 20 * time.Millisecond
	// windowElections is the number of election timeouts for which a fault waits for its window, in
	// addition to windowWait, in which a node can start. promptWait replaces both for a window that
	// opens at once or never.
	windowElections        = 2
	windowWait, promptWait = 2 * time.Second, 500 * time.Millisecond
)

// builder writes scenarios as the steps of a plan, in the order of their actions.
type builder struct {
	Cluster
	rng      *rand.Rand
	steps    []nemesis.Step
	now      time.Duration // time of the next action
	longest  time.Duration // bounds an outage, so that a scenario fits into the run
	scenario string        // name of the current scenario
}

// step is an index into the steps of a builder.
type step int

// add plans a scenario.
func (b *builder) add(c Cell) {
	b.scenario = c.Name()
	o := c.window.open(b)
	strike := b.begin(c.strike.fault, c.aim)
	if c.strike.fault == failingDisk { // a restart would cure a node that is stuck
		b.steps[strike].Params = nemesis.Params{"survivor": "leave"}
	}
	b.steps[strike].During = c.window.during
	b.steps[strike].Within = windowWait + windowElections*b.Election
	if c.window.prompt {
		b.steps[strike].Within = promptWait
	}
	b.end(o.holds...)
	var beside []step
	if target, ok := b.nonVoter(c.strike.fault, b.KeepMajority); ok {
		beside = append(beside, b.begin(c.strike.fault, target))
	}
	b.outage(50 * time.Millisecond)
	b.end(beside...)
	struck := append([]step{strike}, o.requests...)
	// Requests and membership changes need a majority to end.
	needsMajority := len(o.requests)+len(o.newcomers) > 0 || c.strike.fault == remove
	if c.aim != subject || needsMajority || b.KeepMajority {
		b.end(struck...)
		struck = nil
	}
	b.leaveMinimalQuorum(others, struck...)
	b.end(o.newcomers...)
}

// begin plans the injection of a fault. params alternates keys and values.
func (b *builder) begin(fault string, target nemesis.Target, params ...string) step {
	s := nemesis.Step{ID: len(b.steps) + 1, Fault: fault, Target: target, At: b.now,
		Seed: b.rng.Uint64(), Scenario: b.scenario, KeepMajority: b.KeepMajority}
	for pair := range slices.Chunk(params, 2) {
		if s.Params == nil {
			s.Params = nemesis.Params{}
		}
		s.Params[pair[0]] = pair[1]
	}
	b.steps, b.now = append(b.steps, s), b.now+gap
	return step(len(b.steps) - 1)
}

// hold is begin for a fault that a scenario can do without. It returns no step if the cluster lacks
// the fault.
func (b *builder) hold(fault string, target nemesis.Target, params ...string) []step {
	if !b.has(fault) {
		return nil
	}
	return []step{b.begin(fault, target, params...)}
}

// end plans the healing of steps, one after the other.
func (b *builder) end(steps ...step) {
	for _, i := range steps {
		b.steps[i].For, b.now = b.now-b.steps[i].At, b.now+gap
	}
}

// together makes the next action begin at the same time as the previous action.
func (b *builder) together() { b.now -= gap }

// wait plans a pause of a random length.
func (b *builder) wait(least, most time.Duration) {
	b.now += (least + time.Duration(b.rng.Int64N(int64(most-least)))).Round(time.Millisecond)
}

// outage plans the time for which a node stays away: a tenth of an election timeout to two, with a
// log-uniform distribution, and no less than least.
func (b *builder) outage(least time.Duration) {
	d := time.Duration(float64(b.Election) / 10 * math.Pow(20, b.rng.Float64()))
	b.now += max(least, min(d, b.longest)).Round(time.Millisecond)
}

// anyRole returns the leader or a follower.
func (b *builder) anyRole() nemesis.Target {
	return []nemesis.Target{nemesis.Leader, nemesis.Follower}[b.rng.IntN(2)]
}

// nonVoter returns, half of the time, one of the targets of [Cluster.NonVoters].
func (b *builder) nonVoter(fault string, keepService bool) (target nemesis.Target, ok bool) {
	if b.NonVoters == nil {
		return "", false
	}
	targets := b.NonVoters(fault, keepService)
	if len(targets) == 0 || b.rng.IntN(2) == 0 {
		return "", false
	}
	return targets[b.rng.IntN(len(targets))], true
}

// killOr returns the fault kill or, half of the time, another fault that the cluster has.
func (b *builder) killOr(fault string) string {
	if b.rng.IntN(2) == 0 && b.has(fault) {
		return fault
	}
	return kill
}
