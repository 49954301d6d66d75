package check

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/reason"
	"github.com/raftcheck/raftcheck/harness/nodelog/logalarm"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// NodeHealth checks that no node exited without having been killed, and that no node printed an
// alarm: a log line that indicates a bug, such as a panic or a data race. It uses the history and
// the nodes' logs.
type NodeHealth struct{}

// Name implements [Checker].
func (NodeHealth) Name() string { return "node-health" }

func (NodeHealth) promise() Promise {
	return Promise{Term: "node health", Kind: Liveness, Section: ServiceSection, readsFiles: true}
}

// Needs returns the checker's [Evidence].
func (NodeHealth) Needs() Evidence { return AnyAnswer }

// Check implements [Checker].
func (NodeHealth) Check(ctx context.Context, in *Input) Result {
	res := Result{Property: "no node died by itself, panicked or raced"}
	patterns, err := logalarm.Parse(in.Promises.Alarms)
	if err != nil {
		res.Reason = "the alarms in the header of the history are not valid: " + err.Error()
		return res
	}
	for op := range in.History.Ops.All() {
		patterns.RecordWritten(&op)
	}
	exits, nodes := in.visibleExits(), in.nodesWithLogs()
	exempt := &exemptCrashes{nodes: in.Promises.Nodes}
	res.Findings = bootFindings(in)
	if in.Dir == nil {
		for _, node := range nodes {
			found, _ := alarmFindings(in, patterns, node, scannedLog{}, exempt)
			res.Findings = append(res.Findings, found...)
		}
		if len(exits) == 0 && len(res.Findings) == 0 {
			return notObservable(res.Property, "there are no node logs, and no node was seen to exit")
		}
		res.Property = "no node died by itself" // only logs show panics and races
		nodes = nil                             // there are no logs to scan below
	}
	res.Findings = append(res.Findings, deathFindings(in, exits)...)
	var undecidedReasons []reason.Error
	var cutLogs []string
	logsRead := 0
	for _, node := range nodes {
		log, err := scanLog(ctx, in.Dir, patterns, node)
		found, undecided := alarmFindings(in, patterns, node, log, exempt)
		res.Findings = append(res.Findings, found...)
		if undecided.Text != "" {
			undecidedReasons = append(undecidedReasons, undecided)
		}
		switch {
		case err != nil:
			undecidedReasons = append(undecidedReasons, reason.Error{Text: err.Error()})
		case log.assertionError != "":
			undecidedReasons = append(undecidedReasons, reason.Error{Text: log.assertionError})
		case log.incomplete:
			cutLogs = append(cutLogs, node)
		default:
			logsRead++
		}
	}
	exempt.addExits(in)
	res.Details = exempt.details()
	summarizeExits(res.Findings, in.Promises.Nodes)
	describeHealthCheck(&res, in, patterns, logsRead)
	switch {
	case len(res.Findings) > 0:
		res.Validity, res.Reason = Invalid, res.Findings[0].Summary()
	case len(undecidedReasons) > 0:
		res.Reason, res.Code = undecidedReasons[0].Text, undecidedReasons[0].Code
	case len(cutLogs) > 0:
		res.Reason = cutLogsReason(cutLogs)
	case logsRead == 0 && len(exits) == 0:
		return notObservable(res.Property, "there are no node logs, and no node was seen to exit")
	case in.Promises.Attached != nil && in.logsAreEmpty():
		return notObservable(res.Property, "attach.log printed no line during the run; check that it "+
			"follows the node's log")
	default:
		res.Validity = Valid
		if note := in.unreadLogs(); note != "" {
			res.Property = "no node died by itself"
			res.Notes = append(res.Notes, note)
		}
		markUnknownIfAlarmed(&res, in)
	}
	return res
}

// alarmFindings returns the findings for the alarms of a node, from its log and from the history.
// undecided is as for [nonExemptAlarms].
func alarmFindings(
	in *Input, patterns *logalarm.Set, node string, log scannedLog, exempt *exemptCrashes,
) (found []Finding, undecided reason.Error) {
	found, undecided = nonExemptAlarms(in, node, log.alarms, exempt)
	found = append(found, timedAlarms(in, patterns, node, log, exempt)...)
	found = append(found, childCrashes(in, patterns, node, found, exempt)...)
	var quota alarmQuota
	return slices.DeleteFunc(found, func(f Finding) bool { return !quota.admit(f) }), undecided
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

// visibleExits returns the exits of nodes, or nil if raftcheck cannot see processes exit. It then
// knows only that its own stop commands succeeded.
func (in *Input) visibleExits() []timeline.Exit {
	if !in.rights().SeesProcesses {
		return nil
	}
	return in.timeline().Exits
}

// describeHealthCheck sets the summary of res, given the number of logs that were read. If exits
// are not visible, it also narrows the property.
func describeHealthCheck(res *Result, in *Input, patterns *logalarm.Set, logs int) {
	logsRead := phrase.Count(logs, "log") + " read"
	if !in.rights().SeesProcesses {
		res.Property = "no node printed an alarm"
		res.Summary = logsRead + "; only alarms were checked, since exits of these nodes are not visible"
		return
	}
	res.Summary = phrase.Count(len(in.timeline().Exits), "exit") + ", " + logsRead +
		describeChildWatch(in, patterns)
}

// nonExemptAlarms returns the findings for the alarms of a node that no injected fault explains. If
// a fault may or may not explain an alarm, undecided holds the reason for an Unknown verdict.
func nonExemptAlarms(
	in *Input, node string, alarms []logAlarm, exempt *exemptCrashes,
) (found []Finding, undecided reason.Error) {
	var crashes []string
	for _, a := range alarms {
		if a.isCrash {
			crashes = append(crashes, a.line)
		}
	}
	exemptions := in.timeline().CrashExemptions(node, crashes)
	for _, a := range alarms {
		var e timeline.CrashExemption
		if a.isCrash {
			e, exemptions = exemptions[0], exemptions[1:]
		}
		if e.Name != "" && e.Exit != nil && precedesItsFault(in, &a.Finding) {
			// The crash came before the fault, so the fault does not explain it.
			e = timeline.CrashExemption{}
		}
		withTime := a.Finding
		if e.Exit != nil {
			exempt.loggedExits = append(exempt.loggedExits, e.Exit.Op.Index)
			withTime.Time = e.Exit.Op.Time
		}
		switch {
		case e.Name == "":
			found = append(found, a.Finding)
		case e.Uncertain:
			undecided = cmp.Or(undecided, crashPossiblyExempt(node, a.Log))
		default:
			exempt.add(e.Name, withTime)
		}
	}
	return found, undecided
}

// describeActiveFaults returns a sentence that names the faults that were active at time t.
func describeActiveFaults(in *Input, t time.Duration) string {
	if in.Promises.Attached.IsPassive() {
		return "Faults of other tools are not known."
	}
	var names []string
	for _, f := range in.timeline().During(interval{From: t, To: t}) {
		names = append(names, fmt.Sprintf("%s on %s", f.Name, phrase.List(f.Nodes)))
	}
	if len(names) == 0 {
		return "No fault was active."
	}
	return "Active faults: " + strings.Join(names, "; ") + "."
}

// describeLastFault returns a line of evidence about the last fault before t that may have caused a
// node to fail, or "" if there is none. booting says whether the node failed during startup.
func describeLastFault(in *Input, node string, t time.Duration, booting bool) string {
	f, ok := in.timeline().Damage(node, t, booting)
	if !ok {
		return ""
	}
	what, dataLoss := "on "+node, ""
	if f.OnDisk {
		what = "that damaged its disk"
	}
	if f.FileSystem != "" {
		dataLoss = " It dropped unsynced data, as " + f.FileSystem + " does in a power failure."
	}
	when := "ended at " + phrase.Time(f.To)
	if f.To >= t {
		when = "had been active since " + phrase.Time(f.From)
	}
	text := fmt.Sprintf("\nThe last fault %s, %s, %s.", what, f.Name, when) + dataLoss
	if later, ok := in.timeline().Damage(node, t, false); ok && f.OnDisk && later.From > f.To {
		text += fmt.Sprintf(" The cause may also be a later fault; the last was %s.", later.Name)
	}
	return text
}
