package procfs

import (
	"slices"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/wire"
)

// TestLaunchersComeFirst: a launcher must be killed before it can see its child die.
func TestLaunchersComeFirst(t *testing.T) {
	process := func(pid int, started uint64) Stat {
		return Stat{Process: wire.Process{PID: pid, Started: started}}
	}
	got := []Stat{process(10, 5), process(3, 8), process(9, 5)} // the PIDs wrapped around
	slices.SortFunc(got, byAge)
	if want := []Stat{process(9, 5), process(10, 5), process(3, 8)}; !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestParseStat(t *testing.T) {
	tail := strings.Repeat(" 0", 15) + " 7 0 99 0 0"
	for _, c := range []struct {
		line string
		want Stat
		ok   bool
	}{
		{"12 (a) b) S 3" + tail, Stat{}, true},
		{"12 (a", Stat{}, false},
		{"12 (a) S", Stat{}, false},
		{"x (a) S 3" + tail, Stat{}, false},
		{"", Stat{}, false},
	} {
		got, err := parseStat(c.line)
		if (err == nil) != c.ok {
			t.Errorf("%q: got %+v, %v", c.line, got, err)
		}
		if c.ok && (got.PID != 12 || got.Name != "a) b" || got.State != "S" || got.Parent != 3 ||
			got.Threads != 7 || got.Started != 99) {
			t.Errorf("%q: got %+v", c.line, got)
		}
	}
}
