package failure

import (
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/finding/cause"
)

// This file decides whether a problem of a run is "the same failure" as a name that comes from a
// user or a stored file. Problem.matchesName is the common rule. Three predicates extend it,
// because their callers ask different questions:
//
//	predicate              decides for               also accepts
//	HasName                a known issue's finding   the problem's own class
//	Run.IsSymptom          a known issue's failure   a failure that caused the problem in this run
//	Problem.reproduces     replays and saved plans   a checker's name; a stale read for a lost update
//
// Two related predicates take no name. check.Finding.Like compares the classes of two findings, and
// isIndistinguishableFrom in package night compares the statistics of two failures over several
// nights. All of them map classes to failures with cause.Of.

// HasName reports whether name is the current name of the problem's class or of its failure.
func HasName(p *Problem, name string) bool { return name == p.Class || p.matchesName(name) }

// IsSymptom reports whether a problem of this run is a symptom of the named failure, or a
// secondary effect of it, such as the outage after a crash. name may also be a class of findings,
// which stands for the failure of that class.
func (r *Run) IsSymptom(p *Problem, name string) bool {
	name = NameOf(name)
	if p.matchesName(name) || p.Text == name || r.ReleasedText(p) == name {
		return true
	}
	i := slices.Index(r.Problems, *p)
	switch {
	case i < 0:
		return false
	case cause.Kind(name) == name: // the name has no message
		return cause.Kind(ExplainedBy(r.Problems, i)) == name
	}
	// Any of several crashes may have caused an effect, not only the first.
	return cause.Explains(name, p.Failure()) &&
		slices.ContainsFunc(r.Problems[:i], func(o Problem) bool { return NameCovers(name, o.Failure()) })
}

// reproduces reports whether the problem counts as another occurrence of the named failure. name
// may also be a class of findings or a checker.
func (p *Problem) reproduces(name string) bool {
	if p.Outcome != Invalid {
		return p.Failure() == name
	}
	name = NameOf(Resolve(name, p.Failure()))
	return p.matchesName(name) || name == p.Checker || cause.MayAppearAs(NameOf(p.Class), name)
}

// matchesName reports whether name refers to the problem's failure, as files store it or as reports
// display it.
func (p *Problem) matchesName(name string) bool {
	return p.matchesStoredName(name) || p.matchesDisplayName(name)
}

// matchesStoredName reports whether name is the stored name of the problem's failure, with or
// without its message.
func (p *Problem) matchesStoredName(name string) bool {
	return name == NameOf(p.Class) || NameCovers(name, p.Failure())
}

// matchesDisplayName reports whether name is the display name of the problem's class, ignoring
// case. A display name that belongs to one class, such as "missed watch event", does not match the
// other symptoms of the same failure.
func (p *Problem) matchesDisplayName(name string) bool {
	return p.Outcome == Invalid && strings.EqualFold(name, cause.KindDisplayName(p.Class))
}

// NameCovers reports whether general is the failure name specific, or a shorter form of it. A name
// without a message, such as "node crashed", covers that failure with any message. Likewise, a
// message without an error covers that message with any error.
func NameCovers(general, specific string) bool {
	return general == specific || general == cause.Kind(specific) ||
		general == cause.WithoutError(specific)
}
