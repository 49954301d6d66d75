package check

import (
	"cmp"
	"slices"
)

// Kind classifies a promise (a checked property) by the consequences of breaking it.
type Kind string

// The kinds of promise.
const (
	// Safety promises are about the correctness of data and responses.
	Safety Kind = "safety"
	// Liveness promises are about whether the cluster keeps serving.
	Liveness Kind = "liveness"
	// Conduct promises are about efficiency: breaking them only wastes time or resources.
	Conduct Kind = "conduct"
)

// KindOf returns the kind of the promise that a checker tests. Checkers of workloads, and checkers
// that are not known, test safety. Coverage concerns the run and not the store, and has no kind.
func KindOf(checker string) Kind { return PromiseOf(checker).Kind }

// IsWaived reports whether waived lists the checker, by its name or by its [Kind].
func IsWaived(waived []string, checker string) bool {
	return slices.Contains(waived, checker) || slices.Contains(waived, string(KindOf(checker)))
}

// waive keeps a broken or undecided promise from affecting the verdict. Its findings stay.
func (r *Result) waive() {
	// Any other validity needs no waiver.
	word, ok := map[Validity]string{Invalid: "broken", Unknown: "undecided"}[r.Validity]
	if ok {
		r.Waived, r.Validity = word, NotObservable
		r.Reason = "waived, and " + word + ": " + cmp.Or(r.Reason, r.Summary)
	}
}
