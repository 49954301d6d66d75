package nemesis

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// walkOf returns a plan of single steps, all of which target n2.
func walkOf(moves ...string) (s Schedule) {
	for i, do := range moves {
		s.Steps = append(s.Steps, Step{ID: i + 1, Fault: "membership-step", Target: "n2",
			At: time.Duration(i), Params: Params{"do": do, "when": whenInTurn}})
	}
	return s
}

// takeSteps injects and heals single steps, and returns the outcome of the last injection.
func takeSteps(t *testing.T, env *Env, moves ...string) (last Outcome) {
	t.Helper()
	n, err := New(env, walkOf(moves...), 0, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	for range moves {
		last = act(t, n).Outcome
		act(t, n)
	}
	return last
}

func wantProcess(t *testing.T, env *Env, id sut.NodeID, want cluster.State) {
	t.Helper()
	if err := checkProcess(t.Context(), env, id, want); err != nil {
		t.Error(err)
	}
}

func TestSingleStepsAreNotUndone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env, asked := up(t, 3), []string{}
		env.Admin = recordingAdmin{env.Admin, &asked}
		takeSteps(t, env, "add-learner", "add", "promote", "demote", "promote", "remove", "add-learner",
			"remove-learner", "promote")
		want := []string{"[n1 n2 n3] learning [n4]", "[n1 n2 n3 n5] learning [n4]",
			"[n1 n2 n3 n4 n5] learning []", "[n1 n3 n4 n5] learning [n2]", "[n1 n2 n3 n4 n5] learning []",
			"[n1 n3 n4 n5] learning []", "[n1 n3 n4 n5] learning [n6]", "[n1 n3 n4 n5] learning []"}
		if diff := cmp.Diff(want, asked); diff != "" {
			t.Errorf("asked for (-want +got):\n%s", diff)
		}
		wantProcess(t, env, "n2", cluster.Gone)
	})
}

// erringAdmin responds to each change with err, and carries it out if applies is set.
type erringAdmin struct {
	Admin
	applies bool
	err     error
}

func (a erringAdmin) SetMembers(ctx context.Context, via sut.NodeID, want []sut.NodeID) error {
	if a.applies {
		return errors.Join(a.Admin.SetMembers(ctx, via, want), a.err)
	}
	return a.err
}

func TestTheNodesTellTheOutcomeOfAStep(t *testing.T) {
	for _, c := range []struct {
		applies bool
		err     error
		want    string
		joining cluster.State
	}{
		{true, context.DeadlineExceeded, "installed [[n1 n2 n3 n4]]", cluster.Running},
		{false, context.DeadlineExceeded, "indeterminate [[n1 n2 n3] [n1 n2 n3 n4]]", cluster.Gone},
		{false, sut.Failed(errors.New("busy")), "skipped [[n1 n2 n3]]", cluster.Gone},
	} {
		synctest.Test(t, func(t *testing.T) {
			env, asked := up(t, 3), []string{}
			env.System = restarting{env.System.(*fake.Store)}
			env.Admin = recordingAdmin{erringAdmin{env.Admin, c.applies, c.err}, &asked}
			got := fmt.Sprintf("%s %v", takeSteps(t, env, "add"), env.topology().VoterSets())
			if got != c.want || len(asked) != 1 && !sut.Definite(c.err) {
				t.Errorf("got %s after %d requests, want %s", got, len(asked), c.want)
			}
			wantProcess(t, env, "n4", c.joining)
		})
	}
}

func TestAStepStaysOpenWhileAFaultMayHoldItUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		store := env.Admin
		env.System = restarting{env.System.(*fake.Store)}
		env.Admin = erringAdmin{store, false, context.DeadlineExceeded}
		slow := partID{step: 9}
		env.faults.set(slow, faultStates{"n3": {disk: wire.DiskFaults{SyncDelay: time.Minute}}})
		if got := takeSteps(t, env, "add", "remove"); got != SkippedFault || env.majorityWorks() {
			t.Errorf("the next step is %s, and a majority works: %v", got, env.majorityWorks())
		}
		if err := ensureRunning(t.Context(), env, "n4"); err != nil {
			t.Fatal(err)
		}
		wantProcess(t, env, "n4", cluster.Gone)
		env.faults.set(slow, nil)
		want := []sut.NodeID{"n1", "n2", "n3", "n4"}
		err := errors.Join(store.SetMembers(t.Context(), env.currentLeader(t.Context()), want),
			env.changer().refreshMembers(t.Context()))
		if err != nil || !cmp.Equal(env.voters(), want) {
			t.Errorf("after the request has arrived: got %v, %v, want %v", env.voters(), err, want)
		}
		wantProcess(t, env, "n4", cluster.Running)
	})
}

func TestAnUncertainLearnerIsGivenUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env, asked := up(t, 3), []string{}
		store := env.Admin
		env.Admin = recordingAdmin{erringAdmin{store, true, context.DeadlineExceeded}, &asked}
		takeSteps(t, env, "add-learner")
		env.Admin = recordingAdmin{store, &asked}
		takeSteps(t, env, "remove")
		want := []string{"[n1 n2 n3] learning [n4]", "[n1 n2 n3] learning []", "[n1 n3] learning []"}
		if diff := cmp.Diff(want, asked); diff != "" {
			t.Errorf("asked for (-want +got):\n%s", diff)
		}
	})
}

func TestLearnersAndLaterMembersAreUpgradedAndKilled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		takeSteps(t, env, "add-learner")
		injectAll(t, env, Step{ID: 8, Fault: UpgradeFault, Target: All})
		takeSteps(t, env, "add")
		injectAll(t, env, Step{ID: 9, Fault: "kill-all", Target: All})
		for _, id := range []sut.NodeID{"n4", "n5"} {
			if wantProcess(t, env, id, cluster.Gone); useNewBuild(env.Cluster.Host(id)) {
				t.Errorf("%s has the old build", id)
			}
		}
	})
}

func TestALateStepHoldsUpOnlyTheStepsThatTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := walkOf("add", "remove")
		s.Steps = append(s.Steps, Step{ID: 3, Fault: "kill", At: time.Second, For: time.Second})
		n, err := New(up(t, 3), s, 0, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		var begun []string
		for range s.Steps {
			if op, st := n.checkedNext(t, time.Minute); st == generator.Ready {
				begun = append(begun, op.F)
			}
		}
		if want := []string{"membership-step", "kill"}; !cmp.Equal(begun, want) {
			t.Errorf("got %v, want %v", begun, want)
		}
	})
}

func TestAWalkHasOnlyTheSparesThatItNeeds(t *testing.T) {
	for want, s := range []Schedule{
		walkOf("remove", "add"),
		walkOf("add-learner", "promote", "remove", "add"),
		walkOf("add", "demote", "add", "remove-learner"),
	} {
		if got := s.Spares(3); got != want {
			t.Errorf("got %d spares, want %d", got, want)
		}
	}
}

// With the joining node, a majority takes all three old members.
func TestAJoiningNodeThatMayHaveBeenAddedIsDownUntilItStarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		env.System = restarting{env.System.(*fake.Store)}
		env.Admin = erringAdmin{env.Admin, true, context.DeadlineExceeded}
		if _, err := addMember(false)(t.Context(), env, Step{}); err == nil {
			t.Fatal("the request succeeded")
		}
		oneDown := faultStates{"n3": {process: cluster.Kill}}
		if env.majorityWith(oneDown) {
			t.Error("two of four members count as a majority")
		}
		if err := errors.Join(ensureRunning(t.Context(), env, "n4"),
			env.changer().refreshMembers(t.Context())); err != nil {
			t.Fatal(err)
		}
		if wantProcess(t, env, "n4", cluster.Running); !env.majorityWith(oneDown) {
			t.Error("three of four members are no majority")
		}
	})
}
