package check

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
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

// AnyAnswer is the [Evidence] that an operation of a client succeeded.
func AnyAnswer(h *history.History) (missing string) {
	return missingSuccess(h, "operation", func(*history.Op) bool { return true })
}

// AnyWrite is the [Evidence] that the store acknowledged a change before the final reads.
func AnyWrite(h *history.History) (missing string) {
	final := timeline.Phase(h, "final")
	return missingSuccess(h, "write", func(op *history.Op) bool {
		return op.Time < final && !op.OnlyReads()
	})
}

// FinalReads is the [Evidence] that a lost write would have shown: there is [AnyWrite], and in the
// last round of final reads some node answered for each key that was changed or asked for.
func FinalReads(h *history.History) (missing string) {
	if missing := AnyWrite(h); missing != "" {
		return missing
	}
	calls, _ := h.Calls() // AnyWrite has reported any error
	round, unread, read := lastRound(h), map[string]bool{}, map[string]bool{}
	for i := range calls {
		switch op, end := h.Invocation(&calls[i]), h.Completion(&calls[i]); {
		case op.Time >= round && end.IsLast():
			read[op.Key] = true
		case op.Key == "": // the keys of a transaction are not known here
		case op.Time >= round, calls[i].Outcome == history.Ok && !op.OnlyReads():
			unread[op.Key] = true
		}
	}
	maps.DeleteFunc(unread, func(key string, _ bool) bool { return read[key] })
	switch {
	case len(read) == 0:
		return "no final read succeeded, so a lost write might not show"
	case len(unread) > 0:
		return fmt.Sprintf("no node answered the final reads of %s, such as %.60q, so a lost write "+
			"might not show; if the store is only slow, raise --recovery-limit or --op-timeout",
			phrase.Count(len(unread), "key"), slices.Min(slices.Collect(maps.Keys(unread))))
	}
	return ""
}

// lastRound returns when the last round of final reads began, or [history.Never].
func lastRound(h *history.History) time.Duration {
	began := history.Never
	for op := range h.Ops.Others() {
		if op.F == "phase" && string(op.Value) == `"final"` {
			began = op.Time
		}
	}
	return began
}

// fewAttempts is the number of attempts below which chance may explain that none succeeded.
const fewAttempts = 20

// moreAttempts is the advice after few attempts.
const moreAttempts = "raise --time-limit or --rate"

// missingSuccess returns "" if an operation succeeded whose invocation matches. Otherwise it says
// so, with the flags that give more attempts, or with the last error if there were enough.
func missingSuccess(h *history.History, what string, matches func(*history.Op) bool) string {
	calls, err := h.Calls()
	if err != nil {
		return err.Error()
	}
	attempts, last := 0, ""
	for i := range calls {
		if op := h.Invocation(&calls[i]); !matches(&op) {
			continue
		}
		if calls[i].Outcome == history.Ok {
			return ""
		}
		attempts, last = attempts+1, h.Completion(&calls[i]).Error
	}
	missing := fmt.Sprintf("no %s succeeded in %s", what, phrase.Count(attempts, "attempt"))
	if attempts < fewAttempts {
		return missing + "; " + moreAttempts
	}
	return fmt.Sprintf("%s, the last of which ended with %.200q", missing, last)
}

// require adds missing evidence to a result. A violation needs no further evidence, and a promise
// that is not observable is not counted as kept.
func (r *Result) require(needs Evidence, h *history.History) {
	if needs == nil || r.Validity == Invalid || r.Validity == NotObservable ||
		timeline.Phase(h, "work") == history.Never {
		return
	}
	switch missing := needs(h); {
	case missing == "", missing == cmp.Or(r.Code, r.Reason):
	case r.Validity == Valid:
		r.Validity, r.Reason = Unknown, missing
	case len(r.Findings) == 0: // findings explain the result already
		r.Reason += "; " + missing
		if r.Code != "" {
			r.Code += "; " + missing
		}
	}
}

// Needs returns the checker's [Evidence].
func (Coverage) Needs() Evidence { return AnyAnswer }

// Needs returns the checker's [Evidence].
func (OneLeader) Needs() Evidence { return AnyAnswer }

// Needs returns the checker's [Evidence]: empty replicas always agree.
func (ReplicasAgree) Needs() Evidence { return AnyWrite }

// Needs returns the checker's [Evidence].
func (NodeHealth) Needs() Evidence { return AnyAnswer }

// Needs returns the checker's [Evidence].
func (Availability) Needs() Evidence { return AnyAnswer }

// Needs returns the checker's [Evidence].
func (Recovery) Needs() Evidence { return AnyAnswer }

// Needs returns the checker's [Evidence].
func (Changes) Needs() Evidence { return AnyAnswer }

// Needs returns the checker's [Evidence].
func (Rest) Needs() Evidence { return AnyAnswer }

// Needs returns the checker's [Evidence].
func (SlowMinority) Needs() Evidence { return AnyAnswer }

// Needs returns the checker's [Evidence].
func (RoundTrips) Needs() Evidence { return AnyAnswer }

// Needs returns the checker's [Evidence]: an empty log breaks no rule.
func (traceChecker) Needs() Evidence { return AnyWrite }
