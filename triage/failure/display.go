package failure

import (
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/text/shell"
)

// A failure is described in three ways:
//
//   - Its name identifies it in files and commands, and has # for the words that vary between
//     runs: "node crashed: index # out of range". See Problem.Failure.
//   - Its display name replaces the name in reports: "node crashed: index 7 out of range".
//   - A headline describes one finding. It is a title, "Stale read on n1", and then a summary.

// Title returns the words that begin the headline of a finding of this run, such as "Stale read on
// n1". The rest of the headline is [check.Finding.Summary].
func (r *Run) Title(f check.Finding) string { return cause.Title(f.Class, f.Node, f.Summary()) }

// DisplayName returns the name of a problem's failure with a real example in place of a pattern:
// "stale read", "unavailable: no leader", "node crashed: index 7 out of range".
func DisplayName(p *Problem) string {
	switch {
	case p.Outcome != Invalid:
		return phrase.FirstLine(p.Text)
	case p.Quote != "" && p.Needs == "":
		return cause.KindDisplayName(p.Failure().Kind) + ": " + p.Quote
	case p.Message == "" && p.Class != "":
		return cause.KindDisplayName(p.Class)
	}
	return DisplayNameOf(p.Failure())
}

// DisplayNameOf is [DisplayName] for a failure of which only the name is known. It leaves out a
// message or an error that is a pattern.
func DisplayNameOf(id cause.ID) string {
	id.Kind = cause.KindDisplayName(id.Kind)
	switch {
	case strings.Contains(id.Message, "#"):
		return id.Kind
	case strings.Contains(id.Error, "#"):
		return id.General().String()
	}
	return id.String()
}

// Resolve converts a display name that a user typed to the stored name, if it refers to the failure
// called name. The display name may be in any letter case, and may be followed by an unmasked
// message. If it does not refer to that failure, Resolve returns typed.
func Resolve(typed, name cause.ID, nodes ...string) cause.ID {
	shown, quote, hasQuote := strings.Cut(typed.String(), ": ")
	if !strings.EqualFold(shown, cause.KindDisplayName(name.Kind)) {
		return typed
	}
	switch stored, kind := name.String(), name.Kind; {
	case !hasQuote:
		return cause.ID{Kind: kind}
	case stored == kind+": "+quote, stored == kind+": "+cause.PatternOf(quote, nodes...):
		return name
	}
	return typed
}

// Resolve converts a display name that a user typed to the stored name of one of the run's
// failures, or of its reason for having no verdict. It returns typed if nothing matches.
func (r *Run) Resolve(typed cause.ID) cause.ID {
	isStoredName := slices.ContainsFunc(r.Problems, func(p Problem) bool {
		return p.matchStored(typed) >= cause.Covers
	})
	if typed.IsZero() || isStoredName {
		return typed
	}
	for _, p := range r.Problems {
		if name := Resolve(typed, p.Failure(), r.Nodes...); name != typed {
			return name
		}
		namesQuote := p.Quote != "" && strings.EqualFold(typed.String(), DisplayName(&p))
		namesReason := p.Outcome == Unknown &&
			strings.EqualFold(withoutNumbers(typed.String()), withoutNumbers(DisplayName(&p)))
		if namesQuote || namesReason {
			return p.Failure()
		}
	}
	return typed
}

// Flag returns the flag that makes a command follow the named failure.
func Flag(name cause.ID) string { return "--failure " + shell.Quote(name.String()) }
