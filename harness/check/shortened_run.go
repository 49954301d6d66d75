package check

import (
	"context"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Two events can shorten a run, and a run may have both. It ends early if it has shown a certain
// failure: it skips its remaining faults, but still heals and makes the final reads. It runs out of
// budget if the time of its command is over: it then stops wherever it is. So does a replay that
// ends early at the crash that it follows.

// endedEarlyReason says why a run that has ended early leaves a promise undecided.
const endedEarlyReason = "the run ended early because it had shown a failure"

// stoppedAtFailure reports whether the run ended early, and skipped its final phases too.
func (in *Input) stoppedAtFailure() bool {
	return in.History != nil && slices.ContainsFunc(timeline.Observed(in.History, timeline.EndedEarly),
		func(o timeline.Observation) bool { return o.Stopped })
}

// ranOutOfBudget reports whether the run was stopped because its time budget ran out.
func (in *Input) ranOutOfBudget() bool {
	return in.History != nil && len(timeline.Observed(in.History, timing.CutObservation)) > 0
}

// whyShortened returns the reason why the run did not finish its fault plan, with a finding for
// each cause: it ended early after detecting a failure, or ran out of budget. The reason is "" for
// a complete run.
func (in *Input) whyShortened() (reason string, found findings) {
	for _, o := range timeline.Observed(in.History, timeline.EndedEarly) {
		reason = endedEarlyReason
		found.add("", class.HistoryCutShort,
			"The run ended early because it had shown a failure (%s), so its remaining steps were "+
				"skipped.\n"+
				"The failure was detected at %s.", cause.KindDisplayName(cause.ParseID(o.Failure).Kind),
			phrase.Time(o.Op.Time))
	}
	if in.ranOutOfBudget() {
		reason = outOfBudgetCode
		found.add("", class.HistoryCutShort,
			"The time budget ran out before the run finished; raise the budget.")
	}
	return reason, found
}

// reportsEarlyEnd reports whether the run ended early after a failure and c is the checker that
// reports this. The result of that checker must not be waived, since otherwise an incomplete run
// could become Valid.
func (in *Input) reportsEarlyEnd(c Checker) bool {
	return c.Name() == Coverage{}.Name() &&
		len(timeline.Observed(in.History, timeline.EndedEarly)) > 0
}

// checkPossiblyShortened runs c on a run that its budget or a failure may have stopped.
func checkPossiblyShortened(ctx context.Context, in *Input, c Checker) Result {
	res := runChecker(ctx, in, c)
	if !in.ranOutOfBudget() {
		// The history has all faults of such a run, so even a crash that only a log shows is proved.
		if _, isHealth := c.(NodeHealth); in.stoppedAtFailure() && (!isHealth || res.Validity == Valid) {
			res.discardIfInconclusive(in, endedEarlyReason, cause.BlockedByFailure)
		}
		return res
	}
	_, isRecovery := c.(Recovery)
	mayHaveOutage := isRecovery && res.Validity != Valid
	res.discardIfInconclusive(in, outOfBudgetCode, "")
	if mayHaveOutage && res.Validity == Unknown {
		// A run may end its work early because of an outage, and run out of budget soon after the
		// final heal. Recovery measures a lasting outage from that heal, and so cannot prove it.
		if early := checkUntilEarlyEnd(ctx, in, c); early.Validity == Invalid {
			return early
		}
	}
	return res
}

// checkUntilEarlyEnd runs c on the history up to the point at which a failure ended the run's work.
// The result is Unknown if the run did not end early.
func checkUntilEarlyEnd(ctx context.Context, in *Input, c Checker) Result {
	ends := timeline.Observed(in.History, timeline.EndedEarly)
	if len(ends) == 0 {
		return Result{}
	}
	h := &history.History{Header: in.History.Header}
	for i := range int(ends[0].Op.Index) {
		h.Ops.Append(in.History.Ops.At(i))
	}
	return runChecker(ctx, &Input{History: h, Promises: in.Promises, Dir: in.Dir}, c)
}

// discardIfInconclusive adjusts the result of a run that was stopped. In such a run the store
// had no time to recover and pending operations were cancelled, so liveness and conduct results
// become Unknown. It keeps safety results, crashes that the history records, and a failure that had
// already ended the run early. It does not keep a crash that appears only in a log: that crash may
// have happened after recording stopped, so a fault that explains it would be missing.
func (r *Result) discardIfInconclusive(in *Input, reason, blockedBy string) {
	kind := KindOf(r.Checker)
	needsFullRun := kind == Liveness || kind == Conduct
	isInHistory := func(f Finding) bool { return len(f.Ops) > 0 }
	crashed := r.Checker == NodeHealth{}.Name() && slices.ContainsFunc(r.Findings, isInHistory)
	if !needsFullRun || r.Validity == NotObservable || crashed {
		return
	}
	r.Findings = in.provedBeforeEarlyEnd(r)
	if len(r.Findings) == 0 {
		*r = Result{Checker: r.Checker, Property: r.Property, Reason: reason, BlockedBy: blockedBy}
	}
}

// provedBeforeEarlyEnd returns the findings of r that were already certain when the run ended
// early: alarms, and outages that had exceeded their limit.
func (in *Input) provedBeforeEarlyEnd(r *Result) []Finding {
	limits := map[string]time.Duration{
		NodeHealth{}.Name():   0,
		Availability{}.Name(): in.Promises.AvailabilityLimit,
		Recovery{}.Name():     in.Promises.RecoveryLimit,
	}
	limit, canEndRun := limits[r.Checker]
	ends := timeline.Observed(in.History, timeline.EndedEarly)
	if !canEndRun || len(ends) == 0 || r.Validity != Invalid {
		return nil
	}
	return slices.DeleteFunc(r.Findings, func(f Finding) bool {
		return f.Time == 0 || f.Time+limit > ends[0].Op.Time
	})
}
