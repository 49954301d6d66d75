package damagedruns

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/finding/limit"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/workloads"
)

// plan leaves a long time without faults before its last step. The tests edit that time.
const plan = `steps:
  - {at: 1500ms, for: 300ms, fault: %s}
  - {at: 2s, for: 1s, fault: partition-leader, checkpoint: around}
  - {at: 21s, for: 1s, fault: kill-all, checkpoint: around}`

// outageLimit is both the availability limit and the recovery limit.
const outageLimit = 2 * time.Second

// span is an interval on the clock of a run.
type span struct{ from, to time.Duration }

func (s span) has(t time.Duration) bool { return s.from <= t && t < s.to }

// draft is a history that can be edited. Its operations need not be in order.
type draft struct {
	history.Header
	ops  []history.Op
	logs map[string]string // by node
	rng  *rand.Rand

	// calm is the long time without faults. In it, leader leads in term, and victim and bystander
	// follow.
	calm                      span
	leader, victim, bystander string
	term                      int
	// finalReads is when the last round of final reads began, and end is when the run ended.
	finalReads, end time.Duration
	// bug is when a damage shows, unless it shows at the end. key is the key that it has hit, if any.
	bug span
	key string
	// lowered lists the limits that are at their minimum during the check.
	lowered []*limit.Limit
}

// record makes a run of a workload.
func record(t *testing.T, workload string, seed uint64, bug storeBug) *draft {
	t.Helper()
	var res run.Result
	spec := specFor(t, workload, seed, bug)
	synctest.Test(t, func(t *testing.T) { res = run.Do(t.Context(), run.Request{Spec: spec}) })
	if bug == correct && res.Verdict != check.Valid || res.Failure != nil {
		text, _ := os.ReadFile(filepath.Join(res.Dir, "report.txt"))
		t.Fatalf("a correct store: got %v, %v, want valid\n%s", res.Verdict, res.Failure, text)
	}
	saved, err := store.Open("", res.Dir)
	if err != nil {
		t.Fatal(err)
	}
	defer saved.Close()
	h, err := history.ReadFile(saved.HistoryPath())
	if err != nil {
		t.Fatal(err)
	}
	return draftOf(h)
}

func specFor(t *testing.T, workload string, seed uint64, bug storeBug) run.Spec {
	t.Helper()
	cfg := config.Default()
	cfg.Runtime, cfg.Store, cfg.Nodes, cfg.Seed = "fake", t.TempDir(), 3, seed
	cfg.TimeLimit, cfg.Rate, cfg.Concurrency, cfg.Load.Keys = 23*time.Second, 20, "6", 3
	cfg.AvailabilityLimit, cfg.AvailabilityLimitFixed = outageLimit, true
	cfg.RecoveryLimit, cfg.RecoveryLimitFixed = outageLimit, true
	cfg.Plan = filepath.Join(t.TempDir(), "plan.yaml")
	first := "kill"
	switch workload {
	case "membership":
		first = "membership-replace"
	case "log":
		cfg.Reads = "eventual"
	}
	needsFullStore := slices.Contains([]string{"log", "register-stale", "watch", "whole-api"},
		workload)
	if !needsFullStore {
		cfg.Workload = workload
	}
	if err := os.WriteFile(cfg.Plan, fmt.Appendf(nil, plan, first), 0o644); err != nil {
		t.Fatal(err)
	}
	spec, err := run.Resolve(catalog.Catalog{}, cfg)
	if err != nil {
		t.Fatal(err)
	}
	if needsFullStore {
		spec.System = &fullStore{Store: spec.System.(*fake.Store), bug: bug}
		spec.Config.Workload = workload
		if spec.Workload, err = workloads.Named(workload); err != nil {
			t.Fatal(err)
		}
		if fitted, ok := spec.Workload.(workloads.Fitted); ok {
			spec.Workload = fitted.For(spec.System)
		}
	}
	return spec
}

func draftOf(h *history.History) *draft {
	faults := h.Faults()
	d := &draft{Header: h.Header, ops: slices.Collect(h.Ops.All()), end: h.Ops.End(),
		calm: span{faults[1].To + time.Second, faults[2].Asked - time.Second}}
	for op := range h.Ops.Others() {
		var status struct {
			Role string
			Term int
		}
		if op.F == "status" && op.Time < d.calm.to && json.Unmarshal(op.Value, &status) == nil &&
			status.Role == "leader" && status.Term > d.term {
			d.leader, d.term = op.Node, status.Term
		}
		if op.F == "phase" && string(op.Value) == `"final"` {
			d.finalReads = op.Time
		}
	}
	members, _ := h.Members()
	followers := slices.DeleteFunc(members, func(n string) bool { return n == d.leader })
	d.victim, d.bystander = followers[0], followers[1]
	return d
}

// copy returns a copy of d, whose random choices depend only on seed.
func (d *draft) copy(seed uint64) *draft {
	c := *d
	c.ops, c.logs, c.rng = slices.Clone(d.ops), map[string]string{}, rand.New(rand.NewPCG(seed, 1))
	c.bug.from = d.calm.from + c.between(7*time.Second, 8*time.Second)
	c.bug.to = c.bug.from + outageLimit*5/2
	return &c
}

func (d *draft) between(low, high time.Duration) time.Duration {
	return low + time.Duration(d.rng.Int64N(int64(high-low)))
}

// observe adds an observation.
func (d *draft) observe(at time.Duration, f, node, format string, args ...any) {
	d.ops = append(d.ops, history.Op{Process: history.Observer, Type: history.Info, F: f, Node: node,
		Time: at, Value: fmt.Appendf(nil, format, args...)})
}

// call points to the invocation and the completion of an operation, until an operation is added.
type call struct{ begin, end *history.Op }

// calls returns the completed client operations that match, in order of completion.
func (d *draft) calls(matches func(call) bool) (all []call) {
	pending := map[history.Process]*history.Op{}
	for i := range d.ops {
		switch op := &d.ops[i]; {
		case !op.Process.IsClient():
		case op.Type == history.Invoke:
			pending[op.Process] = op
		case matches(call{pending[op.Process], op}):
			all = append(all, call{pending[op.Process], op})
		}
	}
	return all
}

// judge runs the named checkers or, if none is named, all checkers.
func (d *draft) judge(t *testing.T, names ...string) *check.Verdict {
	t.Helper()
	slices.SortStableFunc(d.ops, func(a, b history.Op) int { return cmp.Compare(a.Time, b.Time) })
	h := &history.History{Header: d.Header, Ops: history.List(d.ops...), Complete: true}
	checkers, err := (&run.CheckedRun{History: h}).Checkers()
	if err != nil {
		t.Fatal(err)
	}
	checkers = slices.DeleteFunc(checkers, func(c check.Checker) bool {
		return len(names) > 0 && !slices.Contains(names, c.Name())
	})
	dir := fstest.MapFS{}
	in := &check.Input{History: h, Promises: check.PromisesOf(h), Dir: dir}
	for _, node := range in.Promises.Nodes {
		dir["nodes/"+node+".log"] = &fstest.MapFile{Data: []byte("started\n" + d.logs[node])}
	}
	defer limit.CycleWork.Lower()() // the shortest proofs would take half of the time
	for _, l := range d.lowered {
		defer l.Lower()()
	}
	return check.Judge(t.Context(), in, checkers)
}
