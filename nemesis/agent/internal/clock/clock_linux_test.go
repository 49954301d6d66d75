//go:build amd64 || arm64

package clock

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
)

// victim is a process whose clocks are skewed.
type victim struct {
	t   *testing.T
	cmd *exec.Cmd
	in  io.Writer
	out *bufio.Reader
	c   *clocks
	key procfs.Key

	killed bool // by the test
}

func newVictim(t *testing.T) *victim {
	t.Helper()
	v := startVictim(t, "/proc/self/exe", "clock")
	v.look() // wait until it runs
	return v
}

func startVictim(t *testing.T, program, role string) *victim {
	t.Helper()
	v := &victim{t: t, cmd: exec.Command(program, role)}
	in, err := v.cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := v.cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	var words strings.Builder
	v.cmd.Stderr = &words
	if err := v.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		in.Close()
		if err := v.cmd.Wait(); err != nil && !v.killed {
			t.Errorf("the victim: %v\n%s", err, words.String())
		}
	})
	v.in, v.out = in, bufio.NewReader(out)
	v.c = &clocks{processes: &procfs.Table{Self: os.Getpid()}}
	v.key = procfs.Key{PID: v.cmd.Process.Pid}
	if err := tryPtrace(); err != nil {
		t.Skip(err)
	}
	return v
}

// scan reads a line of the victim's output.
func (v *victim) scan(values ...any) {
	v.t.Helper()
	if _, err := fmt.Fscanln(v.out, values...); err != nil {
		v.t.Fatal(err)
	}
}

// ask makes the victim print its clocks.
func (v *victim) ask(values ...any) {
	v.t.Helper()
	if _, err := fmt.Fprintln(v.in); err != nil {
		v.t.Fatal(err)
	}
	v.scan(values...)
}

// look returns how far the victim's wall clock is ahead, its monotonic clock, and the ticks it
// counted.
func (v *victim) look() (wall bounds, mono time.Duration, ticks int) {
	v.t.Helper()
	var nanos int64
	before := time.Now()
	v.ask(&nanos, &mono, &ticks)
	shown := time.Unix(0, nanos)
	return bounds{time.Until(shown), shown.Sub(before)}, mono, ticks
}

// skew changes the victim's clocks, without checking what kind of program it is.
func (v *victim) skew(args wire.SkewArgs) wire.Clocks {
	v.t.Helper()
	var seen wire.Clocks
	if err := v.c.set(v.t.Context(), v.key, args, &seen); err != nil {
		v.t.Fatal(err)
	}
	return seen
}

// bounds says how far a clock is ahead. It is a range because the true time of a reading is known
// only to be between two other readings.
type bounds struct{ least, most time.Duration }

func (b bounds) String() string { return fmt.Sprintf("%v to %v", b.least, b.most) }

// reported returns how far the agent found a wall clock to be ahead. If the process read the clock,
// it did so while it was held.
func reported(seen wire.Clocks) bounds {
	if !seen.Read {
		return bounds{seen.Realtime, seen.Realtime}
	}
	return bounds{seen.Realtime - seen.Held/2, seen.Realtime + seen.Held/2}
}

func wantAhead(t *testing.T, what string, got bounds, want time.Duration) {
	t.Helper()
	if want < got.least || want > got.most {
		t.Errorf("%s: the wall clock is %v ahead, want %v", what, got, want)
	}
}

func TestWallClock(t *testing.T) {
	v := newVictim(t)
	for _, offset := range []time.Duration{-time.Hour, time.Hour, 0, 24 * time.Hour, 0} {
		begin := time.Now()
		_, before, _ := v.look()
		seen := v.skew(wire.SkewArgs{Realtime: &wire.Skew{Offset: offset}})
		wall, after, _ := v.look()
		wantAhead(t, "offset "+offset.String(), wall, offset)
		t.Logf("offset %v: time.Now is %v ahead", offset, wall)
		if after < before || after > before+time.Since(begin) {
			t.Errorf("offset %v: the monotonic clock went from %v to %v", offset, before, after)
		}
		if seen.Read {
			wantAhead(t, "as it reads it itself", reported(seen), offset)
		}
	}
	begin := time.Now()
	v.skew(wire.SkewArgs{Realtime: &wire.Skew{Offset: time.Minute, Rate: 1000}})
	until(t, "it runs ahead", func() (bool, error) {
		wall, _, _ := v.look()
		return wall.least > time.Minute+100*time.Second, nil
	})
	if took := time.Since(begin); took < 50*time.Millisecond {
		t.Errorf("100 s at 1000 times the speed took only %v", took)
	}
	v.skew(wire.SkewArgs{})
	wall, _, _ := v.look()
	wantAhead(t, "healed", wall, 0)
}

// TestMonotonicRate counts the ticks of a ticker, and checks that the monotonic clock never jumps.
func TestMonotonicRate(t *testing.T) {
	v := newVictim(t)
	// measure returns the time that passed on the clock, the number of ticks, and a lower and an
	// upper bound of the true time.
	measure := func() (clock time.Duration, ticks int, least, most time.Duration) {
		time.Sleep(rateChangeDelay + 10*time.Millisecond)
		t0 := time.Now()
		_, m1, n1 := v.look()
		t1 := time.Now()
		time.Sleep(8 * tickTime) // the test measures what happens in this time
		t2 := time.Now()
		_, m2, n2 := v.look()
		return m2 - m1, n2 - n1, t2.Sub(t1), time.Since(t0)
	}
	maxTicks := func(rate float64, most time.Duration) int {
		return int(rate*float64(most)/float64(tickTime)) + 2
	}
	for _, rate := range []float64{1, 2, 0.5, 1} {
		v.skew(wire.SkewArgs{Monotonic: &wire.Skew{Rate: rate}})
		clock, ticks, least, most := measure()
		if c := float64(clock); c < rate*float64(least) || c > rate*float64(most) {
			t.Errorf("rate %v: the clock advanced %v in %v to %v", rate, clock, least, most)
		}
		if ticks > maxTicks(rate, most) {
			t.Errorf("rate %v: %d ticks in %v", rate, ticks, most)
		}
		t.Logf("rate %v: the ticker ticked %d times in %v", rate, ticks,
			least.Round(time.Millisecond))
	}
	// A busy machine loses ticks, but never adds any.
	v.skew(wire.SkewArgs{Monotonic: &wire.Skew{Rate: 2}})
	until(t, "more ticks than true time allows", func() (bool, error) {
		_, ticks, _, most := measure()
		return ticks > maxTicks(1, most), nil
	})
	v.skew(wire.SkewArgs{})
	_, ticks, least, most := measure()
	if ticks > maxTicks(1, most) {
		t.Errorf("healed: %d ticks in %v", ticks, most)
	}
	t.Logf("healed: it ticked %d times in %v", ticks, least.Round(time.Millisecond))
	_, before, _ := v.look()
	v.skew(wire.SkewArgs{Monotonic: &wire.Skew{Offset: 10 * time.Second}})
	_, leapt, _ := v.look()
	v.skew(wire.SkewArgs{})
	if _, after, _ := v.look(); leapt < before+10*time.Second || after < leapt {
		t.Errorf("a leap of 10 s: from %v to %v, healed at %v", before, leapt, after)
	}
	v.skew(wire.SkewArgs{})
}

// TestRatesNeverGoBack changes the rate of a busy process's clock again and again.
func TestRatesNeverGoBack(t *testing.T) {
	v := newVictim(t)
	for range 8 {
		for _, rate := range []float64{2, 0.25, 4, 0.5} {
			v.skew(wire.SkewArgs{Monotonic: &wire.Skew{Rate: rate}})
		}
	}
	v.skew(wire.SkewArgs{})
	v.look() // it exits if its clock goes back
}

// TestManySkews applies and removes skews on a busy process, which exits if its clock goes back.
func TestManySkews(t *testing.T) {
	v := newVictim(t)
	cycles := 1000
	if testing.Short() {
		cycles = 20
	}
	for i := range cycles {
		offset := time.Duration(i%7-3) * time.Minute
		v.skew(wire.SkewArgs{Realtime: &wire.Skew{Offset: offset + time.Second}})
		v.skew(wire.SkewArgs{Realtime: &wire.Skew{Offset: offset + 2*time.Second}})
		v.skew(wire.SkewArgs{})
	}
	wall, _, _ := v.look()
	wantAhead(t, "healed", wall, 0)
}

func TestGapNear(t *testing.T) {
	const mib, stack, limit = 1 << 20, 0x7ffc00000000, addressEnd
	var belowStack uint64 // the stack keeps space to grow, so the jump may not reach that far
	if jumpReach > 600*mib {
		belowStack = stack - mib - 512*mib - 4*pageSize
	}
	vdso := func(at uint64) region { return region{at, at + 2*pageSize, "[vdso]"} }
	grown := region{stack - mib, stack, "[stack]"}
	heap := region{mib, 2 * mib, "[heap]"}
	for _, c := range []struct {
		name string
		all  []region
		want uint64
	}{
		{"right above", []region{heap, grown, vdso(stack + mib)}, stack + mib + 3*pageSize},
		{"right below", []region{heap, grown, vdso(stack + mib), {stack + mib + 2*pageSize, limit, ""}},
			stack + mib - 4*pageSize},
		{"no space between stack and vDSO", []region{heap, grown, vdso(stack + 4*pageSize)},
			stack + 7*pageSize},
		{"nor above", []region{heap, grown, vdso(stack), {stack + 2*pageSize, limit, ""}},
			belowStack},
		{"nor anywhere", []region{{pageSize, stack, ""}, vdso(stack), {stack + 2*pageSize, limit, ""}},
			0},
	} {
		at := c.all[slices.IndexFunc(c.all, func(r region) bool { return r.name == "[vdso]" })].from
		if got, err := gapNear(c.all, at); got != c.want || (err == nil) != (c.want != 0) {
			t.Errorf("%s: got %#x, %v, want %#x", c.name, got, err, c.want)
		}
	}
}
