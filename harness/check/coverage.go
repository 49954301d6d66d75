package check

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check/internal/nodelog"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Coverage checks whether the run tested what it intended to test. It is never Invalid: if
// something is missing, it is Unknown, with a finding for each missing thing.
type Coverage struct{}

// Name implements [Checker].
func (Coverage) Name() string { return "coverage" }

// Check implements [Checker].
func (c Coverage) Check(_ context.Context, in *Input) Result {
	const property = "the run tested what it set out to test"
	if reason, found := in.whyShortened(); reason != "" { // other gaps may follow from that
		return Result{Property: property, Reason: reason, Findings: found}
	}
	calls, err := in.History.Calls()
	if err != nil {
		return unknown(property, "%v", err)
	}
	ok, attempts := map[string]int{}, map[string]int{}
	total := 0
	// Writes of the final phase only show that the cluster serves again, so they do not count.
	over := timeline.Phase(in.History, "final")
	atEnd, answered := 0, false
	for _, call := range calls {
		op := in.History.Invocation(&call)
		attempts[op.F]++
		if op.Time >= over {
			atEnd++
			answered = answered || call.Outcome == history.Ok
		}
		if call.Outcome == history.Ok && (op.Time < over || op.OnlyReads()) {
			ok[op.F]++
			total++
		}
	}
	var missing findings
	for _, f := range in.Promises.Functions {
		switch {
		case ok[f] > 0:
		case attempts[f] < fewAttempts:
			missing.add("", class.FunctionNotTested,
				"No %s ever succeeded under load, and few were attempted; %s.", f, moreAttempts)
		default:
			missing.add("", class.FunctionNotTested,
				"No %s ever succeeded under load; see the errors of these operations in the history.", f)
		}
	}
	if total < max(in.Promises.MinOps, 1) {
		missing.add("", class.TooFewOperations,
			"%s succeeded, but a verdict needs at least %d. Check the clients' errors, or %s.",
			phrase.Count(total, "operation"), max(in.Promises.MinOps, 1), moreAttempts)
	}
	// A workload may have no final reads. They are also left out if too many nodes have crashed.
	if !answered && (atEnd > 0 || over != history.Never && c.lostTooMany(in)) {
		missing.add("", class.LastStateNotRead,
			"No operation succeeded at the end of the run, so lost writes could go unnoticed. Check the "+
				"node logs for why the cluster was not serving.")
	}
	if whole := c.faults(in, calls, &missing); whole {
		c.changes(in, &missing)
	}
	c.logs(in, &missing)
	c.answers(in, calls, &missing)
	c.ending(in, &missing)
	res := Result{
		Property: property, Validity: Valid, Findings: missing,
		Summary: fmt.Sprintf("%s succeeded, %s injected", phrase.Count(total, "operation"),
			phrase.Count(len(in.timeline().Faults), "fault")),
	}
	if len(missing) > 0 {
		res.Validity = Unknown
		res.Reason = missing[0].Summary()
		if n := len(missing) - 1; n > 0 {
			res.Reason += fmt.Sprintf(" The report lists %s.", phrase.Count(n, "more gap"))
		}
	}
	return res
}

// lostTooMany reports whether so many nodes exited permanently that the others could not serve.
func (Coverage) lostTooMany(in *Input) bool {
	members := in.finalMembers()
	left := slices.DeleteFunc(slices.Clone(members), func(node string) bool {
		x := in.timeline().LastExit(node)
		return x != nil && x.Back == history.Never && !in.Promises.Attached.Hides(node)
	})
	return len(members) > 0 && !in.timeline().Topology(members).Suffice(left)
}

// A fault that lasts less than momentary, or less than its injection took, did its harm during the
// injection: it broke connections, or restarted nodes.
const momentary = 10 * time.Millisecond

// metOperation reports whether an operation ran while f was active.
func metOperation(in *Input, calls []history.Call, f history.Fault) bool {
	from := f.From
	if f.To-f.From < max(momentary, f.From-f.Asked) {
		from = f.Asked
	}
	return slices.ContainsFunc(calls, func(c history.Call) bool {
		return c.Done >= 0 && c.From <= f.To && in.History.Ended(&c) >= from
	})
}

// faults checks that each intended fault was active while clients worked. A fault that was chosen
// at random from a group may be missing if the run had no time to try it, provided that some other
// fault was active; an optional fault may then be missing for any reason. whole reports whether no
// fault was excused.
func (Coverage) faults(in *Input, calls []history.Call, missing *findings) (whole bool) {
	faults := in.timeline().Faults
	some := slices.ContainsFunc(faults, func(f history.Fault) bool { return f.Installed })
	meets := func(f history.Fault) bool { return f.Installed && metOperation(in, calls, f) }
	counted := slices.ContainsFunc(faults, meets)
	whole = true
	for _, name := range in.Promises.Faults {
		installed, met := false, false
		for _, f := range faults {
			if f.Name == name && f.Installed {
				installed, met = true, met || meets(f)
			}
		}
		switch missed := cmp.Or(uncutLeader(in, calls, name), missedLeader(in, calls, name)); {
		case !met && counted && slices.Contains(in.Promises.Optional, name):
			whole = false
		case !installed && len(nemesisOps(in.History, name)) == 0:
			if some && slices.Contains(in.Promises.Drawn, name) {
				whole = false
				continue
			}
			missing.add("", class.FaultNotTested,
				"The run ended before any %s fault was injected; raise --time-limit.", name)
		case !installed:
			missing.add("", class.FaultNotTested,
				"No %s fault was seen to take effect%s.", name, whyNotInstalled(in.History, name))
		case missed != "":
			missing.add("", class.FaultNotTested, "%s", missed)
		case !met:
			missing.add("", class.FaultNotTested,
				"No operation ran while the %s fault was active; raise --rate or --fault-duration.", name)
		}
	}
	// After a fault that could not be healed, the cluster was broken.
	if in.timeline().HealedAll(0) == history.Never {
		return whole // the history ends before that, or is not from raftcheck
	}
	for _, f := range faults {
		if f.To == history.Never {
			missing.add("", class.FaultNotHealed,
				"Recovery was not tested, because raftcheck could not undo the %q fault that it had "+
					"injected into %s. Run the test "+
					"again.", f.Name, cmp.Or(phrase.List(f.Nodes), "the cluster"))
		}
	}
	return whole
}

// answers looks for answers that could not be read. Either the store or its client is wrong, so the
// verdict cannot be Valid.
func (Coverage) answers(in *Input, calls []history.Call, missing *findings) {
	n, first := 0, history.Op{}
	for i := range calls {
		if op := in.History.Completion(&calls[i]); op.IsUnreadable() {
			if n++; n == 1 {
				first = op
			}
		}
	}
	if n > 0 {
		missing.add(first.Node, class.UnreadableAnswer,
			"%s could not be parsed. Check that the store and its client agree on the format.\n"+
				"The first was the response to the %s at %s:\n"+
				"  %s",
			phrase.Count(n, "response"), phrase.Operation(&first), phrase.Time(first.Time), first.Error)
	}
}

// changes checks that there was a restart and a leader change, if they were intended.
func (Coverage) changes(in *Input, missing *findings) {
	if in.Promises.Restart && !in.seesOnlyBalancer() && !slices.ContainsFunc(in.timeline().Exits,
		func(x timeline.Exit) bool { return x.Back != history.Never }) {
		missing.add("", class.NoRestart,
			"The faults should have restarted a node, but no node was seen to exit and come back. Check "+
				"the node logs, or raise --time-limit.")
	}
	if reigns := in.timeline().Reigns; in.Promises.LeaderChange && !slices.ContainsFunc(reigns,
		func(r timeline.Reign) bool { return r.Node != reigns[0].Node }) {
		missing.add("", class.NoLeaderChange,
			"The faults should have forced a leader change, but none was seen. Check that "+
				"--fault-duration exceeds the store's election timeout.")
	}
}

// logs checks that there is a log of each node.
func (Coverage) logs(in *Input, missing *findings) {
	if in.Dir == nil || in.whyHidden(NodeHealth{}) != "" {
		return
	}
	for _, node := range in.nodesWithLogs() {
		if _, err := fs.Stat(in.Dir, nodelog.Path(node)); err != nil {
			missing.add(node, class.LogMissing,
				"The log of %s is missing from the run directory, so it was not checked for crashes.",
				node)
		}
	}
}

// ending checks that the run finished, and that its history is complete.
func (Coverage) ending(in *Input, missing *findings) {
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
