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
)

// testClocks skews the clocks of n1, an ordinary static Go program, and compares them with the
// clocks of n2.
func testClocks(t *testing.T, cfg Config) {
	c, spec := up(t, cfg, 2)
	h := ability[cluster.ClockSkewer](t, cfg, c)
	for _, offset := range []time.Duration{-time.Hour, time.Hour, 0} {
		can(t, h.SkewClocks(t.Context(), &cluster.Skew{Offset: offset}, nil))
		wallIs(t, spec, "n1", offset)
		wallIs(t, spec, "n2", 0)
		wall, mono, err := h.ReadClocks(t.Context())
		must(t, err)
		if d := wall - offset; d.Abs() > time.Second || mono.Abs() > time.Second {
			t.Errorf("its clocks: got %v and %v ahead, want %v and none", wall, mono, offset)
		}
	}
	if err := h.SkewClocks(t.Context(), nil, &cluster.Skew{Offset: -1}); err == nil {
		t.Error("a monotonic clock that goes back: got no error")
	}
	gained := gain(t, spec)
	must(t, h.SkewClocks(t.Context(), nil, &cluster.Skew{Rate: 3}))
	eventually(t, "its monotonic clock runs ahead", func() error {
		if g := gain(t, spec) - gained; g < 5*time.Second {
			return fmt.Errorf("by %v", g)
		}
		return nil
	})
	must(t, h.SkewClocks(t.Context(), nil, nil))
	gained = gain(t, spec)
	until := last(t, spec, "n1").Wall + int64(time.Second)
	eventually(t, "a second goes by", func() error {
		if left := time.Duration(until - last(t, spec, "n1").Wall); left > 0 {
			return fmt.Errorf("%v are left", left)
		}
		return nil
	})
	// At the previous rate it would have gained two seconds.
	if g := gain(t, spec) - gained; g.Abs() > time.Second {
		t.Errorf("healed: in a second it gained %v", g)
	}
	if f, ok := c.Host("n1").(cluster.Freezer); ok { // a frozen process can be healed
		must(t, h.SkewClocks(t.Context(), &cluster.Skew{Offset: time.Hour}, &cluster.Skew{Rate: 2}))
		frozen := f.Freeze(t.Context())
		if _, no := errors.AsType[cluster.Unable](frozen); !no {
			must(t, frozen)
		}
		must(t, h.SkewClocks(t.Context(), nil, nil))
		if frozen == nil {
			must(t, f.Thaw(t.Context()))
		}
		wallIs(t, spec, "n1", 0)
		if frozen == nil {
			must(t, freezeOften(t.Context(), c.Host("n1")))
		}
	}
	must(t, h.SkewClocks(t.Context(), &cluster.Skew{Offset: -time.Hour}, nil))
	must(t, whileRead(t.Context(), h, func() error {
		for range 5 {
			if err := errors.Join(c.Host("n1").Signal(t.Context(), cluster.Kill),
				c.Host("n1").Start(t.Context())); err != nil {
				return err
			}
		}
		return nil
	}))
	wallIs(t, spec, "n1", -time.Hour)
	all, err := looks(spec, "n1", 0)
	must(t, err)
	for _, l := range all {
		if l.Boot > 1 && time.Since(time.Unix(0, l.Wall)) < 50*time.Minute {
			t.Fatalf("line %d after start %d: the clock shows %v", l.Line, l.Boot, time.Unix(0, l.Wall))
		}
	}
	must(t, c.Host("n1").Signal(t.Context(), cluster.Kill))
	must(t, h.SkewClocks(t.Context(), nil, nil)) // the next start must have the right time
	must(t, c.Host("n1").Start(t.Context()))
	wallIs(t, spec, "n1", 0)
}

// freezeOften freezes a node many times while another goroutine reads its clocks, which holds its
// process. If the process were frozen while it is held, it could not be released before the thaw,
// and would not handle signals.
func freezeOften(ctx context.Context, h cluster.Host) error {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	f, clocks := h.(cluster.Freezer), h.(cluster.ClockSkewer)
	if err := clocks.SkewClocks(ctx, &cluster.Skew{Offset: time.Hour}, nil); err != nil {
		return err
	}
	err := whileRead(ctx, clocks, func() (err error) {
		for i := 0; i < 20 && err == nil; i++ {
			if err = f.Freeze(ctx); err == nil {
				err = errors.Join(h.Signal(ctx, cluster.Cont), f.Thaw(ctx))
			}
		}
		return err
	})
	return errors.Join(err, clocks.SkewClocks(ctx, nil, nil))
}

// whileRead calls do while another goroutine reads the clocks all the time. Only one caller can
// hold a process.
func whileRead(ctx context.Context, h cluster.ClockSkewer, do func() error) error {
	ctx, cancel := context.WithCancel(ctx)
	var reader sync.WaitGroup
	reader.Go(func() {
		for ctx.Err() == nil {
			_, _, _ = h.ReadClocks(ctx) // fails while there is no process
		}
	})
	err := do()
	cancel()
	reader.Wait()
	return err
}

// wallIs waits until a node's wall clock is ahead by about offset.
func wallIs(t *testing.T, spec cluster.Spec, id sut.NodeID, offset time.Duration) {
	t.Helper()
	eventually(t, fmt.Sprintf("the wall clock of %s, %v ahead", id, offset), func() error {
		got := time.Duration(last(t, spec, id).Wall - time.Now().UnixNano())
		if d := got - offset; d.Abs() > 2*time.Second {
			return fmt.Errorf("it is %v ahead", got)
		}
		return nil
	})
}

// gain returns the monotonic clock of n1 minus its wall clock, which must be right. Both are from
// the same new line of its log, so the result does not depend on when the node gets to run.
func gain(t *testing.T, spec cluster.Spec) time.Duration {
	t.Helper()
	var l Look
	asked := time.Now().UnixNano()
	eventually(t, "a new line from n1", func() error {
		if l = last(t, spec, "n1"); l.Wall < asked {
			return fmt.Errorf("the last is %v older", time.Duration(asked-l.Wall))
		}
		return nil
	})
	return l.Mono - time.Duration(l.Wall)
}
