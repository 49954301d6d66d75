package timeline

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

// crashForm is a set of the ways in which a crash shows.
type crashForm uint8

const (
	exitCode       crashForm = 1 << iota // the node's process ended
	fatalReport                          // an alarm of the kind logalarm.Crash
	assertion                            // an alarm of the kind logalarm.UnlessDamaged
	threadCrash                          // an alarm of the kind logalarm.UnlessStopping
	childSignal                          // the alarm logalarm.FatalSignal
	refusedState                         // the node shut down when it was started on a crash state
	crashedOnState                       // the node crashed when it was started on a crash state

	timedAlarm = assertion | threadCrash | childSignal
	duringRun  = exitCode | fatalReport | timedAlarm
)

// crash is an exit or an alarm that may be exempt.
type crash struct {
	*Timeline
	form crashForm
	node string
	// at is when raftcheck saw the crash, which happened up to slack earlier.
	at, slack time.Duration
	exit      *Exit  // set for exitCode and fatalReport
	text      string // what the node logged, or the signal of which it died
}

// BootRestart names the exemption of a process that exited while the cluster booted.
const BootRestart = "boot restart"

// The exemptions for which an exit counts as [Exit.Killed].
const customFaultName, killName = "custom fault", "kill"

// crashReason names a row of [crashExemptions].
type crashReason string

// crashExemptions is the table of all reasons not to blame a store for an exit or an alarm. The
// first row that applies names the exemption. docs/reference/PROMISES.md shows the same table.
var crashExemptions = []struct {
	name  crashReason
	forms crashForm
	apply func(*crash) (Cause, bool)
}{
	{"raftcheck failed", exitCode | timedAlarm, (*crash).helperLost},
	{BootRestart, timedAlarm, (*crash).restartedDuringBoot},
	{"damaged files", duringRun, (*crash).hadDamagedFiles},
	{"failed command", duringRun, (*crash).startedOnDataInDoubt},
	{"disk error", duringRun, (*crash).hadDiskError},
	{"memory limit", exitCode | timedAlarm, (*crash).hadMemoryLimit},
	{"wrong settings", exitCode | timedAlarm | refusedState | crashedOnState,
		(*crash).hadWrongSettings},
	{customFaultName, exitCode | fatalReport | childSignal, (*crash).endedByCustomFault},
	{"shutdown", exitCode | threadCrash | childSignal, (*crash).wasShuttingDown},
	{killName, exitCode, (*crash).wasBeingKilled},
	{"dependency down", exitCode | fatalReport, (*crash).lackedDependency},
	{"not a member", exitCode | threadCrash | childSignal | refusedState, (*crash).wasOutside},
}

// exemption returns the name of the crash's exemption and what caused the crash, or else "" and
// [Itself].
func (c *crash) exemption() (string, Cause) {
	for _, row := range crashExemptions {
		if row.forms&c.form == 0 {
			continue
		}
		if cause, ok := row.apply(c); ok {
			return string(row.name), cause
		}
	}
	return "", Itself
}

// lastFault returns the latest matching fault that began on the node before the crash.
func (c *crash) lastFault(matches func(*history.Fault) bool) (Cause, bool) {
	for i := range slices.Backward(c.Faults) {
		if f := &c.Faults[i]; f.Asked <= c.at && slices.Contains(f.Nodes, c.node) && matches(f) {
			return Cause(i), true
		}
	}
	return Itself, false
}

// isDuring reports whether f has one of the harms, and had not been healed at the crash.
func (c *crash) isDuring(f *history.Fault, harms history.Harms) bool {
	return f.Harms.Any(harms) && c.at-c.slack <= f.To
}

// killer returns the fault for which raftcheck ended the process.
func (c *crash) killer() Cause {
	return c.activeFault(c.node, c.at, stopsProcess|history.FailsDisk|history.LosesData)
}

// helperLost applies once raftcheck has lost one of its own processes, such as an agent. The exit
// of an agent kills its node, so an exit counts only if it came from SIGKILL at about that time.
func (c *crash) helperLost() (Cause, bool) {
	if c.Lost == nil || c.at < c.Lost.Op.Time-agentSlack {
		return Raftcheck, false
	}
	if c.exit == nil {
		return Raftcheck, true
	}
	return Raftcheck, c.exit.Code == killedCode && c.at <= c.Lost.Op.Time+agentSlack
}

func (c *crash) restartedDuringBoot() (Cause, bool) {
	restart := c.lastBootRestart(c.node)
	return Raftcheck, restart != nil && c.at < restart.Op.Time
}

// hadMemoryLimit applies to any alarm under a memory limit. It applies to an exit only if the
// kernel killed the process or, under a custom fault, if the process died of SIGKILL.
func (c *crash) hadMemoryLimit() (Cause, bool) {
	x := c.exit
	if x != nil && x.Actions.MemoryLimited {
		return c.activeFault(c.node, c.at, history.LimitsMemory), true
	}
	return c.lastFault(func(f *history.Fault) bool {
		if x != nil && x.OOM {
			return f.Harms.Any(history.LimitsMemory) && c.at-memorySlack <= f.To
		}
		return c.isDuring(f, history.LimitsMemory) && (x == nil || f.Custom && x.Code == killedCode)
	})
}

func (c *crash) hadWrongSettings() (Cause, bool) {
	return c.lastFault(func(f *history.Fault) bool { return c.isDuring(f, history.Misconfigures) })
}

// dependencySlack is how long after a fault a node may still exit for lack of a dependency.
const dependencySlack = 5 * time.Second

// lackedDependency applies to a node that exited during its start, while a fault kept it from a
// node that it needs to start; see [history.Header.After].
func (c *crash) lackedDependency() (Cause, bool) {
	const breaksLinks = history.CutsLinks | history.DisturbsMessages
	needed := c.after[c.node]
	if c.exit == nil || !c.exit.Booting || needed == nil {
		return Itself, false
	}
	isNeeded := func(node string) bool { return slices.Contains(needed, node) }
	for i, f := range slices.Backward(c.Faults) {
		hitsNeeded := slices.ContainsFunc(f.Nodes, isNeeded)
		separates := hitsNeeded && f.Harms.Any(stopsProcess|history.PausesProcess|breaksLinks) ||
			slices.Contains(f.Nodes, c.node) && f.Harms.Any(breaksLinks)
		if separates && f.Asked <= c.at && c.at-dependencySlack <= f.To {
			return Cause(i), true
		}
	}
	return Itself, false
}

// startedOnDataInDoubt applies if a fault's command failed on the stopped node, and may have left
// its data partly changed. It applies until the heal, which succeeds only once the node responds.
func (c *crash) startedOnDataInDoubt() (Cause, bool) {
	return c.lastFault(func(f *history.Fault) bool {
		return c.at-c.slack <= f.To && c.leftInDoubt(f, c.node, c.at)
	})
}

// endedByCustomFault applies to a fault that may end processes in ways that raftcheck does not see,
// for example through a failpoint of the store. The fault explains the first exit. It explains a
// later exit only if the first was [Exit.Provoked], and the node had finished booting again.
func (c *crash) endedByCustomFault() (Cause, bool) {
	cause, ok := c.lastFault(func(f *history.Fault) bool {
		if f.Stops { // then EndsProcess stands only for the stop, which raftcheck does see
			return c.isDuring(f, history.RestartsProcess)
		}
		return f.Custom && c.isDuring(f, stopsProcess)
	})
	switch {
	case !ok || c.exit == nil:
		return cause, ok
	case c.exit.Killed:
		return cause, c.exit.Provoked
	}
	first := slices.IndexFunc(c.Exits, func(x Exit) bool {
		return x.Op.Node == c.node && x.Op.Index < c.exit.Op.Index && x.Cause == cause
	})
	if first < 0 { // this is the first exit
		return cause, true
	}
	return cause, c.Exits[first].Provoked && !c.exit.Booting
}

// wasShuttingDown applies from a stop request or a power failure until the exit. A plain SIGKILL
// does not count, since the process cannot print anything in reaction to it.
func (c *crash) wasShuttingDown() (Cause, bool) {
	if c.exit != nil {
		return c.killer(), c.exit.Terminated || c.exit.Actions.Terminated
	}
	if c.attached.IsPassive() { // other tools may stop a node at any time
		return Raftcheck, true
	}
	return Raftcheck, slices.ContainsFunc(c.Exits, func(x Exit) bool {
		if x.Op.Node != c.node || !x.Killed || c.at-c.slack > x.Op.Time {
			return false
		}
		askedAt, powerFailed := x.Op.Time-longestShutdown, false
		if x.Cause >= 0 {
			f := &c.Faults[x.Cause]
			askedAt = f.Asked
			powerFailed = f.Harms.Any(history.LosesData) && !f.Harms.Any(breaksDisk)
		}
		wasTerminated := x.Terminated || x.Actions.Terminated
		couldReact := x.Code != killedCode || wasTerminated || x.Provoked || powerFailed
		return c.at >= c.stopRequest(&x, askedAt) && couldReact
	})
}

// stopRequest returns when raftcheck first sent SIGTERM to the process that ended with x, ignoring
// signals before earliest. It returns earliest if no such signal was recorded, as in old histories.
func (t *Timeline) stopRequest(x *Exit, earliest time.Duration) time.Duration {
	for _, o := range t.stops {
		at := o.Op.Time
		if o.Op.Node == x.Op.Node && at >= earliest && t.ProcessEnd(x.Op.Node, at) == x.Op.Time {
			return at
		}
	}
	return earliest
}

// wasBeingKilled applies to a process that may have exited because raftcheck killed its children.
// Old histories do not say whether a kill reached any process, so there it applies to any exit
// during the injection.
func (c *crash) wasBeingKilled() (Cause, bool) {
	recordsActions := slices.ContainsFunc(c.Exits, func(x Exit) bool { return x.Actions != actions{} })
	if recordsActions {
		return c.killer(), c.exit.Killed
	}
	return c.lastFault(func(f *history.Fault) bool {
		return f.Harms&^history.LosesData == history.EndsProcess && c.at <= f.From
	})
}

// wasOutside applies while the node is not a member. Some stores shut down then, and rely on being
// started again. An exit is exempt only with code 0 or 1.
func (c *crash) wasOutside() (Cause, bool) {
	for _, s := range c.spans[c.node] {
		if s.State == Outside && s.From <= c.at && c.at-c.slack < s.To {
			return s.Cause, c.exit == nil || c.exit.Code <= 1
		}
	}
	return Itself, false
}
