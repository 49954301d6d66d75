//go:build amd64 || arm64

package clock

import (
	"debug/elf"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/wire"
)

// newCVictim starts testdata/clocks.c in a role, and reports whether the CPU supports the
// role. On a machine without a C compiler, RAFTCHECK_CLOCKS_C names the compiled program.
func newCVictim(t *testing.T, role string) (*victim, bool) {
	t.Helper()
	path := os.Getenv("RAFTCHECK_CLOCKS_C")
	if path == "" {
		if _, err := exec.LookPath("gcc"); err != nil {
			t.Skipf("needs a C compiler: %v", err)
		}
		path = filepath.Join(t.TempDir(), "clocks")
		cmd := exec.CommandContext(t.Context(), "gcc", "-pthread", "-o", path, "testdata/clocks.c")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
	file, err := elf.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if file.Section(".interp") == nil {
		t.Fatalf("%s is not linked dynamically", path)
	}
	v := startVictim(t, path, role)
	var state string
	v.scan(&state)
	return v, state == "ready"
}

func TestWallClockOfDynamicCProgram(t *testing.T) {
	v, _ := newCVictim(t, "read")
	for _, offset := range []time.Duration{0, -time.Hour, time.Hour, 0, 24 * time.Hour, 0} {
		v.skew(wire.SkewArgs{Realtime: &wire.Skew{Offset: offset}})
		// The function time may read the coarse clock, which lags behind the precise clock.
		coarse, err := trueTime(unix.CLOCK_REALTIME_COARSE)
		if err != nil {
			t.Fatal(err)
		}
		var nanos, micros, seconds int64
		before := time.Now()
		v.ask(&nanos, &micros, &seconds)
		after := time.Now()
		for _, c := range []struct {
			function string
			shown    int64
			earliest time.Time
		}{
			{"clock_gettime", nanos, before},
			{"gettimeofday", micros, before.Truncate(time.Microsecond)},
			{"time", seconds, time.Unix(0, coarse).Truncate(time.Second)},
		} {
			shown := time.Unix(0, c.shown)
			got := bounds{shown.Sub(after), shown.Sub(c.earliest)}
			wantAhead(t, c.function, got, offset)
			t.Logf("offset %v: %s is %v ahead", offset, c.function, got)
		}
	}
}

// A sleep must end in time although the agent borrows the sleeping thread again and again.
func TestSleepKeepsItsDeadline(t *testing.T) {
	v, _ := newCVictim(t, "sleep")
	v.skew(wire.SkewArgs{Realtime: &wire.Skew{Offset: time.Hour}})
	var slept time.Duration
	woke := make(chan error, 1)
	go func() { // it ends with the victim at the latest
		_, err := fmt.Fscanln(v.out, &slept)
		woke <- err
	}()
	until(t, "the end of the sleep", func() (bool, error) {
		select {
		case err := <-woke:
			return true, err
		default:
			return false, v.c.readOne(t.Context(), v.key, &wire.Clocks{})
		}
	})
	if slept < time.Second {
		t.Errorf("it slept for %v, want a second", slept)
	}
}
