package harness

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timeline"
)

// HelperError reports a failure of raftcheck's own infrastructure, and says nothing about the
// system under test. Either the client driver exited, or the agent beside a node exited (which may
// also end the node), or a command that controls an already running cluster failed.
type HelperError struct {
	// Helper is "client driver", "agent" or "command"; Node is the agent's node.
	Helper string
	Node   sut.NodeID
	Err    error
}

func (e *HelperError) Error() string {
	if e.Helper == timeline.CommandHelper {
		return e.Err.Error()
	}
	what := "the " + e.Helper
	if e.Node != "" {
		what += " beside " + string(e.Node)
	}
	return fmt.Sprintf("%s, one of raftcheck's own processes, exited during the run: %v",
		what, e.Err)
}

// Unwrap returns the cause, as far as it is known.
func (e *HelperError) Unwrap() error { return e.Err }

// Hint says what to check.
func (e *HelperError) Hint() string {
	if e.Helper == timeline.CommandHelper {
		return "try the command by hand, and correct it in the system file; the history up to that " +
			"moment was checked"
	}
	return "check whether a user or the kernel's out-of-memory killer killed it; the history up to " +
		"that moment was checked"
}

// watchHelpers cancels the run with a [HelperError] when the client driver or an agent exits. The
// function that it returns ends the watch and waits for its goroutines.
func (r *run) watchHelpers(
	ctx context.Context, clients Clients, abort context.CancelCauseFunc,
) func() {
	ctx, stop := context.WithCancel(context.WithoutCancel(ctx))
	var wg sync.WaitGroup
	watch := func(gone <-chan struct{}, e *HelperError, why func() error) {
		wg.Go(func() {
			select {
			case <-gone:
				e.Err = why()
				abort(e)
			case <-ctx.Done():
			}
		})
	}
	watch(clients.Gone(), &HelperError{Helper: "client driver"}, clients.Err)
	if c, ok := r.cluster.(cluster.Attached); ok {
		watch(c.Gone(), &HelperError{Helper: timeline.CommandHelper}, c.Err)
	}
	for _, n := range cluster.AllNodes(r.cluster) {
		if h, ok := r.cluster.Host(n.ID).(cluster.Pod); ok {
			watch(h.Unattended(), &HelperError{Helper: "agent", Node: n.ID}, h.AgentErr)
		}
	}
	return func() {
		stop()
		wg.Wait()
	}
}

// lostHelper returns the error of the helper process whose exit cancelled the run, or nil.
func lostHelper(ctx context.Context) *HelperError {
	e, _ := errors.AsType[*HelperError](context.Cause(ctx))
	return e
}

// recordHelperLoss writes to the history that a helper process has exited. Later observations are
// unreliable: those of one node if its agent exited, and those of all nodes if the client driver
// did.
func (in *interpreter) recordHelperLoss(e *HelperError) error {
	return in.observe(history.HelperLost, string(e.Node), struct {
		Helper string `json:"helper"`
		Error  string `json:"error"`
	}{e.Helper, e.Err.Error()})
}
