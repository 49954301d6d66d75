package nemesis

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// groupChoice is the key in [Choices] of the Raft group that a step is aimed at.
const groupChoice = "group"

// groupPart is the [Step.part] whose random numbers choose the group. No fault has that many parts.
const groupPart = 1000

// groupChooser assigns Raft groups to the steps of a plan, in order. The steps with the same target
// take the groups in turn, from a random start, so that even a short run hits the leader of each
// group. The steps of a scenario build on each other, so they share a group.
type groupChooser struct {
	groups     history.Groups
	byTarget   map[Target]int // the index of the last group
	byScenario map[string]string
}

func newGroupChooser(groups history.Groups) groupChooser {
	return groupChooser{groups, map[Target]int{}, map[string]string{}}
}

// choose returns the group that the roles and requests of a step refer to, or "" for a system
// without groups.
func (c groupChooser) choose(step Step) (string, error) {
	if len(c.groups) == 0 {
		return "", nil
	}
	names := c.groups.Names()
	recorded, err := step.recordedGroup(names)
	if err != nil {
		return "", err
	}
	last, known := c.byTarget[step.Target]
	if !known {
		last = step.part(groupPart).rng().IntN(len(names))
	}
	group := cmp.Or(recorded, c.byScenario[step.Scenario], names[(last+1)%len(names)])
	c.byTarget[step.Target] = slices.Index(names, group)
	if step.Scenario != "" {
		c.byScenario[step.Scenario] = group
	}
	return group, nil
}

// recordedGroup returns the group in [Step.Chosen], which must be one of names, or "" for none.
func (s Step) recordedGroup(names []string) (group string, _ error) {
	raw, ok := s.Chosen[groupChoice]
	if json.Unmarshal(raw, &group) != nil {
		group = string(raw) // a number
	}
	if ok && !slices.Contains(names, group) {
		return "", fmt.Errorf("there is no Raft group %q; the system has %s", group,
			strings.Join(names, ", "))
	}
	return group, nil
}

// groupOf returns the Raft group of a step.
func (n *Nemesis) groupOf(step int) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.tasks[step].group
}

// groupVoters lists the voters of the Raft group of ctx in order. They are all voters, unless the
// system reports the members of its groups.
func (e *Env) groupVoters(ctx context.Context) []sut.NodeID {
	return e.topology().Groups.Named(sut.GroupFrom(ctx)).Among(e.voters())
}
