package campaign

import (
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// Followed is the one failure of a saved run that a command reproduces, shrinks or bisects.
type Followed struct {
	// Evidence is what the saved run has shown, with the known issues applied.
	Evidence failure.Run
	// Target is zero if the run has no failure. DisplayName is its name, safe to print.
	Target      failure.Target
	DisplayName string
}

// Follow chooses the failure that o.Failure names, or else the main failure of the run. The main
// failure is a known issue only if all failures of the run are. The error carries the exit code.
func (o Options) Follow(h *history.History, v check.Verdict, dir fs.FS) (Followed, error) {
	f := Followed{Evidence: run.Evaluate(h, v, dir, o.Known)}
	if v.Validity != check.Invalid && o.Failure.IsZero() {
		return f, nil
	}
	p, err := findFailure(f.Evidence, o.Failure)
	f.Target = failure.TargetOf(f.Evidence, p.Failure())
	f.DisplayName = render.Printable(failure.DisplayName(&p))
	return f, err
}

// findFailure returns a problem of the failure that name selects, or else of the main failure.
func findFailure(r failure.Run, name cause.ID) (found failure.Problem, _ error) {
	var all []string
	var matching []cause.ID
	target := failure.Named(r.Resolve(name))
	for _, p := range slices.Concat(failure.Causes(r.Problems), r.Problems) {
		switch {
		case p.Outcome != failure.Invalid:
			continue
		case name.IsZero() || p.Failure() == target.Name:
			return p, nil
		case target.ShowsIn(failure.Run{Outcome: p.Outcome, Problems: []failure.Problem{p}}):
			found = p
			matching = collect.AppendUnique(matching, p.Failure())
		}
		all = collect.AppendUnique(all, failure.Flag(p.Failure()))
	}
	switch {
	case all == nil:
		return found, exit.Usagef("name a run that is INVALID", "the run has no failure to follow")
	case found.Formerly == name: // an earlier release gave that name to all matches, so any will do
	case len(matching) != 1:
		return found, exit.Usagef("use "+strings.Join(all, " or "),
			"%s matches %d of the run's failures", failure.Flag(name), len(matching))
	}
	return found, nil
}

// Failed reports whether the saved run broke a promise.
func (f *Followed) Failed() bool { return !f.Target.Name.IsZero() }

// FormerName returns the name that an earlier release gave to the target, or else its name.
func (f *Followed) FormerName() cause.ID {
	for _, p := range f.Evidence.Problems {
		if p.Failure() == f.Target.Name && !p.Formerly.IsZero() {
			return p.Formerly
		}
	}
	return f.Target.Name
}

// IsOnlyFailure reports whether all findings of the saved run belong to the target. Earlier
// releases saved results for a run as a whole. These apply to the target only in that case.
func (f *Followed) IsOnlyFailure() bool {
	return !slices.ContainsFunc(f.Evidence.Problems, func(p failure.Problem) bool {
		return p.Outcome == failure.Invalid && p.Failure() != f.Target.Name
	})
}

// PrintTarget says which failure the command follows, and how to choose each of the others.
func (f *Followed) PrintTarget(out io.Writer) {
	if !f.Failed() {
		return
	}
	fmt.Fprintf(out, "following the failure: %s\n", f.DisplayName)
	for _, p := range f.Target.OthersIn(f.Evidence) {
		fmt.Fprintf(out, "  the run has another; to follow that, pass %s\n", failure.Flag(p.Failure()))
	}
}
