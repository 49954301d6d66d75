package check

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/finding/limit"
	"github.com/raftcheck/raftcheck/harness/nodelog/logalarm"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// alarmQuota limits the number of findings about the alarms (log lines that indicate a bug) of one
// node. It admits any alarm up to [limit.LogAlarms]. From there up to maxAlarms it admits only new
// messages, so that a frequent alarm does not hide a rare alarm.
type alarmQuota struct{ admitted []string }

// maxAlarms bounds the findings of a node whose alarms all have different messages.
const maxAlarms = 20

// admit reports whether f should be reported, and counts it if so.
func (q *alarmQuota) admit(f Finding) bool {
	if len(q.admitted) >= maxAlarms {
		return false
	}
	name := f.Class + f.causeFinding().Message().Pattern
	if len(q.admitted) >= limit.LogAlarms.Value() && slices.Contains(q.admitted, name) {
		return false
	}
	q.admitted = append(q.admitted, name)
	return true
}

// timedAlarms returns findings for the alarms of a node that the history records with their times,
// except those that a fault explains, and those of log files that are in the node's log too.
// Fatal signals are left to [childCrashes].
func timedAlarms(
	in *Input, patterns *logalarm.Set, node string, log scannedLog, exempt *exemptCrashes,
) (found []Finding) {
	var quota alarmQuota
	for _, o := range amendedAlarms(in, node) {
		p, at := patterns.Named(o.Pattern), o.Op.Time
		isSame := func(a logAlarm) bool { return strings.Contains(a.Log.Line, o.Line) }
		if p == nil || p.Name == logalarm.FatalSignal ||
			!p.Kind.Timed() && slices.ContainsFunc(log.alarms, isSame) {
			continue
		}
		f := Finding{
			Class: string(p.Class), Node: node, Ops: []int64{o.Op.Index}, Time: at,
			Log: &LogQuote{Line: o.Line + log.messages[o.Line].text, Lines: o.Lines},
		}
		if name := in.timeline().AlarmExemption(node, at, p, f.Log.Line); name != "" {
			exempt.add(name, f)
			continue
		}
		f.Text = alarmSummary(f) + timedEvidence(in, f, p, o.File)
		if log.messages[o.Line].varies {
			f.Text += "\nThe log has this message with various numbers; the first is shown."
		}
		if quota.admit(f) {
			found = append(found, f)
		}
	}
	return found
}

// amendedAlarms returns the alarms of a node in the history. A record that amends an alarm replaces
// the text of that alarm.
func amendedAlarms(in *Input, node string) (all []timeline.Observation) {
	latest := map[string]int{} // by file
	for _, o := range timeline.Observed(in.History, logalarm.Observation) {
		if o.Op.Node != node {
			continue
		}
		var alarm struct{ Amends bool }
		amends := json.Unmarshal(o.Op.Value, &alarm) == nil && alarm.Amends
		if last, ok := latest[o.File]; amends && ok {
			all[last].Line, all[last].Lines = o.Line, o.Lines
		} else {
			latest[o.File] = len(all)
			all = append(all, o)
		}
	}
	return all
}

// timedEvidence returns the evidence of an alarm whose time is known.
func timedEvidence(in *Input, f Finding, p *logalarm.Pattern, file string) string {
	what, lines := "this line", []string{f.Log.Line}
	if f.Log.Lines != nil {
		what, lines = "a report with these lines", f.Log.Lines
	}
	more := ""
	if file != "" {
		what += " in " + file
		more = fmt.Sprintf("\nnodes/%s.alarms.txt has the text around it.", f.Node)
	}
	return quoteLines(fmt.Sprintf("At %s, %s matched the failure pattern %q", phrase.Time(f.Time),
		what, p.Name), lines...) + more + "\n" + describeActiveFaults(in, f.Time)
}
