package run

import (
	"context"
	"errors"
	"io"
	"os"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/former"
)

// interimLimit is the time limit for an interim check, which checks the history of a run in
// progress. Properties that stay undecided are left to the final check.
const interimLimit = 3 * time.Second

// snapshot implements [failureWatch.snapshot]. Only the goroutine that records may call it.
func (r *activeRun) snapshot() func(context.Context) []findingID {
	flushErr := r.recorder.Flush()
	file, statErr := os.Stat(r.dir.HistoryPath())
	return func(ctx context.Context) (found []findingID) {
		began, err := time.Now(), errors.Join(flushErr, statErr)
		if err == nil {
			found, err = r.findingsThatEndRun(ctx, file.Size())
		}
		// After an error the run goes on, and its final check reports what is wrong with the history.
		r.log.Debug("interim check", "took", time.Since(began), "findings", len(found), "error", err)
		return found
	}
}

// findingsThatEndRun checks the first size bytes of the history, and returns the findings that
// [Options.EndsEarlyFor] selects.
func (r *activeRun) findingsThatEndRun(
	ctx context.Context, size int64,
) (found []findingID, err error) {
	file, err := os.Open(r.dir.HistoryPath())
	if err != nil {
		return nil, err
	}
	defer file.Close()
	h, err := history.Read(io.LimitReader(file, size))
	if err != nil {
		return nil, err
	}
	checkers, err := checkersOf(r.catalog, h.Header, "")
	if err != nil {
		return nil, err
	}
	in := &check.Input{History: h, Promises: check.PromisesOf(h), Dir: r.dir.FS()}
	v := applyInterimCheckers(ctx, in, checkers, canTriggerEarlyEnd)
	if v.Validity != check.Invalid {
		return nil, nil
	}
	// Traces never end a run, but they may show that the failure is a symptom of a known issue. Add
	// their results, so that the issue is recognized.
	traces := applyInterimCheckers(ctx, in, checkers, check.ReadsTraces)
	v.Results = append(v.Results, traces.Results...)
	soFar := Evaluate(h, *v, in.Dir, r.Known)
	for _, p := range soFar.Problems {
		mayBeKnown := r.Known != nil && r.Known.MayExplain(&soFar, &p)
		if p.Outcome == failure.Invalid && canTriggerEarlyEnd(p.Checker) && !mayBeKnown &&
			r.EndsEarlyFor.Has(&p) {
			for _, f := range soFar.FindingsOf(p) {
				found = append(found, findingID{p.Failure(), f.Time})
			}
		}
	}
	return found, nil
}

// applyInterimCheckers applies the wanted checkers to an unfinished run. It drops findings that a
// node or a key never recovered, since only the final reads can show that.
func applyInterimCheckers(
	ctx context.Context, in *check.Input, all []check.Checker, wanted func(checker string) bool,
) *check.Verdict {
	ctx, cancel := context.WithTimeout(ctx, interimLimit)
	defer cancel()
	v := check.Judge(ctx, in, slices.DeleteFunc(slices.Clone(all),
		func(c check.Checker) bool { return !wanted(c.Name()) }))
	former.AddClasses(v.Results)
	for i := range v.Results {
		v.Results[i].Findings = slices.DeleteFunc(v.Results[i].Findings,
			func(f check.Finding) bool { return f.Class == string(class.Never) })
	}
	return v
}

// canTriggerEarlyEnd reports whether a violation that the checker finds in a run in progress may
// end that run, because no later event can undo it. The other checkers evaluate the run as a whole,
// or compare traces, which end at different points while nodes still write them.
//
// This function only decides whether to stop. Afterwards package check decides which findings of
// the shortened run count as proof, and it must accept the same checkers.
func canTriggerEarlyEnd(checker string) bool {
	switch checker {
	case check.NodeHealth{}.Name(), check.Availability{}.Name(), check.Recovery{}.Name():
		return true
	}
	return check.KindOf(checker) == check.Safety && !check.ReadsTraces(checker)
}
