package nemesis

import (
	"context"
	"slices"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/system/topology"
)

// memberRequest is the membership that a request asked for. The voters are sorted.
type memberRequest struct{ voters, learners []sut.NodeID }

// noteResponse updates the unanswered requests with the result of r.
func (m *members) noteResponse(r memberRequest, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case err == nil:
		m.unanswered = nil
	case !sut.Definite(err) && !slices.Equal(r.voters, m.voters):
		m.dropUnanswered(r.voters)
		m.unanswered = append(m.unanswered, r)
	}
}

// dropUnanswered forgets the requests for these voters. The caller holds mu.
func (m *members) dropUnanswered(voters []sut.NodeID) {
	m.unanswered = slices.DeleteFunc(m.unanswered,
		func(r memberRequest) bool { return slices.Equal(r.voters, voters) })
}

func (m *members) listUnanswered() []memberRequest {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.unanswered)
}

// undecided returns the nodes that an unanswered request would add to the voters or remove from
// them.
func (e *Env) undecided() (ids []sut.NodeID) {
	now := e.ids()
	for _, r := range e.members.listUnanswered() {
		ids = union(ids, append(without(now, r.voters), without(r.voters, now)...))
	}
	return sorted(ids)
}

// certainMembers is [Env.changedMembers] without the voters that an unanswered request would
// remove. If it would replace all voters, they all stay: otherwise no node would be checked.
func (e *Env) certainMembers() []sut.NodeID {
	now := e.ids()
	certain := without(now, e.undecided())
	if len(certain) == 0 || len(certain) == len(now) {
		return e.changedMembers()
	}
	e.members.mu.Lock()
	defer e.members.mu.Unlock()
	e.members.changed = true
	return certain
}

// adoptLateChange updates the members if an unanswered request has taken effect after the nemesis
// stopped waiting for it. The caller holds members.change.
func (e *Env) adoptLateChange(ctx context.Context) {
	if e.isChanging() {
		return
	}
	for _, r := range e.members.listUnanswered() {
		before, named := e.ids(), e.votersNamedBy(ctx, r.voters)
		informed := slices.DeleteFunc(slices.Clone(r.voters),
			func(id sut.NodeID) bool { return !slices.Equal(named[id], r.voters) })
		for _, id := range r.voters {
			if len(informed) > 0 && e.members.isUnstarted(id) && !e.ledger.of(id).isHeld() {
				_ = e.start(ctx, id, before) // the checkers report a member that never responds
			}
		}
		// Nodes may name a change that is not committed, and that the next leader discards.
		if topology.Of(r.voters).IsMajority(informed) && slices.Contains(informed, e.currentLeader(ctx)) {
			for _, id := range without(before, r.voters) {
				e.members.setLearner(id, slices.Contains(r.learners, id))
			}
			e.members.set(r.voters)
			return
		}
	}
}
