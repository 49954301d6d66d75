package timeline

import (
	"slices"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/testkit/manualtest"
)

// The tests of the checker node-health exercise the exemptions, on whole histories.

func TestManualListsTheCrashExemptions(t *testing.T) {
	got, _ := manualtest.Read(t, "../../docs/reference/PROMISES.md", "Exempt crashes").Rows()
	var want []string
	for _, row := range crashExemptions {
		want = append(want, string(row.name))
	}
	if !slices.Equal(got, want) {
		t.Errorf("the manual has %q, want %q", got, want)
	}
}

func TestOnlyAStartWithoutItsDependencyIsExempt(t *testing.T) {
	const at = time.Minute
	for _, tc := range []struct {
		name, node string // the node that the fault hits
		harms      history.Harms
		healed     time.Duration
		booting    bool
		want       bool
	}{
		{"the dependency is down", "bus", history.EndsProcess, history.Never, true, true},
		{"the node is cut off", "n1", history.CutsLinks, at - time.Second, true, true},
		{"the node had started", "bus", history.EndsProcess, history.Never, false, false},
		{"the dependency has long been back", "bus", history.EndsProcess, at / 2, true, false},
		{"another node is down", "n2", history.EndsProcess, history.Never, true, false},
		{"the node itself was killed", "n1", history.EndsProcess, at - time.Second, true, false},
		{"the dependency has a wrong clock", "bus", history.SetsWallClock, history.Never, true, false},
	} {
		c := crash{form: exitCode, node: "n1", at: at, exit: &Exit{Booting: tc.booting},
			Timeline: &Timeline{after: map[string][]string{"n1": {"bus"}},
				Faults: []history.Fault{{Nodes: []string{tc.node}, Harms: tc.harms, To: tc.healed}}}}
		if _, got := c.lackedDependency(); got != tc.want {
			t.Errorf("%s: got %t, want %t", tc.name, got, tc.want)
		}
	}
}
