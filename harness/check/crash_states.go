package check

import (
	"context"
	"fmt"

	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/nodelog/logalarm"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// CrashStates checks whether the nodes started on the data directories that crashes during the run
// could have left. It is for runs whose header has CrashStates.
//
// Its findings have the classes and messages that [NodeHealth] uses for a node that fails to
// restart, so that the same bug gets the same name from both checkers. The findings cite no
// operations, because the cause may lie after the simulated crash, for example in an upgrade.
type CrashStates struct{}

// Name implements [Checker].
func (CrashStates) Name() string { return crashstate.Checker }

func (CrashStates) promise() Promise {
	return Promise{Term: "crash recovery", Kind: Liveness, Section: ServiceSection}
}

// Needs returns the checker's [Evidence].
func (CrashStates) Needs() Evidence { return AnyAnswer }

// Check implements [Checker].
func (CrashStates) Check(_ context.Context, in *Input) Result {
	const property = "each node starts on what a crash may leave on its disk"
	patterns, err := logalarm.Parse(in.Promises.Alarms)
	if err != nil {
		return unknown(property, "the alarms in the header of the history are not valid: %v", err)
	}
	results := crashstate.Read(in.History)
	var found findings
	failed, exempt := 0, exemptCrashes{nodes: in.Promises.Nodes}
	for _, f := range results.Failures {
		pattern := patterns.Named(f.Pattern)
		exemption := in.timeline().CrashStateExemption(f.Node, f.Time, pattern, f.Code)
		if f.Time > 0 && exemption != "" {
			exempt.add(exemption, crashStateFinding(f, pattern))
			results.Undecided++
			continue
		}
		failed++
		found = append(found, crashStateFinding(f, pattern))
	}
	if failed+results.Recovered == 0 {
		res := notObservable(property,
			"no node with a data directory was seen to recover from a crash state")
		if results.Untestable != "" {
			res.Skip(untestable, results.Untestable)
		}
		return res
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
	if results.Untestable != "" {
		summary += "; " + string(untestable) + results.Untestable
	}
	summarizeExits(found, in.Promises.Nodes)
	res := resultOf(property, summary, found)
	res.Details = exempt.details()
	return res
}

// untestable is followed by [crashstate.Summary.Untestable].
const untestable SkipReason = "crash states cannot be tested in isolation for "

// crashStateFinding describes a node that failed to start on a crash state. pattern is the alarm
// pattern that the node's output matched, or nil. If the node exited, [summarizeExits] adds the
// first line of the text later.
func crashStateFinding(f crashstate.Failure, pattern *logalarm.Pattern) Finding {
	when := "in an earlier run"
	if f.Time > 0 {
		when = "at " + phrase.Time(f.Time)
	}
	evidence := fmt.Sprintf("\nraftcheck rebuilt the files as a crash %s would have left them, then "+
		"restarted %s without its peers.\nThe simulated crash: %s", when, f.Node,
		f.State.Describe(f.Node))
	for s := &f.State; s != nil; s = s.Earlier {
		if s.SyncfsUnseen {
			evidence += "\nOn this machine raftcheck cannot see calls of sync and syncfs; if the store " +
				"relies on them, it is not to blame."
			break
		}
	}
	if f.Upgraded {
		evidence += "\nThe node ran the new build when it failed."
	}
	if f.Once {
		evidence += "\nIt did not fail when it started on the same files again."
	}
	if f.Files != "" {
		evidence += fmt.Sprintf("\nThe files are in nodes/%s, and the output in nodes/%s.",
			f.Files, f.Output)
	} else {
		evidence += fmt.Sprintf("\nThe files were not saved, since %s.", f.Unsaved)
	}
	evidence += quoteLines("The last lines of its output", f.Lines...)
	finding := Finding{Class: string(class.NodeDied), Node: f.Node, Time: f.Time}
	switch {
	case pattern != nil:
		finding.Class, finding.Log = string(pattern.Class), &LogQuote{Line: f.Line}
		finding.Text = fmt.Sprintf(`%s failed with "%s" when it restarted after a simulated crash.`,
			f.Node, cause.Readable(f.Line)) + quoteLines("From its output", f.Line) + evidence
	case f.Hung > 0:
		finding.Class, finding.Log = string(class.NodeHung), logExcerpt(f.Lines)
		finding.Text = fmt.Sprintf("%s did not serve its status within %s of a restart after a "+
			"simulated crash, although it did on intact data.", f.Node, roundSeconds(f.Hung)) + evidence
	case f.Code != nil:
		finding.Text, finding.Exit = evidence, &Exit{Code: *f.Code, CrashState: true, Lines: f.Lines}
	}
	return finding
}
