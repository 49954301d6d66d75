package harness

import (
	"slices"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// bootAgreement reports whether the n nodes of a booting cluster agree on the leader; see
// [agreement]. Some capabilities of a system depend on whether it has read-only standbys, so it
// also returns the capabilities that follow from these statuses.
func bootAgreement(
	statuses map[sut.NodeID]sut.Status, n int, system capability.Set, group string,
) (_ capability.Set, agree bool) {
	system = system.AfterBoot(len(withAccess(statuses, topology.ReadOnly)) > 0)
	system.SetGroupMembers(group, reportedMembers(statuses))
	filtered := map[sut.NodeID]sut.Status{}
	for id, st := range statuses {
		filtered[id] = system.FilterStatus(id, st)
	}
	agree, _ = agreement(filtered, n, &system, group)
	return system, agree && accessProblem(statuses, &system) == ""
}

// accessProblem checks that exactly one node accepts writes, in a system in which only the leader
// serves. It returns a description of the violation, or "" if there is none.
func accessProblem(statuses map[sut.NodeID]sut.Status, system *capability.Set) string {
	writable := withAccess(statuses, topology.ReadWrite)
	standbys := withAccess(statuses, topology.ReadOnly)
	switch {
	case !system.OnlyLeader || len(writable) == 1 || len(writable)+len(standbys) == 0:
		return ""
	case len(writable) == 0:
		return "no node accepted writes"
	case len(standbys) == 0:
		return phrase.List(writable) + " accepted writes"
	}
	return phrase.List(writable) + " accepted writes, but not " + phrase.List(standbys) +
		"\nIf that is intended, put the read-only nodes into a kind with \"serves: false\""
}

// withAccess returns the sorted names of the nodes that report the given access mode.
func withAccess(statuses map[sut.NodeID]sut.Status, access string) (nodes []string) {
	for id, st := range statuses {
		if st.Access == access {
			nodes = append(nodes, string(id))
		}
	}
	slices.Sort(nodes)
	return nodes
}
