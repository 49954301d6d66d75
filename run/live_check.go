package run

import (
	"cmp"
	"context"
	"slices"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/linearizability"
	"github.com/raftcheck/raftcheck/workloads"
)

// checkingRecorder is a recorder that also checks each operation. Only the goroutine that records
// may use it.
type checkingRecorder struct {
	harness.Recorder
	checker   *linearizability.Live  // nil for models that cannot be checked live
	canCheck  func(*history.Op) bool // whether checker supports a client's operation
	nextIndex int64
	violation *check.Finding // the first violation
	watch     Watch          // receives it

	staleReads bool // reads may be stale, so they are not checked
}

// CanFailFast reports whether operations of a workload can be checked during the run.
func CanFailFast(w workloads.Workload) bool { return workloads.TraitsOf(w).Live != nil }

// newCheckingRecorder adds a live checker to a recorder, if the workload has one.
func newCheckingRecorder(
	rec harness.Recorder, workload workloads.Workload, watch Watch,
) *checkingRecorder {
	recorder := &checkingRecorder{Recorder: rec, canCheck: workloads.TraitsOf(workload).Live,
		watch: watch}
	if recorder.canCheck != nil {
		recorder.checker = linearizability.NewLive()
	}
	return recorder
}

// Append implements the harness's Recorder.
func (r *checkingRecorder) Append(op history.Op) error {
	if err := r.Recorder.Append(op); err != nil {
		return err
	}
	op.Index = r.nextIndex
	r.nextIndex++
	if r.checker == nil || r.violation != nil || op.Process.IsClient() && !r.canCheck(&op) {
		return nil
	}
	if r.staleReads && op.F == "read" {
		return nil
	}
	op.Node = cmp.Or(op.ServedBy, op.Node)
	if op.FromRead {
		// The result came from a read, so the operation changed nothing. Only the final check knows
		// whether that read may be stale. Mark the operation as failed, so that the live checker
		// ignores its result.
		op.Type = history.Fail
	}
	if r.violation = r.checker.Append(op); r.violation == nil {
		return nil
	}
	if r.staleReads && r.violation.Class == string(class.StaleRead) {
		// Reads were skipped above, so a compare-and-set saw the old value. That is a lost update.
		r.violation.Class = string(class.LostUpdate)
	}
	r.watch.send(Event{Anomaly: r.violation})
	return nil
}

// degradations returns the classes of the degradations and leader instabilities that the history
// proves so far. It implements [harness.Test.Degradations].
func (r *activeRun) degradations(ctx context.Context) (proved []class.Class) {
	checkers := slices.DeleteFunc(check.Stock(), func(c check.Checker) bool {
		return c.Name() != "degradation" && c.Name() != "stable-leader"
	})
	for _, res := range r.checkFlushedHistory(ctx, checkers).Results {
		for _, f := range res.Findings {
			if res.Validity == check.Invalid {
				proved = append(proved, class.Class(f.Class))
			}
		}
	}
	return proved
}

// checkFlushedHistory checks the part of the history that has been flushed. The verdict is unknown
// if the history cannot be read.
func (r *activeRun) checkFlushedHistory(
	ctx context.Context, checkers []check.Checker,
) *check.Verdict {
	h, err := history.ReadFile(r.dir.HistoryPath())
	if err != nil {
		r.log.Warn("could not read the history during the run", "error", err)
		return &check.Verdict{}
	}
	ctx, cancel := context.WithTimeout(ctx, r.Config.CheckLimit)
	defer cancel()
	return check.Judge(ctx, &check.Input{History: h, Promises: check.PromisesOf(h)}, checkers)
}
