package nemesis

import (
	"context"
	"slices"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
)

// memberRequest is the membership that a request asked for. The voters are sorted.
type memberRequest struct{ voters, learners []sut.NodeID }

// recordResponse updates m.indeterminate with the result of the request r. A success supersedes all
// earlier requests, and an error that leaves the outcome unknown adds r.
func (m *members) recordResponse(r memberRequest, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case err == nil:
		m.indeterminate = nil
	case !sut.Definite(err) && !slices.Equal(r.voters, m.voters):
		m.dropIndeterminate(r.voters)
		m.indeterminate = append(m.indeterminate, r)
	}
}

// dropIndeterminate forgets the requests for these voters. The caller holds mu.
func (m *members) dropIndeterminate(voters []sut.NodeID) {
	m.indeterminate = slices.DeleteFunc(m.indeterminate,
		func(r memberRequest) bool { return slices.Equal(r.voters, voters) })
}

func (m *members) listIndeterminate() []memberRequest {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.indeterminate)
}

// undecided returns the nodes that a request with an unknown outcome would add to the voters or
// remove from them.
func (m *members) undecided() (ids []sut.NodeID) {
	voters := m.list()
	for _, r := range m.listIndeterminate() {
		ids = union(ids, append(without(voters, r.voters), without(r.voters, voters)...))
	}
	return sorted(ids)
}

// certainMembers is [members.changedMembers] without the voters that a request with an unknown
// outcome may remove. If that would leave no voter, it omits none, since otherwise no node would be
// checked.
func (m *members) certainMembers() []sut.NodeID {
	voters := m.list()
	certain := without(voters, m.undecided())
	if len(certain) == 0 || len(certain) == len(voters) {
		return m.changedMembers()
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.changed = true
	return certain
}

// adoptLateChange updates the members if a request with an unknown outcome has taken effect after
// the nemesis stopped waiting for it. The caller holds changeMu.
func (mc *memberChanger) adoptLateChange(ctx context.Context) {
	if mc.members.isChanging() {
		return
	}
	for _, r := range mc.members.listIndeterminate() {
		before, reported := mc.env.voters(), mc.votersReportedBy(ctx, r.voters)
		informed := slices.DeleteFunc(slices.Clone(r.voters),
			func(id sut.NodeID) bool { return !slices.Equal(reported[id], r.voters) })
		for _, id := range r.voters {
			if len(informed) > 0 && mc.members.isUnstarted(id) && !mc.env.faults.stateOf(id).mayBeDown() {
				_ = mc.startJoining(ctx, id, before) // the checkers report a member that never responds
			}
		}
		// Nodes may report an uncommitted change that the next leader discards, so the leader must report
		// it too.
		majorityKnows := topology.Of(r.voters).IsMajority(informed)
		if majorityKnows && slices.Contains(informed, mc.env.currentLeader(ctx)) {
			for _, id := range without(before, r.voters) {
				mc.members.setLearner(id, slices.Contains(r.learners, id))
			}
			mc.members.setVoters(r.voters)
			return
		}
	}
}
