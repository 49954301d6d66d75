package timeline

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

// Hindrance is a time in which a fault hindered a node that all requests may depend on, without
// deposing it: followers that still hear from their leader elect no other leader.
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
	ended := 0 // all[:ended] have their end
	t.sweep(t.Nodes, times, func(at time.Duration, now map[string][]Span) {
		for ; ended < len(all); ended++ {
			all[ended].To = at
		}
		leader := t.reign(at)
		mayBeDeposed := leader.To <= at || t.isDown(now[leader.Node], at)
		for _, node := range t.Nodes {
			for _, s := range now[node] {
				if s.Cause < 0 || slices.Contains([]State{Paused, Stopped, Exited}, worst(now[node]).State) {
					continue
				}
				f := &t.Faults[s.Cause]
				hidden := s.State == Cut && f.Effects[node].NoClients // its status cannot be seen
				mayLead := leader.Node == node || leader.Node == "" || t.mayCarryAll(node) ||
					hidden && mayBeDeposed
				// Without a quorum that avoids it, a follower's delay is part of every write, too.
				if (mayLead || t.hasShortDelay(f) && !t.sufficeUndelayed(now, at)) &&
					(hidden || s.State == Slowed || s.State == BadDisk) {
					all = append(all, Hindrance{Interval{at, history.Never}, node, f, leader.Node == node,
						s.State == BadDisk, delayOf(f)})
				}
			}
		}
	})
	return all
}

// sufficeUndelayed reports whether the members without any fault are a quorum.
func (t *Timeline) sufficeUndelayed(now map[string][]Span, at time.Duration) bool {
	members := t.changeAt(at).members
	return t.Topology(members).Suffice(slices.DeleteFunc(slices.Clone(members), func(n string) bool {
		return slices.ContainsFunc(now[n], func(s Span) bool { return s.State != Starved })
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

// shortDelay returns an eighth of the election timeout, for which a limit on outages allows about
// eight times. A longer limit than 10 s may be the user's choice, and says nothing about elections.
func shortDelay(limit time.Duration) time.Duration { return min(limit, 10*time.Second) / 64 }
