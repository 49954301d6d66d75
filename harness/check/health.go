package check

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/internal/alarm"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/internal/finding/reason"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// NodeHealth checks whether a node exited without having been killed, panicked, or printed another
// alarm, such as a data race. It uses the history and the nodes' logs.
type NodeHealth struct{}

// Name implements [Checker].
func (NodeHealth) Name() string { return "node-health" }

// Check implements [Checker].
func (NodeHealth) Check(ctx context.Context, in *Input) Result {
	res := Result{Property: "no node died by itself, panicked or raced"}
	patterns, err := alarm.Parse(in.Promises.Alarms)
	if err != nil {
		res.Reason = "the alarms in the header of the history are not valid: " + err.Error()
		return res
	}
	for op := range in.History.Ops.All() {
		patterns.RecordWritten(&op)
	}
	exits, nodes := in.visibleExits(), in.nodesWithLogs()
	res.Findings = bootFindings(in)
	if in.Dir == nil {
		for _, node := range nodes {
			found := timedAlarms(in, patterns, node, nil)
			res.Findings = slices.Concat(res.Findings, found, childCrashes(in, patterns, node, found))
		}
		if len(exits) == 0 && len(res.Findings) == 0 {
			return notObservable(res.Property, "there are no node logs, and no node was seen to exit")
		}
		res.Property, nodes = "no node died by itself", nil // only logs show panics and races
	}
	res.Findings = append(res.Findings, deathFindings(in, exits)...)
	var doubts []reason.Error
	var cut []string
	read := 0
	for _, node := range nodes {
		log, err := scanLog(ctx, in.Dir, patterns, node)
		found, doubt := unexcused(in, node, log.alarms)
		found = append(found, timedAlarms(in, patterns, node, log.messages)...)
		found = append(found, childCrashes(in, patterns, node, found)...)
		var quota alarmQuota
		for _, f := range found {
			if quota.admits(f) {
				res.Findings = append(res.Findings, f)
			}
		}
		if doubt.Text != "" {
			doubts = append(doubts, doubt)
		}
		switch {
		case err != nil:
			doubts = append(doubts, reason.Error{Text: err.Error()})
		case log.unreadable != "":
			doubts = append(doubts, reason.Error{Text: log.unreadable})
		case log.incomplete:
			cut = append(cut, node)
		default:
			read++
		}
	}
	summarizeExits(res.Findings, in.Promises.Nodes)
	describeHealthCheck(&res, in, patterns, read)
	switch {
	case len(res.Findings) > 0:
		res.Validity, res.Reason = Invalid, res.Findings[0].Summary()
	case len(doubts) > 0:
		res.Reason, res.Code = doubts[0].Text, doubts[0].Code
	case len(cut) > 0:
		res.Reason = logsWereCut(cut)
	case read == 0 && len(exits) == 0:
		return notObservable(res.Property, "there are no node logs, and no node was seen to exit")
	case in.streamedNothing():
		return notObservable(res.Property, "attach.log printed no line during the run; check that it "+
			"follows the node's log")
	default:
		res.Validity = Valid
		noteShutdownAlarm(&res, in)
	}
	return res
}

// deathFindings returns a finding for each exit that no fault explains.
func deathFindings(in *Input, exits []timeline.Exit) (found []Finding) {
	for _, x := range exits {
		if x.Cause == timeline.Itself {
			found = append(found, deathFinding(in, x))
		}
	}
	return found
}

// visibleExits returns the exits of nodes, if raftcheck could see them. Of a cluster that was
// already running, it knows only that its own commands succeeded.
func (in *Input) visibleExits() []timeline.Exit {
	if in.Promises.Attached != nil {
		return nil
	}
	return in.timeline().Exits
}

// describeHealthCheck says in res what was checked, given the number of logs that were read.
func describeHealthCheck(res *Result, in *Input, patterns *alarm.Set, logs int) {
	read := phrase.Count(logs, "log") + " read"
	if in.Promises.Attached != nil {
		res.Property = "no node printed an alarm"
		res.Summary = read + "; only alarms were checked, since exits of these nodes are not visible"
		return
	}
	res.Summary = phrase.Count(len(in.timeline().Exits), "exit") + ", " + read +
		describeChildWatch(in, patterns)
}

// unexcused returns the alarms of a node that no fault excuses. If it is not known whether some
// alarm is excused, doubt says why.
func unexcused(in *Input, node string, alarms []logAlarm) (found []Finding, doubt reason.Error) {
	var crashes []string
	for _, a := range alarms {
		if a.crash {
			crashes = append(crashes, a.line)
		}
	}
	excuses := in.timeline().CrashExemptions(node, crashes)
	for _, a := range alarms {
		excuse := timeline.NotExempt
		if a.crash {
			excuse, excuses = excuses[0], excuses[1:]
		}
		switch excuse {
		case timeline.NotExempt:
			found = append(found, a.Finding)
		case timeline.PossiblyExempt:
			doubt = cmp.Or(doubt, crashPerhapsExcused(node, a.Log))
		}
	}
	return found, doubt
}

// describeActiveFaults names the active faults at a time.
func describeActiveFaults(in *Input, t time.Duration) string {
	if in.Promises.Attached.IsPassive() {
		return "Faults of other tools are not known."
	}
	var names []string
	for _, f := range in.timeline().During(gap{From: t, To: t}) {
		names = append(names, fmt.Sprintf("%s on %s", f.Name, phrase.List(f.Nodes)))
	}
	if len(names) == 0 {
		return "No fault was active."
	}
	return "Active faults: " + strings.Join(names, "; ") + "."
}

// describeLastFault names the earlier fault that may have caused a node's trouble.
func describeLastFault(in *Input, node string, t time.Duration, booting bool) string {
	f, ok := in.timeline().Damage(node, t, booting)
	if !ok {
		return ""
	}
	what, lost := "on "+node, ""
	if f.OnDisk {
		what = "that damaged its disk"
	}
	if f.FileSystem != "" {
		lost = " It dropped unsynced data, as " + f.FileSystem + " does in a power failure."
	}
	when := "ended at " + phrase.Time(f.To)
	if f.To >= t {
		when = "had been active since " + phrase.Time(f.From)
	}
	return fmt.Sprintf("\nThe last fault %s, %s, %s.", what, f.Name, when) + lost
}
