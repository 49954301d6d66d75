package run

import (
	"context"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/reason"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/importer"
	"github.com/raftcheck/raftcheck/workloads/models"
)

// reviewAssumptions turns an INVALID verdict into UNKNOWN if it rests on an assumption that the
// history does not state. There are two such assumptions: that objects began empty, and that the
// store promises the strictest model that fits its operations. The user settles the first with
// --initial, and the second with --model or, for stale reads, with --reads.
//
// It tries the candidate models from the strictest to the weakest. If the history violates even the
// weakest model, v becomes the verdict for that model.
func reviewAssumptions(
	ctx context.Context, v *check.Verdict, r *importer.Reading, opts *CheckOptions,
) (err error) {
	header := &r.History.Header
	strictModel := opts.modelOf(header)
	promises := []models.Promise{{Model: strictModel}}
	for _, p := range models.Weaker(strictModel) {
		if opts.modelInferred && opts.modelForReads(p.Model) == p.Model {
			promises = append(promises, p)
		}
	}
	modelVerdict, recordedByRaftcheck := v, header.Workload != "" || header.Checker != ""
	var guess *initialValueGuess
	for i, p := range promises {
		if i > 0 {
			if modelVerdict, err = checkHistory(ctx, r.History, p.Model, nil, opts); err != nil {
				return err
			}
		}
		initial, verdictText := "", ""
		if modelVerdict.Validity == check.Invalid && opts.InitialValues == "" && !recordedByRaftcheck {
			if initial, verdictText, guess, err = findInitialValues(ctx, r, p.Model, opts); err != nil {
				return err
			}
		}
		switch {
		case initial != "" && i == 0:
			markUnknownWithCode(v, unknownInitialValues(verdictText, initial))
			return nil
		case initial != "":
			markUnknownWithCode(v, unknownInitialValuesAndPromise(verdictText, initial, p))
			return nil
		case modelVerdict.Validity != check.Invalid:
			markUnknownWithCode(v, unknownPromise(p, strictModel))
			return nil
		}
	}
	if p := promises[len(promises)-1]; len(promises) > 1 {
		r.Notes = append(r.Notes, fmt.Sprintf(invalidEvenIfPrefix+" %s (%s)", p.If, p.Model))
		*v, opts.Model = *modelVerdict, p.Model
	}
	if guess != nil {
		// Report the violation that remains with the guessed initial values. It is stronger proof than
		// the original finding, which may only be a read of a value that no client wrote.
		*v, r.History = *guess.verdict, guess.history
		markGuessedInitialValues(v, r.History)
	}
	return nil
}

// markGuessedInitialValues says in each finding that cites an initial value that the value is a
// guess.
func markGuessedInitialValues(v *check.Verdict, h *history.History) {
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

// initialValueGuess is a history to which guessed initial values were added, and its verdict, which
// is still INVALID.
type initialValueGuess struct {
	history *history.History
	verdict *check.Verdict
}

// invalidEvenIfPrefix begins a note about an assumption under which the history is still invalid.
const invalidEvenIfPrefix = "it is invalid even if"

// findInitialValues guesses initial values that could explain an invalid history. If the history is
// no longer provably invalid with some guess, it returns that guess as a value for --initial, and
// the resulting verdict in words.
//
// Otherwise initial is "", and a note about the last guess is added to r. If exactly one guess was
// tried, onlyGuess then holds the history with that guess.
func findInitialValues(
	ctx context.Context, r *importer.Reading, model string, opts *CheckOptions,
) (initial, verdictText string, onlyGuess *initialValueGuess, err error) {
	ctx, cancel := context.WithTimeout(ctx, opts.Timeout)
	defer cancel()
	m, err := models.ModelNamed(model)
	if err != nil {
		return "", "", nil, err
	}
	var unexplainedKeys map[string]bool // the keys that no initial value has explained so far
	note := ""
	for i, initial := range m.Initials(ctx, r.History) {
		initialized, err := models.WithInitial(r.History, model, initial)
		if err != nil {
			return "", "", nil, err
		}
		v, err := checkHistory(ctx, initialized, model, nil, opts)
		switch {
		case err != nil:
			return "", "", nil, err
		case v.Validity == check.Valid:
			return initial, "valid", nil, nil
		case v.Validity != check.Invalid:
			return initial, "undecided (" + v.Reason + ")", nil, nil
		}
		// Only a sole guess is shown, since with several guesses each may explain different keys.
		onlyGuess = nil
		if i == 0 {
			onlyGuess = &initialValueGuess{initialized, v}
		}
		note = fmt.Sprintf(invalidEvenIfPrefix+" the values that were read are taken as initial "+
			"values (--initial '%.200s'): %s", initial, v.Reason)
		stillUnexplained := map[string]bool{}
		for _, res := range v.Results {
			for _, f := range res.Findings {
				if i == 0 || unexplainedKeys[f.Key] {
					stillUnexplained[f.Key] = true
				}
			}
		}
		unexplainedKeys = stillUnexplained
		if len(stillUnexplained) == 0 {
			return initial, "perhaps valid, with different values for different keys,", nil, nil
		}
	}
	if note != "" {
		r.Notes = append(r.Notes, note)
	}
	return "", "", onlyGuess, nil
}

// markUnknown turns v and all its observable results into UNKNOWN, and drops their findings.
func markUnknown(v *check.Verdict, why string) { markUnknownWithCode(v, &reason.Error{Text: why}) }

// markUnknownWithCode is [markUnknown] for a reason that has a stable code beside its text.
func markUnknownWithCode(v *check.Verdict, why *reason.Error) {
	v.Validity, v.Reason = check.Unknown, why.Text
	for i := range v.Results {
		if r := &v.Results[i]; r.Validity != check.NotObservable {
			r.Validity, r.Reason, r.Code, r.Findings = check.Unknown, why.Text, why.Code, nil
		}
	}
}
