//go:build amd64 || arm64

package agent

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/wire"
)

// wantAhead checks how far the agent found a wall clock to be ahead. If the process read the clock,
// it did so at some time while it was held.
func wantAhead(t *testing.T, what string, seen wire.Clocks, want time.Duration) {
	t.Helper()
	var slack time.Duration
	if seen.Read {
		slack = seen.Held / 2
	}
	if (seen.Realtime - want).Abs() > slack {
		t.Errorf("%s: the wall clock is %v ± %v ahead, want %v", what, seen.Realtime, slack, want)
	}
}

// TestSkewRefused checks that harmful skews are refused.
func TestSkewRefused(t *testing.T) {
	c, pid := podWithPID(t, "victim")
	for _, s := range []struct {
		why  string
		args wire.SkewArgs
	}{
		{"a monotonic clock that goes back", wire.SkewArgs{Monotonic: &wire.Skew{Offset: -1}}},
		{"a clock that stands still", wire.SkewArgs{Realtime: &wire.Skew{Rate: 1e-9}}},
		{"a clock that goes backwards", wire.SkewArgs{Realtime: &wire.Skew{Rate: -1}}},
	} {
		_, err := c.Skew(t.Context(), s.args)
		if err == nil {
			t.Errorf("%s: got no error", s.why)
			continue
		}
		wantKind(t, err, wire.Refused)
	}
	until(t, "the node has started its children, and listens", func() (bool, error) {
		sockets, err := os.ReadFile(fmt.Sprintf("/proc/%d/net/udp", pid))
		return strings.Contains(string(sockets), fmt.Sprintf(":%04X ", 7000)), err
	})
	until(t, "two programs", func() (bool, error) {
		n, err := c.State(t.Context())
		return len(n.Processes) == 2, err
	})
	res, err := c.Skew(t.Context(), wire.SkewArgs{Realtime: &wire.Skew{Offset: time.Hour}})
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range res.Processes {
		wantAhead(t, p.Name, p, time.Hour)
		if !p.Patched || !p.Read || p.Held == 0 {
			t.Errorf("got %+v", p)
		}
	}
	if _, err := c.Signal(t.Context(), "stop"); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Clocks(t.Context()); err == nil {
		t.Error("read the clocks of a stopped process: got no error")
	} else {
		wantKind(t, err, wire.Refused)
	}
	res, err = c.Skew(t.Context(), wire.SkewArgs{}) // heals stopped processes, too
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range res.Processes {
		wantAhead(t, "healed "+p.Name, p, 0)
	}
}

// order creates the nth file that the process waits for.
func order(t *testing.T, dir string, n int) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(dir, strconv.Itoa(n)), nil, 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestClocksStaySkewedAfterExec(t *testing.T) {
	orders := t.TempDir()
	t.Setenv("ORDERS", orders)
	c, _ := podWithPID(t, "changing")
	change := func(n int) {
		t.Helper()
		order(t, orders, n)
		until(t, "another program", func() (bool, error) {
			_, err := os.Stat(filepath.Join(orders, "waits-"+strconv.Itoa(n+1)))
			return err == nil, nil
		})
	}
	for i := range 5 {
		hours := time.Duration(i+1) * time.Hour
		_, err := c.Skew(t.Context(), wire.SkewArgs{Realtime: &wire.Skew{Offset: hours}})
		if err != nil {
			t.Fatal(err)
		}
		change(2*i + 1)
		until(t, "its clock is wrong", func() (bool, error) {
			res, err := c.Clocks(t.Context())
			return len(res.Processes) == 1 && res.Processes[0].Patched, err
		})
		change(2*i + 2) // so that the clocks are healed just after another exec
		res, err := c.Skew(t.Context(), wire.SkewArgs{})
		if err != nil || len(res.Processes) != 1 {
			t.Fatalf("heal: %+v, %v", res, err)
		}
		wantAhead(t, "healed", res.Processes[0], 0)
	}
}

func TestChildrenInheritSkewAndAreHealed(t *testing.T) {
	orders := t.TempDir()
	t.Setenv("ORDERS", orders)
	c, _ := podWithPID(t, "forking")
	shells := func(want int) {
		t.Helper()
		until(t, "as many shells", func() (bool, error) {
			st, err := c.State(t.Context())
			return len(slices.DeleteFunc(st.Processes, func(p wire.Process) bool {
				return p.Name != "sh"
			})) >= want, err
		})
	}
	for n := 1; n <= 3; n++ {
		shells(n)
		_, err := c.Skew(t.Context(), wire.SkewArgs{Realtime: &wire.Skew{Offset: time.Hour}})
		if err != nil {
			t.Fatalf("with %d shells: %v", n, err)
		}
		order(t, orders, n)
		shells(n + 1)
		if _, err := c.Skew(t.Context(), wire.SkewArgs{}); err != nil {
			t.Fatalf("heal %d shells: %v", n+1, err)
		}
	}
}
