package harness

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// boot waits until every node serves and knows the same leader.
func (r *run) boot(ctx context.Context, w *watcher) error {
	ctx, cancel := context.WithTimeout(ctx, r.BootLimit)
	defer cancel()
	var failed error
	own := bootErrorWatch{run: r, began: r.now(), logged: map[string]bool{}}
	late := r.now() + bootWarningAfter
	all, ok := w.await(ctx, func(all map[sut.NodeID]sut.Status) bool {
		select {
		case e, open := <-r.cluster.Exits():
			if open {
				failed = r.diedAtBoot(e)
				cancel()
			}
		default:
		}
		if err := own.check(w.statusErrors()); err != nil && failed == nil {
			failed = err
			cancel()
		}
		agree, _ := agreement(all, len(w.members()), r.leaderless())
		if !agree && r.now() > late {
			late = history.Never
			why := r.notReady(all, w.statusErrors(), bootWarningAfter)
			r.Log.Warn("the nodes do not serve yet", "reason", why.Text, "limit", r.BootLimit)
		}
		return agree
	})
	lost := lostHelper(ctx)
	switch {
	case lost != nil: // the helper may have taken its node down with it
		return lost
	case failed != nil:
		return failed
	case ok:
		return nil
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return r.notReady(all, w.statusErrors(), r.BootLimit)
	}
	return context.Cause(ctx)
}

// BootError reports that a cluster did not start to serve.
type BootError struct {
	Node sut.NodeID
	// Text says what happened. Tail is the end of the node's log, and its beginning if the log is
	// long.
	Text, Tail string
	// Ended reports that the node's process exited by itself.
	Ended bool
}

func (e *BootError) Error() string {
	if e.Tail == "" {
		return e.Text
	}
	return e.Text + "; from its log:\n" + e.Tail
}

// Hint says what to do about it.
func (e *BootError) Hint() string {
	return "run the node by hand to see why it does not start, or keep the cluster with --keep"
}

func (r *run) diedAtBoot(e cluster.Exit) error {
	why := fmt.Sprintf("node %s ended while it booted, with exit code %d", e.Node, e.Code)
	if e.OOM {
		why += " (out of memory)"
	}
	return &BootError{Node: e.Node, Text: why, Tail: r.logExcerpt(e.Node), Ended: true}
}

// notReady returns an error that names a node that was not ready within limit, and the reason.
func (r *run) notReady(
	all map[sut.NodeID]sut.Status, errs map[sut.NodeID]error, limit time.Duration,
) *BootError {
	for _, n := range r.cluster.Nodes() {
		st, answered := all[n.ID]
		switch {
		case !answered:
			return &BootError{
				Node: n.ID, Tail: r.logExcerpt(n.ID),
				Text: fmt.Sprintf("node %s did not answer within %v: %v", n.ID, limit,
					errs[n.ID]),
			}
		case st.Leader == "" && !r.leaderless():
			return &BootError{
				Node: n.ID, Tail: r.logExcerpt(n.ID),
				Text: fmt.Sprintf("node %s knew no leader after %v", n.ID, limit),
			}
		}
	}
	return &BootError{Text: fmt.Sprintf("the nodes did not agree on a leader within %v", limit)}
}
