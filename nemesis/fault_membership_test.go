package nemesis

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// injectAll returns a nemesis that has injected all the steps.
func injectAll(t *testing.T, env *Env, steps ...Step) *Nemesis {
	t.Helper()
	n, err := New(env, Schedule{Steps: steps}, 0, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	neverHeal(n)
	for _, s := range steps {
		if v := act(t, n); v.Outcome != Installed {
			t.Fatalf("%s: %+v", s.Fault, v)
		}
	}
	return n
}

// neverHeal keeps all faults in effect until [Nemesis.Heal].
func neverHeal(n *Nemesis) {
	for _, p := range n.agenda.steps {
		p.healTime = onRequest
	}
}

func TestMajorityCountsOnlyCurrentMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		n := injectAll(t, env, Step{ID: 1, Fault: "membership-swap", Target: All},
			Step{ID: 2, Fault: "kill", Target: "n1"}, Step{ID: 3, Fault: "kill", Target: "n2"})
		if got, want := env.voters(), []sut.NodeID{"n4", "n5", "n6"}; !slices.Equal(got, want) {
			t.Fatalf("members: got %v, want %v", got, want)
		}
		if !env.majorityWorks() {
			t.Error("two nodes that are not members are down, and majorityWorks returns false")
		}
		n.Heal(t.Context())
		for _, id := range []sut.NodeID{"n1", "n2", "n3"} {
			if st, _ := env.Cluster.Host(id).State(t.Context()); st != cluster.Gone {
				t.Errorf("%s has left, and is %s after the heal", id, st)
			}
		}
	})
}

// wiping is a cluster that records whose disks were deleted.
type wiping struct {
	cluster.Managed
	wiped []sut.NodeID
}

type wipingHost struct {
	cluster.ManagedHost
	wipe func()
}

func (w *wiping) Host(id sut.NodeID) cluster.Host {
	return wipingHost{w.Managed.Host(id).(cluster.ManagedHost), func() {
		w.wiped = append(w.wiped,
			id)
	}}
}

func (h wipingHost) Wipe(ctx context.Context) error {
	h.wipe()
	return h.ManagedHost.Wipe(ctx)
}

func TestNodeWithLostDiskNeverRejoins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		disks := &wiping{Managed: env.Cluster.(cluster.Managed)}
		env.Cluster = disks
		n := injectAll(t, env, Step{ID: 1, Fault: "membership-replace", Target: "n2"})
		if want := []sut.NodeID{"n2"}; !slices.Equal(disks.wiped, want) {
			t.Errorf("the disks of %v were deleted, want those of %v", disks.wiped, want)
		}
		n.Heal(t.Context())
		if got, want := env.voters(), []sut.NodeID{"n1", "n3", "n4"}; !slices.Equal(got, want) {
			t.Fatalf("members: got %v, want %v", got, want)
		}
		if _, err := env.changer().reserveSpares(3, false); !Skipped(err) {
			t.Errorf("n5 and n6 are left, and three spares are found: %v", err)
		}
	})
}

func TestFormerMemberCanBeAReplacement(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		for range 3 { // n4 to n6 join, so that every node has been a member
			come, err := env.changer().reserveSpares(1, true)
			if err != nil {
				t.Fatal(err)
			}
			if err := errors.Join(env.changer().admit(t.Context(), come, nil),
				env.changer().changeVoters(t.Context(), nil, come)); err != nil {
				t.Fatal(err)
			}
		}
		injectAll(t, env, Step{ID: 1, Fault: "membership-replace", Target: "n2"})
		if got, want := env.voters(), []sut.NodeID{"n1", "n3", "n4"}; !slices.Equal(got, want) {
			t.Errorf("members: got %v, want %v", got, want)
		}
	})
}

func TestMemberRemovedByTwoFaultsRejoins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for name, remove := range map[string]targetedInjector{
			"remove": removeMember(false), "exchange": exchangeMembers,
		} {
			env := up(t, 3)
			if got := env.voters(); len(got) != 3 {
				t.Fatalf("members: got %v", got)
			}
			first, err := removeMember(false)(t.Context(), env, env.chooser(Step{ID: 1}), []sut.NodeID{"n1"})
			if err != nil {
				t.Fatal(err)
			}
			_, err = remove(t.Context(), env, env.chooser(Step{ID: 2}), []sut.NodeID{"n1"})
			if !Skipped(err) {
				t.Errorf("%s a node that has left: got %v", name, err)
			}
			if _, err := first.Undo(t.Context()); err != nil {
				t.Fatal(err)
			}
			if got, want := env.voters(), []sut.NodeID{"n1", "n2", "n3"}; !slices.Equal(got, want) {
				t.Errorf("%s: members: got %v, want %v", name, got, want)
			}
		}
	})
}

func TestLastMemberIsNotRemoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 1)
		if err := env.changer().changeVoters(t.Context(), nil, env.voters()); !Skipped(err) ||
			len(env.voters()) != 1 {
			t.Errorf("got %v, and the members %v", err, env.voters())
		}
	})
}

func TestOverlappingChangesKeepTheSizeOfTheCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 5)
		n := injectAll(t, env, Step{ID: 1, Fault: "membership-remove", Target: "n1"},
			Step{ID: 2, Fault: "membership-rotate", Target: All})
		n.Heal(t.Context())
		if got := env.voters(); len(got) != 5 || !slices.Contains(got, "n1") {
			t.Errorf("members: got %v, want five, n1 among them", got)
		}
	})
}

func TestHealingRemovesAMemberForAReplacedJoiningNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		n := injectAll(t, env, Step{ID: 1, Fault: "membership-add", Target: All},
			Step{ID: 2, Fault: "membership-rotate", Target: All})
		env.members().setVoters([]sut.NodeID{"n1", "n2", "n3", "n5"}) // n4 joined, and n5 replaced it
		for range 2 {
			v := Value{Step: 1, Action: "heal"}
			if n.heal(t.Context(), &v); v.Outcome != Healed {
				t.Fatalf("heal: %+v", v)
			}
		}
		if got := env.voters(); len(got) != 3 {
			t.Errorf("members: got %v, want three", got)
		}
	})
}

func TestNodeThatLeftBeforeTheFaultDoesNotRejoin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		err := env.changer().changeVoters(t.Context(), []sut.NodeID{"n4"}, []sut.NodeID{"n1"})
		if err != nil {
			t.Fatal(err)
		} // another change removed it first
		eff, err := removeMember(false)(t.Context(), env, env.chooser(Step{ID: 1}), []sut.NodeID{"n1"})
		if !Skipped(err) {
			t.Fatalf("remove n1, which is not a member: got %v", err)
		}
		if _, err := eff.Undo(t.Context()); err != nil {
			t.Fatal(err)
		}
		if got, want := env.voters(), []sut.NodeID{"n2", "n3", "n4"}; !slices.Equal(got, want) {
			t.Errorf("members: got %v, want %v", got, want)
		}
	})
}

func TestRemovedMemberRejoinsAfterAnEarlierChangeIsHealed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, change := range []Step{{ID: 1, Fault: "membership-swap", Target: All},
			{ID: 1, Fault: "membership-replace", Target: "n1"}} {
			env := up(t, 3)
			n := injectAll(t, env, change, Step{ID: 2, Fault: "membership-remove", Target: "n4"})
			for _, step := range []int{1, 2} {
				v := Value{Step: step, Action: "heal"}
				if n.heal(t.Context(), &v); v.Outcome != Healed {
					t.Fatalf("heal: %+v", v)
				}
			}
			if got := env.voters(); len(got) != 3 || !slices.Contains(got, "n4") {
				t.Errorf("%s: members: got %v, want three, n4 among them", change.Fault, got)
			}
		}
	})
}

func TestFaultsReserveTheirJoiningNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3) // with three spares
		for range 3 {
			if _, err := env.changer().reserveSpares(1, false); err != nil {
				t.Fatal(err)
			}
		}
		if come, err := env.changer().reserveSpares(1, false); !Skipped(err) {
			t.Errorf("got %v, which other faults have reserved: %v", come, err)
		}
	})
}

func TestJoiningNodeRemovedMeanwhileDoesNotRejoin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		n := injectAll(t, env, Step{ID: 1, Fault: "membership-add", Target: All},
			Step{ID: 2, Fault: "membership-remove", Target: "n4"})
		for _, step := range []int{1, 2} {
			v := Value{Step: step, Action: "heal"}
			if n.heal(t.Context(), &v); v.Outcome != Healed {
				t.Fatalf("heal: %+v", v)
			}
		}
		if got, want := env.voters(), []sut.NodeID{"n1", "n2", "n3"}; !slices.Equal(got, want) {
			t.Errorf("members: got %v, want %v", got, want)
		}
	})
}

func TestLeaderMinorityOfThreeIsTheLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		leader, err := env.resolve(t.Context(), env.chooser(Step{Target: Leader}))
		if err != nil {
			t.Fatal(err)
		}
		got, err := env.resolve(t.Context(), env.chooser(Step{Target: LeaderMinority}))
		if err != nil || !slices.Equal(got, leader) {
			t.Errorf("got %v, want %v: %v", got, leader, err)
		}
	})
}

func TestFollowerIsANodeThatRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		dead, err := env.resolve(t.Context(), env.chooser(Step{Target: Follower}))
		if err != nil {
			t.Fatal(err)
		}
		env.faults.set(partID{step: 1}, sameState(dead, faultState{process: cluster.Kill}))
		for seed := range uint64(20) {
			got, err := env.resolve(t.Context(), env.chooser(Step{Target: Follower, Seed: seed}))
			if err != nil || got[0] == dead[0] {
				t.Fatalf("got %v, which is down: %v", got, err)
			}
		}
	})
}

// indefiniteAdmin is an Admin whose changes take effect although it returns an indefinite error.
type indefiniteAdmin struct {
	Admin
	effect bool
}

func (d *indefiniteAdmin) SetMembers(ctx context.Context, via sut.NodeID, want []sut.NodeID) error {
	if d.effect {
		_ = d.Admin.SetMembers(ctx, via, want)
	}
	return errors.New("lost")
}

func TestHealResolvesChangeWithUnknownOutcome(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, effect := range []bool{false, true} {
			env := up(t, 3)
			indefinite := &indefiniteAdmin{Admin: env.Admin, effect: effect}
			env.Admin = indefinite
			n, err := New(env, Schedule{Steps: []Step{{ID: 1, Fault: "membership-add", Target: All}}},
				0, slog.New(slog.DiscardHandler))
			if err != nil {
				t.Fatal(err)
			}
			op, _ := n.checkedNext(t, time.Hour)
			ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
			defer cancel()
			n.Do(ctx, op)
			if sets := env.topology().VoterSets(); len(sets) != 2 {
				t.Fatalf("a change has an unknown outcome, but the member sets are %v", sets)
			}
			indefinite.effect, env.Admin = true, indefinite.Admin // changes return their real result again
			n.Heal(t.Context())
			// A request that has had no effect so far may still have one.
			if got := env.members().undecided(); env.members().isChanging() || (len(got) == 0) != effect {
				t.Errorf("effect %v: after the heal %v are undecided, and the voters are %v", effect, got,
					env.members().awaitedVoters())
			}
			want := []sut.NodeID{"n1", "n2", "n3"} // the added member was removed
			if got := env.voters(); !slices.Equal(got, want) {
				t.Errorf("effect %v: members: got %v, want %v", effect, got, want)
			}
		}
	})
}

// The refusal of a change does not resolve the change before it: the leader may be one of its
// members.
func TestFailedChangeDoesNotResolveAnEarlierOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		admin := env.Admin
		env.Admin = &indefiniteAdmin{Admin: admin, effect: true}
		ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
		defer cancel()
		err := env.changer().changeVoters(ctx, []sut.NodeID{"n4", "n5", "n6"}, env.voters())
		if err == nil {
			t.Fatal("a change with unknown outcome counts as done")
		}
		ctx, cancel = context.WithTimeout(t.Context(), 300*time.Millisecond)
		defer cancel()
		env.Admin = refusing{admin}
		if err := env.changer().changeVoters(ctx, nil, []sut.NodeID{"n1"}); err == nil {
			t.Fatal("a refused change counts as done")
		}
		env.Admin = admin
		if id := env.currentLeader(t.Context()); !slices.Contains([]sut.NodeID{"n4", "n5", "n6"}, id) {
			t.Errorf("the leader is %q, which is not one of the members n4, n5 and n6", id)
		}
		if err := env.changer().refreshMembers(t.Context()); err != nil || !slices.Equal(env.voters(),
			[]sut.NodeID{"n4", "n5", "n6"}) {
			t.Errorf("got the members %v, %v", env.voters(), err)
		}
	})
}

// refusing is an Admin that refuses every change.
type refusing struct{ Admin }

func (refusing) SetMembers(context.Context, sut.NodeID, []sut.NodeID) error {
	return sut.Failed(errors.New("not now"))
}

func TestRequestsOfFaultsAreRecorded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		var notes []MemberOp
		env.Note = func(f string, _ sut.NodeID, value any) { notes = append(notes, value.(MemberOp)) }
		injectAll(t, env, Step{ID: 1, Fault: "membership-remove", Target: "n2"})
		left := []sut.NodeID{"n1", "n3"}
		want := []MemberOp{{Op: "set-members", Members: left, Type: "invoke"},
			{Op: "set-members", Members: left, Type: "ok"}, {Op: "members", Members: left, Type: "ok"}}
		if diff := cmp.Diff(want, notes); diff != "" {
			t.Error(diff)
		}
	})
}

func TestKeepMajoritySkipsFaults(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 5)
		n := injectAll(t, env, Step{ID: 1, Fault: "kill", Target: "n1", KeepMajority: true},
			Step{ID: 2, Fault: "pause", Target: "n2", KeepMajority: true})
		for i, fault := range []string{"kill", "partition-halves", "clock-jump", "network-slow", "cpu",
			"kill-loop", "partition-clients"} {
			third := Step{ID: 3 + i, Fault: fault, Target: "n3", KeepMajority: true}
			f, err := n.add(third)
			if err != nil {
				t.Fatal(err)
			}
			n.agenda.add(third, f, 0, onRequest)
			if v := act(t, n); v.Outcome != SkippedFault || v.Majority == nil || !*v.Majority {
				t.Errorf("%s: got %+v", fault, v)
			}
		}
	})
}

func mustConfigure(t *testing.T, name string) Fault {
	t.Helper()
	f, err := Catalog{}.Configure(name, nil)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func TestOverlappingFaultsEndWhenBothAreHealed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 5)
		n, err := New(env, Schedule{Steps: []Step{
			{ID: 1, Fault: "pause", Target: "n2", For: 3},
			{ID: 2, Fault: "kill", Target: "n2", At: 1, For: 1},
			{ID: 3, Fault: "partition-leader", Target: "n3", At: 4, For: 4},
			{ID: 4, Fault: "partition-oneway", Target: "n3", At: 5, For: 1},
		}}, 0, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		state := func() cluster.State {
			st, _ := env.Cluster.Host("n2").State(t.Context())
			return st
		}
		for i, want := range []cluster.State{
			cluster.Stopped, cluster.Gone, cluster.Stopped, cluster.Running,
		} {
			if act(t, n); state() != want {
				t.Errorf("after action %d n2 is %s, want %s", i, state(), want)
			}
		}
		act(t, n)
		all := len(cutNow(env))
		act(t, n)
		act(t, n)
		if got := len(cutNow(env)); got != all || got == 0 {
			t.Errorf("after the second partition was healed %d links are cut, want %d", got, all)
		}
		if act(t, n); len(cutNow(env)) != 0 {
			t.Error("links are cut after both partitions were healed")
		}
	})
}

func TestStepTargetsTheNodeOfItsEvent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 5)
		s, err := Catalog{}.ReadPlan(strings.NewReader(`
steps:
  - {at: 0s, for: 8s, fault: pause, on: first_commit, within: 5s}
  - {at: 10ms, for: 8s, fault: partition-leader}
`), 10*time.Second, 5, nil)
		if err != nil {
			t.Fatal(err)
		}
		if s.Steps[0].Target != Struck || s.Steps[0].Within != 5*time.Second {
			t.Errorf("got %+v", s.Steps[0])
		}
		n, err := New(env, s, 0, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		waits, _ := n.checkedNext(t, time.Hour)
		done := make(chan history.Op)
		go func() { done <- n.Do(t.Context(), waits) }()
		synctest.Wait() // until it waits for its event
		if v := act(t, n); v.Outcome != Installed {
			t.Fatalf("got %+v", v)
		}
		var v Value
		if err := json.Unmarshal((<-done).Value, &v); err != nil {
			t.Fatal(err)
		}
		if v.Outcome != Installed || !slices.Equal(v.Nodes, []sut.NodeID{"n2"}) {
			t.Errorf("n2 led next: got %+v", v)
		}
		if at, ok := v.Evidence.(map[string]any)["begun_after_us"].(float64); !ok || at > 1e6 {
			t.Errorf("evidence: got %v", v.Evidence)
		}
	})
}

func TestEventsDerivedFromSeveralLines(t *testing.T) {
	var e Events
	for _, c := range []struct{ line, want string }{
		{`{"ev":"become_leader","term":3}`, "become_leader"},
		{`{"ev":"commit","term":2}`, "commit"},
		{`{"ev":"commit","term":3}`, "commit first_commit"},
		{`{"ev":"commit","term":3}`, "commit"},
		{`{"ev":"become_follower","term":4}`, "become_follower stepped_down"},
		{`{"ev":"become_follower","term":5}`, "become_follower"},
		{`{"ev":"recv","detail":"snapshot"}`, "recv installing"},
		{`{"ev":"recv","detail":"vote"}`, "recv"},
	} {
		var s traceLine
		if err := json.Unmarshal([]byte(c.line), &s); err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(e.eventsOf("n1", s), " "); got != c.want {
			t.Errorf("%s: got %q, want %q", c.line, got, c.want)
		}
	}
}

func TestInvalidEventSteps(t *testing.T) {
	for _, c := range []struct{ step, want string }{
		{"fault: kill, on: disk_sync+election", `plan:2:36: on: there is no event "election"`},
		{"fault: kill, on: election", `plan:2:36: on: there is no event "election": there is become_leader`},
		{"fault: kill, target: event", `event can be used only in a step with the key "on"`},
		{"fault: kill, on: config, within: 1h", "within: 1h0m0s: want a duration of at most 20s"},
	} {
		text := "steps:\n  - {at: 1s, for: 1s, " + c.step + "}\n"
		_, err := Catalog{}.ReadPlan(strings.NewReader(text), time.Minute, 5, nil)
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", c.step, err, c.want)
		}
	}
}

func TestChangeOfOutdatedMembersIsSkipped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		come, err := env.changer().reserveSpares(1, false)
		if err != nil {
			t.Fatal(err)
		}
		if err := env.changer().changeVoters(t.Context(), come, nil); err != nil {
			t.Fatal(err)
		}
		if err := env.changer().changeVoters(t.Context(), come, []sut.NodeID{"n1"}); !Skipped(err) {
			t.Errorf("add a current member: got %v", err)
		}
		if err := env.changer().changeVoters(t.Context(), nil, []sut.NodeID{"n6"}); !Skipped(err) {
			t.Errorf("remove a node that is not a member: got %v", err)
		}
	})
}

func TestExchangedMembersRejoin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 5)
		first := env.voters()
		n := injectAll(t, env, Step{ID: 1, Fault: "membership-exchange", Target: LeaderMinority})
		now := env.voters()
		both := slices.DeleteFunc(slices.Clone(now), func(id sut.NodeID) bool {
			return !slices.Contains(first, id)
		})
		if len(now) != 5 || len(both) != 3 {
			t.Fatalf("members: %v, want five, three of them the old ones", now)
		}
		n.Heal(t.Context())
		if got := env.voters(); !slices.Equal(got, first) {
			t.Errorf("members: got %v, want %v again", got, first)
		}
		for _, id := range now {
			if st, _ := env.Cluster.Host(id).State(t.Context()); !slices.Contains(first, id) &&
				st != cluster.Gone {
				t.Errorf("%s had joined for the fault, and is %s after the heal", id, st)
			}
		}
	})
}

func TestExchangeKeepsTheSizeOfTheCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 5)
		n := injectAll(t, env, Step{ID: 1, Fault: "membership-exchange", Target: FollowerMinority},
			Step{ID: 2, Fault: "membership-remove", Target: Leader},
			Step{ID: 3, Fault: "membership-rotate", Target: All})
		n.Heal(t.Context())
		if got := env.voters(); len(got) != 5 {
			t.Errorf("members: got %v, want five", got)
		}
	})
}

// listed is a system that must add a joining node before its process starts.
type listed struct {
	*fake.Store
	with map[sut.NodeID][]sut.Node // the members that each joining node joined
}

func (l listed) Joining(self sut.Node, members, _ []sut.Node) sut.Joining {
	l.with[self.ID] = members
	return sut.Joining{AddFirst: true}
}

// observed is an Admin that records the state of a node at each membership change.
type observed struct {
	Admin
	host   cluster.Host
	states []cluster.State
}

func (o *observed) SetMembers(ctx context.Context, via sut.NodeID, want []sut.NodeID) error {
	st, err := o.host.State(ctx)
	if err != nil {
		return err
	}
	o.states = append(o.states, st)
	return o.Admin.SetMembers(ctx, via, want)
}

func TestJoiningNodeJoinsTheOtherMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		system := listed{env.System.(*fake.Store), map[sut.NodeID][]sut.Node{}}
		env.System, env.Admin = system, &observed{Admin: env.Admin, host: env.Cluster.Host("n4")}
		injectAll(t, env, Step{ID: 1, Fault: "membership-add", Target: All})
		admin := env.Admin.(*observed)
		if !slices.Equal(admin.states, []cluster.State{cluster.Gone}) {
			t.Errorf("while n4 was added it was %v, want no process yet", admin.states)
		}
		var with []sut.NodeID
		for _, n := range system.with["n4"] {
			with = append(with, n.ID)
		}
		if want := []sut.NodeID{"n1", "n2", "n3"}; !slices.Equal(with, want) {
			t.Errorf("n4 joined %v, want %v", with, want)
		}
	})
}

// silentOnce is an Admin whose first leadership transfer gets no response.
type silentOnce struct {
	Admin
	asked int
}

func (s *silentOnce) Transfer(ctx context.Context, via, to sut.NodeID) error {
	if s.asked++; s.asked == 1 {
		<-ctx.Done()
		return ctx.Err()
	}
	return s.Admin.Transfer(ctx, via, to)
}

func TestUnansweredTransferIsRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		admin := &silentOnce{Admin: env.Admin}
		env.Admin = admin
		if from, err := restoreLeader(t.Context(), env, "n2"); from != "n1" || err != nil {
			t.Errorf("after %d requests: got %q, %v, want n1 as the previous leader", admin.asked, from, err)
		}
	})
}
