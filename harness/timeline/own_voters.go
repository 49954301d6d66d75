package timeline

import (
	"slices"
	"sync"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
)

// LostQuorum is a time in which the voters that a store had chosen by itself may have had no
// healthy majority.
type LostQuorum struct {
	Interval
	Voters []string
	// Certain says that the store listed these voters before and after that time, and that they
	// lacked a majority where raftcheck's members had one.
	Certain bool
}

// SawVoters reports whether a leader ever listed its voters.
func (t *Timeline) SawVoters() bool { return len(t.voterLists) > 0 }

// voterLists returns the observations [history.Voters] that apply to all requests of h.
func voterLists(h *history.History) []Observation {
	return slices.DeleteFunc(Observed(h, history.Voters), func(o Observation) bool {
		return o.Op.Group != GroupOf(h)
	})
}

// LostQuorums returns the times in which the store may have had no quorum because it had taken
// away the vote of a member.
func (t *Timeline) LostQuorums() (all []LostQuorum) {
	segments := sync.OnceValue(func() []segment { return t.segments(always) })
	for i, list := range t.voterLists {
		if !t.omitsMember(&list) {
			continue
		}
		// The voters changed at some time between the last request for one list and the next list.
		possible, certain := Interval{list.Since, history.Never}, Interval{list.Op.Time, history.Never}
		if i+1 < len(t.voterLists) {
			possible.To, certain.To = t.voterLists[i+1].Op.Time, t.voterLists[i+1].Since
		}
		for _, seg := range segments() {
			during := seg.Intersect(possible)
			if during.Length() <= 0 || topology.Of(list.Members).IsMajority(seg.up) {
				continue
			}
			all = append(all, LostQuorum{during, list.Members, false})
			if sure := during.Intersect(certain); sure.Length() > 0 &&
				t.Topology(seg.members).Suffice(seg.up) {
				all = append(all, LostQuorum{sure, list.Members, true})
			}
		}
	}
	return all
}

// omitsMember reports whether a list lacks a voter that raftcheck was neither adding nor removing.
func (t *Timeline) omitsMember(list *Observation) bool {
	at, group := list.Op.Time, t.groups.Named(list.Op.Group)
	omitted := without(t.kinds.Voting(t.nemesisStateAt(at).members), list.Members)
	return slices.ContainsFunc(omitted, func(node string) bool {
		return group.MayInclude(node) && t.At(node, at).State != Outside && !t.isUndecided(node, at)
	})
}
