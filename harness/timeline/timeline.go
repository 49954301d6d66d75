// Package timeline derives from a history the state of each node at any time of a run, and its
// cause: whether the node could serve, and if not, why. Checkers and reports use it, and need no
// exceptions of their own.
package timeline

import (
	"cmp"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/faultinfo/action"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/nodelog/logalarm"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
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
	// BadDisk: its disk responds with errors, is full, or has damaged files.
	BadDisk
	// Booting: its process has started but not responded yet.
	Booting
	// Paused: a fault suspends its process.
	Paused
	// Stopped: a fault ended its process.
	Stopped
	// Exited: its process ended by itself.
	Exited
	// Outside: it is not a member, or has just become a member and not responded since.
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
	// Itself means that the node caused the state.
	Itself Cause = -1 - iota
	// Raftcheck means that raftcheck caused the state, or the machine that it shares with the nodes.
	Raftcheck
)

// Span is a time in which a node was in one state.
type Span struct {
	State    State
	From, To time.Duration // To is [history.Never] if the state lasts to the end
	Cause    Cause
	// Peers lists, for Cut, the nodes that cannot reach it; nil if that is not known.
	Peers []string

	// neverCameBack says, for Booting, that the node never responded again, although the other nodes
	// served clients after its time to boot was over. So it was not waiting for them.
	neverCameBack bool
}

func (s *Span) covers(at time.Duration) bool { return s.From <= at && at < s.To }

// continues reports whether s has the state and the cause of earlier, and begins before it is over.
func (s *Span) continues(earlier *Span) bool {
	return s.State == earlier.State && s.Cause == earlier.Cause &&
		earlier.From <= s.From && s.From <= earlier.To
}

// Timeline has the states of all nodes.
type Timeline struct {
	// Nodes are all nodes that ever were members. Faults, Exits of processes and Reigns of leaders
	// are in order of time.
	Nodes  []string
	Faults []history.Fault
	Exits  []Exit
	Reigns []Reign
	// Lost is the first process of raftcheck itself that ended during the run, or nil. Later
	// observations say nothing about the nodes.
	Lost *Observation

	harmless  []bool // for each of Faults; see [faultsOf]
	kinds     topology.Kinds[string]
	after     map[string][]string // see [history.Header.After]
	sharded   bool
	groups    history.Groups
	primaries []Reign // see [primaries]
	// spans holds for each node its spans in states other than Serving, ordered by From. They may
	// overlap.
	spans        map[string][]Span
	statuses     []Observation // also includes [Stalled] and [Behind]
	bootRestarts []Observation // during the boot of the cluster
	waits        []Observation // see [machineWaits]
	// leftRunning records the processes that were not restarted after errors of their disks.
	leftRunning   []Observation
	workingDisks  []Observation // see [DiskWorked]
	stops, doubts []Observation // see [Stopping] and [action.DataInDoubt]
	nemesisStates []nemesisState
	openRequests  []openRequest
	voterLists    []Observation
	busy          []Observation
	downtimes     map[string][]Interval // see [Timeline.Downtimes]
	shortDelay    time.Duration         // see [Timeline.hasShortDelay]
	electionTime  time.Duration         // how long an election may take
	standbyTime   time.Duration         // see [history.Header.StandbyTime]
	standbySetup  time.Duration         // see [history.Header.StandbySetup]
	unknownSince  time.Duration         // from when on the states of the nodes are not known
	firstBoot     time.Duration         // how long the cluster took to serve at the beginning
	rebootLimit   time.Duration         // how long a restarted node may boot
	attached      *history.Attached     // nil if raftcheck started the nodes
	recoveryLimit time.Duration         // see [history.Header.RecoveryLimit]
	finalReadsAt  time.Duration         // when the final reads began
	end           time.Duration         // of the history
}

// New reads the timeline of a history.
func New(h *history.History) *Timeline {
	t := &Timeline{spans: map[string][]Span{}, end: h.Ops.End(),
		nemesisStates: nemesisStates(h), Reigns: reigns(h), primaries: primaries(h)}
	t.Faults, t.harmless = faultsOf(h)
	t.stops, t.doubts = Observed(h, Stopping), Observed(h, action.DataInDoubt)
	t.kinds, t.after = h.Header.Kinds, h.Header.After
	t.standbyTime, t.standbySetup = h.Header.StandbyTime, h.Header.StandbySetup
	t.groups = h.Header.Groups
	t.sharded = h.Header.Sharded || len(t.groups) > 0
	t.leftRunning, t.workingDisks = Observed(h, "left_running"), Observed(h, DiskWorked)
	t.statuses = Observed(h, "status", Stalled, Behind)
	t.bootRestarts = Observed(h, logalarm.BootRestart)
	t.Nodes = t.nodes(h)
	t.finalReadsAt = Phase(h, "final")
	if work := Phase(h, "work"); work != history.Never {
		t.firstBoot = work
	}
	t.openRequests, t.voterLists = openRequests(h), voterLists(h)
	t.busy = Observed(h, Busy, history.Starved)
	t.waits = machineWaits(t.busy)
	// The first boot included an election, so its length is an upper bound. It may also have included
	// much one-time work, so the estimate is capped at half of the availability limit.
	t.electionTime = min(t.firstBoot, cmp.Or(h.Header.AvailabilityLimit/2, t.firstBoot))
	t.rebootLimit = t.firstBoot
	t.attached, t.recoveryLimit = h.Header.Attached, h.Header.RecoveryLimit
	if t.attached != nil { // the run has seen no boot
		t.firstBoot = 0
		t.rebootLimit = t.attached.BootLimit
		t.electionTime = h.Header.AvailabilityLimit / 2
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
	t.unknownSince = t.unknownFrom(h)
	t.downtimes = map[string][]Interval{}
	for _, n := range t.Nodes {
		t.add(n, Span{State: Booting, To: t.firstBoot, Cause: Raftcheck})
		t.add(n, Span{State: Unknown, From: t.unknownSince, To: history.Never, Cause: Raftcheck})
		slices.SortStableFunc(t.spans[n], func(a, b Span) int { return cmp.Compare(a.From, b.From) })
		t.downtimes[n] = t.findDowntimes(n)
	}
	return t
}

// unknownFrom returns the time from which the states of the nodes are unknown, because raftcheck
// lost one of its own processes. The result is the end of the last successful operation before the
// loss, since the process may have stopped working at any later time. If the loss is a failed
// command, the effects of its step are unknown, so the result is no later than the start of that
// step.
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
	if t.Lost.Helper != CommandHelper {
		return last
	}
	stepStart := last
	for op := range h.Ops.Others() {
		beginsStep := op.Process == history.Nemesis && op.Type == history.Invoke
		if beginsStep && op.Index < t.Lost.Op.Index {
			stepStart = op.Time
		}
	}
	return min(last, stepStart)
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
	all := t.spans[node]
	if last := len(all) - 1; last >= 0 && s.continues(&all[last]) {
		all[last].To = max(all[last].To, s.To)
		all[last].neverCameBack = s.neverCameBack
	} else if s.From < s.To {
		t.spans[node] = append(all, s)
	}
}

// sweep calls visit, in order of time, for each of the given times and whenever a span of the nodes
// begins or ends. visit gets the current spans by node.
func (t *Timeline) sweep(
	nodes []string, times []time.Duration, visit func(at time.Duration, spans map[string][]Span),
) {
	for _, n := range nodes {
		for _, s := range t.spans[n] {
			times = append(times, s.From, s.To, t.bootDeadline(&s))
		}
	}
	slices.Sort(times)
	spans, next := map[string][]Span{}, map[string]int{}
	for _, at := range slices.Compact(times) {
		if at == history.Never {
			return
		}
		for _, n := range nodes {
			spans[n] = slices.DeleteFunc(spans[n], func(s Span) bool { return s.To <= at })
			all := t.spans[n]
			for ; next[n] < len(all) && all[next[n]].From <= at; next[n]++ {
				spans[n] = append(spans[n], all[next[n]])
			}
		}
		visit(at, spans)
	}
}

// States returns the successive states of a node over the whole run.
func (t *Timeline) States(node string) (states []Span) {
	t.sweep([]string{node}, []time.Duration{0}, func(at time.Duration, spans map[string][]Span) {
		s := worst(spans[node])
		last := len(states) - 1
		unchanged := last >= 0 && states[last].State == s.State && states[last].Cause == s.Cause
		if at >= t.end || unchanged {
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

// UpUntil returns the last instant before the node's first downtime that overlaps s. That instant
// may precede s. If the node was up throughout s, it returns the end of s.
func (t *Timeline) UpUntil(node string, s Interval) time.Duration {
	up := s.To
	for _, down := range t.downtimes[node] {
		if down.From <= s.To && s.From < down.To {
			up = min(up, down.From-1)
		}
	}
	return up
}

// Downtimes returns the intervals in which a node could not serve, so that its errors say nothing
// about the cluster. A node whose membership is uncertain counts as able to serve.
func (t *Timeline) Downtimes(node string) []Interval { return t.downtimes[node] }

func (t *Timeline) findDowntimes(node string) (all []Interval) {
	for _, s := range t.spans[node] {
		down := Interval{s.From, t.downUntil(&s)}
		switch s.State {
		case Cut, BadDisk, Paused, Stopped, Exited:
			all = append(all, down)
		case Outside, Booting:
			// These spans end with a status, which is recorded only for known members. So a node whose
			// membership is uncertain may have been up during the span.
			all = append(all, down.Without(t.undecidedTimes(node))...)
		}
	}
	return all
}

// Affected returns the nodes that had a fault, had exited or were booting at some time of s.
func (t *Timeline) Affected(s Interval) []string {
	return slices.DeleteFunc(slices.Clone(t.Nodes), func(node string) bool {
		return !slices.ContainsFunc(t.spans[node], func(span Span) bool {
			return span.State != Starved && span.State < Outside && s.Overlaps(Interval{span.From, span.To})
		})
	})
}

// BootTime returns how long a node may take to boot. It excludes the election, since the outage
// limits already allow for one.
func (t *Timeline) BootTime() time.Duration { return max(t.firstBoot-t.electionTime, 0) }

// Unobserved returns the time after raftcheck lost one of its own processes. It may be empty.
func (t *Timeline) Unobserved() Interval { return Interval{t.unknownSince, history.Never} }

// At returns the state of a node at a time.
func (t *Timeline) At(node string, at time.Duration) Span {
	return worst(slices.DeleteFunc(slices.Clone(t.spans[node]), func(s Span) bool {
		return !s.covers(at)
	}))
}
