package timeline

import (
	"iter"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/faultinfo/faultrecord"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
)

// FaultRecord is the value of an operation of the nemesis.
type FaultRecord = faultrecord.Record[history.Harms, history.Effect]

// During yields the faults that may have been active at some time in s, each with its [Cause].
func (t *Timeline) During(s Interval) iter.Seq2[Cause, history.Fault] {
	return func(yield func(Cause, history.Fault) bool) {
		for i, f := range t.Faults {
			// A fault can be active from the time when its injection was requested (Asked).
			if f.Asked <= s.To && s.From < f.To && !yield(Cause(i), f) {
				return
			}
		}
	}
}

// harmfulDuring is [Timeline.During] without the harmless faults, which exempt nothing.
func (t *Timeline) harmfulDuring(s Interval) iter.Seq[history.Fault] {
	return func(yield func(history.Fault) bool) {
		for cause, f := range t.During(s) {
			if !t.harmless[cause] && !yield(f) {
				return
			}
		}
	}
}

// FirstHarm returns when the first fault began that is not harmless, or [history.Never].
func (t *Timeline) FirstHarm() time.Duration {
	for f := range t.harmfulDuring(Interval{0, history.Never}) {
		return f.Asked
	}
	return history.Never
}

// addFaults adds a span for each node that a fault affected.
func (t *Timeline) addFaults() {
	for i := range t.Faults {
		f := &t.Faults[i]
		for _, node := range t.Nodes {
			state, peers := t.stateOf(f, node)
			if state != Serving {
				t.add(node, Span{State: state, From: f.From, To: f.To, Cause: Cause(i), Peers: peers})
			}
		}
	}
}

// stateOf returns the state of a node under a fault and, for [Cut], the nodes that cannot reach it.
// It falls back to the fault's harms for older histories, which list only the target nodes, and for
// repeated faults, whose first effect does not describe them.
func (t *Timeline) stateOf(f *history.Fault, node string) (State, []string) {
	isTarget := slices.Contains(f.Nodes, node)
	e := f.Effects[node]
	if f.Effects == nil || e.Repeated {
		if isTarget {
			return stateUnder(f.Harms), nil
		}
		return Serving, nil
	}
	// affectedPeers returns the peers whose links with the node are affected in either direction;
	// peersOf selects the kind of effect. For a node that the fault does not target, it returns nil
	// unless the node is left without a majority.
	affectedPeers := func(peersOf func(history.Effect) []string) []string {
		peers := slices.Clone(peersOf(e))
		for other, eff := range f.Effects {
			if slices.Contains(peersOf(eff), node) && !slices.Contains(peers, other) {
				peers = append(peers, other)
			}
		}
		if !isTarget && len(t.kinds.Voting(peers)) <= topology.Minority(len(t.kinds.Voting(t.Nodes))) {
			return nil
		}
		slices.Sort(peers)
		return peers
	}
	cut := affectedPeers(func(e history.Effect) []string { return e.CutFrom })
	degraded := affectedPeers(func(e history.Effect) []string { return e.DegradedFrom })
	switch {
	case e.Process == "stopped":
		return Stopped, nil
	case e.Process == "paused":
		return Paused, nil
	case e.Disk != "" && e.Disk != "slow":
		return BadDisk, nil
	case e.NoClients, len(cut) > 0:
		return Cut, cut
	case len(degraded) > 0, e.WrongClock, e.Limited, e.Disk != "":
		return Slowed, nil
	}
	return Serving, nil
}

// stateUnder returns the state of a node under a fault with the harms h.
func stateUnder(h history.Harms) State {
	switch {
	case hasOnly(h, history.RestartsProcess|history.ChangesMembers):
		return Serving // the fault is over as soon as it has been seen
	case h.Any(history.EndsProcess):
		return Stopped
	case h.Any(history.PausesProcess):
		return Paused
	case h.Any(breaksDisk):
		return BadDisk
	case h.Any(history.CutsLinks):
		return Cut
	case h != 0:
		return Slowed
	}
	return Serving
}
