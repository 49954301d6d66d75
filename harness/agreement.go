package harness

import (
	"cmp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
)

// agreement examines the statuses of a cluster of n nodes for one group. agree reports whether
// every node responded and all voters agree on the leader, if the system names a leader. quiescent
// reports whether, in addition, all voters have applied every committed entry. If raftcheck cannot
// tell the groups apart, it is enough that each voter knows a leader.
func agreement(
	statuses map[sut.NodeID]sut.Status, n int, system *capability.Set, group string,
) (agree, quiescent bool) {
	if len(statuses) < n {
		return false, false
	}
	var first *sut.Status
	var term uint64 // the first term that is reported; in some stores, only the leader reports it
	agree = accessProblem(statuses, system) == ""
	quiescent = true
	for id, st := range statuses {
		if !system.Kinds.Of(id).Votes || system.IsOutside(group, id) {
			continue
		}
		agree = agree && (st.Leader != "" || system.Leaderless)
		quiescent = quiescent && st.Unparsed == ""
		if system.MixesGroups() {
			continue
		}
		if first == nil {
			first = &st
		}
		term = cmp.Or(term, st.Term)
		sameTerm := st.Term == 0 || st.Term == term
		agree = agree && st.Leader == first.Leader && sameTerm
		// A system file may report only one of the two indexes. The other is then 0.
		hasOneIndex := system.Described && min(st.Applied, st.Commit) == 0
		appliedAll := st.Applied == st.Commit || hasOneIndex
		sameState := appliedAll && st.Applied == first.Applied && st.Commit == first.Commit
		// A digest such as "4f1b at revision 12" includes its position, so it replaces the indexes.
		if strings.Contains(st.Digest, " at ") {
			sameState = st.Digest == first.Digest
		}
		quiescent = quiescent && sameState
	}
	return agree, agree && quiescent
}

// reportedMembers returns the sorted members of a group according to the nodes that claim to lead
// it, or nil if they report none.
func reportedMembers(statuses map[sut.NodeID]sut.Status) (members []sut.NodeID) {
	for id, st := range statuses {
		if !topology.Leads(st.Role) || st.Members == "" {
			continue
		}
		members = append(members, id) // some stores list only the leader's peers
		for name := range strings.FieldsSeq(st.Members) {
			members = append(members, sut.NodeID(name))
		}
	}
	slices.Sort(members)
	return slices.Compact(members)
}
