package check

import (
	"cmp"
	"slices"

	"github.com/raftcheck/raftcheck/internal/faultinfo/crashresult"
)

// Kind says what is at stake if a promise is broken.
type Kind string

// The kinds of promise.
const (
	// Safety promises keep data and answers right.
	Safety Kind = "safety"
	// Liveness promises keep the cluster serving.
	Liveness Kind = "liveness"
	// Conduct promises only save time and resources.
	Conduct Kind = "conduct"
)

// KindOf returns the kind of the promise that a checker tests. Checkers of workloads, and checkers
// that are not known, test safety. Coverage concerns the run and not the store, and has no kind.
func KindOf(checker string) Kind {
	switch checker {
	case Coverage{}.Name():
		return ""
	case "availability", "recovery", "node-health", "membership-changes", "membership",
		"degradation", "stable-leader", crashresult.Checker:
		return Liveness
	case "rest", "slow-minority", "round-trips", "trace-stickiness", "trace-leadership",
		"trace-timeouts":
		return Conduct
	}
	return Safety
}

// waives reports whether a list of checkers and kinds covers a checker.
func waives(waived []string, checker string) bool {
	return slices.Contains(waived, checker) || slices.Contains(waived, string(KindOf(checker)))
}

// waive keeps a broken or undecided promise from affecting the verdict. Its findings stay.
func (r *Result) waive() {
	word, ok := map[Validity]string{Invalid: "broken", Unknown: "undecided"}[r.Validity]
	if ok {
		r.Waived, r.Validity = word, NotObservable
		r.Reason = "waived, and " + word + ": " + cmp.Or(r.Reason, r.Summary)
	}
}
