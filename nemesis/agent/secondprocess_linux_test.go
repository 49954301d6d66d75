package agent

import (
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/wire"
)

func TestASecondProcessRunsBesideTheNode(t *testing.T) {
	c, _ := podWithPID(t, "leaf")
	processes := func(want int) {
		t.Helper()
		until(t, "the node has its processes", func() (bool, error) {
			n, err := c.State(t.Context())
			return len(n.Processes) == want, err
		})
	}
	processes(1)
	for _, run := range []bool{true, true, false, false} {
		res, err := c.Second(t.Context(), run)
		if err != nil {
			t.Fatal(err)
		}
		want := 1
		if run {
			want = 2
		}
		processes(want)
		if run && !res.Runs {
			t.Errorf("the second process does not run: %+v", res)
		}
	}
	if _, err := c.Signal(t.Context(), "kill"); err != nil {
		t.Fatal(err)
	}
	_, err := c.Second(t.Context(), true)
	wantKind(t, err, wire.Unable)
}

// The agent is the parent of the second process, and traces it to skew its clocks.
func TestASecondProcessSurvivesSkews(t *testing.T) {
	c, _ := podWithPID(t, "leaf")
	if _, err := c.Second(t.Context(), true); err != nil {
		t.Fatal(err)
	}
	for range 20 {
		for _, args := range []wire.SkewArgs{{Realtime: &wire.Skew{Offset: time.Hour}}, {}} {
			if res, err := c.Skew(t.Context(), args); err != nil || len(res.Processes) != 2 {
				t.Fatalf("skew: got %+v, %v, want the clocks of two processes", res, err)
			}
		}
	}
	if res, err := c.Second(t.Context(), false); err != nil || !res.Runs {
		t.Errorf("got %+v, %v, want a second process that was still running", res, err)
	}
}
