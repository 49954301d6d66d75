package nemesis

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestAnIndeterminateRemovalCountsUntilAChangeSucceeds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 5)
		store := env.Admin
		expectState := func(want string) {
			t.Helper()
			twoDown := faultStates{"n3": {process: cluster.Kill}, "n4": {process: cluster.Kill}}
			got := fmt.Sprintf("certain %v, undecided %v, minority %d, survives two: %v",
				env.members().certainMembers(), env.members().undecided(),
				env.faultTolerance(5), env.majorityWith(twoDown))
			if got != want {
				t.Errorf("got %s, want %s", got, want)
			}
		}
		env.Admin = erringAdmin{store, false, context.DeadlineExceeded}
		takeSteps(t, env, "remove")
		expectState("certain [n1 n3 n4 n5], undecided [n2], minority 1, survives two: false")
		env.Admin = store
		takeSteps(t, env, "add")
		expectState("certain [n1 n2 n3 n4 n5 n6], undecided [], minority 2, survives two: true")
	})
}

func TestAnIndeterminateAdditionIsAdoptedWhenItTakesEffect(t *testing.T) {
	for _, addFirst := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			env := up(t, 3)
			if addFirst {
				env.System = restarting{env.System.(*fake.Store)}
			}
			store, want := env.Admin, []sut.NodeID{"n1", "n2", "n3", "n4"}
			env.Admin = erringAdmin{store, false, context.DeadlineExceeded}
			takeSteps(t, env, "add")
			if err := store.SetMembers(t.Context(), env.currentLeader(t.Context()), want); err != nil {
				t.Fatal(err)
			}
			env.changer().reviewMembers(t.Context())
			if got := fmt.Sprint(env.topology().VoterSets()); got != "[[n1 n2 n3 n4]]" {
				t.Errorf("added before its start: %v: got the voters %s, want only %v", addFirst, got, want)
			}
			wantProcess(t, env, "n4", cluster.Running)
		})
	}
}
