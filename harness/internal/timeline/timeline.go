// Package timeline derives from a history the state of each node at any time of a run, and its
// cause: whether the node could serve, and if not, why. Checkers and reports use it, and need no
// exceptions of their own.
package timeline

import (
	"cmp"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/alarm"
	"github.com/raftcheck/raftcheck/internal/system/topology"
)

// State is the state of a node. If several states hold at once, the last state in this list takes
// precedence.
type State uint8

const (
	// Serving: nothing is known that would keep the node from serving.
	Serving State = iota
	// Slowed: a fault makes the node slow, disturbs its messages, or sets its clocks.
	Slowed
	// Starved: the node had work to do but got no CPU, since the machine was busy, or it
	// waited for raftcheck's disk.
	Starved
	// Cut: some nodes or clients cannot reach it.
	Cut
	// BadDisk: its disk answers with errors, is full, or has damaged files.
	BadDisk
	// Booting: its process has started but not answered yet.
	Booting
	// Paused: a fault suspends its process.
	Paused
	// Stopped: a fault ended its process.
	Stopped
	// Exited: its process ended by itself.
	Exited
	// Outside: it is not a member, or has just become a member and not answered since.
	Outside
	// Unknown: raftcheck lost one of its own processes and cannot observe the nodes, or a node behind
	// a load balancer may still be booting.
	Unknown
)

var stateNames = [...]string{"serving", "slowed", "starved", "cut off", "bad disk", "booting",
	"paused", "stopped", "exited", "not a member", "unknown"}

func (s State) String() string { return stateNames[s] }

// Cause is the cause of a state: the position of a fault in [Timeline.Faults], or one of the
// constants below.
type Cause int

const (
	// Itself is the node.
	Itself Cause = -1 - iota
	// Raftcheck is raftcheck, or the machine that it shares with the nodes.
	Raftcheck
)

// Span is a time in which a node was in one state.
type Span struct {
	State    State
	From, To time.Duration // To is [history.Never] if the state lasts to the end
	Cause    Cause
	// Peers lists, for Cut, the nodes that cannot reach it; nil if that is not known.
	Peers []string

	// neverCameBack says, for Booting, that the node never answered again, although the other nodes
	// served clients after its time to boot was over. So it was not waiting for them.
	neverCameBack bool
}

func (s *Span) covers(at time.Duration) bool { return s.From <= at && at < s.To }

// Timeline has the states of all nodes.
type Timeline struct {
	// Nodes are all nodes that ever were members. Faults, Exits of processes and Reigns of leaders are
	// in order of time.
	Nodes  []string
	Faults []history.Fault
	Exits  []Exit
	Reigns []Reign
	// Lost is the first process of raftcheck itself that ended during the run, or nil. Later
	// observations say nothing about the nodes.
	Lost *Observation

	kinds        topology.Kinds[string]
	sharded      bool
	primaries    []Reign           // see [primaries]
	troubles     map[string][]Span // by node, in order of From; spans may overlap
	restarts     []Observation     // during the boot of the cluster
	waits        []Observation     // see [machineWaits]
	leftRunning  []Observation     // after errors of their disks
	changes      []change
	openRequests []openRequest
	busy         []Observation
	downtimes    map[string][]Interval // see [Timeline.Downtimes]
	shortDelay   time.Duration         // see [Timeline.hasShortDelay]
	electionTime time.Duration         // how long an election may take
	standbyTime  time.Duration         // see [history.Header.StandbyTime]
	unknown      time.Duration         // from when on the states of the nodes are not known
	boot         time.Duration         // how long the cluster took to serve at the beginning
	reboot       time.Duration         // how long a restarted node may boot
	attached     *history.Attached     // nil if raftcheck started the nodes
	recovery     time.Duration         // the recovery limit
	final        time.Duration         // when the final reads began
	end          time.Duration         // of the history
}

// New reads the timeline of a history.
func New(h *history.History) *Timeline {
	t := &Timeline{Faults: faultsOf(h), troubles: map[string][]Span{}, end: h.Ops.End(),
		changes: changes(h), Reigns: reigns(h), primaries: primaries(h)}
	t.kinds, t.sharded, t.standbyTime = h.Header.Kinds, h.Header.Sharded, h.Header.StandbyTime
	t.leftRunning = Observed(h, "left_running")
	t.restarts = Observed(h, alarm.BootRestart)
	t.Nodes, t.final = t.nodes(h), Phase(h, "final")
	if t.boot = Phase(h, "work"); t.boot == history.Never {
		t.boot = 0
	}
	t.openRequests, t.busy = openRequests(h), Observed(h, Busy, history.Starved)
	t.waits = machineWaits(t.busy)
	// The first start included an election, but perhaps also much one-time work.
	t.electionTime = min(t.boot, cmp.Or(h.Header.AvailabilityLimit/2, t.boot))
	t.reboot, t.attached, t.recovery = t.boot, h.Header.Attached, h.Header.RecoveryLimit
	if t.attached != nil { // the run has seen no boot
		t.boot, t.reboot, t.electionTime = 0, t.attached.BootLimit, h.Header.AvailabilityLimit/2
	}
	t.shortDelay = shortDelay(h.Header.AvailabilityLimit)
	if lost := Observed(h, history.HelperLost); len(lost) > 0 {
		t.Lost = &lost[0]
	}
	t.addOutsiders(h)
	t.addFaults()
	t.addExits(h)
	for _, s := range Observed(h, history.Starved) {
		t.add(s.Op.Node, Span{State: Starved, From: s.Op.Time - s.For, To: s.Op.Time, Cause: Raftcheck})
	}
	t.unknown, t.downtimes = t.unknownFrom(h), map[string][]Interval{}
	for _, n := range t.Nodes {
		t.add(n, Span{State: Booting, To: t.boot, Cause: Raftcheck})
		t.add(n, Span{State: Unknown, From: t.unknown, To: history.Never, Cause: Raftcheck})
		slices.SortStableFunc(t.troubles[n], func(a, b Span) int { return cmp.Compare(a.From, b.From) })
		t.downtimes[n] = t.findDowntimes(n)
	}
	return t
}

// unknownFrom returns the time of the last success before raftcheck lost one of its processes: from
// then on it may not have worked any more. A command that failed may have had any effect since its
// step began.
func (t *Timeline) unknownFrom(h *history.History) (last time.Duration) {
	if t.Lost == nil {
		return history.Never
	}
	calls, _ := h.Calls() // checkers report invalid calls
	for i := range calls {
		if c := &calls[i]; c.Outcome == history.Ok && c.To <= t.Lost.Op.Time {
			last = max(last, c.To)
		}
	}
	began := last
	for op := range h.Ops.Others() {
		if t.Lost.Helper == CommandHelper && op.Process == history.Nemesis &&
			op.Type == history.Invoke && op.Index < t.Lost.Op.Index {
			began = op.Time
		}
	}
	return min(last, began)
}

// nodes returns all nodes that ever were members, followed by other nodes with observations.
func (t *Timeline) nodes(h *history.History) []string {
	_, all := h.Members()
	var others []string
	for _, f := range t.Faults {
		others = append(others, f.Nodes...)
	}
	for _, o := range Observed(h, "exit", "status", "membership", history.Starved) {
		others = append(append(others, o.Members...), o.Op.Node)
	}
	slices.Sort(others)
	return append(all, slices.DeleteFunc(slices.Compact(others), func(n string) bool {
		return n == "" || slices.Contains(all, n)
	})...)
}

// add adds a span to a node. It extends the last span if that has the same state and cause.
func (t *Timeline) add(node string, s Span) {
	all := t.troubles[node]
	if n := len(all) - 1; n >= 0 && all[n].State == s.State && all[n].Cause == s.Cause &&
		all[n].From <= s.From && s.From <= all[n].To {
		all[n].To, all[n].neverCameBack = max(all[n].To, s.To), s.neverCameBack
	} else if s.From < s.To {
		t.troubles[node] = append(all, s)
	}
}

// sweep calls visit, in order of time, for each of the given times and whenever a span of the nodes
// begins or ends. visit gets the current spans by node.
func (t *Timeline) sweep(
	nodes []string, times []time.Duration, visit func(at time.Duration, now map[string][]Span),
) {
	for _, n := range nodes {
		for _, s := range t.troubles[n] {
			times = append(times, s.From, s.To, t.bootDeadline(&s))
		}
	}
	slices.Sort(times)
	now, next := map[string][]Span{}, map[string]int{}
	for _, at := range slices.Compact(times) {
		if at == history.Never {
			return
		}
		for _, n := range nodes {
			now[n] = slices.DeleteFunc(now[n], func(s Span) bool { return s.To <= at })
			all := t.troubles[n]
			for ; next[n] < len(all) && all[next[n]].From <= at; next[n]++ {
				now[n] = append(now[n], all[next[n]])
			}
		}
		visit(at, now)
	}
}

// States returns the successive states of a node over the whole run.
func (t *Timeline) States(node string) (states []Span) {
	t.sweep([]string{node}, []time.Duration{0}, func(at time.Duration, now map[string][]Span) {
		s := worst(now[node])
		last := len(states) - 1
		if at >= t.end || last >= 0 && states[last].State == s.State && states[last].Cause == s.Cause {
			return
		}
		if last >= 0 {
			states[last].To = at
		}
		s.From, s.To = at, t.end
		states = append(states, s)
	})
	return states
}

// worst returns the span whose state takes precedence.
func worst(all []Span) Span {
	worst := Span{To: history.Never, Cause: Itself}
	for _, s := range all {
		if s.State > worst.State {
			worst = s
		}
	}
	return worst
}

// UpUntil returns the time at which a node first went down or was booting during s, which may be
// before s begins; otherwise the end of s.
func (t *Timeline) UpUntil(node string, s Interval) time.Duration {
	up := s.To
	for _, down := range t.downtimes[node] {
		if down.From <= s.To && s.From < down.To {
			up = min(up, down.From-1)
		}
	}
	return up
}

// Downtimes returns the times in which a node's responses say nothing about the cluster. A node
// that may be a member can serve.
func (t *Timeline) Downtimes(node string) []Interval { return t.downtimes[node] }

func (t *Timeline) findDowntimes(node string) (all []Interval) {
	for _, s := range t.troubles[node] {
		switch down := (Interval{s.From, t.downUntil(&s)}); s.State {
		case Cut, BadDisk, Paused, Stopped, Exited:
			all = append(all, down)
		case Outside, Booting: // the end of the boot is recorded only for members
			all = append(all, down.Without(t.undecidedTimes(node))...)
		}
	}
	return all
}

// Affected returns the nodes that had a fault, had exited or were booting at some time of s.
func (t *Timeline) Affected(s Interval) []string {
	return slices.DeleteFunc(slices.Clone(t.Nodes), func(node string) bool {
		return !slices.ContainsFunc(t.troubles[node], func(span Span) bool {
			return span.State != Starved && span.State < Outside && s.Overlaps(Interval{span.From, span.To})
		})
	})
}

// BootTime returns how long a node may take to boot, beyond the election that limits allow for.
func (t *Timeline) BootTime() time.Duration { return max(t.boot-t.electionTime, 0) }

// Unobserved returns the time after raftcheck lost one of its own processes. It may be empty.
func (t *Timeline) Unobserved() Interval { return Interval{t.unknown, history.Never} }

// At returns the state of a node at a time.
func (t *Timeline) At(node string, at time.Duration) Span {
	return worst(slices.DeleteFunc(slices.Clone(t.troubles[node]), func(s Span) bool {
		return !s.covers(at)
	}))
}
