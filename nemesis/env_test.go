package nemesis

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestExitedNodesAreStartedForTheNextFault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 5)
		held := Step{ID: 1, Fault: "kill", Target: "n1"}
		if _, err := kill(t.Context(), env, held); err != nil {
			t.Fatal(err)
		}
		if err := env.Cluster.Host("n2").Signal(t.Context(), cluster.Kill); err != nil {
			t.Fatal(err)
		}
		if _, err := pause(t.Context(), env, Step{ID: 2, Target: Follower}); err != nil {
			t.Fatal(err)
		}
		for id, want := range map[sut.NodeID]bool{"n1": true, "n2": false} {
			if st, err := env.Cluster.Host(id).State(t.Context()); err != nil || st == cluster.Gone != want {
				t.Errorf("%s is %s (%v); gone should be %t", id, st, err, want)
			}
		}
	})
}

func TestSmallClustersLackSomeTargets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lacks := map[int][]Target{
			1: {Minority, Follower, LeaderMinority, FollowerMinority},
			2: {Minority, LeaderMinority, FollowerMinority},
			3: nil,
		}
		for n, without := range lacks {
			env := up(t, n)
			for _, target := range []Target{
				All, Minority, Majority, Leader, Follower, LeaderMinority, FollowerMinority,
			} {
				nodes, err := env.resolve(t.Context(), env.chooser(Step{Target: target}))
				if want := slices.Contains(without, target); Skipped(err) != want || err == nil == want {
					t.Errorf("%s of %d nodes: got %v, %v; missing should be %t", target, n, nodes, err, want)
				}
			}
		}
	})
}

func TestATargetListsNodesAndRoles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 5) // n1 leads
		for target, want := range map[Target][]sut.NodeID{
			"n2+n4": {"n2", "n4"}, "leader+n3": {"n3", "n1"}, "n1+leader": {"n1"}, "n2+n99": nil,
		} {
			got, err := env.resolve(t.Context(), env.chooser(Step{Target: target}))
			if !slices.Equal(got, want) || Skipped(err) != (want == nil) {
				t.Errorf("%s: got %v, %v, want %v", target, got, err, want)
			}
		}
	})
}

// busy is an Admin whose nodes respond slowly.
type busy struct {
	Admin
	quick sut.NodeID
}

func (b busy) Status(ctx context.Context, id sut.NodeID) (sut.Status, error) {
	if id != b.quick {
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
			return sut.Status{}, ctx.Err()
		}
	}
	return b.Admin.Status(ctx, id)
}

func TestLeaderIsFoundWhileNodesAreSlow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		leader := env.currentLeader(t.Context())
		if leader == "" {
			t.Fatal("no node leads")
		}
		env.Admin = busy{Admin: env.Admin}
		if got := env.currentLeader(t.Context()); got != leader {
			t.Errorf("got %q from busy nodes, want %s", got, leader)
		}
		env.Admin = busy{Admin: env.Admin.(busy).Admin, quick: leader}
		began := time.Now()
		if got := env.currentLeader(t.Context()); got != leader || time.Since(began) > statusGrace {
			t.Errorf("got %q after %v, want %s without the others", got, time.Since(began), leader)
		}
	})
}

// quorumChecked is an Admin whose nodes lead only while a majority works.
type quorumChecked struct {
	Admin
	env *Env
}

func (q quorumChecked) Status(ctx context.Context, id sut.NodeID) (sut.Status, error) {
	if !q.env.majorityWorks() {
		return sut.Status{ID: id, Role: "candidate"}, nil
	}
	return q.Admin.Status(ctx, id)
}

// Two faults have each cut off a follower of three nodes, and need a leader to go on.
func TestFaultsDoNotWaitForEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env, began := up(t, 3), time.Now()
		leader := env.currentLeader(t.Context())
		env.Admin = quorumChecked{env.Admin, env}
		errs := make(chan error)
		for i, id := range without(env.voters(), []sut.NodeID{leader}) {
			go func() {
				eff, err := reconnectAndKillLeader(t.Context(), env, Step{ID: i + 1, Target: Target(id)})
				if Skipped(err) {
					_, _ = eff.Undo(t.Context())
				}
				errs <- err
			}()
		}
		first, second := <-errs, <-errs
		if took := time.Since(began); !Skipped(first) || second != nil || took >= leaderTimeout {
			t.Errorf("after %v: %v and %v; want one skipped soon, and one injected", took, first, second)
		}
	})
}

// pod makes a fake host a [cluster.Pod]. Types that embed it add the methods that they need.
type pod struct {
	cluster.ManagedHost
	missingMethods
}

type missingMethods struct{ cluster.Pod }

func podOf(h cluster.Host) pod { return pod{ManagedHost: h.(cluster.ManagedHost)} }

func (p pod) Terminate(ctx context.Context, _ time.Duration) error {
	return p.Signal(ctx, cluster.Term)
}

func (pod) Observe(context.Context, string) (bool, error) { return false, nil }

// stopping is a Host that records how long it may take to stop.
type stopping struct {
	cluster.Pod
	timeout time.Duration
}

func (s *stopping) Terminate(_ context.Context, timeout time.Duration) error {
	s.timeout = timeout
	return nil
}

func TestSlowNodesMayTakeLongerToStop(t *testing.T) {
	for pace, want := range map[time.Duration]time.Duration{
		0: cluster.UsualPatience, 15 * time.Second: 3 * cluster.UsualPatience,
	} {
		host, env := &stopping{}, &Env{Pace: cluster.Pace(pace)}
		if err := env.sendSignal(t.Context(), host, cluster.Term); err != nil || host.timeout != want {
			t.Errorf("a cluster that took %v to boot: got %v, %v, want %v", pace, host.timeout, err, want)
		}
	}
}

func TestOnlyTheStartOfAShutdownIsRecorded(t *testing.T) {
	for fault, want := range map[string][]sut.NodeID{"stop": {"n2"}, "kill": nil, "pause": nil} {
		synctest.Test(t, func(t *testing.T) {
			env := up(t, 3)
			var got []sut.NodeID
			env.Note = func(f string, id sut.NodeID, _ any) {
				state, _ := env.Cluster.Host(id).State(t.Context())
				if f == "stopping" && state == cluster.Running {
					got = append(got, id)
				}
			}
			injectAll(t, env, Step{ID: 1, Fault: fault, Target: "n2"})
			if !slices.Equal(got, want) {
				t.Errorf("%s: got the stops of %v, want %v", fault, got, want)
			}
		})
	}
}
