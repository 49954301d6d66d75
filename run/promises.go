package run

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/linearizability/txn"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/internal/standbycheck"
	"github.com/raftcheck/raftcheck/workloads"
)

// choosePromises combines the promises from the settings with the promises that the system
// declares.
func (s *Spec) choosePromises() error {
	p := s.Capabilities.Promises
	if readsAt := s.Capabilities.ReadsAt; readsAt != nil {
		p.Reads = readsAt(cmp.Or(s.Config.Consistency, p.Consistency))
	}
	p.Reads = cmp.Or(sut.Reads(s.Config.Reads), p.Reads)
	p.Consistency = cmp.Or(s.Config.Consistency, p.Consistency)
	p.Waive = slices.Concat(p.Waive, s.Config.Waive)
	s.Promises = p
	if err := p.Reads.Validate(); err != nil {
		return settingError("reads", fmt.Errorf("reads %w", err))
	}
	if workloads.TraitsOf(s.Workload).LaggingReads {
		s.Promises.Reads = sut.Eventual
	}
	if _, err := txn.ConsistencyNamed(p.Consistency); err != nil && p.Consistency != "" {
		return settingError("consistency", err)
	}
	if err := workloads.CanJudge(s.Workload, p); err != nil {
		advice := "--workload mixed, or register"
		_, isBank := s.Workload.(workloads.Bank)
		if isBank && !txn.Consistency(p.Consistency).DependsOnOrder() {
			advice += `; for a SQL database, raise "isolation" in the system file`
		}
		return settingError("workload", &UnsupportedWorkloadError{exit.WithHint(err, advice)})
	}
	return s.validateWaived()
}

// validateWaived returns an error if a waived name is neither a category of promise nor a checker.
func (s *Spec) validateWaived() error {
	if len(s.Promises.Waive) == 0 {
		return nil
	}
	names := []string{string(check.Safety), string(check.Liveness), string(check.Conduct),
		check.CrashStates{}.Name(), standbycheck.Convergence{}.Name(), standbycheck.Reads{}.Name(),
		api.SameResponses, api.StateSurvives, api.RequestsWork, api.SameAsReference, api.StatedPromises,
		check.SlowMinority, check.RoundTrips} // stored settings may waive these former promises
	for _, w := range s.catalog.Workloads() {
		for _, c := range slices.Concat(workloads.CheckersFor(w, sut.Eventual), check.Stock(),
			check.Traces()) {
			if !slices.Contains(names, c.Name()) {
				names = append(names, c.Name())
			}
		}
	}
	for _, name := range s.Promises.Waive {
		if !slices.Contains(names, name) {
			return settingError("waive", exit.WithHint(
				fmt.Errorf("waive: there is no promise %q%s", name, phrase.Suggest(name, names)),
				"name a category (safety, liveness, conduct), or a checker that reports show in brackets"))
		}
	}
	return nil
}

// converged reports whether the latest round of final reads has found every acknowledged write.
func (r *activeRun) converged(ctx context.Context) bool {
	return r.checkFlushedHistory(ctx, workloads.CheckersFor(r.Workload, r.Promises.Reads)).Validity ==
		check.Valid
}

// lostKeys implements [harness.Test.LostKeys]. Correct stores pay for this check too, so it gives
// up early on a history that is hard to check.
func (r *activeRun) lostKeys(ctx context.Context) (keys []string) {
	ctx, cancel := context.WithTimeout(ctx, max(r.Config.TimeLimit/10, 2*time.Second))
	defer cancel()
	losses := class.Names(class.LostWrite, class.LostElement, class.LostOnNode)
	for _, res := range r.checkFlushedHistory(ctx, r.Workload.Checkers()).Results {
		for _, f := range res.Findings {
			if slices.Contains(losses, f.Class) {
				keys = append(keys, f.Key)
			}
		}
	}
	return keys
}

// strongestReadsKept returns the strongest promise about reads that a history keeps, if nothing but
// stale reads makes it invalid. Otherwise it returns "".
func strongestReadsKept(
	ctx context.Context, h *history.History, v *check.Verdict, dir fs.FS, opts CheckOptions,
) sut.Reads {
	w, err := opts.Catalog.Workload(h.Header.Workload)
	isCheckedByWorkload := err == nil && opts.Model == "" && h.Header.Checker == ""
	if v.Validity != check.Invalid || !isCheckedByWorkload {
		return ""
	}
	if workloads.CanJudge(w, sut.Promises{Reads: sut.Eventual}) != nil {
		return ""
	}
	if h, err = withoutEarlyFinalReads(h); err != nil {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, opts.Timeout)
	defer cancel()
	weaker := []sut.Reads{sut.Sequential, sut.Eventual}
	for _, reads := range weaker[slices.Index(weaker, sut.Reads(h.Header.Reads))+1:] {
		checkers := workloads.CheckersFor(w, reads)
		breaksOtherPromise := func(res check.Result) bool {
			producedResult := func(c check.Checker) bool { return c.Name() == res.Checker }
			return res.Validity == check.Invalid && !slices.ContainsFunc(checkers, producedResult)
		}
		if slices.ContainsFunc(v.Results, breaksOtherPromise) {
			return "" // that promise does not depend on reads
		}
		for i, c := range checkers {
			// Hide the checker's optional methods. They demand evidence, such as the final reads that were
			// removed above.
			checkers[i] = struct{ check.Checker }{c}
		}
		in := &check.Input{History: h, Promises: check.PromisesOf(h), Dir: dir}
		in.Promises.Reads = string(reads)
		if check.Judge(ctx, in, checkers).Validity == check.Valid {
			return reads
		}
	}
	return ""
}

// withoutEarlyFinalReads removes the final reads that came too soon after a write of their key to
// prove that the write is lost. Such reads exist because a run that expects linearizable reads does
// not wait for the nodes to converge. Any read after the last write of the history counts as final.
func withoutEarlyFinalReads(h *history.History) (*history.History, error) {
	in := &check.Input{History: h}
	calls, err := h.Calls()
	if err != nil {
		return nil, err
	}
	var lastWriteStart time.Duration
	lastWriteEnd := map[string]time.Duration{}
	for i := range calls {
		if op := h.Invocation(&calls[i]); !op.OnlyReads() {
			lastWriteStart = max(lastWriteStart, op.Time)
			lastWriteEnd[op.Key] = max(lastWriteEnd[op.Key], h.Ended(&calls[i]))
		}
	}
	return h.Part(func(op *history.Op) bool {
		isFinalRead := op.OnlyReads() && op.Time >= lastWriteStart
		return !isFinalRead || in.HadTimeToConverge(lastWriteEnd[op.Key], op.Time)
	})
}
