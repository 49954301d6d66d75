package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/faultinfo/faultrecord"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// dutyCycle says how long a repeated fault is in effect and then healed, each time.
type dutyCycle struct {
	// on and off are the lengths of the two phases: in effect, and healed. If a length is zero, each
	// such phase gets a random length of at least minPhase.
	on, off, minPhase time.Duration
	// retarget resolves the target again for each repetition; otherwise the nodes stay the same.
	retarget bool
}

func flap() fault {
	return fault{name: "network-flap", family: "network",
		doc: "links are cut and restored, several times per second", minNodes: 2,
		harms: history.CutsLinks | history.DisturbsMessages, commands: usesIfNamed(attachspec.CutLink),
		targets: []Target{Leader, Follower, Minority}, needs: []string{wire.CutLinks},
		configure: repeated(isolate, dutyCycle{minPhase: 50 * time.Millisecond})}
}

func killLoop() fault {
	return fault{name: "kill-loop", family: "process",
		doc:   "the process is repeatedly killed soon after it starts",
		harms: history.EndsProcess, commands: usesIfNamed(attachspec.Kill),
		targets: []Target{Leader, Follower, Minority}, needs: []string{wire.SignalProcesses},
		configure: repeated(kill, dutyCycle{on: time.Millisecond, minPhase: 20 * time.Millisecond})}
}

func strobe() fault {
	return fault{name: "clock-strobe", family: "clock",
		doc:     "the wall clock jumps back and forth, many times per second",
		harms:   history.SetsWallClock,
		targets: []Target{Leader, Follower, Minority}, needs: []string{wire.SkewClocks},
		configure: repeated(skewClocks(randomJump, nil), dutyCycle{minPhase: 5 * time.Millisecond})}
}

// repeated returns a [fault.configure] function that repeats inject. The user's parameters override
// the given cycle.
func repeated(inject injector, cycle dutyCycle) configureFunc {
	return func(params *paramReader) injector { return repeat(inject, cycle.withParams(params)) }
}

// withParams returns the cycle, overridden by the parameters "on" and "off".
func (cycle dutyCycle) withParams(params *paramReader) dutyCycle {
	on, ok := params.duration("on", "the length of each repetition", time.Millisecond, time.Hour)
	if ok {
		cycle.on = on
	}
	off, ok := params.duration("off", "the pause between repetitions", time.Millisecond, time.Hour)
	if ok {
		cycle.off = off
	}
	return cycle
}

const (
	// A random phase exceeds minPhase by up to phaseSpread times minPhase.
	phaseSpread = 8
	// numRandomPhases is the number of phases that are chosen at random. A longer loop repeats them.
	numRandomPhases = 32
)

// randomPhases returns the lengths of successive phases.
func (cycle dutyCycle) randomPhases(rng *rand.Rand) (phases []time.Duration) {
	for range numRandomPhases {
		extra := time.Duration(rng.Int64N(int64(phaseSpread * cycle.minPhase)))
		phases = append(phases, cycle.minPhase+extra)
	}
	return phases
}

// repeat returns an injector that injects and heals another fault again and again, until it is
// healed itself.
func repeat(inject injector, cycle dutyCycle) injector {
	return targeted(func(
		ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID,
	) (Effect, error) {
		step := c.step
		marker := sameState(nodes, faultState{repeated: true})
		if err := env.awaitMajority(ctx, step, marker); err != nil {
			return Effect{Nodes: nodes}, err
		}
		l := &loop{dutyCycle: cycle, inject: inject, env: env, step: step, nodes: nodes, chooser: c,
			stop: make(chan struct{}), done: make(chan struct{})}
		if cycle.on == 0 || cycle.off == 0 {
			l.phases = choose(c, "phases", cycle.randomPhases)
		}
		l.step.KeepMajority, c.step.Chosen = false, nil
		env.faults.set(step.partID(), marker)
		eff, err := l.injectOnce(ctx)
		if err != nil {
			env.faults.set(step.partID(), nil)
			return eff, err
		}
		go l.run(context.WithoutCancel(ctx))
		eff.Nodes, eff.Undo = nodes, l.end
		return eff, nil
	})
}

// loop is a running repeated fault.
type loop struct {
	dutyCycle
	inject  injector
	env     *Env
	step    Step
	nodes   []sut.NodeID // all are affected each time; owned by run until done
	chooser *chooser

	once sync.Once
	stop chan struct{} // closed by end
	done chan struct{} // closed when run has ended

	// The fields below are owned by run until done.
	phases     []time.Duration // the random phases, the next phase first
	injections int             // number of attempts to inject
	succeeded  int             // number of attempts that succeeded
	current    Effect          // of the last injection
	firstErr   error
}

// injectOnce injects the fault into all nodes once.
func (l *loop) injectOnce(ctx context.Context) (all Effect, err error) {
	defer func() { l.current = all }()
	l.injections++
	if l.retarget && l.injections > 1 {
		if l.nodes, err = l.env.resolve(ctx, l.chooser); err != nil {
			return all, err
		}
	}
	for i, id := range l.nodes {
		eff, err := l.inject(ctx, l.env, l.step.part(i*repeatStride).withTarget(Target(id)))
		if faultrecord.UnverifiedIn(all.Evidence) != "" {
			eff.Evidence = all.Evidence
		}
		all = combineEffects(all, eff)
		all.Evidence = eff.Evidence
		if err != nil {
			return all, err
		}
	}
	l.succeeded++
	return all, nil
}

// repeatStride is the distance between the part numbers of the nodes in a loop. The random numbers
// of saved plans depend on it, so it must not change.
const repeatStride = 1 << 20

// heal heals the last injection.
func (l *loop) heal(ctx context.Context) error {
	if l.current.Undo == nil {
		return nil
	}
	_, err := l.current.Undo(ctx)
	return err
}

// run alternately heals and injects the fault, until end is called or a heal fails.
func (l *loop) run(ctx context.Context) {
	defer close(l.done)
	inject := func(ctx context.Context) error {
		_, err := l.injectOnce(ctx)
		return err
	}
	for {
		keepGoing := l.wait(l.on)
		if !l.try(ctx, l.heal) || !keepGoing || !l.wait(l.off) {
			return
		}
		l.try(ctx, inject)
	}
}

// try heals or injects the fault with a time limit of its own, and reports whether that succeeded.
func (l *loop) try(ctx context.Context, action func(context.Context) error) bool {
	ctx, cancel := context.WithTimeout(ctx, l.env.stepTimeout())
	defer cancel()
	err := action(ctx)
	if err != nil && l.firstErr == nil {
		l.firstErr = fmt.Errorf("injection %d: %w", l.injections, err)
	}
	return err == nil
}

// wait sleeps for d, or for the next random phase if d is zero. It returns false if the loop was
// stopped meanwhile.
func (l *loop) wait(d time.Duration) bool {
	if d == 0 && len(l.phases) > 0 {
		d, l.phases = l.phases[0], append(l.phases[1:], l.phases[0])
	}
	select {
	case <-l.stop:
		return false
	case <-time.After(d):
		return true
	}
}

// end stops the loop and heals the fault again, in case run could not heal it.
func (l *loop) end(ctx context.Context) (any, error) {
	l.once.Do(func() { close(l.stop) })
	select {
	case <-l.done:
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	if err := l.heal(ctx); err != nil {
		return nil, errors.Join(err, l.firstErr)
	}
	l.env.faults.set(l.step.partID(), nil)
	evidence := map[string]any{"times": l.succeeded}
	if l.firstErr != nil { // a single failure; the loop continued
		evidence["failed"] = l.firstErr.Error()
	}
	return evidence, nil
}
