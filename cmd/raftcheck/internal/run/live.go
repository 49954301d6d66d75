package run

import (
	"cmp"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/linearizability"
	"github.com/raftcheck/raftcheck/workloads"
)

// watched is a recorder that also checks each operation. Only the goroutine that records may use
// it.
type watched struct {
	harness.Recorder
	judge  *linearizability.Live  // nil for models that cannot be checked live
	isLive func(*history.Op) bool // whether the judge can check an operation of a client
	next   int64
	found  *check.Finding       // the first violation
	tell   func(*check.Finding) // may be nil
}

// CanFailFast reports whether operations of a workload can be checked during the run.
func CanFailFast(w workloads.Workload) bool { return workloads.TraitsOf(w).Live != nil }

// watch adds a live checker to a recorder, if the workload has one.
func watch(rec harness.Recorder, workload workloads.Workload, tell func(*check.Finding)) *watched {
	w := &watched{Recorder: rec, isLive: workloads.TraitsOf(workload).Live, tell: tell}
	if w.isLive != nil {
		w.judge = linearizability.NewLive()
	}
	return w
}

// Append implements the harness's Recorder.
func (w *watched) Append(op history.Op) error {
	if err := w.Recorder.Append(op); err != nil {
		return err
	}
	op.Index = w.next
	w.next++
	if w.judge == nil || w.found != nil || op.Process.IsClient() && !w.isLive(&op) {
		return nil
	}
	op.Node = cmp.Or(op.ServedBy, op.Node)
	if op.FromRead { // it changed nothing, and the checkers after the run know whether it may be stale
		op.Type = history.Fail
	}
	if w.found = w.judge.Append(op); w.found != nil && w.tell != nil {
		w.tell(w.found)
	}
	return nil
}
