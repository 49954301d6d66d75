package timeline

import (
	"reflect"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

// Majorities returns the longest stretches in which the same majority of the members could serve,
// whatever happened to other nodes. They may overlap, and the last stretch may end at
// [history.Never]. With kinds of node, the majority includes the nodes that each kind needs.
// A stretch also ends where the store may need an election: when a fault hits its leader, or when
// other nodes come back in such quick succession that the store had no time for an election.
func (t *Timeline) Majorities() []Interval {
	return t.stretches(func(time.Duration, map[string][]Span) bool { return true })
}

// Healthy returns the stretches of [Timeline.Majorities] in which no fault was active, and
// nothing is known that would keep the node from serving. A node that does not vote may depend on
// any member.
func (t *Timeline) Healthy(node string) []Interval {
	needs := []string{node}
	if !t.kinds.Of(node).Votes {
		needs = t.Nodes
	}
	return t.stretches(func(at time.Duration, now map[string][]Span) bool {
		for range t.During(Interval{at, at}) {
			return false
		}
		return !t.isUndecided(node, at) && !slices.ContainsFunc(needs, func(n string) bool {
			hasLeft := n != node && worst(now[n]).State == Outside
			return !hasLeft && slices.ContainsFunc(now[n], func(s Span) bool {
				return at < t.bootDeadline(&s) && s.State != Starved
			})
		})
	})
}

// condition reports whether something holds at a time at which the nodes have these spans.
type condition func(at time.Duration, now map[string][]Span) bool

// moment is an interval in which nothing changed.
type moment struct {
	Interval
	members  []string
	up       []string // the members not known to be unable to serve
	spared   []string // the nodes of up that no fault is being injected into; nil if unknown
	serves   bool     // a majority can serve
	election bool     // the store may need an election at its beginning
}

// stretches returns the longest times in which the same majority could serve, no election was
// needed, and the condition held.
func (t *Timeline) stretches(also condition) (all []Interval) {
	moments := t.moments(also)
	spared := map[string]int{} // by node, the moment since which it could serve
	first := 0                 // the moment at which a stretch may begin at the earliest
	for i, m := range moments {
		if m.election {
			first = i
		}
		if m.spared != nil {
			for _, n := range without(m.members, m.spared) {
				spared[n] = i + 1
			}
		}
		if !m.serves {
			first = i + 1
			continue
		}
		begin := first
		if len(m.members) > 0 { // histories of other tools do not name the members
			begin = min(max(first, t.sufficeSince(m.members, spared)), i)
		}
		if from := moments[begin].From; len(all) == 0 || all[len(all)-1].From != from {
			all = append(all, Interval{From: from})
		}
		all[len(all)-1].To = m.To
	}
	return all
}

// sufficeSince returns the earliest moment since which enough of the members could serve. since has
// that moment for each node.
func (t *Timeline) sufficeSince(members []string, since map[string]int) int {
	nodes := slices.SortedFunc(slices.Values(members), func(a, b string) int {
		return since[a] - since[b]
	})
	cluster, n := t.Topology(members), 1
	for n < len(nodes) && !cluster.Suffice(nodes[:n]) {
		n++
	}
	return since[nodes[n-1]]
}

// moments divides the run at every change.
func (t *Timeline) moments(also condition) (all []moment) {
	var times []time.Duration
	for _, c := range t.changes {
		times = append(times, c.at)
	}
	for _, r := range slices.Concat(t.Reigns, t.primaries) {
		times = append(times, r.From)
	}
	for _, r := range t.openRequests {
		times = append(times, r.From, r.To)
	}
	next := 0
	var last moment
	var elected time.Duration // when the store last may have needed an election
	t.sweep(t.Nodes, times, func(at time.Duration, now map[string][]Span) {
		before := next
		for next < len(t.changes) && t.changes[next].at <= at {
			next++
		}
		c := t.changes[next-1]
		m := moment{Interval: Interval{at, history.Never}, members: c.members}
		m.up = slices.DeleteFunc(slices.Clone(c.members), func(n string) bool {
			return t.isDown(now[n], at)
		})
		m.spared = t.spared(&c, m.up, at)
		cluster := t.Topology(m.members)
		m.serves = c.majority && (cluster.Suffice(m.up) || !t.nemesisMissed(c.members, at, now))
		if c.running || !m.serves && t.nemesisIsTooStrict(at) {
			m.serves = cluster.Suffice(m.spared) && !c.unsettled
		}
		m.serves = m.serves && t.requestedSuffice(now, at) && at < t.unknown && also(at, now)
		changed := next > before
		m.election = changed &&
			(m.spared == nil || last.spared == nil || !slices.Equal(m.members, last.members))
		hit, back := t.leaderHit(last.up, m.up, at), changed && len(without(m.up, last.up)) > 0
		if hit || back {
			m.election = m.election || hit || at-elected < t.electionTime
			elected = at
		}
		if len(all) > 0 {
			all[len(all)-1].To = at
		}
		all, last = append(all, m), m
	})
	return all
}

// leaderHit reports whether the leader went down, or a node that counts like a leader. If no leader
// was ever seen, any node may be the leader.
func (t *Timeline) leaderHit(before, now []string, at time.Duration) bool {
	r := t.reign(at)
	return slices.ContainsFunc(without(before, now), func(n string) bool {
		return r.Node == "" || r.Node == n && at <= r.To || t.mayCarryAll(n)
	})
}

// spared returns the nodes of up that no fault is being injected into, or nil if the effects of the
// faults are not known.
func (t *Timeline) spared(c *change, up []string, at time.Duration) []string {
	if c.unclear {
		return nil
	}
	for _, f := range t.During(Interval{at, at}) {
		if t.hasShortDelay(&f) {
			continue
		}
		if !sparesOthers(&f) {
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

// sparesOthers reports whether a fault certainly leaves the nodes that it does not name as they
// are, and the links between them.
func sparesOthers(f *history.Fault) bool {
	const hitsLinks = history.CutsLinks | history.SlowsNode | history.DisturbsMessages
	if len(f.Nodes) == 0 || f.Harms.Any(history.ChangesMembers) ||
		f.Effects == nil && f.Harms.Any(hitsLinks) { // an old history does not name all nodes
		return false
	}
	for node, e := range f.Effects {
		if e.Repeated || e.NoClients && f.Harms.Any(history.Misconfigures) { // it may lead, unseen
			return false
		}
		others := without(slices.Concat(e.CutFrom, e.DegradedFrom), f.Nodes)
		e.CutFrom, e.DegradedFrom, e.Delay = nil, nil, 0
		if !slices.Contains(f.Nodes, node) && (len(others) > 0 || !reflect.ValueOf(e).IsZero()) {
			return false
		}
	}
	return true
}

// isDown reports whether any of the current spans of a node keeps it from serving.
func (t *Timeline) isDown(now []Span, at time.Duration) bool {
	return slices.ContainsFunc(now, func(s Span) bool {
		delayed := s.State == Slowed && t.hasShortDelay(&t.Faults[s.Cause])
		return at < t.downUntil(&s) && s.State != Starved && !delayed
	})
}

// nemesisIsTooStrict reports whether a fault was active for which the nemesis denies a majority
// that may exist: a short delay, or clients that are cut off from some node.
func (t *Timeline) nemesisIsTooStrict(at time.Duration) bool {
	for _, f := range t.During(Interval{at, at}) {
		hidden := func(node string) bool { return f.Effects[node].NoClients }
		if t.hasShortDelay(&f) || slices.ContainsFunc(f.Nodes, hidden) {
			return true
		}
	}
	return false
}

// nemesisMissed reports whether the nemesis counted members that could not serve. It knows which
// nodes its faults hit, but not which nodes exited or are still booting. Nor does it know which
// members a change removes, which matters if a fault hits another member.
func (t *Timeline) nemesisMissed(members []string, at time.Duration, now map[string][]Span) bool {
	leaves, hit := false, false
	for _, node := range members {
		for _, s := range now[node] {
			switch {
			case at >= t.downUntil(&s) || s.State == Starved:
			case s.State == Exited || s.State == Booting:
				return true
			case s.State == Outside:
				leaves = true
			default:
				hit = true
			}
		}
	}
	return leaves && hit
}

// bootDeadline returns the time by which a node must serve. A booting node may take as long as the
// cluster did at the beginning of the run or, if it was already running, up to the boot limit.
func (t *Timeline) bootDeadline(s *Span) time.Duration {
	if s.State == Booting {
		return min(s.From+t.reboot, s.To)
	}
	return s.To
}

// downUntil returns the time from which a node counts for a majority again. That is its boot
// deadline, even if it has not answered: many stores answer only while the whole cluster works. A
// node that did not come back while the cluster was serving never counts again.
func (t *Timeline) downUntil(s *Span) time.Duration {
	if s.neverCameBack {
		return s.To
	}
	return t.bootDeadline(s)
}
