package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// clockSkews holds the skews of a process's clocks; nil means no skew. The clock of the machine and
// the clocks of other processes do not change.
type clockSkews struct {
	Wall      *wire.Skew `json:"wall,omitempty"`
	Monotonic *wire.Skew `json:"monotonic,omitempty"`
}

func clockFaults() []fault {
	newFault := func(
		name, doc, key string, harms history.Harms, generate func(*rand.Rand) clockSkews, needs ...string,
	) fault {
		return fault{name: name, family: "clock", doc: doc, harms: harms,
			targets: []Target{Leader, Follower, Minority}, needs: append(needs, wire.SkewClocks),
			configure: func(params *paramReader) injector {
				return skewClocks(generate, clockSetting(params, key, false))
			}}
	}
	jumps := newFault("clock-jump", "the wall clock jumps forward or back by 0.1 s to an hour",
		"offset", history.SetsWallClock, randomJump)
	jumps.groups, jumps.essential = []string{defaultGroup}, true
	jumps.commands = uses(attachspec.ShiftClock)
	boot := newFault("clock-boot",
		"the process is restarted, and its wall clock is wrong from the start",
		"offset", history.SetsWallClock|history.RestartsProcess, randomJump)
	boot.configure = func(params *paramReader) injector {
		return bootWithWrongClock(clockSetting(params, "offset", false))
	}
	ahead := newFault(faultname.ClockLeap,
		"the monotonic clock permanently jumps ahead by 0.1 to 10 s", "offset",
		history.SetsMonotonicClock, randomLeap, wire.SkewMonotonic)
	ahead.configure = func(params *paramReader) injector {
		return skewClocks(randomLeap, clockSetting(params, "offset", true))
	}
	return []fault{
		jumps, boot,
		newFault(faultname.ClockRate,
			"the wall and monotonic clocks run at 0.5 to 2 times their speed", "rate",
			history.SetsMonotonicClock, randomDrift, wire.SkewMonotonic),
		newFault("clock-rate-wall", "only the wall clock runs at 0.5 to 2 times its speed", "rate",
			history.SetsWallClock,
			func(rng *rand.Rand) clockSkews { return clockSkews{Wall: randomDrift(rng).Wall} }),
		newFault(faultname.ClockRateMonotonic,
			"only the monotonic clock and timers run at 0.5 to 2 times their speed", "rate",
			history.SetsMonotonicClock,
			func(rng *rand.Rand) clockSkews { return clockSkews{Monotonic: randomDrift(rng).Monotonic} },
			wire.SkewMonotonic),
		ahead, strobe(), slowClockLeader(),
	}
}

// randomJump randomly chooses a wall clock that is wrong by a tenth of a second to an hour, either
// way.
func randomJump(rng *rand.Rand) clockSkews {
	offset := 100 * time.Millisecond << rng.IntN(15) // to 27 minutes
	offset += time.Duration(rng.Int64N(int64(offset)))
	if rng.IntN(2) == 0 {
		offset = -offset
	}
	return clockSkews{Wall: &wire.Skew{Offset: offset}}
}

// randomDrift randomly chooses a speed for both clocks from half to double: timers fire early or
// late.
func randomDrift(rng *rand.Rand) clockSkews {
	rate := 0.5 + rng.Float64()/4
	if rng.IntN(2) == 0 {
		rate = 1.25 + rng.Float64()*3/4
	}
	return clockSkews{Wall: &wire.Skew{Rate: rate}, Monotonic: &wire.Skew{Rate: rate}}
}

// randomLeap randomly chooses a jump of the monotonic clock. Since that clock cannot go back, the
// jump is permanent.
func randomLeap(rng *rand.Rand) clockSkews {
	offset := randomDuration(rng, 100*time.Millisecond, 10*time.Second)
	return clockSkews{Monotonic: &wire.Skew{Offset: offset}}
}

// clockSetting reads the parameter key, which is "offset" or "rate". It returns a function that
// overrides that field of a skew if the parameter is set. If monotonic is set, it rejects a
// negative offset, since a monotonic clock cannot go back.
func clockSetting(params *paramReader, key string, monotonic bool) func(*wire.Skew) {
	if key == "rate" {
		rate, ok := params.number(key, "the speed of the clock", 0.1, 10)
		return func(skew *wire.Skew) {
			if ok {
				skew.Rate = rate
			}
		}
	}
	d, ok := params.duration(key, "how far the clock is ahead", -24*time.Hour, 24*time.Hour)
	if ok && (d == 0 || d < 0 && monotonic) {
		params.errorf(key, "%v: want %s", d, "a non-zero offset, which must be positive "+
			"for a monotonic clock")
	}
	return func(skew *wire.Skew) {
		if ok {
			skew.Offset = d
		}
	}
}

// chooseSkews returns a state with random skews from generate. override, if not nil, applies the
// fault's parameters to each skew.
func chooseSkews(
	c *chooser, generate func(*rand.Rand) clockSkews, override func(*wire.Skew),
) faultState {
	skews := choose(c, "clocks", generate)
	for _, skew := range []*wire.Skew{skews.Wall, skews.Monotonic} {
		if skew != nil && override != nil {
			override(skew)
		}
	}
	return faultState{wall: skews.Wall, monotonic: skews.Monotonic}
}

// skewClocks returns an injector that skews the clocks that processes read.
func skewClocks(generate func(*rand.Rand) clockSkews, override func(*wire.Skew)) injector {
	return onTarget(func(c *chooser) faultState { return chooseSkews(c, generate, override) })
}

// bootWithWrongClock returns an injector that restarts processes with a wall clock that is wrong
// from their first instruction on.
func bootWithWrongClock(override func(*wire.Skew)) injector {
	return targeted(func(
		ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID,
	) (Effect, error) {
		step := c.step
		nodes, err := env.eligibleNodes(nodes, faultState{process: cluster.Kill})
		if err != nil {
			return Effect{}, err
		}
		states := sameState(nodes, chooseSkews(c, randomJump, override))
		err = env.restart(ctx, step.part(0), nodes, func() error {
			return env.apply(ctx, step.partID(), states)
		})
		if err != nil {
			eff := combineEffects(Effect{Undo: env.undo(step.partID())},
				Effect{Undo: env.undo(step.part(0).partID())}) // the process may still be down
			eff.Nodes = nodes
			return eff, asSkip(err)
		}
		return env.applyAndVerify(ctx, step, nodes, states) // again, to verify it
	})
}

// clockMechanism skews the clocks of a node's processes. With a skewed
// clock Raft does not guarantee stable leaders.
func clockMechanism() mechanism {
	return mechanism{name: "clocks",
		usedBy: func(s faultState) bool { return s.wall != nil || s.monotonic != nil },
		watch:  watchClocks,
		apply: withHost(func(ctx context.Context, host cluster.ClockSkewer, sum, added faultState) error {
			monotonic := sum.monotonic
			if monotonic != nil && monotonic != added.monotonic { // its jump was applied before
				monotonic = &wire.Skew{Rate: monotonic.Rate}
			}
			return host.SkewClocks(ctx, sum.wall, monotonic)
		})}
}

// watchClocks returns a verifier that waits until the skews are visible to the processes.
func watchClocks(_ context.Context, env *Env, states faultStates) (verifier, error) {
	if injectsByCommands(env.System) {
		return unverified("raftcheck cannot read the clocks of the nodes"), nil
	}
	return func(ctx context.Context) (map[string]any, error) {
		evidenceKey := "wall_clock_ahead"
		ahead, err := gather(states.nodes(), func(id sut.NodeID) (string, error) {
			offset, err := awaitSkew(ctx, env, id, states[id])
			return offset.Round(time.Millisecond).String(), err
		})
		if states[states.nodes()[0]].wall == nil {
			evidenceKey = "monotonic_clock_ahead"
		}
		return map[string]any{evidenceKey: ahead}, err
	}, nil
}

// awaitSkew waits until the process itself reads a clock that is wrong by at least half of the
// expected skew. It checks the wall clock, or the monotonic clock if only that is skewed.
func awaitSkew(
	ctx context.Context, env *Env, id sut.NodeID, state faultState,
) (time.Duration, error) {
	ctx, cancel := env.withTimeout(ctx, verifyTimeout)
	defer cancel()
	host, began := env.Cluster.Host(id).(cluster.ClockSkewer), time.Now()
	want := state.wall
	if want == nil {
		want = state.monotonic
	}
	var ahead time.Duration
	var lastErr error
	err := poll(ctx, func() bool {
		var monotonic time.Duration
		ahead, monotonic, lastErr = host.ReadClocks(ctx)
		if state.wall == nil {
			ahead = monotonic
		}
		expected := want.Offset
		if want.Rate != 0 {
			expected += time.Duration((want.Rate - 1) * float64(time.Since(began)))
		}
		minSkew := max(expected/2, -expected/2) // half of the expected skew
		return lastErr == nil && minSkew > time.Millisecond && max(ahead, -ahead) >= minSkew
	})
	if err != nil {
		return ahead, errors.Join(fmt.Errorf("the clock is only %v ahead", ahead), lastErr)
	}
	return ahead, nil
}
