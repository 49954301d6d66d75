package check

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check/internal/trace"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Coverage checks whether the run tested what it intended to test. It is never Invalid: if
// something is missing, it is Unknown, with a finding for each missing thing.
type Coverage struct{}

// Name implements [Checker].
func (Coverage) Name() string { return "coverage" }

func (Coverage) promise() Promise {
	return Promise{Term: "test coverage", SelfExplanatory: true, Section: ServiceSection}
}

// Needs returns the checker's [Evidence].
func (Coverage) Needs() Evidence { return AnyAnswer }

// Check implements [Checker].
func (c Coverage) Check(_ context.Context, in *Input) Result {
	const property = "the run tested what it set out to test"
	// A shortened run explains any other missing coverage, so nothing else is reported.
	if reason, found := in.whyShortened(); reason != "" {
		res := Result{Property: property, Reason: reason, Findings: found, Details: storyDetails(in)}
		if !in.ranOutOfBudget() {
			res.BlockedBy = cause.BlockedByFailure
		}
		return res
	}
	calls, err := in.History.Calls()
	if err != nil {
		return unknown(property, "%v", err)
	}
	successes, attempts := map[string]int{}, map[string]int{}
	total := 0
	// Writes of the final phase only show that the cluster serves again, so they do not count.
	finalStart := timeline.Phase(in.History, "final")
	finalOps, finalSucceeded := 0, false
	for _, call := range calls {
		op := in.History.Invocation(&call)
		attempts[op.F]++
		if op.Time >= finalStart {
			finalOps++
			finalSucceeded = finalSucceeded || call.Outcome == history.Ok
		}
		if call.Outcome == history.Ok && (op.Time < finalStart || op.OnlyReads()) {
			successes[op.F]++
			total++
		}
	}
	var missing findings
	c.checkFunctions(in, successes, attempts, &missing)
	if total < max(in.Promises.MinOps, 1) {
		missing.add("", class.TooFewOperations,
			"%s succeeded, but a verdict needs at least %d. Check the clients' errors, or %s.",
			phrase.Count(total, "operation"), max(in.Promises.MinOps, 1), moreAttemptsHint)
	}
	// Having no final reads is fine if the workload defines none. It is missing coverage if they were
	// skipped because too many nodes had crashed.
	finalSkipped := finalOps == 0 && finalStart != history.Never && c.lostTooManyNodes(in)
	if finalSkipped || finalOps > 0 && !finalSucceeded {
		missing.add("", class.LastStateNotRead,
			"No operation succeeded at the end of the run, so lost writes could go unnoticed. Check the "+
				"node logs for why the cluster was not serving.")
	}
	if noneExempt := c.checkFaults(in, calls, &missing); noneExempt {
		c.checkRestartAndElection(in, &missing)
	}
	c.checkLogs(in, &missing)
	c.checkResponses(in, calls, &missing)
	c.checkFinished(in, &missing)
	notes := append(failedActions(in), c.checkStory(in, &missing)...)
	res := Result{
		Property: property, Validity: Valid, Findings: missing, Notes: notes, Details: storyDetails(in),
		Summary: fmt.Sprintf("%s succeeded, %s injected", phrase.Count(total, "operation"),
			phrase.Count(len(in.timeline().Faults), "fault")),
	}
	if len(missing) > 0 {
		res.markGaps()
	}
	return res
}

// checkFunctions checks that each function of the workload has succeeded. The counts are by
// function.
func (Coverage) checkFunctions(in *Input, successes, attempts map[string]int, missing *findings) {
	for _, f := range in.Promises.Functions {
		if successes[f] > 0 {
			continue
		}
		if attempts[f] < minAttempts {
			missing.add("", class.FunctionNotTested,
				"No %s ever succeeded under load, and few were attempted; %s.", f, moreAttemptsHint)
		} else {
			missing.add("", class.FunctionNotTested,
				"No %s ever succeeded under load; see the errors of these operations in the history.", f)
		}
	}
}

// markGaps makes the result of [Coverage] Unknown. Each of its findings describes a gap: something
// that the run should have tested, but did not.
func (r *Result) markGaps() {
	r.Validity, r.Reason = Unknown, r.Findings[0].Summary()
	if n := len(r.Findings) - 1; n > 0 {
		r.Reason += fmt.Sprintf(" The report lists %s.", phrase.Count(n, "more gap"))
	}
	if !slices.ContainsFunc(r.Findings, isGapWithoutOutage) {
		r.BlockedBy = cause.BlockedByOutage
	}
}

// isGapWithoutOutage reports whether a gap in the coverage cannot be the result of an outage.
func isGapWithoutOutage(f Finding) bool {
	return !slices.Contains([]class.Class{class.FunctionNotTested, class.TooFewOperations,
		class.LastStateNotRead, class.FaultNotTested, class.NoRestart, class.NoLeaderChange,
	}, class.Class(f.Class))
}

// lostTooManyNodes reports whether so many nodes exited permanently that the others could not
// serve.
func (Coverage) lostTooManyNodes(in *Input) bool {
	members := in.finalMembers()
	survivors := slices.DeleteFunc(slices.Clone(members), func(node string) bool {
		x := in.timeline().LastExit(node)
		return x != nil && x.BackAt == history.Never && !in.Promises.Attached.Hides(node)
	})
	return len(members) > 0 && !in.timeline().Topology(members).Suffice(survivors)
}

// A fault is instantaneous if it lasts less than instantFaultLimit, or less than its injection
// took. Such a fault acts while it is being injected, for example by breaking connections or
// restarting nodes, so the injection counts as part of it.
const instantFaultLimit = 10 * time.Millisecond

// overlapsOperation reports whether an operation ran while f was active.
func overlapsOperation(in *Input, calls []history.Call, f history.Fault) bool {
	from := f.From
	if f.To-f.From < max(instantFaultLimit, f.From-f.Asked) {
		from = f.Asked
	}
	return slices.ContainsFunc(calls, func(c history.Call) bool {
		return c.Done >= 0 && c.From <= f.To && in.History.Ended(&c) >= from
	})
}

// checkFaults checks that each planned fault was active while clients worked, and was healed. Two
// kinds of fault are exempt, provided that some other fault was active: a fault sampled from a
// group, if the run had no time to try it, and an optional fault. noneExempt reports whether
// neither exemption was used.
func (Coverage) checkFaults(in *Input, calls []history.Call, missing *findings) (noneExempt bool) {
	faults := in.timeline().Faults
	anyInstalled := slices.ContainsFunc(faults, func(f history.Fault) bool { return f.Installed })
	wasTested := func(f history.Fault) bool { return f.Installed && overlapsOperation(in, calls, f) }
	anyTested := slices.ContainsFunc(faults, wasTested)
	noneExempt = true
	for _, name := range in.Promises.Faults {
		installed, tested := false, false
		for _, f := range faults {
			if f.Name == name && f.Installed {
				installed = true
				tested = tested || wasTested(f)
			}
		}
		whyMissed := cmp.Or(whyLeaderWasNotIsolated(in, calls, name), whyLeaderWasMissed(in, calls, name))
		switch {
		case !tested && anyTested && slices.Contains(in.Promises.Optional, name):
			noneExempt = false
		case !installed && len(nemesisOps(in.History, name)) == 0:
			if anyInstalled && slices.Contains(in.Promises.Drawn, name) {
				noneExempt = false
				continue
			}
			missing.add("", class.FaultNotTested,
				"The run ended before any %s fault was injected; %s.", name, adviceForEarlyEnd(in))
		case !installed:
			missing.add("", class.FaultNotTested,
				"No %s fault was seen to take effect%s.", name, whyNotInstalled(in.History, name))
		case whyMissed != "":
			missing.add("", class.FaultNotTested, "%s", whyMissed)
		case !tested:
			missing.add("", class.FaultNotTested,
				"No operation ran while the %s fault was active; raise --rate or --fault-duration.", name)
		}
	}
	// If a fault could not be healed, the cluster had no chance to recover.
	if in.timeline().HealedAll(0) == history.Never {
		return noneExempt // there was no final heal: the history is truncated or imported
	}
	for _, f := range faults {
		if f.To == history.Never {
			missing.add("", class.FaultNotHealed,
				"Recovery was not tested, because raftcheck could not undo the %q fault that it had "+
					"injected into %s. Run the test again.", f.Name, cmp.Or(phrase.List(f.Nodes), "the cluster"))
		}
	}
	return noneExempt
}

// checkResponses checks that all responses could be parsed. Otherwise either the store or its
// client has a bug, so the verdict cannot be Valid.
func (Coverage) checkResponses(in *Input, calls []history.Call, missing *findings) {
	n, first := 0, history.Op{}
	for i := range calls {
		if op := in.History.Completion(&calls[i]); op.IsUnreadable() {
			n++
			if n == 1 {
				first = op
			}
		}
	}
	if n > 0 {
		missing.add(first.Node, class.UnreadableAnswer,
			"%s could not be parsed. Check that the store and its client agree on the format.\n"+
				"The first was the response to the %s at %s:\n"+
				"  %s",
			phrase.Count(n, "response"), first.Describe(), phrase.Time(first.Time), first.Error)
	}
}

// checkRestartAndElection checks that there was a restart and a leader change, if they were
// intended.
func (Coverage) checkRestartAndElection(in *Input, missing *findings) {
	t := in.timeline()
	sawRestart := slices.ContainsFunc(t.Exits,
		func(x timeline.Exit) bool { return x.BackAt != history.Never })
	if in.Promises.Restart && !in.seesOnlyBalancer() && !sawRestart {
		missing.add("", class.NoRestart,
			"The faults should have restarted a node, but no node was seen to exit and come back. Check "+
				"the node logs, or raise --time-limit.")
	}
	sawLeaderChange := slices.ContainsFunc(t.Reigns,
		func(r timeline.Reign) bool { return r.Node != t.Reigns[0].Node })
	if in.Promises.LeaderChange && !sawLeaderChange {
		missing.add("", class.NoLeaderChange,
			"The faults should have forced a leader change, but none was seen. Check that "+
				"--fault-duration exceeds the store's election timeout.")
	}
}

func (Coverage) checkLogs(in *Input, missing *findings) {
	if in.Dir == nil || in.whyNotObservable(NodeHealth{}) != "" {
		return
	}
	for _, node := range in.nodesWithLogs() {
		if _, err := fs.Stat(in.Dir, trace.LogPath(node)); err != nil {
			missing.add(node, class.LogMissing,
				"The log of %s is missing from the run directory, so it was not checked for crashes.",
				node)
		}
	}
}

// checkFinished checks that the run finished, and that its history is complete.
func (Coverage) checkFinished(in *Input, missing *findings) {
	for _, cut := range timeline.Observed(in.History, timeline.Deadline) {
		missing.add("", class.HistoryCutShort,
			"The run reached its deadline before it finished. Lower --rate or the number of keys in "+
				"--load, so that fewer final reads are needed.\n"+
				"The deadline was at %s.", phrase.Time(cut.Op.Time))
	}
	if !in.History.Complete {
		missing.add("", class.HistoryCutShort,
			"The history ends before the run did, so only part of the run was checked. Run the test "+
				"again.")
	}
}

// adviceForEarlyEnd says what would let a run reach the rest of its plan.
func adviceForEarlyEnd(in *Input) string {
	crashed := map[string]bool{}
	for _, x := range in.timeline().Exits {
		if x.Cause == timeline.Itself {
			crashed[x.Op.Node] = true
		}
	}
	if len(crashed) >= max(len(in.Promises.Nodes), 1) {
		return "all nodes had crashed, so fix that first"
	}
	return "raise --time-limit"
}
