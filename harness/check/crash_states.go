package check

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/raftcheck/raftcheck/harness/internal/alarm"
	"github.com/raftcheck/raftcheck/internal/class"
	"github.com/raftcheck/raftcheck/internal/crashcheck"
	"github.com/raftcheck/raftcheck/internal/crashstate"
	"github.com/raftcheck/raftcheck/internal/phrase"
)

// CrashStates checks whether the nodes started on the data directories that crashes during the run
// could have left. It is for runs whose header has CrashStates.
//
// Its findings have the classes and messages that [NodeHealth] gives to a node that fails at a
// restart, so a bug has one name. They cite no operations: the state may have failed only because
// of what happened later, such as an upgrade.
type CrashStates struct{}

// Name implements [Checker].
func (CrashStates) Name() string { return crashcheck.Checker }

// Needs returns the checker's [Evidence].
func (CrashStates) Needs() Evidence { return AnyAnswer }

// Check implements [Checker].
func (CrashStates) Check(_ context.Context, in *Input) Result {
	const property = "each node starts on what a crash may leave on its disk"
	patterns, err := alarm.Parse(in.Promises.Alarms)
	if err != nil {
		return unknown(property, "the alarms in the header of the history are not valid: %v", err)
	}
	results := crashcheck.Read(in.History)
	var found findings
	failed := 0
	for _, f := range results.Failures {
		pattern := patterns.Named(f.Pattern)
		if f.Time > 0 && in.timeline().ExcusesCrashState(f.Node, f.Time, pattern, f.Code) {
			results.Undecided++
			continue
		}
		failed++
		found = append(found, crashStateFinding(f, pattern))
	}
	if failed+results.Recovered == 0 {
		return notObservable(property, cmp.Or(untestable(results),
			"no node with a data directory was seen to recover from a crash state"))
	}
	summary := phrase.Count(results.Recovered, "crash state") + " recovered"
	if failed > 0 {
		summary += fmt.Sprintf(", %d failed", failed)
	}
	if results.Undecided > 0 {
		summary += fmt.Sprintf(", %d undecided", results.Undecided)
	}
	if results.Skipped > 0 {
		summary += fmt.Sprintf(", %d skipped because %s", results.Skipped,
			crashstate.DescribeOutside(results.Outside))
	}
	if why := untestable(results); why != "" {
		summary += "; " + why
	}
	return judged(property, summary, found)
}

// untestable says why a node could not be tested, or returns "".
func untestable(r crashcheck.Results) string {
	if r.Untestable == "" {
		return ""
	}
	return "crash states cannot be tested in isolation for " + r.Untestable
}

// crashStateFinding describes a failure. pattern is nil if there was no alarm.
func crashStateFinding(f crashcheck.Failure, pattern *alarm.Pattern) Finding {
	story := "An earlier run saved that state. "
	if f.Time > 0 {
		story = "The run passed through that state at " + phrase.Time(f.Time) + ", without this crash. "
	}
	story += f.State.Describe(f.Node)
	for s := &f.State; s != nil; s = s.Earlier {
		if s.SyncfsUnseen {
			story += " On this machine raftcheck cannot see calls of sync and syncfs; if the store relies " +
				"on them, it is not to blame."
			break
		}
	}
	if f.Upgraded {
		story += " The node ran the new build when it failed."
	}
	if f.Once {
		story += " It did not fail when it started on the same files again."
	}
	if f.Files != "" {
		story += fmt.Sprintf(" The state is in nodes/%s, and the output in nodes/%s.", f.Files, f.Output)
	} else {
		story += fmt.Sprintf(" The state was not saved, since %s.", f.Unsaved)
	}
	if len(f.Lines) > 0 {
		story += " The last lines of its output:\n  " + strings.Join(f.Lines, "\n  ")
	}
	found := Finding{Class: string(class.NodeDied), Node: f.Node, Time: f.Time}
	switch {
	case pattern != nil:
		found.Class = string(pattern.Class)
		found.Text = fmt.Sprintf("%s printed at its start on a crash state: %s\n  %s",
			f.Node, f.Line, story)
	case f.Hung > 0:
		found.Class = string(class.NodeHung)
		found.Text = fmt.Sprintf("%s did not serve its status when it was started alone on a crash "+
			"state, although it does on its intact data. raftcheck waited for %s. %s",
			f.Node, phrase.Time(f.Hung), story)
	case f.Code != nil:
		found.Text = fmt.Sprintf("The process of %s ended with exit code %d, when it was started alone "+
			"on a crash state. %s", f.Node, *f.Code, story)
	}
	return found
}
