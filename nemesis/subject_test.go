package nemesis

import (
	"slices"
	"testing"
	"testing/synctest"
)

func TestRolesAroundTheSubject(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 5)
		leader, err := env.awaitLeader(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		all := actConcurrently(t, scenarioOf(t, env,
			"at: 0s, for: 20ms, fault: pause, target: follower",
			"at: 40ms, for: 20ms, fault: pause, target: third",
			"at: 80ms, for: 20ms, fault: pause, target: subject",
			"at: 120ms, for: 20ms, fault: kill, target: others"), 0)
		id := injected(t, all, 1).Nodes[0]
		if got := injected(t, all, 2).Nodes; len(got) != 1 || got[0] == id || got[0] == leader {
			t.Errorf("third: got %v, want a node other than %s and %s", got, id, leader)
		}
		if got := injected(t, all, 3).Nodes; len(got) != 1 || got[0] != id {
			t.Errorf("subject: got %v, want %s", got, id)
		}
		if got := injected(t, all, 4).Nodes; len(got) != 2 || slices.Contains(got, id) {
			t.Errorf("others: got %v, want two nodes other than %s", got, id)
		}
	})
}
