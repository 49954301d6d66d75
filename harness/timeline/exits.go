package timeline

import (
	"slices"
	"strconv"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/childcrash"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
)

// Exit is the end of a node's process. Its Lines are the last lines of the node's log at that time,
// if they were recorded.
type Exit struct {
	Observation
	// Cause is the cause of the exit. It is [Itself] if neither a fault nor raftcheck explains it.
	Cause Cause
	// Exemption names the reason why the exit is no finding. It is empty for a finding, and if the
	// process just obeyed a signal of raftcheck.
	Exemption string
	// Killed says that raftcheck ended the process, or some of the node's processes. Otherwise it
	// exited by itself, possibly because of a fault.
	Killed bool
	// BadDisk says that its disk was broken, so it may have crashed for that reason before it was
	// killed.
	BadDisk bool
	// Provoked says that a custom fault made the process exit, by other means than a signal.
	Provoked bool
	// Booting says that it had not responded since its start.
	Booting bool
	// BackAt is when the next process of the node responded, or ended; [history.Never] if none did.
	BackAt time.Duration
}

// The exit codes of processes that SIGABRT and SIGKILL ended.
const abortedCode, killedCode = 128 + 6, 128 + 9

const (
	// agentSlack is the longest time between raftcheck noticing the exit of a node and the exit of
	// its agent.
	agentSlack = 5 * time.Second
	// memorySlack is the longest time between an OOM kill and the memory limit that caused it.
	memorySlack = time.Second
	// diskSlack is how long after a heal the runtimes still attribute an exit to a disk that hung.
	diskSlack = 2 * time.Second
)

// exitAwaitingLines returns the latest exit of a node that has no last lines yet, or nil. It
// prefers an unexpected exit to a later requested exit: the lines are recorded with a delay, and
// raftcheck may have killed the next process in the meantime.
func (t *Timeline) exitAwaitingLines(node string) (found *Exit) {
	for i := range t.Exits {
		x := &t.Exits[i]
		isPreferred := found == nil || found.Killed || !x.Killed
		if x.Op.Node == node && x.Lines == nil && isPreferred {
			found = x
		}
	}
	return found
}

// addExits finds what ended each process, and when the next process responded. It relies on
// raftcheck recording the first status of every restarted node.
func (t *Timeline) addExits(h *history.History) {
	pendingExit := map[string]int{} // by node, the exit after which it has not responded yet
	for _, o := range Observed(h, "exit", "status", "final_status", history.LastWords) {
		if o.Op.F == history.LastWords {
			if x := t.exitAwaitingLines(o.Op.Node); x != nil {
				x.Lines = o.Lines
			}
			continue
		}
		i, wasSilent := pendingExit[o.Op.Node]
		if wasSilent {
			t.Exits[i].BackAt = o.Op.Time
			delete(pendingExit, o.Op.Node)
		}
		if o.Op.F == "exit" {
			pendingExit[o.Op.Node] = len(t.Exits)
			x := Exit{Observation: o, Booting: wasSilent, BackAt: history.Never}
			stoppedAsAsked := o.Asked && (o.Terminated || o.Code == killedCode)
			x.Killed = o.Actions.Killed || o.Actions.Terminated || stoppedAsAsked
			x.BadDisk = o.Actions.DiskBroken || o.BadDisk || o.Asked && !x.Killed
			t.Exits = append(t.Exits, x)
		}
	}
	statuses := Observed(h, "status")
	for i := range t.Exits {
		x := &t.Exits[i]
		node, at := x.Op.Node, x.Op.Time
		x.Booting = x.Booting || t.At(node, at-1).State == Booting
		t.attributeExit(x)
		state, restartAt := Exited, t.restartTime(x)
		if x.Killed {
			state = Stopped
		}
		t.add(node, Span{State: state, From: at, To: min(restartAt, x.BackAt), Cause: x.Cause})
		if h.Header.Attached.Hides(node) {
			t.addHiddenBoot(x, restartAt)
			continue
		}
		t.add(node, Span{State: Booting, From: restartAt, To: x.BackAt, Cause: x.Cause,
			neverCameBack: x.BackAt == history.Never && lastServed(h)-t.rebootLimit > restartAt})
		t.addWarmUp(x, restartAt, statuses)
	}
}

// restartTime returns when the node of x was started again.
func (t *Timeline) restartTime(x *Exit) time.Duration {
	switch {
	case !x.Killed:
		return t.HealedAll(x.Op.Time)
	case x.Cause >= 0 && !t.Faults[x.Cause].Harms.Any(history.RestartsProcess):
		return t.Faults[x.Cause].To
	}
	return x.Op.Time
}

// addHiddenBoot marks a restarted node behind a load balancer as Unknown for the whole boot limit,
// since raftcheck cannot see when the node is back.
func (t *Timeline) addHiddenBoot(x *Exit, restartAt time.Duration) {
	x.BackAt = history.Never
	if restartAt != history.Never {
		t.add(x.Op.Node,
			Span{State: Unknown, From: restartAt, To: restartAt + t.rebootLimit, Cause: x.Cause})
	}
}

// addWarmUp extends the Booting state of a restarted node past its first response, since a node may
// respond long before it is ready. As in the first boot, it is ready once it knows a leader. A node
// that never reports a leader counts as booting for all of [Timeline.BootTime].
func (t *Timeline) addWarmUp(x *Exit, restartAt time.Duration, statuses []Observation) {
	if restartAt == history.Never || x.BackAt == history.Never {
		return
	}
	readyAt := restartAt + t.BootTime()
	for _, o := range statuses {
		if o.Op.Node != x.Op.Node || !o.KnowsLeader() {
			continue
		}
		switch {
		case o.Op.Time >= x.BackAt:
			readyAt = min(readyAt, o.Op.Time)
		case t.attached != nil: // it has named a leader before, so wait for that up to the boot limit
			readyAt = restartAt + t.rebootLimit
		}
	}
	t.add(x.Op.Node, Span{State: Booting, From: x.BackAt, To: readyAt, Cause: x.Cause})
}

// KnowsLeader reports whether a status shows that its node has joined the cluster.
func (o *Observation) KnowsLeader() bool {
	return o.Leader != "" || topology.Leads(o.Role) || o.Access != ""
}

// lastServed returns when the last successful operation of a client began.
func lastServed(h *history.History) (last time.Duration) {
	calls, _ := h.Calls() // checkers report invalid calls
	for i := range calls {
		if calls[i].Outcome == history.Ok {
			last = max(last, calls[i].From)
		}
	}
	return last
}

// LastExit returns the last exit of a node's process, or nil if there was none.
func (t *Timeline) LastExit(node string) *Exit {
	for i, x := range slices.Backward(t.Exits) {
		if x.Op.Node == node {
			return &t.Exits[i]
		}
	}
	return nil
}

// exitAfter returns the first exit of a node at or after the given time, or nil.
func (t *Timeline) exitAfter(node string, at time.Duration) *Exit {
	for i := range t.Exits {
		if x := &t.Exits[i]; x.Op.Node == node && x.Op.Time >= at {
			return x
		}
	}
	return nil
}

// ProcessEnd returns when a node first exited at or after the given time, or [history.Never].
func (t *Timeline) ProcessEnd(node string, at time.Duration) time.Duration {
	if x := t.exitAfter(node, at); x != nil {
		return x.Op.Time
	}
	return history.Never
}

// attributeExit sets the cause and the exemption of x.
func (t *Timeline) attributeExit(x *Exit) {
	c := crash{Timeline: t, form: exitCode, node: x.Op.Node, at: x.Op.Time, exit: x,
		text: childcrash.Signal(strconv.Itoa(x.Code - 128))}
	if x.Killed && c.text == "" { // raftcheck ended it, and it did not die of a crash signal
		x.Cause = c.killer()
		return
	}
	x.Exemption, x.Cause = c.exemption()
	x.Provoked = x.Exemption == customFaultName
	x.Killed = x.Killed || x.Provoked || x.Exemption == killName
}

// OutlivedDiskError reports whether a process was left running after errors of its disk, and when
// that disk was healed. It looks at the process that was running on the node at the given time.
func (t *Timeline) OutlivedDiskError(node string, at time.Duration) (time.Duration, bool) {
	for _, o := range slices.Backward(t.leftRunning) {
		if o.Op.Node == node && o.Op.Time <= at {
			exitedSince := slices.ContainsFunc(t.Exits, func(x Exit) bool {
				return x.Op.Node == node && o.Op.Time <= x.Op.Time && x.Op.Time < at
			})
			return o.Op.Time, !exitedSince
		}
	}
	return 0, false
}

// activeFault returns the latest fault that was active on a node at the given time, or [Raftcheck]
// if there was none. A fault with any of the preferred harms takes precedence.
func (t *Timeline) activeFault(node string, at time.Duration, preferred history.Harms) Cause {
	last, lastPreferred := Raftcheck, Raftcheck
	for cause, f := range t.During(Interval{at, at}) {
		if slices.Contains(f.Nodes, node) && f.Harms != 0 {
			last = cause
			if f.Harms.Any(preferred) {
				lastPreferred = cause
			}
		}
	}
	if lastPreferred == Raftcheck {
		return last
	}
	return lastPreferred
}

// Damage is a fault that may have caused a node's problem.
type Damage struct {
	history.Fault
	// OnDisk says that the node is booting from a disk that the fault damaged.
	OnDisk bool
}

// Damage returns the most likely cause of a node's problem at the given time, or false if there is
// none. For a node that does not boot, that is the last fault that lost or damaged data on its
// disk. Later faults do not matter, and the fault need not be healed yet. Otherwise it is the last
// fault on the node that had ended by that time.
func (t *Timeline) Damage(node string, at time.Duration, booting bool) (likeliest Damage, ok bool) {
	for _, f := range t.Faults {
		d := Damage{Fault: f, OnDisk: booting && f.Harms.Any(history.LosesData)}
		damagedAt := f.To
		if d.OnDisk {
			damagedAt = f.From
		}
		if !f.Installed || damagedAt >= at || !slices.Contains(f.Nodes, node) {
			continue
		}
		isFirstOnDisk := d.OnDisk && !likeliest.OnDisk
		if isFirstOnDisk || d.OnDisk == likeliest.OnDisk && d.To > likeliest.To {
			likeliest, ok = d, true
		}
	}
	return likeliest, ok
}
