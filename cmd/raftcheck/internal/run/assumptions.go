package run

import (
	"context"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/importer"
	"github.com/raftcheck/raftcheck/internal/finding/reason"
	"github.com/raftcheck/raftcheck/workloads"
)

// doubtAssumptions turns an INVALID verdict into UNKNOWN if it depends on something that the
// history does not say: the initial values of objects, or a promise that the store may not have
// made. If even the weakest promise is broken, v becomes the verdict on that promise. --initial
// removes the first doubt. --model removes the second, and so does --reads for stale reads.
func doubtAssumptions(
	ctx context.Context, v *check.Verdict, r *importer.Reading, how *CheckOptions,
) (err error) {
	header := &r.History.Header
	strict := how.modelOf(header)
	promises := []workloads.Promise{{Model: strict}}
	for _, p := range workloads.Weaker(strict) {
		if how.suggested && how.strictEnough(p.Model) == p.Model {
			promises = append(promises, p)
		}
	}
	weakest, ours := v, header.Workload != "" || header.Checker != ""
	var begun *withInitialValues
	for i, p := range promises {
		if i > 0 {
			if weakest, err = judge(ctx, r.History, p.Model, nil, how); err != nil {
				return err
			}
		}
		initial, then := "", ""
		if weakest.Validity == check.Invalid && how.Initial == "" && !ours {
			if initial, then, begun, err = findInitialValues(ctx, r, p.Model, how); err != nil {
				return err
			}
		}
		switch {
		case initial != "" && i == 0:
			doubtFor(v, unknownInitialValues(then, initial))
			return nil
		case initial != "":
			doubtFor(v, unknownInitialValuesAndPromise(then, initial, p))
			return nil
		case weakest.Validity != check.Invalid:
			doubtFor(v, unknownPromise(p, strict))
			return nil
		}
	}
	if p := promises[len(promises)-1]; len(promises) > 1 {
		r.Notes = append(r.Notes, fmt.Sprintf(evenIf+" %s (%s)", p.If, p.Model))
		*v, how.Model = *weakest, p.Model
	}
	if begun != nil { // this proof is stronger than one that only shows a value without a write
		*v, r.History = *begun.verdict, begun.history
		nameGuess(v, r.History)
	}
	return nil
}

// nameGuess says in each finding that cites an initial value that the value is a guess.
func nameGuess(v *check.Verdict, h *history.History) {
	isInitial := func(index int64) bool { return h.Ops.At(int(index)).Process == history.Initial }
	for _, res := range v.Results {
		for i := range res.Findings {
			if f := &res.Findings[i]; slices.ContainsFunc(f.Ops, isInitial) {
				f.Text += "\nThe initial value is a guess: it was read before any client wrote it. " +
					"Set it with --initial."
			}
		}
	}
}

// withInitialValues is an invalid history with initial values that do not explain it, and its
// verdict.
type withInitialValues struct {
	history *history.History
	verdict *check.Verdict
}

// evenIf begins a note about an assumption under which the history is still invalid.
const evenIf = "it is invalid even if"

// findInitialValues looks for initial values with which an invalid history is not known to be
// invalid. It returns them, and the verdict with them in words. If the history is invalid with all
// values that it tries, it returns "" and adds a note. last is then the history with the initial
// values, if there was only one guess.
func findInitialValues(
	ctx context.Context, r *importer.Reading, model string, how *CheckOptions,
) (initial, then string, last *withInitialValues, err error) {
	ctx, cancel := context.WithTimeout(ctx, how.Limit)
	defer cancel()
	m, err := workloads.ModelNamed(model)
	if err != nil {
		return "", "", nil, err
	}
	var impossible map[string]bool // the keys that no initial value has explained so far
	note := ""
	for i, initial := range m.Initials(ctx, r.History) {
		with, err := workloads.WithInitial(r.History, model, initial)
		if err != nil {
			return "", "", nil, err
		}
		v, err := judge(ctx, with, model, nil, how)
		switch {
		case err != nil:
			return "", "", nil, err
		case v.Validity == check.Valid:
			return initial, "valid", nil, nil
		case v.Validity != check.Invalid:
			return initial, "undecided (" + v.Reason + ")", nil, nil
		}
		if last = nil; i == 0 { // only the first guess is shown: a later guess may explain other keys
			last = &withInitialValues{with, v}
		}
		note = fmt.Sprintf(evenIf+" the values that were read are taken as initial values (--initial "+
			"'%.200s'): %s", initial, v.Reason)
		still := map[string]bool{}
		for _, res := range v.Results {
			for _, f := range res.Findings {
				if i == 0 || impossible[f.Key] {
					still[f.Key] = true
				}
			}
		}
		if impossible = still; len(still) == 0 {
			return initial, "perhaps valid, with different values for different keys,", nil, nil
		}
	}
	if note != "" {
		r.Notes = append(r.Notes, note)
	}
	return "", "", last, nil
}

// doubt withdraws a verdict that depends on something unknown.
func doubt(v *check.Verdict, why string) { doubtFor(v, &reason.Error{Text: why}) }

// doubtFor is [doubt] for a reason with a code.
func doubtFor(v *check.Verdict, why *reason.Error) {
	v.Validity, v.Reason = check.Unknown, why.Text
	for i := range v.Results {
		if r := &v.Results[i]; r.Validity != check.NotObservable {
			r.Validity, r.Reason, r.Code, r.Findings = check.Unknown, why.Text, why.Code, nil
		}
	}
}
