package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/faultinfo/faultrecord"
	"github.com/raftcheck/raftcheck/internal/system/attachspec"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// rhythm says how long a repeated fault is in effect and then healed, each time.
type rhythm struct {
	// on and off are how long the fault is in effect and healed each time. A duration of zero is
	// chosen at random, and least is its lower bound.
	on, off, least time.Duration
	// moves says that the target is resolved again each time; otherwise the nodes stay the same.
	moves bool
}

func flap() fault {
	return fault{name: "network-flap", family: "network",
		doc: "links are cut and restored, several times per second", min: 2,
		harms: history.CutsLinks | history.DisturbsMessages, commands: usesIfNamed(attachspec.CutLink),
		targets: []Target{Leader, Follower, Minority}, needs: []string{wire.CutLinks},
		configure: repeated(isolate, rhythm{least: 50 * time.Millisecond})}
}

func killLoop() fault {
	return fault{name: "kill-loop", family: "process",
		doc:   "the process is repeatedly killed soon after it starts",
		harms: history.EndsProcess, commands: usesIfNamed(attachspec.Kill),
		targets: []Target{Leader, Follower, Minority}, needs: []string{wire.SignalProcesses},
		configure: repeated(kill, rhythm{on: time.Millisecond, least: 20 * time.Millisecond})}
}

func strobe() fault {
	return fault{name: "clock-strobe", family: "clock",
		doc:     "the wall clock jumps back and forth, many times per second",
		harms:   history.SetsWallClock,
		targets: []Target{Leader, Follower, Minority}, needs: []string{wire.SkewClocks},
		configure: repeated(skewClocks(jump, nil), rhythm{least: 5 * time.Millisecond})}
}

// repeated returns a configure function for a repeated fault whose rhythm is a parameter.
func repeated(inject injector, r rhythm) func(*settings) injector {
	return func(s *settings) injector { return repeat(inject, r.with(s)) }
}

// with returns r with the parameters of a fault.
func (r rhythm) with(s *settings) rhythm {
	if d, ok := s.duration("on", "the length of each repetition", time.Millisecond, time.Hour); ok {
		r.on = d
	}
	if d, ok := s.duration("off", "the pause between repetitions", time.Millisecond, time.Hour); ok {
		r.off = d
	}
	return r
}

const (
	// spread is the range of a random phase, as a multiple of the shortest phase.
	spread = 8
	// drawnPhases is the number of phases that are chosen at random. A longer loop repeats them.
	drawnPhases = 32
)

// drawPhases returns the lengths of successive phases.
func (r rhythm) drawPhases(rng *rand.Rand) (phases []time.Duration) {
	for range drawnPhases {
		phases = append(phases, r.least+time.Duration(rng.Int64N(int64(spread*r.least))))
	}
	return phases
}

// repeat returns an injector that injects and heals another fault again and again, until it is
// healed itself.
func repeat(inject injector, r rhythm) injector {
	return aimed(func(ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID) (Effect, error) {
		step := c.step
		always := forEach(nodes, impact{repeated: true})
		if err := env.awaitMajority(ctx, step, always); err != nil {
			return Effect{Nodes: nodes}, err
		}
		l := &loop{rhythm: r, inject: inject, env: env, step: step, nodes: nodes, chooser: c,
			stop: make(chan struct{}), done: make(chan struct{})}
		if r.on == 0 || r.off == 0 {
			l.phases = choose(c, "phases", r.drawPhases)
		}
		l.step.KeepMajority, c.step.Chosen = false, nil
		env.ledger.set(step.piece(), always)
		eff, err := l.injectOnce(ctx)
		if err != nil {
			env.ledger.set(step.piece(), nil)
			return eff, err
		}
		go l.run(context.WithoutCancel(ctx))
		eff.Nodes, eff.Undo = nodes, l.end
		return eff, nil
	})
}

// loop is a running repeated fault.
type loop struct {
	rhythm
	inject  injector
	env     *Env
	step    Step
	nodes   []sut.NodeID // all are affected each time; owned by run until done
	chooser *chooser

	once sync.Once
	stop chan struct{} // closed by end
	done chan struct{} // closed when run has ended

	// The fields below are owned by run until done.
	phases  []time.Duration // the random phases, the next phase first
	times   int             // number of injections
	current Effect          // of the last injection
	failed  error
}

// injectOnce injects the fault into all nodes once.
func (l *loop) injectOnce(ctx context.Context) (all Effect, err error) {
	defer func() { l.current = all }()
	l.times++
	if l.moves && l.times > 1 {
		if l.nodes, err = l.env.resolve(ctx, l.chooser); err != nil {
			return all, err
		}
	}
	for i, id := range l.nodes {
		eff, err := l.inject(ctx, l.env, l.step.part(i*repeatStride).at(Target(id)))
		if faultrecord.UnverifiedIn(all.Evidence) != "" {
			eff.Evidence = all.Evidence
		}
		all = together(all, eff)
		if all.Evidence = eff.Evidence; err != nil {
			return all, err
		}
	}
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

func (l *loop) run(ctx context.Context) {
	defer close(l.done)
	for {
		more := l.wait(l.on)
		limited, cancel := context.WithTimeout(ctx, l.env.stepLimit())
		err := l.heal(limited)
		if err == nil && more && l.wait(l.off) {
			_, err = l.injectOnce(limited)
		} else {
			more = false
		}
		cancel()
		if err != nil && l.failed == nil {
			l.failed = fmt.Errorf("injection %d: %w", l.times, err)
		}
		if !more {
			return
		}
	}
}

// wait waits for the end of a phase, and reports whether the loop continues.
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
		return nil, errors.Join(err, l.failed)
	}
	l.env.ledger.set(l.step.piece(), nil)
	evidence := map[string]any{"times": l.times}
	if l.failed != nil { // a single failure; the loop continued
		evidence["failed"] = l.failed.Error()
	}
	return evidence, nil
}
