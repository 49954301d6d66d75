package nemesis

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/clientdriver"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/sut"
)

func names(n int) []sut.NodeID {
	var ids []sut.NodeID
	for i := range n {
		ids = append(ids, sut.NodeID(rune('a'+i)))
	}
	return ids
}

func TestMajorityRing(t *testing.T) {
	for n := 4; n <= 9; n++ {
		links := majorityRing(names(n))
		cut := map[link]bool{}
		for _, l := range links {
			cut[l] = true
		}
		views := map[string]bool{}
		for _, a := range names(n) {
			var view []string
			for _, b := range names(n) {
				if cut[link{a, b}] != cut[link{b, a}] {
					t.Errorf("%d nodes: %s and %s are cut one way", n, a, b)
				}
				if !cut[link{b, a}] {
					view = append(view, string(b))
				}
			}
			if len(view) <= n/2 {
				t.Errorf("%d nodes: %s sees %v, no majority", n, a, view)
			}
			views[strings.Join(view, "")] = true
		}
		if len(links) > 0 && len(views) != n {
			t.Errorf("%d nodes: only %d different views", n, len(views))
		}
		if len(links) == 0 {
			t.Errorf("%d nodes: nothing is cut", n)
		}
	}
}

func TestOneWayCutsOnlyOneDirection(t *testing.T) {
	for _, deaf := range []bool{false, true} {
		links := oneWay(names(5), names(1), deaf)
		if len(links) != 4 {
			t.Fatalf("%d links are cut, want 4", len(links))
		}
		for _, l := range links {
			if slices.Contains(links, link{l.to, l.from}) {
				t.Errorf("%v is cut both ways", l)
			}
		}
	}
}

func wishes() Wishes {
	all, _ := Catalog{}.Select([]string{"standard"}, 5)
	return Wishes{
		Faults: all, Nodes: 5, TimeLimit: 30 * time.Second, Quiet: 1500 * time.Millisecond,
		Interval: 5 * time.Second, Duration: 3 * time.Second,
	}
}

func TestSameSeedGivesSamePlan(t *testing.T) {
	a, err := Plan(wishes(), rand.New(rand.NewPCG(1, 2)))
	if err != nil {
		t.Fatal(err)
	}
	b, _ := Plan(wishes(), rand.New(rand.NewPCG(1, 2)))
	if diff := cmp.Diff(a, b); diff != "" {
		t.Errorf("two plans of one seed differ:\n%s", diff)
	}
	c, _ := Plan(wishes(), rand.New(rand.NewPCG(2, 2)))
	if cmp.Equal(a, c) {
		t.Error("two seeds give the same plan")
	}
}

func TestOtherFaultsOverlapALongOne(t *testing.T) {
	w := wishes()
	usual, _ := Plan(w, rand.New(rand.NewPCG(1, 2)))
	w.Long = 20 * time.Second
	got, err := Plan(w, rand.New(rand.NewPCG(1, 2)))
	if err != nil {
		t.Fatal(err)
	}
	usual.Steps[0].For = w.Long
	if diff := cmp.Diff(usual, got); diff != "" || got.AtOnce() != 2 {
		t.Errorf("%d faults at once, want 2; the plan differs in more than the first duration:\n%s",
			got.AtOnce(), diff)
	}
}

func TestPlanHasTimeForEveryFault(t *testing.T) {
	for seed := range uint64(200) {
		s, err := Plan(wishes(), rand.New(rand.NewPCG(seed, 2)))
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range wishes().Faults {
			if !s.Uses(f.Name()) {
				t.Fatalf("seed %d: no %s in the plan", seed, f.Name())
			}
		}
		for i, step := range s.Steps {
			end := step.At + step.For
			if end > 30*time.Second-wishes().Quiet {
				t.Errorf("seed %d: step %d ends at %v, in the quiet end", seed, step.ID, end)
			}
			if i+1 < len(s.Steps) && end > s.Steps[i+1].At {
				t.Errorf("seed %d: step %d overlaps the next", seed, step.ID)
			}
		}
	}
}

func TestTooShortErrorNamesASufficientTimeLimit(t *testing.T) {
	w := wishes()
	w.TimeLimit = 5 * time.Second
	_, err := Plan(w, rand.New(rand.NewPCG(1, 2)))
	short, ok := errors.AsType[*TooShortError](err)
	if !ok {
		t.Fatalf("got %v", err)
	}
	w.TimeLimit = short.Need
	if _, err := Plan(w, rand.New(rand.NewPCG(1, 2))); err != nil {
		t.Errorf("the suggested time limit %v is refused, too: %v", short.Need, err)
	}
}

func TestSelect(t *testing.T) {
	for _, c := range []struct {
		names []string
		nodes int
		want  string // a part of the error, or the faults
	}{
		{[]string{"none"}, 5, ""},
		{[]string{"kill", "pause", "kill"}, 5, "kill pause"},
		{[]string{"process"}, 5, "pause kill kill-all kill-loop stop rolling-restart freeze pause-slow"},
		{[]string{"partition"}, 3,
			"partition-leader partition-halves partition-majority partition-bridge partition-oneway " +
				"partition-data partition-clients partition-all"},
		{[]string{"standard"}, 1, "pause kill"},
		{[]string{"flood"}, 5, `unknown fault "flood"`},
		{[]string{"none", "kill"}, 5, `"none" cannot be combined with other faults`},
	} {
		chosen, err := Catalog{}.Select(c.names, c.nodes)
		var got []string
		for _, f := range chosen {
			got = append(got, f.Name())
		}
		text := strings.Join(got, " ")
		if err != nil {
			text = err.Error()
		}
		right := err == nil && text == c.want ||
			err != nil && c.want != "" && strings.Contains(text, c.want)
		if !right {
			t.Errorf("%v of %d nodes: got %q, want %q", c.names, c.nodes, text, c.want)
		}
	}
}

// up starts a fake cluster of n nodes.
func up(t *testing.T, n int) *Env {
	t.Helper()
	store := fake.New(fake.Behaviour{})
	events := &Events{}
	c, err := store.Up(t.Context(), cluster.Spec{Nodes: n, Spares: n, System: store,
		Lines: events.Feed})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Down(context.Background()) })
	all := cluster.AllNodes(c)
	admin := clientdriver.NewLocal(store, all, nil, time.Second, nil)
	return &Env{Cluster: c, System: store, Admin: admin, Events: events}
}

func TestEveryFaultIsInjectedVerifiedAndHealed(t *testing.T) {
	for _, f := range (Catalog{}).Faults() {
		for _, target := range f.Targets() {
			t.Run(f.Name()+" "+string(target), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					env := up(t, 5)
					s := Schedule{Steps: []Step{{ID: 1, Fault: f.Name(), Target: target, Seed: 3}}}
					n, err := New(env, s, 0, slog.New(slog.DiscardHandler))
					if err != nil {
						t.Fatal(err)
					}
					in := act(t, n)
					if f.Family() == "disk" || f.Family() == "messages" { // the fake nodes have neither
						if in.Outcome != SkippedFault || in.Reason == "" {
							t.Errorf("injected: %+v", in)
						}
					} else if in.Outcome != Installed || len(in.Nodes) == 0 || in.Evidence == nil {
						t.Errorf("injected: %+v", in)
					}
					out := act(t, n)
					if want := definitionOf(f).harms; in.Harms != want || out.Harms != want {
						t.Errorf("recorded harms: got %v and %v, want %v", in.Harms, out.Harms, want)
					}
					if out.Outcome != Healed || out.Majority == nil || !*out.Majority {
						t.Errorf("healed: %+v", out)
					}
					for _, id := range env.voters() {
						if err := checkProcess(t.Context(), env, id, cluster.Running); err != nil {
							t.Error(err)
						}
					}
					if len(cutNow(env)) > 0 || len(heldNow(env)) > 0 {
						t.Errorf("links are still cut: %v; nodes are held: %v", cutNow(env), heldNow(env))
					}
				})
			})
		}
	}
}

// cutNow returns the links that are cut.
func cutNow(env *Env) map[link]bool {
	cut := map[link]bool{}
	for _, id := range env.allIDs() {
		for _, l := range env.faults.stateOf(id).cutLinks(id) {
			cut[l] = true
		}
	}
	return cut
}

// heldNow returns the nodes that a fault stops.
func heldNow(env *Env) (held []sut.NodeID) {
	for _, id := range env.allIDs() {
		if env.faults.stateOf(id).mayBeDown() {
			held = append(held, id)
		}
	}
	return held
}

// act performs the next action of the nemesis and returns its value.
func act(t *testing.T, n *Nemesis) Value {
	t.Helper()
	op, st := n.checkedNext(t, time.Hour)
	if st != generator.Ready {
		t.Fatalf("state %v, want an operation", st)
	}
	done := n.Do(t.Context(), op)
	n.checkedUpdate(t, done)
	var v Value
	if err := json.Unmarshal(done.Value, &v); err != nil {
		t.Fatal(err)
	}
	return v
}

func TestFaultWithoutATargetIsSkipped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		s := Schedule{Steps: []Step{{ID: 1, Fault: "kill", Target: "n9"}}}
		n, err := New(env, s, 0, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		if v := act(t, n); v.Outcome != SkippedFault || !strings.Contains(v.Reason, "n9") {
			t.Errorf("got %+v", v)
		}
	})
}

func TestHealFromAnyState(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 5)
		s := Schedule{Steps: []Step{
			{ID: 1, Fault: "kill", Target: "n2"}, {ID: 2, Fault: "pause", Target: "n3"},
			{ID: 3, Fault: "partition-ring", Target: All},
		}}
		n, err := New(env, s, 0, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		neverHeal(n)
		for range s.Steps {
			act(t, n)
		}
		if env.majorityWorks() {
			t.Error("two nodes are down and the others are in a ring, but majorityWorks returns true")
		}
		for range 2 {
			var v Value
			done := n.Heal(t.Context())
			if err := json.Unmarshal(done.Value, &v); err != nil || v.Outcome != Healed {
				t.Fatalf("heal: %s, %v", done.Value, err)
			}
		}
		for _, id := range env.voters() {
			if err := checkProcess(t.Context(), env, id, cluster.Running); err != nil {
				t.Error(err)
			}
		}
		if !env.majorityWorks() || len(n.Active()) > 0 {
			t.Errorf("after the heal: majority works %v, active %v", env.majorityWorks(), n.Active())
		}
	})
}

// provoking is an Admin that calls a function after a number of status requests.
type provoking struct {
	Admin
	after int
	do    func()

	mu    longMutex // guards asked, and holds back other requests during do
	asked int
}

func (p *provoking) Status(ctx context.Context, id sut.NodeID) (sut.Status, error) {
	time.Sleep(time.Millisecond) // the evidence has the time between two polls only if it is not 0
	p.mu.Lock()
	if p.asked++; p.asked == p.after+1 {
		p.do()
	}
	p.mu.Unlock()
	return p.Admin.Status(ctx, id)
}

func TestEventsArePolledWithoutATrace(t *testing.T) {
	pausing := mustConfigure(t, "pause")
	for _, on := range []string{"become_leader", "leader_changed", "term_changed",
		"members_changed+become_leader"} {
		t.Run(on, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				env := up(t, 5)
				env.Events = &Events{} // receives no traces
				old, err := env.awaitLeader(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				// After the first poll, which asks every node once.
				env.Admin = &provoking{Admin: env.Admin, after: len(env.allIDs()), do: func() {
					if err := env.Cluster.Host(old).Signal(t.Context(), cluster.Kill); err != nil {
						t.Error(err)
					}
				}}
				eff, err := env.injectOn(t.Context(), pausing.Inject, Step{ID: 1, On: on, Target: Struck,
					Within: 10 * time.Second})
				if err != nil {
					t.Fatal(err)
				}
				seen := eff.Evidence.(map[string]any)
				if len(eff.Nodes) != 1 || eff.Nodes[0] == old || seen["polled_within_us"] == nil {
					t.Errorf("the fault affected %v, the leader was %s; evidence %v", eff.Nodes, old, seen)
				}
			})
		})
	}
	env := up(t, 5)
	env.Events = nil
	_, err := env.injectOn(t.Context(), pausing.Inject, Step{ID: 1, On: "vote_granted",
		Within: time.Second})
	if !Skipped(err) {
		t.Errorf("an event that only a trace contains: got %v, want a skip", err)
	}
}

// A skipped fault exempts nothing, so what it has already done must not stay.
func TestASkippedFaultLeavesNothingBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		n, err := New(env, Schedule{Steps: []Step{{ID: 1, Fault: "pause", Target: "n1"}}}, 0,
			slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		n.tasks[1].fault.configure = noParams(func(
			ctx context.Context, env *Env, step Step,
		) (Effect, error) {
			cut := dropPackets(linksAround(env.allIDs(), []sut.NodeID{"n1"}))
			eff := Effect{Nodes: []sut.NodeID{"n1"}, Undo: env.undo(step.partID())}
			return eff, errors.Join(env.apply(ctx, step.partID(), cut), Skip("nobody leads"))
		})
		v := act(t, n)
		if v.Outcome != SkippedFault || len(v.During) == 0 || len(v.Effects) > 0 {
			t.Errorf("got %+v, want it skipped, with what it did meanwhile", v)
		}
		if cut := cutNow(env); len(cut) > 0 {
			t.Errorf("%v are still cut", cut)
		}
	})
}

// A fault without harms would exempt nothing, and the store would be blamed for what it does.
func TestEveryFaultDeclaresItsHarms(t *testing.T) {
	for _, f := range (Catalog{}).Faults() {
		if definitionOf(f).harms == 0 {
			t.Errorf("%s declares no harms", f.Name())
		}
	}
}
