package runreport

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/sut/rights"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// OutcomeOf returns the outcome that the report shows, in which known issues count as failures.
func OutcomeOf(r *Report) failure.Outcome {
	return failure.OutcomeOf(r.Verdict, failure.Ending{Error: r.Failure})
}

// VerdictWord returns the outcome as the first word of a report.
func VerdictWord(r *Report) string {
	if OutcomeOf(r) == failure.Failed {
		return "HARNESS FAILURE"
	}
	return strings.ToUpper(string(OutcomeOf(r)))
}

// VerdictReasons explains the verdict. It returns the headline of each failure, likely root causes
// first, and then the reason of each remaining promise that has the same verdict as the run. If
// that list would be empty, it returns r.Why.
func VerdictReasons(r *Report) []string {
	switch OutcomeOf(r) {
	case failure.Failed:
		return []string{r.Failure}
	case failure.Valid:
		if s := serviceFacts(r); len(s.Exemptions) > 0 || s.Suspicion != "" {
			return []string{"No promise was broken, but the store did not always work as usual; " +
				"see the notes."}
		}
		return []string{cmp.Or(r.Why,
			"Every observable promise was tested and kept.")}
	}
	var all []string
	for _, f := range r.findings() {
		if f.leads != nil {
			all = append(all, f.titledSummary())
		}
	}
	for _, res := range sortedByCause(r.Properties) {
		if res.Validity == r.Verdict && (r.Verdict != check.Invalid || len(res.Findings) == 0) {
			// Prefer Term to Property. Property is a sentence that states the promise, which would
			// contradict the reason that follows it.
			name := cmp.Or(res.Term, res.Checker, res.Property)
			all = append(all, name+": "+cmp.Or(res.Reason, res.Summary))
		}
	}
	if len(all) == 0 && r.Why != "" {
		all = append(all, r.Why)
	}
	return all
}

// InvalidHeadline returns the first reason of an invalid run, or "".
func InvalidHeadline(r *Report) string {
	if all := VerdictReasons(r); r.Verdict == check.Invalid && len(all) > 0 {
		return all[0]
	}
	return ""
}

// brokenPromises names the broken promises, the nearest to the root cause first.
func brokenPromises(r *Report) string {
	var names []string
	for _, row := range sortedByCause(r.Properties) {
		if row.Validity == check.Invalid {
			// Prefer Term to Property. Property is a sentence that states the promise, which would read
			// as if the promise had been kept.
			names = collect.AppendUnique(names, cmp.Or(row.Term, row.Checker, row.Property))
		}
	}
	return render.List(names)
}

// describeRun describes the run in one line.
func (r *Report) describeRun() string {
	if r.Run.Workload == "" && r.Run.System == "" && r.Run.ID != "" {
		return r.Run.ID // a history of another tool
	}
	work := "%d s of work"
	if len(r.Faults) > 0 {
		work += " under faults"
	}
	if r.Run.Runtime == rights.Simulated {
		work += " in virtual time"
	}
	nodes := render.FormatNonZero(len(r.Run.Nodes), "%d "+render.Plural(len(r.Run.Nodes), "node"))
	if len(r.Run.Kinds) > 0 {
		nodes += " (" + nodesByKind(r.Run.Kinds) + ")"
	}
	parts := []string{
		strings.TrimSpace(r.Run.Workload + render.Prefixed(" on ", r.Run.System)), nodes,
		render.FormatNonZero(int(r.Run.TimeLimit/time.Second), work), fmt.Sprintf("seed %d", r.Run.Seed),
	}
	text := render.List(slices.DeleteFunc(parts, func(s string) bool { return s == "" }))
	if tally, ok := r.tally(); ok {
		text += "; " + tally.String()
	}
	return text
}
