package timeline

import (
	"reflect"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

// Majorities returns the maximal intervals in which one fixed majority of the members could serve,
// whatever happened to the other nodes. The intervals may overlap, and the last may end at
// [history.Never]. If the cluster has several kinds of node, a majority includes the nodes that
// each kind needs.
//
// An interval also ends where the store may need an election: when a fault hits its leader, or when
// other nodes come back in such quick succession that the store had no time for an election.
func (t *Timeline) Majorities() []Interval { return t.majorityIntervals(always) }

// Healthy returns the parts of [Timeline.Majorities] in which no harmful fault was active, and
// nothing is known that would keep the node from serving. A node that does not vote may depend on
// any member, so all members must be healthy for it.
func (t *Timeline) Healthy(node string) []Interval {
	neededNodes := []string{node}
	if !t.kinds.Of(node).Votes {
		neededNodes = t.Nodes
	}
	return t.majorityIntervals(func(at time.Duration, spans map[string][]Span) bool {
		for range t.harmfulDuring(Interval{at, at}) {
			return false // some fault is active
		}
		cannotServe := func(n string) bool {
			hasLeft := n != node && worst(spans[n]).State == Outside
			return !hasLeft && slices.ContainsFunc(spans[n], func(s Span) bool {
				return at < t.bootDeadline(&s) && s.State != Starved
			})
		}
		return !t.isUndecided(node, at) && !slices.ContainsFunc(neededNodes, cannotServe)
	})
}

// Idle returns the parts of s in which no fault was active, not even a harmless one. Only those
// show a store's usual speed and whether its leader is stable, since a compaction takes time and a
// transfer changes the leader.
func (t *Timeline) Idle(s Interval) []Interval {
	var active []Interval
	for _, f := range t.During(s) {
		active = append(active, Interval{f.Asked, f.To})
	}
	return s.Without(active)
}

// condition is a predicate on the cluster at a given time. spans holds the current spans by node.
type condition func(at time.Duration, spans map[string][]Span) bool

func always(time.Duration, map[string][]Span) bool { return true }

// segment is an interval in which the state of the cluster did not change.
type segment struct {
	Interval
	members    []string
	up         []string // the members not known to be unable to serve
	unaffected []string // up, without the targets of injections in progress; nil if unknown
	canServe   bool     // a majority can serve
	mayElect   bool     // the store may need an election at its beginning
}

// majorityIntervals returns the maximal intervals in which the same majority could serve, no
// election was needed, and the condition extra held.
func (t *Timeline) majorityIntervals(extra condition) (all []Interval) {
	segments := t.segments(extra)
	// upSince holds for each node the index of the segment since which it could serve.
	upSince := map[string]int{}
	// first is the index of the earliest segment at which the current interval may begin.
	first := 0
	for i, seg := range segments {
		if seg.mayElect {
			first = i
		}
		if seg.unaffected != nil {
			for _, n := range without(seg.members, seg.unaffected) {
				upSince[n] = i + 1
			}
		}
		if !seg.canServe {
			first = i + 1
			continue
		}
		begin := first
		if len(seg.members) > 0 { // histories of other tools do not name the members
			begin = min(max(first, t.quorumSince(seg.members, upSince)), i)
		}
		if from := segments[begin].From; len(all) == 0 || all[len(all)-1].From != from {
			all = append(all, Interval{From: from})
		}
		all[len(all)-1].To = seg.To
	}
	return all
}

// quorumSince returns the index of the earliest segment since which a quorum of the members could
// serve without interruption. since holds that index for each node.
func (t *Timeline) quorumSince(members []string, since map[string]int) int {
	nodes := slices.SortedFunc(slices.Values(members), func(a, b string) int {
		return since[a] - since[b]
	})
	cluster := t.Topology(members)
	n := 1
	for n < len(nodes) && !cluster.Suffice(nodes[:n]) {
		n++
	}
	return since[nodes[n-1]]
}

// segments divides the run at every change of a node, of the leader or of the nemesis.
func (t *Timeline) segments(extra condition) (all []segment) {
	var times []time.Duration
	for _, state := range t.nemesisStates {
		times = append(times, state.at)
	}
	for _, r := range slices.Concat(t.Reigns, t.primaries) {
		times = append(times, r.From)
	}
	for _, r := range t.openRequests {
		times = append(times, r.From, r.To)
	}
	nextState := 0
	var last segment
	var lastElection time.Duration // when the store last may have needed an election
	t.sweep(t.Nodes, times, func(at time.Duration, spans map[string][]Span) {
		oldNextState := nextState
		for nextState < len(t.nemesisStates) && t.nemesisStates[nextState].at <= at {
			nextState++
		}
		state := t.nemesisStates[nextState-1]
		seg := segment{Interval: Interval{at, history.Never}, members: state.members}
		seg.up = slices.DeleteFunc(slices.Clone(state.members), func(n string) bool {
			return t.isDown(spans[n], at)
		})
		seg.unaffected = t.unaffectedNodes(&state, seg.up, at)
		cluster := t.Topology(seg.members)
		// Start from the nemesis's view of the majority, and correct it where the timeline knows more.
		seg.canServe = state.hasMajority &&
			(cluster.Suffice(seg.up) || !t.nemesisOvercounted(state.members, at, spans))
		if state.stepRunning || !seg.canServe && t.nemesisIsTooStrict(at) {
			seg.canServe = cluster.Suffice(seg.unaffected) && !state.membersUncertain
		}
		seg.canServe = seg.canServe && t.openRequestsHaveQuorum(spans, at) &&
			at < t.unknownSince && extra(at, spans)
		stateChanged := nextState > oldNextState
		effectsUnknown := seg.unaffected == nil || last.unaffected == nil
		seg.mayElect = stateChanged && (effectsUnknown || !slices.Equal(seg.members, last.members))
		leaderDown := t.leaderWentDown(last.up, seg.up, at)
		nodeReturned := stateChanged && len(without(seg.up, last.up)) > 0
		if leaderDown || nodeReturned {
			seg.mayElect = seg.mayElect || leaderDown || at-lastElection < t.electionTime
			lastElection = at
		}
		if len(all) > 0 {
			all[len(all)-1].To = at
		}
		all = append(all, seg)
		last = seg
	})
	return all
}

// leaderWentDown reports whether the leader went down, or a node through which all requests may
// pass. If no leader was ever seen, any node may be the leader.
func (t *Timeline) leaderWentDown(upBefore, upNow []string, at time.Duration) bool {
	r := t.reign(at)
	return slices.ContainsFunc(without(upBefore, upNow), func(n string) bool {
		return r.Node == "" || r.Node == n && at <= r.To || t.mayBeOnEveryPath(n)
	})
}

// unaffectedNodes returns the nodes of up that no fault is being injected into, or nil if the
// effects of the faults are not known.
func (t *Timeline) unaffectedNodes(state *nemesisState, up []string, at time.Duration) []string {
	if state.targetsUnknown {
		return nil
	}
	for f := range t.harmfulDuring(Interval{at, at}) {
		if t.hasShortDelay(&f) {
			continue
		}
		if !affectsOnlyTargets(&f) {
			return nil
		}
		if at < f.From {
			up = without(up, f.Nodes)
		}
	}
	return up
}

// without returns the nodes that are not among others.
func without(nodes, others []string) []string {
	return slices.DeleteFunc(slices.Clone(nodes), func(n string) bool {
		return slices.Contains(others, n)
	})
}

// affectsOnlyTargets reports whether a fault certainly affects neither the nodes that it does not
// name nor the links between those nodes.
func affectsOnlyTargets(f *history.Fault) bool {
	const hitsLinks = history.CutsLinks | history.SlowsNode | history.DisturbsMessages
	mayOmitNodes := f.Effects == nil && f.Harms.Any(hitsLinks) // in an old history
	if len(f.Nodes) == 0 || f.Harms.Any(history.ChangesMembers) || mayOmitNodes {
		return false
	}
	for node, e := range f.Effects {
		// The first effect of a repeated fault does not describe the later effects. A misconfigured node
		// that clients cannot reach may become the leader without being seen.
		if e.Repeated || e.NoClients && f.Harms.Any(history.Misconfigures) {
			return false
		}
		others := without(slices.Concat(e.CutFrom, e.DegradedFrom), f.Nodes)
		e.CutFrom, e.DegradedFrom, e.Delay = nil, nil, 0
		hasOwnEffect := !reflect.ValueOf(e).IsZero()
		if !slices.Contains(f.Nodes, node) && (len(others) > 0 || hasOwnEffect) {
			return false
		}
	}
	return true
}

// isDown reports whether any of the current spans of a node keeps it from serving.
func (t *Timeline) isDown(spans []Span, at time.Duration) bool {
	return slices.ContainsFunc(spans, func(s Span) bool {
		delayed := s.State == Slowed && t.hasShortDelay(&t.Faults[s.Cause])
		return at < t.downUntil(&s) && s.State != Starved && !delayed
	})
}

// nemesisIsTooStrict reports whether the nemesis may have recorded "no majority" although a
// majority could serve. It does so under a short delay, when clients are cut off from a node, and
// when only another Raft group has lost its majority.
func (t *Timeline) nemesisIsTooStrict(at time.Duration) bool {
	for _, f := range t.During(Interval{at, at}) {
		hidden := func(node string) bool { return f.Effects[node].NoClients }
		if t.hasShortDelay(&f) || slices.ContainsFunc(f.Nodes, hidden) || t.groups.HaveMembers() {
			return true
		}
	}
	return false
}

// nemesisOvercounted reports whether the nemesis counted members towards its majority that could
// not serve. It knows which nodes its faults hit, but not which nodes exited or are still booting.
// Nor does it know which members a change removes, which matters if a fault hits another member.
func (t *Timeline) nemesisOvercounted(
	members []string, at time.Duration, spans map[string][]Span,
) bool {
	anyLeaving, anyFaulty := false, false
	for _, node := range members {
		for _, s := range spans[node] {
			switch {
			case at >= t.downUntil(&s) || s.State == Starved: // the node counts for a majority
			case s.State == Exited || s.State == Booting:
				return true
			case s.State == Outside:
				anyLeaving = true
			default:
				anyFaulty = true
			}
		}
	}
	return anyLeaving && anyFaulty
}

// bootDeadline returns the time by which the node of s must serve: normally the end of s. A boot
// may last only as long as the cluster's first boot or, in an attached cluster, the boot limit.
func (t *Timeline) bootDeadline(s *Span) time.Duration {
	if s.State == Booting {
		return min(s.From+t.rebootLimit, s.To)
	}
	return s.To
}

// downUntil returns the time from which a node counts for a majority again. That is its boot
// deadline, even if it has not responded: many stores respond only while the whole cluster works. A
// node that did not come back while the cluster was serving never counts again.
func (t *Timeline) downUntil(s *Span) time.Duration {
	if s.neverCameBack {
		return s.To
	}
	return t.bootDeadline(s)
}
