package run

import (
	"cmp"
	"context"
	"slices"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/finding/class"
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

	staleReads bool // reads may be stale, so the judge does not get them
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
	if w.staleReads && op.F == "read" {
		return nil
	}
	op.Node = cmp.Or(op.ServedBy, op.Node)
	if op.FromRead { // it changed nothing, and the checkers after the run know whether it may be stale
		op.Type = history.Fail
	}
	if w.found = w.judge.Append(op); w.found == nil {
		return nil
	}
	if w.staleReads && w.found.Class == string(class.StaleRead) { // only a cas can have read it
		w.found.Class = string(class.LostUpdate)
	}
	if w.tell != nil {
		w.tell(w.found)
	}
	return nil
}

// degradations implements [harness.Test.Degradations].
func (r *running) degradations(ctx context.Context) (proved []class.Class) {
	checkers := slices.DeleteFunc(check.Stock(), func(c check.Checker) bool {
		return c.Name() != "degradation" && c.Name() != "stable-leader"
	})
	for _, res := range r.checkSoFar(ctx, checkers).Results {
		for _, f := range res.Findings {
			if res.Validity == check.Invalid {
				proved = append(proved, class.Class(f.Class))
			}
		}
	}
	return proved
}

// checkSoFar checks the part of the history that has been flushed. The verdict is unknown if the
// history cannot be read.
func (r *running) checkSoFar(ctx context.Context, checkers []check.Checker) *check.Verdict {
	h, err := history.ReadFile(r.dir.HistoryPath())
	if err != nil {
		r.log.Warn("could not read the history during the run", "error", err)
		return &check.Verdict{}
	}
	ctx, cancel := context.WithTimeout(ctx, r.Config.CheckLimit)
	defer cancel()
	return check.Judge(ctx, &check.Input{History: h, Promises: check.PromisesOf(h)}, checkers)
}
