package check

import (
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/internal/alarm"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/observe/childcrash"
)

// sameCrashWithin is the longest time between two signs of one crash. A process may print a stack
// trace or dump its core in between.
const sameCrashWithin = 5 * time.Second

// childCrashes returns the fatal signals in a node that no fault excuses. It omits a crash that
// the node's exit or one of its other findings already reports.
func childCrashes(in *Input, patterns *alarm.Set, node string, others []Finding) (found []Finding) {
	p := patterns.Named(alarm.FatalSignal)
	if p == nil {
		return nil
	}
	quietUntil := map[string]time.Duration{} // by signal
	for _, o := range timeline.Observed(in.History, alarm.Observation) {
		if o.Op.Node != node || o.Pattern != p.Name {
			continue
		}
		at := o.Op.Time
		signal, _ := childcrash.Find([]byte(o.Line))
		if at < quietUntil[signal] || in.timeline().ExemptsSignal(node, at) || diedAbout(in, node, at) ||
			slices.ContainsFunc(others, func(f Finding) bool { return reportsCrash(f, signal, at) }) {
			continue
		}
		quietUntil[signal] = at + sameCrashWithin
		f := Finding{Class: string(p.Class), Node: node, Ops: []int64{o.Op.Index}, Time: at,
			Log: &LogQuote{Line: o.Line, Signal: signal}}
		f.Text = fmt.Sprintf("A process of %s died of %s, and no injected fault explains that.", node,
			signal) + timedEvidence(in, f, p)
		found = append(found, f)
	}
	return found
}

// diedAbout reports whether a node exited by itself at about a time, as a launcher does when its
// child has crashed.
func diedAbout(in *Input, node string, at time.Duration) bool {
	return slices.ContainsFunc(in.timeline().Exits, func(x timeline.Exit) bool {
		return x.Op.Node == node && x.Cause == timeline.Itself &&
			(x.Op.Time-at).Abs() <= sameCrashWithin
	})
}

// reportsCrash reports whether the finding of another alarm is about the crash with a signal at a
// time: it quotes the supervisor's line, or it says why the process aborted.
func reportsCrash(f Finding, signal string, at time.Duration) bool {
	if hasTime := len(f.Ops) > 0; hasTime && (f.Time-at).Abs() > sameCrashWithin {
		return false
	}
	quoted, _ := childcrash.Find([]byte(f.Log.Line))
	return quoted == signal || signal == "SIGABRT" && f.Class != string(class.DataRace)
}

// describeChildWatch returns the end of a summary, which says how child processes were watched. It
// is empty if the history does not say.
func describeChildWatch(in *Input, patterns *alarm.Set) string {
	switch seen := timeline.Observed(in.History, childcrash.Observation); {
	case len(seen) == 0:
		return ""
	case patterns.Named(alarm.FatalSignal) == nil:
		return "; child processes not watched (alarms.off)"
	case seen[0].Unwatched != "":
		return "; child processes watched only in the logs (" + seen[0].Unwatched + ")"
	}
	return "; child processes watched, except very short-lived ones"
}
