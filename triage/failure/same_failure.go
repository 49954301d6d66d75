package failure

import (
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
)

// match returns how well a name from a user or a stored file describes the problem's failure. A
// display name that belongs to one class, such as "missed watch event", does not match the other
// symptoms of the same failure.
func (p *Problem) match(name cause.ID) cause.Match {
	if p.Outcome == Invalid && strings.EqualFold(name.String(), cause.KindDisplayName(p.Class)) {
		return max(cause.Covers, p.matchStored(name))
	}
	return p.matchStored(name)
}

// matchStored is [Problem.match] without display names. Three further names cover the problem: its
// class, the name that an earlier release gave to its failure, and its own name with a
// [cause.ID.Needs] whose writes the run has all sent.
func (p *Problem) matchStored(name cause.ID) cause.Match {
	named := name
	if p.Sent.Includes(named.Needs) {
		named.Needs = ""
	}
	match := named.Match(p.Failure())
	namesClass := name == cause.ID{Kind: p.Class} || name == cause.NewID(p.Class, "")
	isFormerName := !name.IsZero() && name == p.Formerly
	if namesClass || isFormerName {
		return max(cause.Covers, match)
	}
	return match
}

// HasName reports whether a name refers to the problem. It may be the name of the problem's class
// or of its failure, as any release stored it or as reports display it.
func HasName(p *Problem, name cause.ID) bool { return p.match(name) >= cause.Covers }

// ProbablySame reports whether two different names probably belong to the same bug: the message of
// one crash or alarm only adds words to the other, or both failures need the same writes.
func ProbablySame(x, y cause.ID) bool {
	needSameWrites := x != y && x.Needs != "" && x.Needs == y.Needs
	return needSameWrites || x.Match(y) == cause.Reworded || y.Match(x) == cause.Reworded
}

// OfOtherRequests reports whether two problems are about two different requests of the store.
func OfOtherRequests(a, b *Problem) bool {
	return cause.NamesRequest(a.Class) && cause.NamesRequest(b.Class) && a.Message != b.Message
}

// IsFailureOrEffect reports whether a problem of this run belongs to the named failure or follows
// from it, as an outage follows from a crash. A class of findings stands for the failure of that
// class.
func (r *Run) IsFailureOrEffect(p *Problem, name cause.ID) bool {
	if p.Text == name.String() || r.ReleasedText(p) == name.String() {
		return true
	}
	hasName := func(o *Problem) bool { return r.FailureHasName(o, name.Failure()) }
	return slices.ContainsFunc(append(causesOf(r.Problems, p), p), hasName)
}

// FailureHasName is like [HasName], but also accepts a former name that only another problem of
// p's failure has.
func (r *Run) FailureHasName(p *Problem, name cause.ID) bool {
	return HasName(p, name) || !name.IsZero() && slices.ContainsFunc(r.Problems, func(o Problem) bool {
		return o.Formerly == name && o.Failure() == p.Failure()
	})
}

// reproduces reports whether the problem counts as another occurrence of the named failure. name
// may also be a class of findings or a checker. A reworded crash counts, so that a changed message
// is not taken for a fix.
func (p *Problem) reproduces(name cause.ID) bool {
	if p.Outcome != Invalid {
		return p.Failure() == name
	}
	name = Resolve(name, p.Failure()).Failure()
	return p.match(name) >= cause.Reworded || name == cause.ID{Kind: p.Checker} ||
		cause.MayAppearAs(p.Failure(), name)
}
