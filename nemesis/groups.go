package nemesis

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// groupChoice is the key in [Choices] of the Raft group that a step is aimed at.
const groupChoice = "group"

// groupPart is the [Step.part] whose random numbers choose the group. No fault has that many parts.
const groupPart = 1000

// chooseGroup returns the Raft group that the roles and requests of a step refer to, or "" for a
// system without groups. The steps of a scenario build on each other, so they share a group. The
// caller holds n.mu.
func (n *Nemesis) chooseGroup(step Step) (string, error) {
	if len(n.env.Groups) == 0 {
		return "", nil
	}
	names := n.env.Groups.Names()
	group, err := step.recordedGroup(names)
	if err != nil {
		return "", err
	}
	if step.Scenario != "" {
		group = cmp.Or(group, n.scenarioGroups[step.Scenario])
	}
	group = cmp.Or(group, names[step.part(groupPart).rng().IntN(len(names))])
	n.scenarioGroups[step.Scenario] = group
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
