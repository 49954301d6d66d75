package check

import (
	"cmp"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Summary returns the first line of the text, which says what was observed and what was expected.
// Reports show it after the name of the failure.
func (f Finding) Summary() string { return phrase.FirstLine(f.Text) }

// Headline names the finding in a few words: "stale read of k3 on n1", "k11 is not linearizable",
// "k0 on n2: version went back", "node died on n2". Known issues quote it, so its wording is
// fixed.
func (f Finding) Headline() string {
	where := ""
	if f.Node != "" {
		where = " on " + f.Node
	}
	what, kind := f.Class, class.Class(f.Class)
	switch kind {
	case class.Never:
		what = "no answer"
	case class.Slow:
		what = "slow answer"
	}
	if f.Key == "" {
		return what + where
	}
	switch kind {
	case class.NotLinearizable:
		return f.Key + " is not linearizable"
	case class.StaleRead, class.NonMonotonicRead, class.AbortedRead, class.LostWrite,
		class.LostUpdate, class.LostElement, class.PhantomValue, class.Phantom,
		class.SpuriousCASFailure, class.ConflictingCAS, class.TwoVersions, class.TwoChanges,
		class.Never, class.Slow, class.DoubleAcquire, class.DuplicateDequeue, class.PhantomElement,
		class.MissingElement, class.WrongCount, class.LostMessage, class.SkippedMessage:
		return what + " of " + f.Key + where
	}
	return f.Key + where + ": " + what // the class is a clause, so "of" would not fit
}

// Like reports whether the classes of f and o are symptoms of the same cause. Comparing the classes
// themselves would be too strict: one bug, such as a lost write, gets different classes in
// different runs, depending on which operation exposes it first.
func (f Finding) Like(o Finding) bool {
	cause1, _ := cause.Of(f.Class)
	cause2, _ := cause.Of(o.Class)
	return cause1 == cause2
}

// Compare orders findings so that the most direct symptom of a failure comes first. Among equally
// direct symptoms, the finding that cites fewer operations comes first. Reports use the first
// finding of a run as its headline.
func (f Finding) Compare(o Finding) int {
	_, rank1 := cause.Of(f.Class)
	_, rank2 := cause.Of(o.Class)
	return cmp.Or(rank1-rank2, len(f.Ops)-len(o.Ops))
}
