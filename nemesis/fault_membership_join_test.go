package nemesis

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// An exclusive fault waits until others are healed, and they wait for it.
func TestSolitaryFaultRunsAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 5)
		s := Schedule{Steps: []Step{
			{ID: 1, Fault: "pause", Target: "n1", At: 0, For: 4 * time.Second},
			{ID: 2, Fault: "membership-crash", Target: Follower, At: time.Second, For: time.Second},
			{ID: 3, Fault: "pause", Target: "n2", At: 2 * time.Second, For: time.Second},
		}}
		n, err := New(env, s, 0, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		n.agenda.maxOpen = 5
		var order []string
		for now := time.Duration(0); ; now += time.Second {
			op, state := n.checkedNext(t, now)
			if state == generator.Done {
				break
			}
			if now > time.Minute {
				t.Fatalf("the solitary fault never starts after %v", order)
			}
			if state != generator.Ready {
				continue
			}
			op.Time = now
			done := n.Do(t.Context(), op)
			n.checkedUpdate(t, done)
			var v Value
			if err := json.Unmarshal(done.Value, &v); err != nil {
				t.Fatal(err)
			}
			if v.Outcome != Installed && v.Outcome != Healed {
				t.Errorf("%+v", v)
			}
			order = append(order, v.Action+" "+op.F)
		}
		want := []string{"inject pause", "heal pause", "inject membership-crash",
			"heal membership-crash", "inject pause", "heal pause"}
		if !slices.Equal(order, want) {
			t.Errorf("got  %q\nwant %q", order, want)
		}
	})
}

// An exclusive fault that failed is retried after the others.
func TestFailedSolitaryFaultDoesNotBlockOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, err := New(up(t, 1), Schedule{Steps: []Step{
			{ID: 1, Fault: "membership-crash", Target: "n9", For: time.Second},
			{ID: 2, Fault: "pause", Target: "n1", At: 5 * time.Second, For: time.Second},
		}}, 0, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		act(t, n)
		act(t, n)
		if v := act(t, n); v.Step != 2 || v.Outcome != Installed {
			t.Errorf("got %+v, want the pause", v)
		}
	})
}

// TestJoiningNodesThatDie checks that each case runs once, whatever the order, and that the members
// are the original ones in the end.
func TestJoiningNodesThatDie(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for seed := range uint64(5) {
			env := up(t, 3)
			asked := map[string]int{}
			env.Note = func(_ string, _ sut.NodeID, value any) {
				if op := value.(MemberOp); op.Op == "set-members" && op.Type == "invoke" {
					asked[fmt.Sprint(op.Members)]++
				}
			}
			n := injectAll(t, env, Step{ID: 1, Fault: "membership-crash", Target: Follower, Seed: seed})
			// The requests: n4 three times while it is down, once when it is back, and once while a member
			// is down; n5 once; and only the old members after each of the four cases.
			want := map[string]int{"[n1 n2 n3 n4]": 5, "[n1 n2 n3 n5]": 1, "[n1 n2 n3]": 4}
			if !maps.Equal(asked, want) {
				t.Errorf("seed %d: got requests for %v, want %v", seed, asked, want)
			}
			n.Heal(t.Context())
			for _, id := range env.allIDs() {
				state := cluster.Running
				if slices.Contains([]sut.NodeID{"n4", "n5", "n6"}, id) {
					state = cluster.Gone
				}
				if err := checkProcess(t.Context(), env, id, state); err != nil {
					t.Errorf("seed %d: %v", seed, err)
				}
			}
		}
	})
}

// TestTwoAdministrators checks that both changes are requested, whatever their outcomes, and that
// the original members are restored in the end.
func TestTwoAdministrators(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		asked := map[string]int{}
		var mu sync.Mutex
		env.Note = func(_ string, _ sut.NodeID, value any) {
			mu.Lock()
			defer mu.Unlock()
			if op := value.(MemberOp); op.Op == "set-members" && op.Type == "invoke" {
				asked[fmt.Sprint(op.Members)]++
			}
		}
		n := injectAll(t, env, Step{ID: 1, Fault: "membership-race", Target: "n2"})
		if want := map[string]int{"[n1 n2 n3 n4]": 1, "[n1 n3]": 1}; !maps.Equal(asked, want) {
			t.Errorf("got requests for %v, want %v", asked, want)
		}
		during := env.voters()
		if fromLeader, err := env.Admin.Members(t.Context(), "n1"); err != nil ||
			!slices.Equal(sorted(fromLeader), during) {
			t.Errorf("the members are %v (%v), and the nemesis believes %v", fromLeader, err, during)
		}
		n.Heal(t.Context())
		if got, want := env.voters(), []sut.NodeID{"n1", "n2", "n3"}; !slices.Equal(got, want) {
			t.Errorf("members after the heal: got %v, want %v", got, want)
		}
		if err := checkProcess(t.Context(), env, "n4", cluster.Gone); err != nil {
			t.Error(err)
		}
	})
}
