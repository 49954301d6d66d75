package agent

import (
	"slices"
	"testing"

	"github.com/raftcheck/raftcheck/harness/faultinfo/action"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// wrapperScript starts a store without exec, and passes on only SIGUSR1.
const wrapperScript = `trap 'kill $!' USR1; sleep 3600 & wait`

func TestASignalGoesOnlyToAShellThatTrapsIt(t *testing.T) {
	c, _ := podWithPID(t, "wrapper")
	storeRuns := func() (bool, error) {
		n, err := c.State(t.Context())
		return slices.ContainsFunc(n.Processes,
			func(p wire.Process) bool { return p.Name == "sleep" }), err
	}
	until(t, "the store starts", storeRuns)
	wantKind(t, c.Call(t.Context(), action.OpSignal, "HUP", nil), wire.Refused)
	if err := c.Call(t.Context(), action.OpSignal, "USR1", nil); err != nil {
		t.Fatal(err)
	}
	until(t, "the shell passes the signal on", func() (bool, error) {
		runs, err := storeRuns()
		return !runs, err
	})
}
