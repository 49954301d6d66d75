package check

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Evidence is the minimum that a run must show for a promise to count as kept. It returns a
// description of the missing evidence, or "". A [Checker] declares it with a method such as
//
//	func (myChecker) Needs() check.Evidence { return check.FinalReads }
//
// If something is missing, [Judge] turns Valid into Unknown. That applies only to runs of
// raftcheck: histories of other tools and the results of [Core] have no phases.
type Evidence func(h *history.History) (missing string)

// EvidenceOf returns the evidence that c declares, or nil.
func EvidenceOf(c Checker) Evidence {
	if declared, ok := c.(interface{ Needs() Evidence }); ok {
		return declared.Needs()
	}
	return nil
}

// AnyAnswer is the [Evidence] that at least one client operation got a successful response.
func AnyAnswer(h *history.History) (missing string) {
	return missingSuccess(h, "operation", func(*history.Op) bool { return true })
}

// AnyWrite is the [Evidence] that the store acknowledged a change before the final reads.
func AnyWrite(h *history.History) (missing string) {
	finalStart := timeline.Phase(h, "final")
	return missingSuccess(h, "write", func(op *history.Op) bool {
		return op.Time < finalStart && !op.OnlyReads()
	})
}

// FinalReads is the [Evidence] that a lost write would have been detected. It requires [AnyWrite].
// In addition, the last round of final reads must have read each key that was written during the
// run, and each key that the round tried to read.
func FinalReads(h *history.History) (missing string) {
	if missing := AnyWrite(h); missing != "" {
		return missing
	}
	calls, _ := h.Calls() // AnyWrite has reported any error
	roundStart := lastFinalReadsStart(h)
	unreadKeys, readKeys := map[string]bool{}, map[string]bool{}
	for i := range calls {
		switch op, end := h.Invocation(&calls[i]), h.Completion(&calls[i]); {
		case op.Time >= roundStart && end.IsLast():
			readKeys[op.Key] = true
		case op.Key == "": // the keys of a transaction are not known here
		case op.Time >= roundStart, calls[i].Outcome == history.Ok && !op.OnlyReads():
			unreadKeys[op.Key] = true
		}
	}
	maps.DeleteFunc(unreadKeys, func(key string, _ bool) bool { return readKeys[key] })
	switch {
	case len(readKeys) == 0:
		return "no final read succeeded, so a lost write might not show"
	case len(unreadKeys) > 0:
		return fmt.Sprintf("no node answered the final reads of %s, such as %.60q, so a lost write "+
			"might not show; if the store is only slow, raise --recovery-limit or --op-timeout",
			phrase.Count(len(unreadKeys), "key"), slices.Min(slices.Collect(maps.Keys(unreadKeys))))
	}
	return ""
}

// lastFinalReadsStart returns when the last round of final reads began, or [history.Never].
func lastFinalReadsStart(h *history.History) time.Duration {
	began := history.Never
	for op := range h.Ops.Others() {
		if op.F == "phase" && string(op.Value) == `"final"` {
			began = op.Time
		}
	}
	return began
}

// minAttempts is the number of attempts below which chance may explain that none succeeded.
const minAttempts = 20

// moreAttemptsHint is the advice to the user if there were fewer than minAttempts attempts.
const moreAttemptsHint = "raise --time-limit or --rate"

// missingSuccess returns "" if an operation for which matches is true has succeeded. Otherwise it
// returns a message that none succeeded, in which noun names the operations. The message ends with
// advice if there were few attempts, and with the last error if there were many.
func missingSuccess(h *history.History, noun string, matches func(*history.Op) bool) string {
	calls, err := h.Calls()
	if err != nil {
		return err.Error()
	}
	attempts, lastError := 0, ""
	for i := range calls {
		if op := h.Invocation(&calls[i]); !matches(&op) {
			continue
		}
		if calls[i].Outcome == history.Ok {
			return ""
		}
		attempts++
		lastError = h.Completion(&calls[i]).Error
	}
	missing := fmt.Sprintf("no %s succeeded in %s", noun, phrase.Count(attempts, "attempt"))
	if attempts < minAttempts {
		return missing + "; " + moreAttemptsHint
	}
	return fmt.Sprintf("%s, the last of which ended with %.200q", missing, lastError)
}

// requireEvidence turns a Valid result into Unknown if h lacks the needed evidence, and extends the
// reason of a result that is Unknown already. Other results stay as they are: a violation needs no
// further evidence, and NotObservable does not count as a pass.
func (r *Result) requireEvidence(needs Evidence, h *history.History) {
	if needs == nil || r.Validity == Invalid || r.Validity == NotObservable {
		return
	}
	if hasPhases := timeline.Phase(h, "work") != history.Never; !hasPhases {
		return
	}
	switch missing := needs(h); {
	case missing == "", missing == cmp.Or(r.Code, r.Reason): // there is nothing to add
	case r.Validity == Valid:
		r.Validity, r.Reason, r.BlockedBy = Unknown, missing, cause.BlockedByOutage
	case len(r.Findings) == 0: // findings explain the result already
		r.Reason += "; " + missing
		if r.Code != "" {
			r.Code += "; " + missing
		}
	}
}

// Needs returns the checker's [Evidence]: an empty log breaks no rule.
func (traceChecker) Needs() Evidence { return AnyWrite }
