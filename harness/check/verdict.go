package check

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Schema is the version of the format of verdict.json. See [Verdict.Upgrade].
const Schema = 2

// Verdict combines the results of all checkers. As JSON it is verdict.json; the same history gives
// the same bytes.
type Verdict struct {
	Schema int `json:"schema"`
	// Planted describes the bug that raftcheck injected on purpose, to test that the checkers detect
	// it. It is empty for an ordinary run.
	Planted string `json:"planted,omitempty"`
	// Validity is the overall verdict; Reason names the checkers that led to it.
	Validity Validity `json:"verdict"`
	Reason   string   `json:"reason,omitempty"`
	// Results are the rows of the property table, in the order of the checkers.
	Results []Result `json:"results"`
	// Measurements are figures that do not affect the verdict; see [Measure].
	Measurements []Measurement `json:"measurements,omitempty"`
	// Notes say how an imported history was interpreted, and which parts were not checked.
	Notes []string `json:"notes,omitempty"`
}

// WriteJSON writes verdict.json.
func (v *Verdict) WriteJSON(w io.Writer) error {
	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	return enc.Encode(v)
}

// Merge combines verdicts: Invalid outranks Unknown, Unknown outranks Valid, and NotObservable does
// not count. If nothing was observable, nothing was tested, and the result is Unknown.
func Merge(all ...Validity) Validity {
	undecided := func(v Validity) bool { return v != Valid && v != NotObservable }
	switch {
	case slices.Contains(all, Invalid):
		return Invalid
	case !slices.Contains(all, Valid), slices.ContainsFunc(all, undecided):
		return Unknown
	}
	return Valid
}

// gracePeriod is how long checkers may continue after their context has ended.
const gracePeriod = 5 * time.Second

// Judge runs all checkers concurrently and combines their results. A checker's result is Unknown if
// it misses the deadline of ctx, panics, or lacks its [Evidence]. A run that was stopped because
// its time budget ran out is checked only for safety and crashes, and is never Valid.
func Judge(ctx context.Context, in *Input, checkers []Checker) *Verdict {
	v := &Verdict{Schema: Schema, Results: make([]Result, len(checkers))}
	done := make([]chan Result, len(checkers))
	for i, c := range checkers {
		done[i] = make(chan Result, 1)
		if res, ok := in.preserved(c); ok {
			done[i] <- res
			continue
		}
		go func() { done[i] <- checkPossiblyShortened(ctx, in, c) }()
	}
	outOfBudget := in.ranOutOfBudget()
	graceEnds := sync.OnceValue(func() time.Time { return time.Now().Add(gracePeriod) })
	for i, c := range checkers {
		v.Results[i] = await(ctx, c, done[i], graceEnds)
		v.Results[i].expandCode()
		if IsWaived(in.Promises.Waived, c.Name()) && !in.reportsEarlyEnd(c) {
			v.Results[i].waive()
		}
	}
	v.summarize()
	if outOfBudget && v.Validity != Invalid {
		v.Validity, v.Reason = Unknown, explanations[outOfBudgetCode]
	}
	return v
}

// await waits for a checker's result. If the checker ignores ctx, its goroutine is abandoned, and
// its result is lost.
func await(ctx context.Context, c Checker, done <-chan Result, graceEnds func() time.Time) Result {
	select {
	case res := <-done:
		return res
	case <-ctx.Done():
	}
	select {
	case res := <-done:
		return res
	case <-time.After(time.Until(graceEnds())):
		// Both cases are ready if the grace period ended while Judge waited for another checker. Prefer
		// the result.
		if len(done) > 0 {
			return <-done
		}
		return Result{Checker: c.Name(), Reason: abandonedCode}
	}
}

// runChecker runs c. It turns a panic or missing evidence into an Unknown result.
func runChecker(ctx context.Context, in *Input, c Checker) (res Result) {
	defer func() {
		if p := recover(); p != nil {
			res = Result{
				Reason: fmt.Sprintf("the checker panicked: %v", p),
				Findings: []Finding{{
					Class: string(class.CheckerPanicked),
					Text: fmt.Sprintf("The %q checker panicked at %s. This is a bug in the checker, "+
						"not in the store; please report it.", c.Name(), panicLocation(string(debug.Stack()))),
				}},
			}
		}
		res.Checker = c.Name()
		if res.Validity != Unknown {
			res.BlockedBy = ""
		}
		if res.Validity == Unknown && timing.IsCut(ctx) {
			res.Reason, res.Code = uncheckedCode, ""
		}
		if res.Validity == Unknown && res.Reason == "" {
			res.Reason = "the checker gave no reason"
		}
	}()
	if err := context.Cause(ctx); err != nil {
		return Result{Reason: OutOfTime(err)}
	}
	res = checkGroups(ctx, in, c)
	// A checker that does not apply has still been run, since only its result names the property.
	if why := in.whyNotObservable(c); why != "" {
		return notObservable(res.Property, why)
	}
	res.requireEvidence(EvidenceOf(c), in.History)
	return res
}

// panicLocation returns the file and line of a panic, given its stack trace. The rest of the trace
// is left out because it differs between runs, and a verdict must be reproducible.
func panicLocation(stack string) string {
	_, after, _ := strings.Cut(stack, "\npanic(")
	// Each frame has two lines, the function and its file. The first frame is panic itself.
	lines := strings.SplitN(after, "\n", 5)
	if len(lines) < 4 {
		return "an unknown place"
	}
	file, _, _ := strings.Cut(strings.TrimSpace(lines[3]), " ")
	return path.Base(file)
}

// OutOfTime returns the reason for an Unknown, given the error of a context that has ended.
func OutOfTime(err error) string {
	if errors.Is(err, context.DeadlineExceeded) {
		return timeoutCode
	}
	return interruptCode
}

// summarize sets the overall verdict and its reason.
func (v *Verdict) summarize() {
	all := make([]Validity, len(v.Results))
	for i, res := range v.Results {
		all[i] = res.Validity
	}
	v.Validity = Merge(all...)
	if v.Validity == Valid {
		return
	}
	var reasons, clauses []string
	checkers := map[string][]string{} // by reason
	for _, res := range v.Results {
		if res.Validity == v.Validity {
			reason := cmp.Or(res.Reason, res.Summary)
			checkers[reason] = append(checkers[reason], res.Checker)
			if len(checkers[reason]) == 1 {
				reasons = append(reasons, reason)
			}
		}
	}
	for _, reason := range reasons {
		names := checkers[reason][0]
		if more := len(checkers[reason]) - 1; more > 0 {
			names += " and " + phrase.Count(more, "other checker")
		}
		clauses = append(clauses, names+": "+reason)
	}
	v.Reason = cmp.Or(strings.Join(clauses, "; "), "nothing was observed")
}
