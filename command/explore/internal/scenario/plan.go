package scenario

import (
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/nemesis"
)

const (
	// baselineTime is the time before the first scenario, in which a run measures the cluster's normal
	// service.
	baselineTime = 600 * time.Millisecond
	// gap is the planned time between two actions of which the second waits for the first. The run
	// takes as much longer as the actions do.
	gap = 20 * time.Millisecond
	// A fault waits for its window to open for windowWait, which lets a node start, plus
	// windowElections election timeouts. If the window opens at once or never, the fault waits only
	// for promptWait.
	windowElections        = 2
	windowWait, promptWait = 2 * time.Second, 500 * time.Millisecond
)

// builder writes scenarios as the steps of a plan, in the order of their actions.
type builder struct {
	Cluster
	rng       *rand.Rand
	steps     []nemesis.Step
	now       time.Duration // time of the next action
	maxOutage time.Duration // bounds an outage, so that a scenario fits into the run
	scenario  string        // name of the current scenario
}

// step is an index into the steps of a builder.
type step int

// add plans a scenario: it opens the window, injects the main fault, and then leaves a minimal
// quorum that needs the subject.
func (b *builder) add(c Cell) {
	b.scenario = c.Name()
	o := c.window.open(b)
	mainStep := b.begin(c.mainFault.fault, c.target)
	if c.mainFault.fault == failingDisk { // a restart would cure a node that is stuck
		b.steps[mainStep].Params = nemesis.Params{"survivor": "leave"}
	}
	b.steps[mainStep].During = c.window.during
	b.steps[mainStep].Within = windowWait + windowElections*b.ElectionTimeout
	if c.window.opensAtOnce {
		b.steps[mainStep].Within = promptWait
	}
	b.end(o.holds...)
	var onNonVoters []step
	if target, ok := b.nonVoter(c.mainFault.fault, b.KeepMajority); ok {
		onNonVoters = append(onNonVoters, b.begin(c.mainFault.fault, target))
	}
	b.waitForOutage(50 * time.Millisecond)
	b.end(onNonVoters...)
	active := append([]step{mainStep}, o.requests...)
	// Requests and membership changes need a majority to end.
	needsMajority := len(o.requests)+len(o.joins) > 0 || c.mainFault.fault == remove
	if c.target != subject || needsMajority || b.KeepMajority {
		b.end(active...)
		active = nil
	}
	b.leaveMinimalQuorum(others, active...)
	b.end(o.joins...)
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

// beginIfSupported is like begin, for a fault that a scenario can do without. It returns no step if
// the cluster lacks the fault.
func (b *builder) beginIfSupported(fault string, target nemesis.Target, params ...string) []step {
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

// removeGap makes the next action begin at the same time as the previous action.
func (b *builder) removeGap() { b.now -= gap }

// wait plans a pause of a random length.
func (b *builder) wait(minimum, maximum time.Duration) {
	b.now += (minimum + time.Duration(b.rng.Int64N(int64(maximum-minimum)))).Round(time.Millisecond)
}

// waitForOutage plans the time for which a node stays away. The time is log-uniform between 0.1 and
// 2 election timeouts, but at least minimum.
func (b *builder) waitForOutage(minimum time.Duration) {
	d := time.Duration(float64(b.ElectionTimeout) / 10 * math.Pow(20, b.rng.Float64()))
	b.now += max(minimum, min(d, b.maxOutage)).Round(time.Millisecond)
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
