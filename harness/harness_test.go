package harness_test

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/clientdriver"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/workloads"
)

// checkedRun is the result of a run on the fake cluster, checked as `raftcheck test` does.
type checkedRun struct {
	history *history.History
	verdict *check.Verdict
	outcome *harness.Outcome
	err     error
}

// runAndCheck carries out a run of 30 s. In a synctest bubble it takes no time.
func runAndCheck(t *testing.T, ctx context.Context, b fake.Behaviour, seed uint64) checkedRun {
	t.Helper()
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "nodes"), 0o755); err != nil {
		t.Fatal(err)
	}
	test, closeHistory := newTest(t, dir, b, seed)
	var w checkedRun
	w.outcome, w.err = harness.Run(ctx, test)
	if err := <-w.outcome.TornDown; err != nil {
		t.Errorf("teardown: %v", err)
	}
	if err := closeHistory(); err != nil {
		t.Fatal(err)
	}
	h, err := history.ReadFile(filepath.Join(dir, "history.jsonl"))
	if errors.Is(err, os.ErrNotExist) {
		return w
	}
	if err != nil {
		t.Fatal(err)
	}
	w.history = h
	checkers := append(workloads.Register{}.Checkers(), check.Stock()...)
	w.verdict = check.Judge(context.WithoutCancel(ctx), &check.Input{
		History: h, Promises: check.PromisesOf(h), Dir: os.DirFS(dir),
	}, checkers)
	return w
}

// canBreak reports whether f can affect the store in memory, which has no disks and sends no
// messages.
func canBreak(f nemesis.Fault) bool { return f.Family() != "disk" && f.Family() != "messages" }

func newTest(
	t *testing.T, dir string, b fake.Behaviour, seed uint64,
) (*harness.Test, func() error) {
	t.Helper()
	store := fake.New(b)
	register := workloads.Register{}
	log := slog.New(slog.DiscardHandler)
	faults, err := nemesis.Catalog{}.Select([]string{"all", nemesis.UpgradeFault, "start-elsewhere",
		"membership-step"}, 5)
	if err != nil {
		t.Fatal(err)
	}
	faults = slices.DeleteFunc(faults, func(f nemesis.Fault) bool { return !canBreak(f) })
	plan, err := nemesis.Plan(nemesis.Wishes{
		Faults: faults, Nodes: 5, TimeLimit: 150 * time.Second, Quiet: time.Second,
		Interval: 4 * time.Second, Duration: 2 * time.Second,
	}, rand.New(rand.NewPCG(seed, 1)))
	if err != nil {
		t.Fatal(err)
	}
	h := history.Header{
		Run: "test", Workload: "register", Seed: seed, Functions: register.Functions(),
		RecoveryLimit: 10 * time.Second, AvailabilityLimit: 10 * time.Second,
		Restart: true, LeaderChange: true,
	}
	for _, f := range faults {
		h.Faults = append(h.Faults, f.Name())
	}
	var rec *history.Recorder
	events := &nemesis.Events{}
	ops := register.Operations(rand.New(rand.NewPCG(seed, 3)), workloads.Load{})
	test := &harness.Test{
		Runtime: store, Log: log,
		Spec: cluster.Spec{
			Run: "test", System: store, Nodes: 5, Spares: plan.Spares(5),
			LogDir: filepath.Join(dir, "nodes"),
			Lines:  events.Feed,
		},
		Clients: func(
			_ context.Context, c cluster.Cluster, now func() time.Duration,
		) (harness.Clients, error) {
			all := cluster.AllNodes(c)
			return clientdriver.NewLocal(store, all, register.Do, time.Second, now), nil
		},
		FaultsAtOnce: plan.AtOnce(),
		Nemesis: func(at harness.Site) (harness.Nemesis, error) {
			env := &nemesis.Env{Cluster: at.Cluster, System: store, Admin: at.Clients,
				Events: events, Note: at.Note}
			n, err := nemesis.New(env, plan, at.Start, log)
			if err == nil {
				n.Follow(faultTimes, at.Works, at.Recovered)
			}
			return n, err
		},
		Begin: func(nodes []sut.Node) (_ harness.Recorder, err error) {
			for _, n := range nodes {
				h.Nodes = append(h.Nodes, string(n.ID))
			}
			rec, err = history.Create(filepath.Join(dir, "history.jsonl"), h)
			return rec, err
		},
		Operations: generator.Stagger(100, rand.New(rand.NewPCG(seed, 2)), ops),
		Final:      ops.Final,
		TimeLimit:  150 * time.Second, Concurrency: 10,
		BootLimit: 10 * time.Second, RecoverLimit: 10 * time.Second,
	}
	return test, func() error {
		if rec == nil {
			return nil
		}
		return rec.Close()
	}
}

func TestWholeRunsGetTheRightVerdict(t *testing.T) {
	for _, c := range []struct {
		name      string
		behaviour fake.Behaviour
		want      check.Validity
		property  string // the checker that must report it
	}{
		{"a correct store is valid", fake.Behaviour{}, check.Valid, ""},
		{"local reads are stale", fake.Behaviour{LocalReads: true}, check.Invalid, "linearizability"},
		{"early acknowledgements are lost", fake.Behaviour{EarlyAck: true}, check.Invalid,
			"linearizability"},
		{"replicas that differ are seen", fake.Behaviour{Diverge: true}, check.Invalid,
			check.ReplicasAgree{}.Name()},
		{"a node that panics is seen", fake.Behaviour{Crash: 100}, check.Invalid,
			check.NodeHealth{}.Name()},
	} {
		if testing.Short() && c.want != check.Valid {
			continue // these runs differ from the first only in what the checkers find
		}
		for seed := range uint64(testenv.SampleSize(1, 2)) {
			t.Run(c.name, func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) {
					w := runAndCheck(t, t.Context(), c.behaviour, seed)
					if w.err != nil {
						t.Fatal(w.err)
					}
					if w.verdict.Validity != c.want {
						t.Errorf("seed %d: %s (%s), want %s", seed, w.verdict.Validity,
							w.verdict.Reason, c.want)
					}
					for _, r := range w.verdict.Results {
						if r.Checker == c.property && r.Validity != check.Invalid {
							t.Errorf("seed %d: %s is %s", seed, r.Property, r.Validity)
						}
					}
				})
			})
		}
	}
}

// TestARunLastsUntilEverythingWorksAgain checks that a run shows whether a bare majority is enough,
// and whether all works once the faults are healed, and takes no longer if so.
func TestARunLastsUntilEverythingWorksAgain(t *testing.T) {
	for _, c := range []struct {
		behaviour     fake.Behaviour
		checker       check.Checker
		want          check.Validity
		least, atMost time.Duration // for which the fault lasts
	}{
		{fake.Behaviour{}, check.Availability{}, check.Valid, time.Second, 2 * time.Second},
		{fake.Behaviour{}, check.Recovery{}, check.Valid, time.Second, 2 * time.Second},
		{fake.Behaviour{NeedsAll: true}, check.Availability{}, check.Invalid, 15 * time.Second,
			17 * time.Second},
		{fake.Behaviour{Deaf: 60}, check.Recovery{}, check.Invalid, time.Second, 2 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			dir := t.TempDir()
			test, closeHistory := newTest(t, dir, c.behaviour, 1)
			test.TimeLimit, test.Overtime = 5*time.Second, time.Minute
			test.Nemesis = func(at harness.Site) (harness.Nemesis, error) {
				n, err := nemesis.New(&nemesis.Env{Cluster: at.Cluster, System: test.Spec.System,
					Admin: at.Clients, Note: at.Note, Events: &nemesis.Events{}},
					nemesis.Schedule{Steps: []nemesis.Step{{ID: 1, Fault: "kill", Target: nemesis.Follower,
						At: 2 * time.Second, For: time.Second}}}, at.Start, test.Log)
				if err == nil {
					n.Follow(faultTimes, at.Works, at.Recovered)
				}
				return n, err
			}
			h := recorded(t, dir, test, closeHistory)
			fault := h.Faults()[0]
			if lasted := fault.To - fault.From; lasted < c.least || lasted > c.atMost {
				t.Errorf("%+v: the fault lasted %v", c.behaviour, lasted)
			}
			res := c.checker.Check(t.Context(), &check.Input{History: h, Promises: check.PromisesOf(h)})
			if res.Validity != c.want {
				t.Errorf("%+v: %s got %v (%s), want %v", c.behaviour, c.checker.Name(), res.Validity,
					res.Reason, c.want)
			}
		})
	}
}

func TestARunDoesNotWaitForANodeThatCrashed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		test, closeHistory := newTest(t, dir, fake.Behaviour{Crash: 20}, 1)
		test.TimeLimit, test.Nemesis = 5*time.Second, nil
		h := recorded(t, dir, test, closeHistory)
		if after := h.Ops.End() - test.TimeLimit; after > 2*time.Second {
			t.Errorf("the run ended %v after its time limit", after)
		}
		in := &check.Input{History: h, Promises: check.PromisesOf(h)}
		if res := (check.NodeHealth{}).Check(t.Context(), in); res.Validity != check.Invalid {
			t.Errorf("node health is %v, want the crash", res.Validity)
		}
	})
}

// hooked is a recorder that calls before with each entry.
type hooked struct {
	harness.Recorder
	before func(history.Op)
}

func (h hooked) Append(op history.Op) error {
	h.before(op)
	return h.Recorder.Append(op)
}

func TestAnExitAfterTheLastReadIsRecorded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		test, closeHistory := newTest(t, dir, fake.Behaviour{}, 1)
		test.TimeLimit, test.Nemesis = time.Second, nil
		clients, begin := test.Clients, test.Begin
		var n2 cluster.Host
		test.Clients = func(ctx context.Context, c cluster.Cluster, now func() time.Duration,
		) (harness.Clients, error) {
			n2 = c.Host("n2")
			return clients(ctx, c, now)
		}
		test.Begin = func(nodes []sut.Node) (harness.Recorder, error) {
			rec, err := begin(nodes)
			return hooked{rec, func(op history.Op) {
				if op.F == "final_status" && op.Node == "n1" {
					_ = n2.Signal(t.Context(), cluster.Kill) // the history shows whether it worked
					synctest.Wait()
				}
			}}, err
		}
		if exits := timeline.Observed(recorded(t, dir, test, closeHistory), "exit"); len(exits) != 1 {
			t.Errorf("the history has %d exits, want that of n2", len(exits))
		}
	})
}

func TestHistoryRecordsFaultsAndTheirOutcome(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := runAndCheck(t, t.Context(), fake.Behaviour{}, 7)
		if w.err != nil {
			t.Fatal(w.err)
		}
		installed := map[string]bool{}
		healed := 0
		for op := range w.history.Ops.All() {
			if op.Process != history.Nemesis || op.Type != history.Info {
				continue
			}
			var v nemesis.Value
			if err := json.Unmarshal(op.Value, &v); err != nil {
				t.Fatal(err)
			}
			if v.Outcome == nemesis.Installed && len(v.Nodes) > 0 && v.Evidence != nil {
				installed[op.F] = true
			}
			if v.Outcome == nemesis.Healed {
				healed++
			}
		}
		for _, f := range (nemesis.Catalog{}).Faults() {
			if canBreak(f) && !installed[f.Name()] {
				t.Errorf("%s was not installed with nodes and evidence", f.Name())
			}
		}
		if healed < len(installed)+1 {
			t.Errorf("%d heals of %d faults and the last one", healed, len(installed))
		}
		if !w.history.Complete {
			t.Error("the history is not complete")
		}
		members, _ := w.history.Members()
		if named := timeline.Observed(w.history, history.FinalMembers); len(named) != len(members) {
			t.Errorf("%d of the members %v named the voters at the end", len(named), members)
		}
	})
}

func TestClientsWorkUntilTheFaultsAreOver(t *testing.T) {
	for _, c := range []struct {
		overtime      time.Duration
		least, atMost time.Duration
	}{
		{0, 15 * time.Second, 25 * time.Second},
		{20 * time.Second, 35 * time.Second, 45 * time.Second},
		{time.Hour, 100 * time.Second, 160 * time.Second}, // the plan is made for 150 s
	} {
		synctest.Test(t, func(t *testing.T) {
			test, closeHistory := newTest(t, t.TempDir(), fake.Behaviour{}, 1)
			test.TimeLimit, test.Overtime = 20*time.Second, c.overtime
			var worked time.Duration
			test.Progress = func(p harness.Progress) {
				if p.Phase == "work" {
					worked = p.At
				}
			}
			out, err := harness.Run(t.Context(), test)
			if err := errors.Join(err, <-out.TornDown, closeHistory()); err != nil {
				t.Fatal(err)
			}
			if worked < c.least || worked > c.atMost {
				t.Errorf("with an overtime of %v clients worked until %v", c.overtime, worked)
			}
		})
	}
}

func TestFinalConcurrencyAddsClients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		test, closeHistory := newTest(t, dir, fake.Behaviour{}, 1)
		test.TimeLimit, test.Nemesis = 5*time.Second, nil
		test.Concurrency, test.FinalConcurrency = 5, 20
		h := recorded(t, dir, test, closeHistory)
		final, early, late := false, map[history.Process]bool{}, map[history.Process]bool{}
		for op := range h.Ops.All() {
			switch {
			case op.F == "phase":
				final = string(op.Value) == `"final"`
			case op.Process.IsClient() && final:
				late[op.Process] = true
			case op.Process.IsClient():
				early[op.Process] = true
			}
		}
		if len(early) != 5 || len(late) <= 10 {
			t.Errorf("%d clients worked and %d read at the end, want 5 and many more", len(early),
				len(late))
		}
	})
}

func TestAnInterruptedRunIsHealedSavedAndChecked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// The first fault starts after one second.
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		w := runAndCheck(t, ctx, fake.Behaviour{}, 3)
		if w.err != nil || !w.outcome.Interrupted {
			t.Errorf("error %v, interrupted %v", w.err, w.outcome.Interrupted)
		}
		last := w.history.Ops.At(w.history.Ops.Len() - 1)
		if last.F != "heal" || !strings.Contains(string(last.Value), `"healed"`) {
			t.Errorf("the last operation is %s %s, want a heal", last.F, last.Value)
		}
		if w.verdict.Validity == check.Invalid {
			t.Errorf("the partial history is judged %s: %s", w.verdict.Validity, w.verdict.Reason)
		}
		if w.verdict.Validity == check.Valid {
			t.Error("a run that was cut short is called valid")
		}
	})
}

// failing is a recorder whose disk gets full.
type failing struct{ left int }

var errFull = errors.New("no space left on device")

func (f *failing) Append(history.Op) error {
	if f.left--; f.left < 0 {
		return errFull
	}
	return nil
}
func (f *failing) Flush() error { return nil }

func TestRunEndsWhenTheHistoryCannotBeWritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		test, _ := newTest(t, dir, fake.Behaviour{}, 1)
		test.Spec.LogDir = dir
		test.Begin = func([]sut.Node) (harness.Recorder, error) { return &failing{left: 500}, nil }
		out, err := harness.Run(t.Context(), test)
		if !errors.Is(err, errFull) {
			t.Errorf("got %v", err)
		}
		if err := <-out.TornDown; err != nil {
			t.Errorf("teardown: %v", err)
		}
	})
}

// panickingNemesis is a nemesis that panics.
type panickingNemesis struct {
	harness.Nemesis
	inDo, inHeal bool
}

func (c panickingNemesis) Do(ctx context.Context, op history.Op) history.Op {
	if c.inDo {
		panic("no luck")
	}
	return c.Nemesis.Do(ctx, op)
}

func (c panickingNemesis) Heal(ctx context.Context) history.Op {
	if c.inHeal {
		panic("no luck")
	}
	return c.Nemesis.Heal(ctx)
}

func TestPanicIsAnErrorAndTheClusterIsRemoved(t *testing.T) {
	with := func(c panickingNemesis) func(*harness.Test) {
		return func(t *harness.Test) {
			original := t.Nemesis
			t.Nemesis = func(at harness.Site) (_ harness.Nemesis, err error) {
				c.Nemesis, err = original(at)
				return c, err
			}
		}
	}
	for where, sabotage := range map[string]func(*harness.Test){
		"before anything is done": func(t *harness.Test) {
			t.Begin = func([]sut.Node) (harness.Recorder, error) { panic("no luck") }
		},
		"in a fault": with(panickingNemesis{inDo: true}),
		"in healing": with(panickingNemesis{inHeal: true}),
	} {
		t.Run(where, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				test, _ := newTest(t, t.TempDir(), fake.Behaviour{}, 1)
				sabotage(test)
				out, err := harness.Run(t.Context(), test)
				if err == nil || !strings.Contains(err.Error(), "a bug in raftcheck: no luck") {
					t.Errorf("got %v", err)
				}
				if err := <-out.TornDown; err != nil {
					t.Errorf("teardown: %v", err)
				}
			})
		})
	}
}

// faultTimes never cuts a plan short.
var faultTimes = timing.Faults{Hold: 15 * time.Second, HurryAfter: time.Hour, LastStart: time.Hour}
