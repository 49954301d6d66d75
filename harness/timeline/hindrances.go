package timeline

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

// Hindrance is an interval in which a fault impaired a node on which all requests may depend,
// usually the leader, without causing a failover. Followers that still hear from a slow leader do
// not elect another.
type Hindrance struct {
	Interval
	Node  string
	Fault *history.Fault
	// Leads says that the node was seen to be the leader. Otherwise it may have been.
	Leads bool
	// OnlyWrites says that its disk failed, so that it could still serve reads.
	OnlyWrites bool
	// Delay is the delay of its syncs or packets if the fault does nothing else; otherwise 0.
	Delay time.Duration
}

// Hindrances returns the hindrances of the run, in order of time.
func (t *Timeline) Hindrances() (all []Hindrance) {
	var times []time.Duration
	for _, r := range t.Reigns {
		times = append(times, r.From, r.To)
	}
	firstOpen := 0 // the hindrances before this index have their final To
	t.sweep(t.Nodes, times, func(at time.Duration, spans map[string][]Span) {
		for ; firstOpen < len(all); firstOpen++ {
			all[firstOpen].To = at
		}
		leader := t.reign(at)
		mayBeDeposed := leader.To <= at || t.isDown(spans[leader.Node], at)
		for _, node := range t.Nodes {
			for _, s := range spans[node] {
				if s.Cause < 0 || slices.Contains([]State{Paused, Stopped, Exited}, worst(spans[node]).State) {
					continue
				}
				f := &t.Faults[s.Cause]
				hidden := s.State == Cut && f.Effects[node].NoClients // its status cannot be seen
				mayLead := leader.Node == node || leader.Node == "" || t.mayBeOnEveryPath(node) ||
					hidden && mayBeDeposed
				// A delayed follower also delays every write if the other nodes are not a quorum.
				if (mayLead || t.hasShortDelay(f) && !t.hasFaultFreeQuorum(spans, at)) &&
					(hidden || s.State == Slowed || s.State == BadDisk) {
					all = append(all, Hindrance{Interval{at, history.Never}, node, f, leader.Node == node,
						s.State == BadDisk, delayOf(f)})
				}
			}
		}
	})
	return all
}

// hasFaultFreeQuorum reports whether the members without any fault are a quorum.
func (t *Timeline) hasFaultFreeQuorum(spans map[string][]Span, at time.Duration) bool {
	members := t.nemesisStateAt(at).members
	return t.Topology(members).Suffice(slices.DeleteFunc(slices.Clone(members), func(n string) bool {
		return slices.ContainsFunc(spans[n], func(s Span) bool { return s.State != Starved })
	}))
}

// delayOf returns the longest delay that a fault adds, or 0 if the fault does more than delay.
func delayOf(f *history.Fault) (longest time.Duration) {
	for _, e := range f.Effects {
		if e.Delay == 0 {
			return 0
		}
		longest = max(longest, e.Delay)
	}
	return longest
}

// hasShortDelay reports whether a fault only adds a delay that is far below the election timeout.
// Its nodes still count for a quorum.
func (t *Timeline) hasShortDelay(f *history.Fault) bool {
	delay := delayOf(f)
	return delay > 0 && delay <= t.shortDelay
}

// shortDelay returns the longest delay that counts as short: an eighth of the election timeout. It
// estimates the election timeout as an eighth of the outage limit. The limit is capped at 10 s,
// since a longer one may be the user's choice and unrelated to elections.
func shortDelay(limit time.Duration) time.Duration { return min(limit, 10*time.Second) / 64 }
