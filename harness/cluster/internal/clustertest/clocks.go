package clustertest

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// testClocks skews the clocks of n1, an ordinary static Go program, and compares them with the
// clocks of n2.
func testClocks(t *testing.T, cfg Config) {
	c, spec := startCluster(t, cfg, 2)
	h := needCapability[cluster.ClockSkewer](t, cfg, c)
	for _, offset := range []time.Duration{-time.Hour, time.Hour, 0} {
		mustOrSkip(t, h.SkewClocks(t.Context(), &wire.Skew{Offset: offset}, nil))
		awaitWallOffset(t, spec, "n1", offset)
		awaitWallOffset(t, spec, "n2", 0)
		wall, mono, err := h.ReadClocks(t.Context())
		must(t, err)
		if d := wall - offset; d.Abs() > time.Second || mono.Abs() > time.Second {
			t.Errorf("its clocks: got %v and %v ahead, want %v and none", wall, mono, offset)
		}
	}
	if err := h.SkewClocks(t.Context(), nil, &wire.Skew{Offset: -1}); err == nil {
		t.Error("a monotonic clock that goes back: got no error")
	}
	leadBefore := monotonicLead(t, spec)
	must(t, h.SkewClocks(t.Context(), nil, &wire.Skew{Rate: 3}))
	eventually(t, "its monotonic clock runs ahead", func() error {
		if gain := monotonicLead(t, spec) - leadBefore; gain < 5*time.Second {
			return fmt.Errorf("by %v", gain)
		}
		return nil
	})
	must(t, h.SkewClocks(t.Context(), nil, nil))
	leadBefore = monotonicLead(t, spec)
	until := lastLook(t, spec, "n1").Wall + int64(time.Second)
	eventually(t, "a second goes by", func() error {
		if left := time.Duration(until - lastLook(t, spec, "n1").Wall); left > 0 {
			return fmt.Errorf("%v are left", left)
		}
		return nil
	})
	// At the previous rate it would have gained two seconds.
	if gain := monotonicLead(t, spec) - leadBefore; gain.Abs() > time.Second {
		t.Errorf("healed: in a second it gained %v", gain)
	}
	if f, ok := c.Host("n1").(cluster.ManagedHost); ok { // a frozen process can be healed
		must(t, h.SkewClocks(t.Context(), &wire.Skew{Offset: time.Hour}, &wire.Skew{Rate: 2}))
		freezeErr := f.Freeze(t.Context())
		if _, unsupported := errors.AsType[cluster.Unable](freezeErr); !unsupported {
			must(t, freezeErr)
		}
		must(t, h.SkewClocks(t.Context(), nil, nil))
		if freezeErr == nil {
			must(t, f.Thaw(t.Context()))
		}
		awaitWallOffset(t, spec, "n1", 0)
		if freezeErr == nil {
			must(t, freezeOften(t.Context(), c.Host("n1")))
		}
	}
	must(t, h.SkewClocks(t.Context(), &wire.Skew{Offset: -time.Hour}, nil))
	must(t, whileReadingClocks(t.Context(), h, func() error {
		for range 5 {
			if err := errors.Join(c.Host("n1").Signal(t.Context(), cluster.Kill),
				c.Host("n1").Start(t.Context())); err != nil {
				return err
			}
		}
		return nil
	}))
	awaitWallOffset(t, spec, "n1", -time.Hour)
	all, err := readLooks(spec, "n1", 0)
	must(t, err)
	for _, l := range all {
		if l.Boot > 1 && time.Since(time.Unix(0, l.Wall)) < 50*time.Minute {
			t.Fatalf("line %d after start %d: the clock shows %v", l.Line, l.Boot, time.Unix(0, l.Wall))
		}
	}
	must(t, c.Host("n1").Signal(t.Context(), cluster.Kill))
	must(t, h.SkewClocks(t.Context(), nil, nil)) // the next start must have the right time
	must(t, c.Host("n1").Start(t.Context()))
	awaitWallOffset(t, spec, "n1", 0)
}

// freezeOften freezes a node many times while another goroutine reads its clocks. The agent
// attaches to the process for each read, and a freeze must wait for that to end. Otherwise the
// agent could not detach before the thaw, and the process would not handle signals.
func freezeOften(ctx context.Context, h cluster.Host) error {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	f, clocks := h.(cluster.ManagedHost), h.(cluster.ClockSkewer)
	if err := clocks.SkewClocks(ctx, &wire.Skew{Offset: time.Hour}, nil); err != nil {
		return err
	}
	err := whileReadingClocks(ctx, clocks, func() (err error) {
		for i := 0; i < 20 && err == nil; i++ {
			if err = f.Freeze(ctx); err == nil {
				err = errors.Join(h.Signal(ctx, cluster.Cont), f.Thaw(ctx))
			}
		}
		return err
	})
	return errors.Join(err, clocks.SkewClocks(ctx, nil, nil))
}

// whileReadingClocks calls do while another goroutine reads the clocks in a loop. This provokes
// races, since only one request at a time can attach to a process.
func whileReadingClocks(ctx context.Context, h cluster.ClockSkewer, do func() error) error {
	ctx, cancel := context.WithCancel(ctx)
	var reader sync.WaitGroup
	reader.Go(func() {
		for ctx.Err() == nil {
			if _, _, err := h.ReadClocks(ctx); err != nil { // there is no process
				time.Sleep(100 * time.Microsecond) // in a simulation, a busy loop would stop time
			}
		}
	})
	err := do()
	cancel()
	reader.Wait()
	return err
}

// awaitWallOffset waits until a node's wall clock is ahead by about offset.
func awaitWallOffset(t *testing.T, spec cluster.Spec, id sut.NodeID, offset time.Duration) {
	t.Helper()
	eventually(t, fmt.Sprintf("the wall clock of %s, %v ahead", id, offset), func() error {
		got := time.Duration(lastLook(t, spec, id).Wall - time.Now().UnixNano())
		if d := got - offset; d.Abs() > 2*time.Second {
			return fmt.Errorf("it is %v ahead", got)
		}
		return nil
	})
}

// monotonicLead returns the monotonic clock of n1 minus its wall clock, which must not be skewed.
// Both readings are from the same new log line, so scheduling delays do not affect the result.
func monotonicLead(t *testing.T, spec cluster.Spec) time.Duration {
	t.Helper()
	var l Look
	requestTime := time.Now().UnixNano()
	eventually(t, "a new line from n1", func() error {
		if l = lastLook(t, spec, "n1"); l.Wall < requestTime {
			return fmt.Errorf("the last is %v older", time.Duration(requestTime-l.Wall))
		}
		return nil
	})
	return l.Mono - time.Duration(l.Wall)
}
