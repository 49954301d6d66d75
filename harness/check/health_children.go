package check

import (
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/nodelog/logalarm"
	"github.com/raftcheck/raftcheck/harness/observe/childcrash"
	"github.com/raftcheck/raftcheck/harness/timeline"
)

// childCrashes returns a finding for each process of a node that died of a signal which no fault
// explains. It omits a crash that is already reported, as the node's exit or by a finding in
// others.
func childCrashes(
	in *Input, patterns *logalarm.Set, node string, others []Finding, exempt *exemptCrashes,
) (found []Finding) {
	p := patterns.Named(logalarm.FatalSignal)
	if p == nil {
		return nil
	}
	// duplicateUntil holds, by signal, the time until which further lines belong to the last crash.
	// Exempt crashes have their own times, so that they never hide a finding.
	duplicateUntil, exemptUntil := map[string]time.Duration{}, map[string]time.Duration{}
	for _, o := range timeline.Observed(in.History, logalarm.Observation) {
		if o.Op.Node != node || o.Pattern != p.Name {
			continue
		}
		at := o.Op.Time
		signal, _ := childcrash.Find([]byte(o.Line))
		isReported := at < duplicateUntil[signal] || diedAround(in, node, at) ||
			slices.ContainsFunc(others, func(f Finding) bool { return reportsCrash(f, signal, at) })
		if isReported {
			continue
		}
		f := Finding{Class: string(p.Class), Node: node, Ops: []int64{o.Op.Index}, Time: at,
			Log: &LogQuote{Line: o.Line, Signal: signal}}
		if name := in.timeline().AlarmExemption(node, at, p, signal); name != "" {
			if at >= exemptUntil[signal] {
				exempt.add(name, f)
				exemptUntil[signal] = at + cause.SameCrashWithin
			}
			continue
		}
		duplicateUntil[signal] = at + cause.SameCrashWithin
		f.Text = fmt.Sprintf("A process of %s died of %s, and no injected fault explains that.", node,
			signal) + timedEvidence(in, f, p, o.File)
		found = append(found, f)
	}
	return found
}

// diedAround reports whether a node exited by itself within [cause.SameCrashWithin] of at, as a
// wrapper script does when its child has crashed.
func diedAround(in *Input, node string, at time.Duration) bool {
	return slices.ContainsFunc(in.timeline().Exits, func(x timeline.Exit) bool {
		return x.Op.Node == node && x.Cause == timeline.Itself &&
			(x.Op.Time-at).Abs() <= cause.SameCrashWithin
	})
}

// reportsCrash reports whether f, the finding of another alarm, already covers a crash with the
// given signal and time. It does if its log line names the same signal. Any alarm but a data race
// also covers SIGABRT, since a process prints the reason before it aborts.
func reportsCrash(f Finding, signal string, at time.Duration) bool {
	if hasTime := len(f.Ops) > 0; hasTime && (f.Time-at).Abs() > cause.SameCrashWithin {
		return false
	}
	loggedSignal, _ := childcrash.Find([]byte(f.Log.Line))
	return loggedSignal == signal || signal == "SIGABRT" && f.Class != string(class.DataRace)
}

// describeChildWatch returns the end of a summary, which says how child processes were watched. It
// is empty if the history does not say.
func describeChildWatch(in *Input, patterns *logalarm.Set) string {
	switch watches := timeline.Observed(in.History, childcrash.Observation); {
	case len(watches) == 0:
		return ""
	case patterns.Named(logalarm.FatalSignal) == nil:
		return "; child processes not watched (alarms.off)"
	case watches[0].Unwatched != "":
		return "; child processes watched only in the logs (" + watches[0].Unwatched + ")"
	}
	return "; child processes watched, except very short-lived ones"
}
