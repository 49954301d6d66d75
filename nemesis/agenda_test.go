package nemesis

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timing"
)

// flakyStart is a cluster in which the first starts of nodes fail; fails is their number.
type flakyStart struct {
	cluster.Cluster
	fails atomic.Int32 // nodes are started concurrently
}

type flakyStartHost struct {
	cluster.Host
	c *flakyStart
}

func (c *flakyStart) Host(id sut.NodeID) cluster.Host {
	return flakyStartHost{c.Cluster.Host(id), c}
}

func (h flakyStartHost) Start(ctx context.Context) error {
	if h.c.fails.Add(-1) >= 0 {
		return errors.New("not today")
	}
	return h.Host.Start(ctx)
}

// A node that could not be started again is down until the next attempt: two nodes have no
// majority.
func TestFailedHealIsRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		c := &flakyStart{Cluster: env.Cluster}
		c.fails.Store(2)
		env.Cluster = c
		s := Schedule{Steps: []Step{{ID: 1, Fault: "kill", Target: Majority, For: time.Second}}}
		n, err := New(env, s, 0, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		act(t, n)
		if v := act(t, n); v.Outcome != Indeterminate || *v.Majority {
			t.Errorf("after the failed heal: got %+v, want no majority", v)
		}
		if v := act(t, n); v.Action != "heal" || v.Outcome != Healed || !*v.Majority {
			t.Errorf("after the retry: got %+v, want it healed", v)
		}
		if !n.agenda.isDone() {
			t.Errorf("still to do: %+v", n.agenda.steps)
		}
	})
}

// A fault that failed is retried after all others; a fault that is not supported here is not.
func TestFailedInjectionIsRetriedLast(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := Schedule{Steps: []Step{
			{ID: 1, Fault: "kill", Target: "n1", At: 1 * time.Second, For: 9 * time.Second},
			{ID: 2, Fault: "kill-all", Target: "n1", At: 2 * time.Second, For: time.Second},
			{ID: 5, Fault: "clock-jump", Target: "n1", At: 3 * time.Second, For: time.Second},
			{ID: 3, Fault: "disk-full", Target: "n1", At: 4 * time.Second, For: time.Second},
			{ID: 4, Fault: "pause", Target: "n2", At: 20 * time.Second, For: time.Second},
		}}
		n, err := New(up(t, 3), s, 0, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for !n.agenda.isDone() && len(got) < 20 {
			if v := act(t, n); v.Action == "inject" {
				got = append(got, n.tasks[v.Step].step.Fault+" "+string(v.Outcome))
			}
		}
		want := []string{"kill installed", "kill-all skipped", "clock-jump skipped", "disk-full skipped",
			"pause installed", "kill-all installed", "clock-jump installed"}
		if diff := cmp.Diff(got, want); diff != "" {
			t.Errorf("injected:\n%s", diff)
		}
	})
}

// While a fault hangs, others are healed, and no more faults start than overlap in the plan.
func TestHangingFaultDoesNotPileUpOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := Schedule{Steps: []Step{
			{ID: 1, Fault: "kill", Target: "n1", At: 1 * time.Second, For: 3 * time.Second},
			{ID: 2, Fault: "pause", Target: "n2", At: 2 * time.Second, For: 3 * time.Second},
			{ID: 3, Fault: "pause", Target: "n3", At: 5 * time.Second, For: time.Second},
		}}
		n, err := New(up(t, 3), s, 0, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		hangs, st := n.checkedNext(t, time.Hour)
		if st != generator.Ready {
			t.Fatalf("state %v, want an operation", st)
		}
		for _, want := range []string{"pause inject", "pause heal", "pause inject", "pause heal"} {
			if v := act(t, n); n.tasks[v.Step].step.Fault+" "+v.Action != want {
				t.Errorf("got %+v, want %s", v, want)
			}
		}
		if _, st := n.checkedNext(t, time.Hour); st != generator.Wait {
			t.Errorf("state %v while a fault hangs, want to wait", st)
		}
		n.checkedUpdate(t, n.Do(t.Context(), hangs))
		if v := act(t, n); v.Step != 1 || v.Outcome != Healed {
			t.Errorf("got %+v, want the first step healed", v)
		}
		if _, st := n.checkedNext(t, time.Hour); st != generator.Done {
			t.Errorf("state %v at the end, want done", st)
		}
	})
}

// A fault that was injected late stays long enough to affect clients, and no other fault starts
// then.
func TestNoFaultStartsAfterLastStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		n, err := New(env, Schedule{Steps: []Step{
			{ID: 1, Fault: "pause", Target: Leader, For: 10 * time.Second},
			{ID: 2, Fault: "kill", Target: Leader, At: 5 * time.Second, For: time.Second},
		}}, 0, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		n.agenda.times.LastStart = 3 * time.Second
		op, _ := n.checkedNext(t, 2*time.Second)
		n.checkedUpdate(t, n.Do(t.Context(), op))
		if op, state := n.checkedNext(t, 6*time.Second); state != generator.Wait {
			t.Fatalf("after EndAt no other fault may start: got %s %s", op.F, op.Value)
		}
		op, _ = n.checkedNext(t, 10*time.Second)
		if done := n.Do(t.Context(), op); op.F != "pause" {
			t.Errorf("got %s %s, want the pause to be healed", done.F, done.Value)
		} else {
			n.checkedUpdate(t, done)
		}
		if _, state := n.checkedNext(t, 10*time.Second); state != generator.Done {
			t.Errorf("after the last heal: got %v, want %v", state, generator.Done)
		}
	})
}

// timed is a system with a known election timeout.
type timed struct{ sut.System }

func (timed) ElectionTimeout() time.Duration { return time.Second }

// actAll carries out a plan, with one action a second, and returns the results.
func actAll(t *testing.T, n *Nemesis) (all []Value) {
	t.Helper()
	for now := time.Duration(0); !n.agenda.isDone() && now < time.Minute; now += time.Second {
		op, state := n.checkedNext(t, now)
		if state != generator.Ready {
			continue
		}
		done := n.Do(t.Context(), op)
		n.checkedUpdate(t, done)
		var v Value
		if err := json.Unmarshal(done.Value, &v); err != nil {
			t.Fatal(err)
		}
		all = append(all, v)
	}
	return all
}

// After HurryAfter only faults start that were never in effect, or that depose the first leader.
func TestHurryAfterKeepsFaultsThatAreStillNeeded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		env.System = timed{env.System}
		n, err := New(env, Schedule{Steps: []Step{
			{ID: 1, Fault: "kill", Target: Follower, At: time.Second, For: time.Second},
			{ID: 2, Fault: "kill", Target: Follower, At: 6 * time.Second, For: 3 * time.Second},
			{ID: 3, Fault: "kill", Target: Leader, At: 7 * time.Second, For: time.Second},
			{ID: 4, Fault: "kill", Target: Leader, At: 8 * time.Second, For: 3 * time.Second},
			{ID: 5, Fault: "kill", Target: Leader, At: 9 * time.Second, For: 3 * time.Second},
			{ID: 6, Fault: "pause", Target: Struck, At: 10 * time.Second, For: time.Second,
				On: "become_leader", Within: time.Millisecond},
		}}, 0, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		n.agenda.times.HurryAfter = 5 * time.Second
		var got []int
		for _, v := range actAll(t, n) {
			if v.Outcome == Installed {
				got = append(got, v.Step)
			}
		}
		if want := []int{1, 4, 6}; !slices.Equal(got, want) {
			t.Errorf("steps %v were in effect, want %v", got, want)
		}
	})
}

func TestHurryAfterStopsWaitingForEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for hurry, want := range map[time.Duration]Outcome{0: SkippedFault, 2 * time.Hour: Installed} {
			n, err := New(up(t, 3), Schedule{Steps: []Step{{ID: 1, Fault: "pause", Target: Struck,
				For: time.Second, On: "become_leader", Within: time.Millisecond}}}, 0,
				slog.New(slog.DiscardHandler))
			if err != nil {
				t.Fatal(err)
			}
			n.agenda.times.HurryAfter = hurry
			if v := act(t, n); v.Outcome != SkippedFault {
				t.Errorf("no node became leader: got %+v", v)
			}
			act(t, n)
			if v := act(t, n); v.Action != "inject" || v.Outcome != want {
				t.Errorf("HurryAfter(%v): got %+v, want %s", hurry, v, want)
			}
		}
	})
}

func TestNoFaultStartsAfterTheHoldLimitExpires(t *testing.T) {
	a := agenda{maxOpen: 1, tested: map[string]bool{}, deposesLeader: func(Step) bool { return false },
		isServing: func() bool { return false }, times: timing.Faults{Hold: 10 * time.Second}}
	a.add(Step{ID: 1, Fault: "pause"}, fault{}, 0, time.Second)
	a.add(Step{ID: 2, Fault: "kill"}, fault{}, 2*time.Second, 3*time.Second)
	for _, want := range []struct {
		at     time.Duration
		action string
	}{{0, "inject"}, {5 * time.Second, ""}, {12 * time.Second, "heal"}} {
		p, _ := a.checkedNext(t, want.at)
		if got := p != nil; got != (want.action != "") {
			t.Fatalf("at %v: got %+v, want %q of the pause", want.at, p, want.action)
		}
		if p != nil {
			v := Value{Step: p.step.ID, Action: want.action, Outcome: Installed}
			a.checkedResult(t, v, want.at, true)
		}
	}
	if p, _ := a.checkedNext(t, 13*time.Second); p != nil || !a.isDone() {
		t.Errorf("after the pause: got %+v, want no other fault", p)
	}
}

// The first heal takes a minute. The next fault is overdue then, but waits until the cluster works,
// and lasts as long as planned.
func TestAPlanFollowsASlowCluster(t *testing.T) {
	const s = time.Second
	works := true
	a := agenda{tested: map[string]bool{}, deposesLeader: func(Step) bool { return false }, maxOpen: 1,
		isServing: func() bool { return works }, times: timing.Faults{Hold: 30 * s, FollowStore: true}}
	for id := range time.Duration(3) {
		a.add(Step{ID: int(id), Fault: "kill", For: 4 * s}, fault{}, id*5*s, id*5*s+4*s)
	}
	// do checks which action is due at time at, and completes it at time end.
	do := func(at, end time.Duration, want string) {
		t.Helper()
		got := "nothing"
		if p, _ := a.checkedNext(t, at); p != nil {
			got = map[bool]string{true: "inject", false: "heal"}[p.injects()]
			a.checkedResult(t, Value{Step: p.step.ID, Action: got, Outcome: Installed}, end, false)
		}
		if got != want {
			t.Fatalf("at %v: %s, want %s", at, got, want)
		}
	}
	do(0, 0, "inject")
	do(4*s, 60*s, "heal")
	works = false
	do(70*s, 0, "nothing")
	works = true
	do(71*s, 71*s, "inject")
	do(74*s, 0, "nothing")
	do(75*s, 75*s, "heal")
	works = false // and it never does again
	do(105*s, 0, "nothing")
	if do(106*s, 0, "nothing"); !a.isDone() {
		t.Error("a fault still waits for a cluster that has shown that it does not work")
	}
}

func TestAFaultIsActiveWhileItIsInjected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := Schedule{Steps: []Step{{ID: 1, Fault: "rolling-restart", Target: All}}}
		n, err := New(up(t, 3), s, 0, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		for _, want := range [][]string{{"rolling-restart all"}, {}} {
			op, _ := n.checkedNext(t, time.Hour)
			if got := n.Active(); !slices.Equal(got, []string{"rolling-restart all"}) {
				t.Errorf("during %s: got %v", op.Value, got)
			}
			done := n.Do(t.Context(), op)
			if n.checkedUpdate(t, done); !slices.Equal(n.Active(), want) {
				t.Errorf("after %s: got %v, want %v", op.Value, n.Active(), want)
			}
		}
	})
}

// The last kill comes although the partition is planned after it, a kill was in effect before, and
// the time is up.
func TestALastFaultWaitsForAllOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, err := New(up(t, 3), Schedule{Steps: []Step{
			{ID: 1, Fault: "kill", Target: "n1", For: 3 * time.Second},
			{ID: 2, Fault: "pause", Target: "n2", For: time.Second},
			{ID: 3, Fault: "kill", Target: "n3", At: 2 * time.Second, For: time.Second,
				Params: Params{"when": whenLast}},
			{ID: 4, Fault: "partition-leader", Target: "n1", At: 8 * time.Second, For: time.Second},
		}}, 0, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		n.agenda.steps[2].fault.exclusive = true // the partition must not wait for it in turn
		n.agenda.times.LastStart = 9 * time.Second
		n.agenda.times.HurryAfter = 5 * time.Second
		var got []int
		for _, v := range actAll(t, n) {
			got = append(got, v.Step)
		}
		if want := []int{1, 2, 2, 1, 4, 4, 3, 3}; !slices.Equal(got, want) {
			t.Errorf("injected and healed the steps %v, want %v", got, want)
		}
	})
}

func TestALastFaultDoesNotHideAStuckNode(t *testing.T) {
	for _, c := range []struct {
		recovered bool
		now       time.Duration
		begins    bool
	}{
		{true, 3 * time.Second, true}, {false, 11 * time.Second, false}, {false, 12 * time.Second, true},
	} {
		a := agenda{deposesLeader: func(Step) bool { return false }, lastHeal: 2 * time.Second,
			hasRecovered: func() bool { return c.recovered }, times: timing.Faults{Hold: 10 * time.Second}}
		a.add(Step{ID: 1, Fault: "kill-all"}, fault{when: whenLast}, 0, time.Second)
		if p, wake := a.checkedNext(t, c.now); (p != nil) != c.begins || p == nil && wake <= c.now {
			t.Errorf("%+v: got the step %v, and the next look at %v", c, p, wake)
		}
	}
}

// The kill has to wait for a membership change that takes much longer than the stall limit.
func TestAPlanEndsOnlyWhenItHasStalled(t *testing.T) {
	for _, c := range []struct {
		name    string
		outcome Outcome       // of the change
		idle    time.Duration // after its heal
		begins  bool
	}{
		{"slow fault", Installed, 9 * time.Second, true},
		{"nothing happens", Installed, 10 * time.Second, false},
		{"failed fault", Indeterminate, 0, false},
		{"skipped fault", SkippedFault, 0, false},
	} {
		a := agenda{deposesLeader: func(Step) bool { return false }, tested: map[string]bool{},
			maxOpen: 1, times: timing.Faults{HurryAfter: 5 * time.Second, Stall: 10 * time.Second}}
		a.add(Step{ID: 1, Fault: "membership-rotate"}, fault{}, 0, time.Second)
		a.add(Step{ID: 2, Fault: "kill"}, fault{}, 2*time.Second, 3*time.Second)
		a.checkedNext(t, 0)
		a.checkedNext(t, 20*time.Second)
		a.checkedResult(t, Value{Step: 1, Action: "inject", Outcome: c.outcome}, 30*time.Second, false)
		a.checkedNext(t, 30*time.Second)
		a.checkedResult(t, Value{Step: 1, Action: "heal", Outcome: Healed}, time.Minute, false)
		if p, _ := a.checkedNext(t, time.Minute+c.idle); (p != nil) != c.begins {
			t.Errorf("%s: the kill begins: %v, want %v", c.name, p != nil, c.begins)
		}
	}
}
