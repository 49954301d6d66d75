package check

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/internal/finding/cause"
	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/timing"
)

// wasCut reports whether a budget cut the run.
func (in *Input) wasCut() bool {
	return in.History != nil && len(timeline.Observed(in.History, timing.CutObservation)) > 0
}

// whyShortened says why the run did not carry out its whole plan. The reason is "" if it did.
func (in *Input) whyShortened() (reason string, found findings) {
	for _, o := range timeline.Observed(in.History, timeline.EndedEarly) {
		reason = "the run ended early because it had shown a failure"
		found.add("", class.HistoryCutShort,
			"The run ended early because it had shown a failure (%s), so its remaining steps were "+
				"skipped.\n"+
				"The failure was detected at %s.", cause.KindDisplayName(o.Failure), phrase.Time(o.Op.Time))
	}
	if in.wasCut() {
		reason = cutCode
		found.add("", class.HistoryCutShort,
			"The time budget ran out before the run finished; raise the budget.")
	}
	return reason, found
}

// reportsEarlyEnd reports whether c is the checker that keeps this run from being valid because it
// ended early. That cannot be waived.
func (in *Input) reportsEarlyEnd(c Checker) bool {
	return c.Name() == Coverage{}.Name() &&
		len(timeline.Observed(in.History, timeline.EndedEarly)) > 0
}

// excuseCut withdraws a result that may only be due to a cut: the store did not get its time to
// recover, and pending operations were cancelled. Violations of safety stay, and so do the crashes
// that the history records. A crash that only a log shows may have come after the cut, when nothing
// recorded its excuse. The failure that had ended the run early stays too.
func (r *Result) excuseCut(in *Input) {
	kind := KindOf(r.Checker)
	crashed := r.Checker == NodeHealth{}.Name() &&
		slices.ContainsFunc(r.Findings, func(f Finding) bool { return len(f.Ops) > 0 })
	if kind != Liveness && kind != Conduct || r.Validity == NotObservable || crashed {
		return
	}
	if r.Findings = in.provedBeforeEarlyEnd(r); len(r.Findings) == 0 {
		*r = Result{Checker: r.Checker, Property: r.Property, Reason: cutCode}
	}
}

// provedBeforeEarlyEnd returns the alarms and outages of r that had exceeded their limits when the
// run ended early. Only a complete run shows that something never came back.
func (in *Input) provedBeforeEarlyEnd(r *Result) []Finding {
	limit, endsRuns := map[string]time.Duration{
		NodeHealth{}.Name():   0,
		Availability{}.Name(): in.Promises.AvailabilityLimit,
		Recovery{}.Name():     in.Promises.RecoveryLimit,
	}[r.Checker]
	ends := timeline.Observed(in.History, timeline.EndedEarly)
	if !endsRuns || len(ends) == 0 || r.Validity != Invalid {
		return nil
	}
	return slices.DeleteFunc(r.Findings, func(f Finding) bool {
		return f.Time == 0 || f.Time+limit > ends[0].Op.Time || f.Class == string(class.Never)
	})
}
