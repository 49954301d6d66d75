package nemesis

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
)

// testFault is a custom fault that kills its target, if it declares that.
type testFault struct {
	name, family string
	harms        history.Harms
	targets      []Target
	undo         func(context.Context) (any, error)
}

func crash() testFault {
	return testFault{name: "crash", family: "process", harms: history.EndsProcess,
		targets: []Target{Leader, Follower}}
}

func (f testFault) Name() string         { return f.name }
func (f testFault) Family() string       { return f.family }
func (f testFault) Doc() string          { return "for tests" }
func (f testFault) Targets() []Target    { return f.targets }
func (f testFault) Harms() history.Harms { return f.harms }

func (f testFault) Inject(ctx context.Context, env *Env, step Step) (Effect, error) {
	nodes, err := env.Resolve(ctx, step)
	for _, id := range nodes {
		if f.harms.Any(history.EndsProcess) {
			err = errors.Join(err, env.Cluster.Host(id).Signal(ctx, cluster.Kill))
		}
	}
	return Effect{Undo: f.undo}, err
}

func catalogOf(t *testing.T, more ...Fault) Catalog {
	t.Helper()
	c, err := NewCatalog(more...)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// runCustom returns a nemesis for steps of a custom fault on five fake nodes.
func runCustom(t *testing.T, f Fault, steps ...Step) (*Nemesis, *Env) {
	t.Helper()
	s, err := catalogOf(t, f).Bind(Schedule{Steps: steps}.Number())
	if err != nil {
		t.Fatal(err)
	}
	env := up(t, 5)
	n, err := New(env, s, 0, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	return n, env
}

func TestNewCatalogRefusesUnusableFaults(t *testing.T) {
	for want, change := range map[string]func(*testFault){
		"another fault has this name":      func(f *testFault) { f.name = "kill" },
		"a family of faults has this name": func(f *testFault) { f.name = "disk" },
		"is the name of a fault":           func(f *testFault) { f.family = "kill" },
		`"heal" is reserved`:               func(f *testFault) { f.name = "heal" },
		`"all" is reserved`:                func(f *testFault) { f.family = "all" },
		`invalid name or family "a:b"`:     func(f *testFault) { f.name = "a:b" },
		`invalid name or family ""`:        func(f *testFault) { f.family = "" },
		"the fault's targets are []":       func(f *testFault) { f.targets = nil },
		`the fault's targets are ["boss"]`: func(f *testFault) { f.targets = []Target{"boss"} },
		"declares no harms":                func(f *testFault) { f.harms = 0 },
		"history.HarmsNothing alone":       func(f *testFault) { f.harms |= history.HarmsNothing },
		"can change the members":           func(f *testFault) { f.harms = history.ChangesMembers },
	} {
		f := crash()
		change(&f)
		if _, err := NewCatalog(f); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
	for want, more := range map[string][]Fault{
		"another fault has this name": {crash(), crash()},
		"declares no harms":           {struct{ Fault }{crash()}},
		"is nil":                      {nil},
	} {
		if _, err := NewCatalog(more...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}

func TestCustomFaultIsInItsFamilyAndInAll(t *testing.T) {
	c := catalogOf(t, crash())
	for group, want := range map[string]bool{"all": true, "process": true, "crash": true,
		"default": false, "usual": false, "disk": false} {
		chosen, err := c.Select([]string{group}, 5)
		got := slices.ContainsFunc(chosen, func(f Fault) bool { return f.Name() == "crash" })
		if err != nil || got != want {
			t.Errorf("in %s: got %t, %v, want %t", group, got, err, want)
		}
	}
	if _, err := (Catalog{}).Select([]string{"crash"}, 5); err == nil {
		t.Error("the built-in faults have changed")
	}
}

func TestSchedulesCarryTheirCustomFaults(t *testing.T) {
	c, w := catalogOf(t, crash()), wishes()
	var err error
	if w.Faults, err = c.Select([]string{"crash:target=n2:for=1s", "pause"}, 5); err != nil {
		t.Fatal(err)
	}
	generated, err := Plan(w, rand.New(rand.NewPCG(1, 2)))
	if err != nil {
		t.Fatal(err)
	}
	var file bytes.Buffer
	var decoded Schedule
	raw, err := json.Marshal(generated)
	if err := errors.Join(err, json.Unmarshal(raw, &decoded), generated.WritePlan(&file)); err != nil {
		t.Fatal(err)
	}
	const lacks = `this program has no fault "crash"`
	if _, err := (Catalog{}).Bind(decoded); err == nil || !strings.Contains(err.Error(), lacks) {
		t.Errorf("got %v, want an error with %q", err, lacks)
	}
	bound, bindErr := c.Bind(decoded)
	read, readErr := c.ReadPlan(&file, time.Minute, 5, nil)
	if err := errors.Join(bindErr, readErr); err != nil {
		t.Fatal(err)
	}
	for how, s := range map[string]Schedule{"generated": generated, "bound": bound, "read": read} {
		steps := slices.DeleteFunc(slices.Clone(s.Steps), func(s Step) bool { return s.Fault != "crash" })
		s = Schedule{Steps: steps}.Number().Stretch(2).Repeat(&history.History{}).
			On([]string{"snapshot"}, 1, rand.New(rand.NewPCG(1, 1)))
		if got := s.Steps[0]; got.Target != "n2" || got.For != time.Second || got.On != "snapshot" {
			t.Errorf("%s: got the step %+v", how, got)
		}
		if got := s.Faults(); len(got) != 1 || got[0].Name() != "crash" {
			t.Errorf("%s: got the faults %v", how, got)
		}
		if _, err := New(&Env{}, s, 0, slog.New(slog.DiscardHandler)); err != nil {
			t.Errorf("%s: %v", how, err)
		}
	}
}

func TestMajorityFollowsFromDeclaredHarms(t *testing.T) {
	for _, c := range []struct {
		harms  history.Harms
		target Target
		want   bool
	}{
		{history.HarmsNothing, All, true},
		{history.EndsProcess, Minority, true},
		{history.EndsProcess, Majority, false},
		{history.SlowsDisk, Majority, false},
		{history.CutsLinks, Follower, false}, // clients may need the node
	} {
		synctest.Test(t, func(t *testing.T) {
			f := crash()
			f.harms = c.harms
			n, env := runCustom(t, f, Step{Fault: "crash", Target: c.target})
			in := act(t, n)
			if in.Outcome != Installed || len(in.Nodes) == 0 || in.Harms != c.harms || !in.Custom ||
				*in.Majority != c.want {
				t.Errorf("%v on %s: got %+v, majority %t", c.harms, c.target, in, *in.Majority)
			}
			if out := act(t, n); out.Outcome != Healed || !*out.Majority {
				t.Errorf("%v on %s: healed: %+v", c.harms, c.target, out)
			}
			if err := checkProcess(t.Context(), env, in.Nodes[0], cluster.Running); err != nil {
				t.Error(err)
			}
			n, _ = runCustom(t, f, Step{Fault: "crash", Target: c.target, KeepMajority: true})
			if got := act(t, n).Outcome; (got == Installed) != c.want {
				t.Errorf("%v on %s, keeping a majority: got %s", c.harms, c.target, got)
			}
		})
	}
}

func TestCustomFaultStaysUntilItsUndoSucceeds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, calls := crash(), 0
		f.undo = func(context.Context) (any, error) {
			if calls++; calls == 1 {
				return nil, errors.New("not yet")
			}
			return nil, nil
		}
		n, env := runCustom(t, f, Step{Fault: "crash", Target: "n2"})
		act(t, n)
		if v := act(t, n); v.Outcome != Indeterminate || *v.Majority || len(heldNow(env)) != 1 {
			t.Errorf("first attempt: %+v, held: %v", v, heldNow(env))
		}
		if v := act(t, n); v.Outcome != Healed || len(heldNow(env)) != 0 {
			t.Errorf("second attempt: %+v, held: %v", v, heldNow(env))
		}
		if n.Heal(t.Context()); calls != 2 {
			t.Errorf("Undo was called %d times, want 2", calls)
		}
	})
}

func TestOtherFaultsOverlapACustomFaultOnlyOnRequest(t *testing.T) {
	for _, params := range []Params{nil, {"when": whenThroughout}} {
		synctest.Test(t, func(t *testing.T) {
			n, env := runCustom(t, crash(),
				Step{Fault: "crash", Target: "n2", For: 2 * time.Hour, Params: params},
				Step{Fault: "pause", Target: "n3", At: time.Second, For: time.Second})
			act(t, n)
			op, state := n.Next(time.Minute, 0)
			if overlaps := state == generator.Ready; overlaps != (params != nil) {
				t.Fatalf("with %v: another fault begins: %t", params, overlaps)
			} else if overlaps {
				n.Do(t.Context(), op)
			}
			if err := checkProcess(t.Context(), env, "n2", cluster.Gone); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestAnotherProgramCanInjectACustomFault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, _ := runCustom(t, crash())
		n.Drive(strings.NewReader(`{"id":"a","do":"inject","fault":"crash"}`), io.Discard)
		synctest.Wait()
		if v := act(t, n); v.Outcome != Installed || v.Target != Leader {
			t.Errorf("got %+v", v)
		}
	})
}
