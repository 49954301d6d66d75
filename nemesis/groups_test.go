package nemesis

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

var twoGroups = history.Groups{
	{Name: "a", Members: []string{"n1", "n2", "n3"}},
	{Name: "2", Members: []string{"n5", "n4", "n3"}},
}

// firstMemberLeads reports the first member of each of [twoGroups] as its leader.
type firstMemberLeads struct{ Admin }

func (firstMemberLeads) Status(ctx context.Context, id sut.NodeID) (sut.Status, error) {
	if twoGroups.Named(sut.GroupFrom(ctx)).Members[0] == string(id) {
		return sut.Status{Role: "leader", Leader: id}, nil
	}
	return sut.Status{}, nil
}

func upWithGroups(t *testing.T) *Env {
	t.Helper()
	env := up(t, 5)
	env.System, env.Admin = sharded{env.System.(*fake.Store)}, firstMemberLeads{env.Admin}
	env.Groups = twoGroups
	return env
}

func TestRolesReferToTheRecordedGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env, seen := upWithGroups(t), map[string]bool{}
		for seed := range uint64(8) {
			for target, size := range map[Target]int{Leader: 1, Follower: 1, Minority: 1, Majority: 2} {
				v := injectAndHeal(t, env, Step{ID: 1, Fault: "kill", Target: target, Seed: seed})
				g := twoGroups.Named(strings.Trim(string(v.Chosen[groupChoice]), `"`))
				seen[g.Name] = true
				isWrong := func(id sut.NodeID) bool {
					i := slices.Index(g.Members, string(id))
					return i < 0 || target == Leader && i > 0 || target == Follower && i == 0
				}
				if len(v.Nodes) != size || slices.ContainsFunc(v.Nodes, isWrong) {
					t.Errorf("the %s of %v is %v", target, g, v.Nodes)
				}
			}
			repeated := Step{ID: 1, Fault: "kill", Target: Leader, Seed: seed,
				Chosen: Choices{groupChoice: []byte("2")}}
			if v := injectAndHeal(t, env, repeated); v.Nodes[0] != "n5" {
				t.Errorf("a step for group 2 hit %v, want n5", v.Nodes)
			}
		}
		if len(seen) != len(twoGroups) {
			t.Errorf("the seeds chose only %v", seen)
		}
	})
}

func TestEachGroupNeedsItsMajority(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := upWithGroups(t)
		for target, want := range map[Target]bool{"n1+n5": true, "n3+n5": false} {
			if v := injectAndHeal(t, env, Step{ID: 1, Fault: "kill", Target: target}); *v.Majority != want {
				t.Errorf("majority without %s = %v, want %v", target, *v.Majority, want)
			}
		}
	})
}

func TestGroupsTakeTurnsOutsideOfScenarios(t *testing.T) {
	for _, scenario := range []string{"", "catch-up"} {
		chooser, last := newGroupChooser(twoGroups), ""
		for id := range 10 {
			group, err := chooser.choose(Step{ID: id, Target: Leader, Scenario: scenario})
			if err != nil || id > 0 && (group == last) != (scenario != "") {
				t.Errorf("scenario %q: step %d has the group %q after %q, error %v", scenario, id, group,
					last, err)
			}
			last = group
		}
	}
}
