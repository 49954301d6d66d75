package timeline

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/logalarm"
)

const (
	// logSlack is the longest time between a node printing a line and raftcheck reading it.
	logSlack = 2 * time.Second
	// longestShutdown is how long before its exit a process may have been asked to end, if no fault
	// says when.
	longestShutdown = 30 * time.Second
)

// ExemptsAlarm reports whether an alarm that a node logged at the given time is explained by a
// fault, or by a restart during the boot. It applies to the kinds for which [logalarm.Kind.Timed]
// is true.
func (t *Timeline) ExemptsAlarm(node string, kind logalarm.Kind, at time.Duration) bool {
	if restart := t.lastBootRestart(node); restart != nil && at < restart.Op.Time {
		return true
	}
	helperLost := t.Lost != nil && at >= t.Lost.Op.Time-agentSlack
	return helperLost || t.wasDamaged(node, at) ||
		kind == logalarm.UnlessStopping && (t.attached.IsPassive() || t.wasStopping(node, at))
}

// ExemptsSignal reports whether a fault explains a [logalarm.FatalSignal]. In addition to the
// exemptions of other alarms, a custom fault that ends processes may send any signal to a child
// process.
func (t *Timeline) ExemptsSignal(node string, at time.Duration) bool {
	return t.ExemptsAlarm(node, logalarm.UnlessStopping, at) ||
		slices.ContainsFunc(t.Faults, func(f history.Fault) bool {
			return f.Custom && f.Harms.Any(stopsProcess) && slices.Contains(f.Nodes, node) &&
				f.Asked <= at && at-logSlack <= f.To
		})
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

// wasDamaged reports whether, at the given time, a node had wrong settings or a memory limit, or
// its current process had been exposed to a broken disk. A process may hit the effects of a failed
// write long after its disk was healed.
func (t *Timeline) wasDamaged(node string, at time.Duration) bool {
	return slices.ContainsFunc(t.Faults, func(f history.Fault) bool {
		if at < f.Asked || !slices.Contains(f.Nodes, node) {
			return false
		}
		if f.Harms.Any(breaksDisk) {
			return !slices.ContainsFunc(t.Exits, func(x Exit) bool {
				return x.Op.Node == node && f.To <= x.Op.Time && x.Op.Time < at-logSlack
			})
		}
		return f.Harms.Any(history.LimitsMemory|history.Misconfigures) && at-logSlack <= f.To
	})
}

// wasStopping reports whether a node was shutting down because of a fault, or was not a member. A
// plain SIGKILL does not count, since the process cannot print anything in reaction to it.
func (t *Timeline) wasStopping(node string, at time.Duration) bool {
	wasOutside := slices.ContainsFunc(t.spans[node], func(s Span) bool {
		return s.State == Outside && s.From <= at && at-logSlack <= s.To
	})
	return wasOutside || slices.ContainsFunc(t.Exits, func(x Exit) bool {
		if x.Op.Node != node || x.Cause == Itself || at-logSlack > x.Op.Time {
			return false
		}
		askedAt, powerFailed := x.Op.Time-longestShutdown, false
		if x.Cause >= 0 {
			askedAt, powerFailed = t.Faults[x.Cause].Asked, t.Faults[x.Cause].Harms.Any(history.LosesData)
		}
		return at >= askedAt && (x.Code != killedCode || x.Terminated || x.Actions.Terminated ||
			x.Provoked || powerFailed)
	})
}

// ExemptsCrashState reports whether a node may fail to start on a crash state that was captured at
// the given time. The rules are those for a restart at that time: the node had wrong settings, or
// it was not a member and exited without crashing. pattern is the alarm that it logged and code its
// exit code; either may be nil.
func (t *Timeline) ExemptsCrashState(
	node string, at time.Duration, pattern *logalarm.Pattern, code *int,
) bool {
	if pattern != nil && pattern.Kind == logalarm.Certain {
		return false
	}
	noCrash := (pattern == nil || pattern.Kind == logalarm.UnlessStopping) &&
		(code == nil || *code <= 1)
	wasOutside := slices.ContainsFunc(t.spans[node], func(s Span) bool {
		return s.State == Outside && s.covers(at)
	})
	return noCrash && wasOutside || slices.ContainsFunc(t.Faults, func(f history.Fault) bool {
		return f.Harms.Any(history.Misconfigures) && slices.Contains(f.Nodes, node) &&
			f.Asked <= at && at <= f.To
	})
}
