package nemesis

import (
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// The steps of a scenario revolve around one node, its subject: for example, a follower is cut off,
// and later killed while it catches up. These roles are relative to that node.
const (
	// subject is the subject itself. A node becomes the subject when a step of a scenario hits it as
	// the leader or a follower, or when a [window] opens in it. Until then a random follower is
	// chosen.
	subject Target = "subject"
	// third is a member that is neither the subject nor the leader.
	third Target = "third"
	// others is as many members as the cluster can lose, without the subject.
	others Target = "others"
)

// subjectTracker holds the subject of the current scenario.
type subjectTracker struct {
	mu sync.Mutex
	id sut.NodeID // guarded by mu
	// lastHit lists the nodes of the latest harmful fault, guarded by mu.
	lastHit []sut.NodeID
}

func (t *subjectTracker) recordHit(ids []sut.NodeID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.lastHit = ids
}

// chooseLastHit chooses the subject among the members that the latest harmful fault hit, or else
// among all members. It needs no leader.
func (t *subjectTracker) chooseLastHit(members []sut.NodeID, rng *rand.Rand) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if lastHit := without(members, without(members, t.lastHit)); len(lastHit) > 0 {
		members = lastHit
	}
	t.id = members[rng.IntN(len(members))]
}

func (t *subjectTracker) set(id sut.NodeID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.id = id
}

// update makes the first node of hit the subject, if step belongs to a scenario and targets the
// leader, a follower or the subject. Pinned targets such as "leader=n3" count too. A step that
// waits for a window does not change the subject here.
func (t *subjectTracker) update(step Step, hit []sut.NodeID) {
	role, _, _ := strings.Cut(string(step.Target), "=")
	setsSubject := slices.Contains([]Target{Leader, Follower, subject}, Target(role))
	if setsSubject && step.Policy().KeepsOrder && step.During == "" && len(hit) > 0 {
		t.set(hit[0])
	}
}

func (t *subjectTracker) get() sut.NodeID {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.id
}

// subject returns the node with the role [subject].
func (e *Env) subject(ctx context.Context, rng *rand.Rand) (sut.NodeID, error) {
	if id := e.subjects.get(); id != "" && e.topology().IsMember(id) {
		return id, nil
	}
	ids, err := e.resolveRole(ctx, Follower, rng)
	if err != nil {
		return "", err
	}
	e.subjects.set(ids[0])
	return ids[0], nil
}

// resolveSubjectRole finds the nodes with the role [subject], [third] or [others].
func (e *Env) resolveSubjectRole(
	ctx context.Context, t Target, rng *rand.Rand,
) ([]sut.NodeID, error) {
	id, err := e.subject(ctx, rng)
	if err != nil {
		return nil, err
	}
	switch ids := e.groupVoters(ctx); t {
	case others:
		return sampleNodes(without(ids, []sut.NodeID{id}), e.faultTolerance(len(ids)), rng, t)
	case third:
		leader, err := e.leaderOrStandIn(ctx, rng)
		if err != nil {
			return nil, err
		}
		return e.pickMemberExcept(ctx, rng, third, id, leader)
	}
	return []sut.NodeID{id}, nil
}

// pickMemberExcept returns one member for the role t, see [Env.pickOne].
func (e *Env) pickMemberExcept(
	ctx context.Context, rng *rand.Rand, t Target, except ...sut.NodeID,
) ([]sut.NodeID, error) {
	return e.pickOne(without(e.groupVoters(ctx), except), rng, t)
}

// pickOne returns one node of ids for the role t, preferably a node that no fault stops.
func (e *Env) pickOne(ids []sut.NodeID, rng *rand.Rand, t Target) ([]sut.NodeID, error) {
	mayBeDown := func(n sut.NodeID) bool { return e.faults.stateOf(n).mayBeDown() }
	if up := slices.DeleteFunc(slices.Clone(ids), mayBeDown); len(up) > 0 {
		ids = up
	}
	return sampleNodes(ids, 1, rng, t)
}
