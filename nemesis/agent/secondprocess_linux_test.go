package agent

import (
	"testing"

	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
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
