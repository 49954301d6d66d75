package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/internal/system/attachspec"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// clocks holds the skews of a process's clocks; nil means no skew. The clock of the machine and the
// clocks of other processes do not change.
type clocks struct {
	Wall      *cluster.Skew `json:"wall,omitempty"`
	Monotonic *cluster.Skew `json:"monotonic,omitempty"`
}

func clockFaults() []fault {
	wrong := func(
		name, doc, key string, harms history.Harms, draw func(*rand.Rand) clocks, needs ...string,
	) fault {
		return fault{name: name, family: "clock", doc: doc, harms: harms,
			targets: []Target{Leader, Follower, Minority}, needs: append(needs, wire.SkewClocks),
			configure: func(s *settings) injector {
				return skewClocks(draw, clockSetting(s, key, false))
			}}
	}
	jumps := wrong("clock-jump", "the wall clock jumps forward or back by 0.1 s to an hour", "offset",
		history.SetsWallClock, jump)
	jumps.essential, jumps.commands = true, uses(attachspec.ShiftClock)
	boot := wrong("clock-boot",
		"the process is restarted, and its wall clock is wrong from the start",
		"offset", history.SetsWallClock|history.RestartsProcess, jump)
	boot.configure = func(s *settings) injector {
		return bootWithWrongClock(clockSetting(s, "offset", false))
	}
	ahead := wrong(faultname.ClockLeap,
		"the monotonic clock permanently jumps ahead by 0.1 to 10 s", "offset",
		history.SetsMonotonicClock, leap, wire.SkewMonotonic)
	ahead.configure = func(s *settings) injector {
		return skewClocks(leap, clockSetting(s, "offset", true))
	}
	return []fault{
		jumps, boot,
		wrong(faultname.ClockRate,
			"the wall and monotonic clocks run at 0.5 to 2 times their speed", "rate",
			history.SetsMonotonicClock, drift, wire.SkewMonotonic),
		wrong("clock-rate-wall", "only the wall clock runs at 0.5 to 2 times its speed", "rate",
			history.SetsWallClock,
			func(rng *rand.Rand) clocks { return clocks{Wall: drift(rng).Wall} }),
		wrong(faultname.ClockRateMonotonic,
			"only the monotonic clock and timers run at 0.5 to 2 times their speed", "rate",
			history.SetsMonotonicClock,
			func(rng *rand.Rand) clocks { return clocks{Monotonic: drift(rng).Monotonic} },
			wire.SkewMonotonic),
		ahead, strobe(), slowClockLeader(),
	}
}

// jump randomly chooses a wall clock that is wrong by a tenth of a second to an hour, either way.
func jump(rng *rand.Rand) clocks {
	offset := 100 * time.Millisecond << rng.IntN(15) // to 27 minutes
	offset += time.Duration(rng.Int64N(int64(offset)))
	if rng.IntN(2) == 0 {
		offset = -offset
	}
	return clocks{Wall: &cluster.Skew{Offset: offset}}
}

// drift randomly chooses a speed for both clocks from half to double: timers fire early or late.
func drift(rng *rand.Rand) clocks {
	rate := 0.5 + rng.Float64()/4
	if rng.IntN(2) == 0 {
		rate = 1.25 + rng.Float64()*3/4
	}
	return clocks{Wall: &cluster.Skew{Rate: rate}, Monotonic: &cluster.Skew{Rate: rate}}
}

// leap randomly chooses a jump of the monotonic clock. Since that clock cannot go back, the jump is
// permanent.
func leap(rng *rand.Rand) clocks {
	return clocks{Monotonic: &cluster.Skew{Offset: between(rng, 100*time.Millisecond, 10*time.Second)}}
}

// clockSetting reads the parameter "offset" or "rate", and returns a function that applies it. A
// monotonic clock cannot be set back.
func clockSetting(s *settings, key string, monotonic bool) func(*cluster.Skew) {
	if key == "rate" {
		rate, ok := s.number(key, "the speed of the clock", 0.1, 10)
		return func(k *cluster.Skew) {
			if ok {
				k.Rate = rate
			}
		}
	}
	d, ok := s.duration(key, "how far the clock is ahead", -24*time.Hour, 24*time.Hour)
	if ok && (d == 0 || d < 0 && monotonic) {
		s.wrong(key, "%v: want %s", d, "a non-zero offset, which must be positive "+
			"for a monotonic clock")
	}
	return func(k *cluster.Skew) {
		if ok {
			k.Offset = d
		}
	}
}

// wrongClocks randomly chooses the skews of clocks, and applies the parameters that are set.
func wrongClocks(c *chooser, draw func(*rand.Rand) clocks, set func(*cluster.Skew)) impact {
	how := choose(c, "clocks", draw)
	for _, skew := range []*cluster.Skew{how.Wall, how.Monotonic} {
		if skew != nil && set != nil {
			set(skew)
		}
	}
	return impact{wall: how.Wall, monotonic: how.Monotonic}
}

// skewClocks returns an injector that skews the clocks that processes read.
func skewClocks(draw func(*rand.Rand) clocks, set func(*cluster.Skew)) injector {
	return onTarget(func(c *chooser) impact { return wrongClocks(c, draw, set) })
}

// bootWithWrongClock returns an injector that restarts processes with a wall clock that is wrong
// from their first instruction on.
func bootWithWrongClock(set func(*cluster.Skew)) injector {
	return aimed(func(ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID) (Effect, error) {
		step := c.step
		nodes, err := env.reachable(nodes, impact{process: cluster.Kill})
		if err != nil {
			return Effect{}, err
		}
		h := forEach(nodes, wrongClocks(c, jump, set))
		err = env.restart(ctx, step.part(0), nodes, func() error {
			return env.impose(ctx, step.piece(), h)
		})
		if err != nil {
			eff := together(Effect{Undo: env.undo(step.piece())},
				Effect{Undo: env.undo(step.part(0).piece())}) // the process may still be down
			eff.Nodes = nodes
			return eff, asSkip(err)
		}
		return env.inflict(ctx, step, nodes, h) // again, to verify it
	})
}

// skewingClocks is the kind of impact that skews the clocks of a node's processes. With a skewed
// clock Raft does not guarantee stable leaders.
func skewingClocks() kind {
	return kind{name: "clocks", in: func(h impact) bool { return h.wall != nil || h.monotonic != nil },
		watch: watchClocks,
		apply: withHost(func(ctx context.Context, host cluster.ClockSkewer, sum, added impact) error {
			monotonic := sum.monotonic
			if monotonic != nil && monotonic != added.monotonic { // its jump was applied before
				monotonic = &cluster.Skew{Rate: monotonic.Rate}
			}
			return host.SkewClocks(ctx, sum.wall, monotonic)
		})}
}

// watchClocks waits until the skews are visible to the processes.
func watchClocks(_ context.Context, env *Env, h impacts) (verifier, error) {
	if attachspec.Of(env.System) != nil {
		return unverified("raftcheck cannot read the clocks of the nodes"), nil
	}
	return func(ctx context.Context) (map[string]any, error) {
		which := "wall_clock_ahead"
		ahead, err := gather(h.nodes(), func(id sut.NodeID) (string, error) {
			seen, err := readBack(ctx, env, id, h[id])
			return seen.Round(time.Millisecond).String(), err
		})
		if h[h.nodes()[0]].wall == nil {
			which = "monotonic_clock_ahead"
		}
		return map[string]any{which: ahead}, err
	}, nil
}

// readBack waits until the process itself reads a clock that is wrong by at least half of the
// expected skew. It checks the wall clock, or the monotonic clock if only that is skewed.
func readBack(
	ctx context.Context, env *Env, id sut.NodeID, h impact,
) (time.Duration, error) {
	ctx, cancel := env.within(ctx, verifyLimit)
	defer cancel()
	host, began := env.Cluster.Host(id).(cluster.ClockSkewer), time.Now()
	want := h.wall
	if want == nil {
		want = h.monotonic
	}
	var ahead time.Duration
	var last error
	err := poll(ctx, func() bool {
		var monotonic time.Duration
		if ahead, monotonic, last = host.ReadClocks(ctx); h.wall == nil {
			ahead = monotonic
		}
		expected := want.Offset
		if want.Rate != 0 {
			expected += time.Duration((want.Rate - 1) * float64(time.Since(began)))
		}
		least := max(expected/2, -expected/2) // half of the expected skew
		return last == nil && least > time.Millisecond && max(ahead, -ahead) >= least
	})
	if err != nil {
		return ahead, errors.Join(fmt.Errorf("the clock is only %v ahead", ahead), last)
	}
	return ahead, nil
}
