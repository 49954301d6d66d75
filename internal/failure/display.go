package failure

import (
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/internal/cause"
)

// The name of a failure identifies it in files and commands, and may be a pattern with # in it.
// This file has what runs, nights and the gate show in its place.

// Title returns the words that begin the headline of a finding of this run, such as "Stale read on
// n1". The rest of the headline is [check.Finding.Summary].
func (r *Run) Title(f check.Finding) string {
	if p := r.ProblemOf(f); p.together != "" {
		return cause.Title(p.together, f.Node)
	}
	return cause.Title(f.Class, f.Node)
}

// DisplayName returns the name of a problem's failure with a real example in place of a pattern:
// "stale read", "unavailable: no writes on a node", "node crashed: index 7 out of range".
func DisplayName(p *Problem) string {
	switch {
	case p.Outcome != Invalid:
		first, _, _ := strings.Cut(p.Text, "\n")
		return first
	case p.Quote != "":
		return cause.DisplayName(p.Failure()) + ": " + p.Quote
	}
	return DisplayNameOf(p.Failure())
}

// DisplayNameOf is [DisplayName] for a failure of which only the name is known. It leaves out a
// message that is a pattern.
func DisplayNameOf(name string) string {
	message := strings.TrimPrefix(name, cause.Kind(name))
	if strings.Contains(message, "#") {
		message = ""
	}
	return cause.DisplayName(name) + message
}
