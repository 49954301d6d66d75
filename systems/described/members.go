package described

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

var (
	_ sut.Membership  = (*System)(nil)
	_ sut.Learning    = (*System)(nil)
	_ sut.Conditional = (*System)(nil)
)

// Members implements [sut.Membership].
func (s *System) Members(ctx context.Context, n sut.Node) (ids []sut.NodeID, err error) {
	if s.spec.Members == nil {
		return nil, s.unsupported("has no membership changes")
	}
	list, err := s.members.list(ctx, n)
	for _, m := range list {
		if !m.learner {
			ids = append(ids, m.ID)
		}
	}
	return ids, err
}

// SetMembers implements [sut.Membership].
func (s *System) SetMembers(ctx context.Context, n sut.Node, want []sut.Node) error {
	return s.ChangeMembers(ctx, n, want, nil)
}

// ChangeMembers implements [sut.Learning]. Unless the file has the request "set", voters and
// learners may differ in at most one node from the members that n reports.
func (s *System) ChangeMembers(ctx context.Context, n sut.Node, voters, learners []sut.Node) error {
	m := s.spec.Members
	switch {
	case !m.Changes():
		return s.unsupported("has no membership changes")
	case len(learners) > 0 && s.KeysFor(sut.FeatureLearners) != "":
		return s.unsupported("has no learners")
	}
	all := s.layout.knownNodes()
	change := tmpl.MemberChange{Voters: s.layout.nodesOf(voters, all),
		Learners: s.layout.nodesOf(learners, all)}
	if m.Supports(sysfile.SetMembers) {
		return s.members.change(ctx, n, sysfile.SetMembers, change)
	}
	list, err := s.members.list(ctx, n)
	if err != nil {
		return sut.Failed(err) // nothing has been changed
	}
	steps := stepsTo(list, voters, learners)
	switch {
	case len(steps) > 1:
		return s.unsupported("changes one member at a time")
	case len(steps) == 0:
		return nil
	case steps[0].change == sysfile.DemoteVoter && !m.Supports(sysfile.DemoteVoter):
		return s.unsupported("cannot make a voting member a learner")
	}
	step := steps[0]
	change.Member, change.MemberID = s.layout.nodeOf(step.Node, all), step.storeID
	if err := s.members.change(ctx, n, step.change, change); err != nil {
		return err
	}
	if m.AddFirst && (step.change == sysfile.AddVoter || step.change == sysfile.AddLearner) {
		s.members.await(ctx, list, step.ID)
	}
	return nil
}

func (s *System) unsupported(why string) error {
	return sut.Failed(fmt.Errorf("the system %s %s: %w", s.spec.Name, why, errors.ErrUnsupported))
}

// memberStep is a change of a single member.
type memberStep struct {
	change string
	member
}

// stepsTo returns the changes that turn list into voters and learners.
func stepsTo(list []member, voters, learners []sut.Node) (steps []memberStep) {
	for _, m := range list {
		votes, isLearner := slices.Contains(voters, m.Node), slices.Contains(learners, m.Node)
		switch {
		case !votes && !isLearner:
			steps = append(steps, memberStep{sysfile.RemoveMember, m})
		case votes && m.learner:
			steps = append(steps, memberStep{sysfile.PromoteLearner, m})
		case isLearner && !m.learner:
			steps = append(steps, memberStep{sysfile.DemoteVoter, m})
		}
	}
	for _, n := range slices.Concat(voters, learners) {
		switch {
		case indexOf(list, n.ID) >= 0:
		case slices.Contains(learners, n):
			steps = append(steps, memberStep{sysfile.AddLearner, member{Node: n}})
		default:
			steps = append(steps, memberStep{sysfile.AddVoter, member{Node: n}})
		}
	}
	return steps
}

// change sends a change to n.
func (ms membership) change(
	ctx context.Context, n sut.Node, name string, c tmpl.MemberChange,
) error {
	if err := ms.via.changeMembers(ctx, n, name, c); err != nil {
		return fmt.Errorf("%s on %s: %w", name, n.ID, err)
	}
	return nil
}

const (
	// newMemberTimeout bounds the wait until all members know a new member, since some members may be
	// unreachable.
	newMemberTimeout = time.Second
	// listInterval is the time between two requests for the members.
	listInterval = 5 * time.Millisecond
)

// await waits, for at most newMemberTimeout, until all members list the node id. A joining
// node may ask any member for its own identity, and exit if that member does not know it yet.
func (ms membership) await(ctx context.Context, members []member, id sut.NodeID) {
	ctx, cancel := context.WithTimeout(ctx, newMemberTimeout)
	defer cancel()
	var wg sync.WaitGroup
	for _, m := range members {
		wg.Go(func() {
			_ = wait.Until(ctx, listInterval, func() bool { // the change has taken effect in any case
				list, _ := ms.list(ctx, m.Node)
				return indexOf(list, id) >= 0
			})
		})
	}
	wg.Wait()
}
