package timeline

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/nodelog/logalarm"
)

const (
	// logSlack is the longest time between a node printing a line and raftcheck reading it.
	logSlack = 2 * time.Second
	// longestShutdown is how long before its exit a process may have been asked to end, if no fault
	// says when.
	longestShutdown = 30 * time.Second
)

// AlarmExemption returns the name of the exemption for an alarm that a node logged at the given
// time, or "". text is the message, or for a [logalarm.FatalSignal] the name of the signal.
func (t *Timeline) AlarmExemption(
	node string, at time.Duration, p *logalarm.Pattern, text string,
) string {
	c := crash{Timeline: t, form: threadCrash, node: node, at: at, slack: logSlack, text: text}
	switch {
	case p.Kind == logalarm.Certain:
		return ""
	case p.Name == logalarm.FatalSignal:
		c.form = childSignal
	case p.Kind == logalarm.UnlessDamaged:
		c.form = assertion
	case p.Kind == logalarm.Crash:
		c.form = childSignal // unless the node itself exited
		for i, x := range t.Exits {
			if x.Op.Node == node && x.Code == crashCode && (x.Op.Time-at).Abs() <= logSlack {
				c.form, c.exit, c.at, c.slack = fatalReport, &t.Exits[i], x.Op.Time, 0
				break
			}
		}
	}
	name, _ := c.exemption()
	return name
}

// lastBootRestart returns the last [logalarm.BootRestart] of a node, or nil.
func (t *Timeline) lastBootRestart(node string) *Observation {
	for _, o := range slices.Backward(t.bootRestarts) {
		if o.Op.Node == node {
			return &o
		}
	}
	return nil
}

// CrashStateExemption returns the name of the exemption for a node that failed to start on a crash
// state from the given time, or "". The rules are those for a restart at that time: the node had
// wrong settings, or it was not a member and exited without crashing. pattern is the alarm that it
// logged and code its exit code; either may be nil.
func (t *Timeline) CrashStateExemption(
	node string, at time.Duration, pattern *logalarm.Pattern, code *int,
) string {
	if pattern != nil && pattern.Kind == logalarm.Certain {
		return ""
	}
	c := crash{Timeline: t, form: crashedOnState, node: node, at: at}
	loggedCrash := pattern != nil && pattern.Kind != logalarm.UnlessStopping
	if !loggedCrash && (code == nil || *code <= 1) {
		c.form = refusedState
	}
	name, _ := c.exemption()
	return name
}
