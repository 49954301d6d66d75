package nemesis

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
)

// requestLog is an Admin that passes the voters of each membership request to a function.
type requestLog struct {
	Admin
	onRequest func(voters []sut.NodeID)
}

func (r requestLog) SetMembers(ctx context.Context, via sut.NodeID, want []sut.NodeID) error {
	r.onRequest(want)
	return r.Admin.SetMembers(ctx, via, want)
}

// No store recovers once most of its voters have lost their disks, or once its log holds a change
// to such voters.
func TestOverlappingChangesLeaveAMajorityWithDisks(t *testing.T) {
	kinds := []string{"pause", "kill", "membership-replace", "membership-replace",
		"membership-replace", "membership-remove", "membership-add", "membership-rotate",
		"membership-race", "membership-step"}
	deleted := 0
	for seed := range uint64(200) {
		synctest.Test(t, func(t *testing.T) {
			rng := rand.New(rand.NewPCG(seed, 1))
			env := up(t, 3)
			var plan Schedule
			var story []string
			disks := &wiping{Managed: env.Cluster.(cluster.Managed)}
			check := func(voters []sut.NodeID) {
				if !topology.Of(voters).IsMajority(without(voters, disks.wiped)) {
					t.Errorf("seed %d, after %q: of the voters %v, %v have no disks",
						seed, story, voters, disks.wiped)
				}
			}
			env.Cluster, env.Admin = disks, requestLog{env.Admin, check}
			for i := range 4 {
				step := Step{ID: i + 1, Fault: kinds[rng.IntN(len(kinds))], Seed: seed,
					Target: Target(fmt.Sprint("n", 1+rng.IntN(3)))}
				if step.Fault == "membership-add" || step.Fault == "membership-rotate" {
					step.Target = All
				}
				plan.Steps = append(plan.Steps, step)
			}
			n, err := New(env, plan, 0, slog.New(slog.DiscardHandler))
			if err != nil {
				t.Fatal(err)
			}
			for _, step := range plan.Steps {
				story = append(story, fmt.Sprint(step.Fault, " ", step.Target))
				n.tasks[step.ID].step = step
				n.Do(t.Context(), Value{Step: step.ID, Action: "inject"}.op(step.Fault, ""))
				check(env.voters())
			}
			n.Heal(t.Context())
			check(env.voters())
			deleted += len(disks.wiped)
		})
	}
	if deleted < 100 {
		t.Errorf("only %d disks were deleted", deleted)
	}
}

// rejoining is a system that changes several members at once, and whose former members join again
// with empty disks.
type rejoining struct{ *fake.Store }

func (rejoining) Joining(sut.Node, []sut.Node, []sut.Node) sut.Joining {
	return sut.Joining{Wipe: true}
}

// A voter that comes back with an empty disk has forgotten its votes and entries.
func TestAMemberIsRemovedBeforeItRejoinsWithAnEmptyDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		var got []string
		env.System = rejoining{env.System.(*fake.Store)}
		env.Admin = requestLog{env.Admin, func(voters []sut.NodeID) {
			state, _ := env.Cluster.Host("n2").State(t.Context())
			got = append(got, fmt.Sprint(voters, " ", state))
		}}
		injectAll(t, env, Step{ID: 1, Fault: "membership-replace", Target: "n2"})
		want := []string{fmt.Sprint("[n1 n3] ", cluster.Gone), fmt.Sprint("[n1 n2 n3] ", cluster.Running)}
		if !slices.Equal(got, want) {
			t.Errorf("requested voters, and the state of n2: got %q, want %q", got, want)
		}
	})
}
