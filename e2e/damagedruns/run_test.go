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
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/observe/nodeusage"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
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
	// usage is the content of [nodeusage.File], if the run has that file.
	usage []byte
	// editFiles, if it is set, changes the directory of the run.
	editFiles func(fstest.MapFS)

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
	// verdicts has the results of [draft.verdictWith], which several tests need.
	verdicts map[string]*check.Verdict
}

// record makes a run of a workload with the [plan]. Only the store's own requests can have a bug.
func record(t *testing.T, workload string, seed uint64, bug ...trait) *draft {
	t.Helper()
	cfg, first := configFor(t, seed), "kill"
	cfg.TimeLimit, cfg.Rate, cfg.Concurrency, cfg.Load.Keys = 23*time.Second, 20, "6", 3
	var system func(*fake.Store) sut.System
	switch workload {
	case api.Workload:
		system = func(s *fake.Store) sut.System { return newShop(t, s, seed, bug) }
	case "log":
		cfg.Reads = "eventual"
		fallthrough
	case "register-stale", "watch":
		system = func(s *fake.Store) sut.System { return &fullStore{Store: s} }
	case "membership":
		first = "membership-replace"
	}
	res := do(t, run.Request{Spec: specFor(t, cfg, workload, fmt.Sprintf(plan, first), system)})
	if bug == nil && res.Checked.Verdict != check.Valid {
		t.Fatalf("a correct store: got %v, want valid\n%s", res.Checked.Verdict, reportOf(res))
	}
	return draftOf(historyOf(t, res))
}

// bases has the results of [baseOf]. No test that calls it is parallel.
var bases = map[string]*draft{}

// baseOf returns the valid run of a workload with a seed.
func baseOf(t *testing.T, workload string, seed uint64) *draft {
	t.Helper()
	key := fmt.Sprint(workload, seed)
	if bases[key] == nil {
		bases[key] = record(t, workload, seed)
	}
	return bases[key]
}

func configFor(t *testing.T, seed uint64) config.Config {
	cfg := config.Default()
	cfg.Runtime, cfg.Store, cfg.Nodes, cfg.Seed = "fake", t.TempDir(), 3, seed
	cfg.AvailabilityLimit, cfg.AvailabilityLimitFixed = outageLimit, true
	cfg.RecoveryLimit, cfg.RecoveryLimitFixed = outageLimit, true
	return cfg
}

// specFor returns a run on the fake store or, if system is set, on a store that extends it.
func specFor(
	t *testing.T, cfg config.Config, workload, plan string, system func(*fake.Store) sut.System,
) run.Spec {
	t.Helper()
	if system == nil {
		cfg.Workload = workload
	}
	cfg.Plan = filepath.Join(t.TempDir(), "plan.yaml")
	if err := os.WriteFile(cfg.Plan, []byte(plan), 0o644); err != nil {
		t.Fatal(err)
	}
	spec, err := run.Resolve(catalog.Catalog{}, cfg)
	if err != nil {
		t.Fatal(err)
	}
	if system != nil {
		spec.System, spec.Config.Workload = system(spec.System.(*fake.Store)), workload
		spec.Capabilities = capability.Of(spec.System)
		if spec.Workload, err = workloads.Named(workload); err != nil {
			t.Fatal(err)
		}
		if fitted, ok := spec.Workload.(workloads.Fitted); ok {
			spec.Workload = fitted.For(spec.System)
		}
	}
	return spec
}

// do makes a run in virtual time.
func do(t *testing.T, q run.Request) (res run.Result) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { res = run.Do(t.Context(), q) })
	if res.Failure != nil {
		t.Fatal(res.Failure)
	}
	return res
}

func reportOf(res run.Result) []byte {
	text, _ := os.ReadFile(filepath.Join(res.Dir, "report.txt"))
	return text
}

func historyOf(t *testing.T, res run.Result) *history.History {
	t.Helper()
	saved, err := store.Open("", res.Dir)
	if err != nil {
		t.Fatal(err)
	}
	defer saved.Close()
	h, err := history.ReadFile(saved.HistoryPath())
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func draftOf(h *history.History) *draft {
	faults := h.Faults()
	d := &draft{Header: h.Header, ops: slices.Collect(h.Ops.All()), end: h.Ops.End(),
		calm:     span{faults[1].To + time.Second, faults[2].Asked - time.Second},
		verdicts: map[string]*check.Verdict{}}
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

// history returns the edited history.
func (d *draft) history() *history.History {
	slices.SortStableFunc(d.ops, func(a, b history.Op) int { return cmp.Compare(a.Time, b.Time) })
	return &history.History{Header: d.Header, Ops: history.List(d.ops...), Complete: true}
}

// checkers returns the checkers of the history, in the order of their results.
func (d *draft) checkers(t *testing.T) []check.Checker {
	t.Helper()
	all, err := (&run.CheckedRun{History: &history.History{Header: d.Header}}).Checkers()
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// judge runs the named checkers or, if none is named, all checkers.
func (d *draft) judge(t *testing.T, names ...string) *check.Verdict {
	t.Helper()
	h := d.history()
	checkers := slices.DeleteFunc(d.checkers(t), func(c check.Checker) bool {
		return len(names) > 0 && !slices.Contains(names, c.Name())
	})
	dir := fstest.MapFS{}
	in := &check.Input{History: h, Promises: check.PromisesOf(h), Dir: dir}
	for _, node := range in.Promises.Nodes {
		dir["nodes/"+node+".log"] = &fstest.MapFile{Data: []byte("started\n" + d.logs[node])}
	}
	if d.usage != nil {
		dir[nodeusage.File] = &fstest.MapFile{Data: d.usage}
	}
	if d.editFiles != nil {
		d.editFiles(dir)
	}
	if len(dir) == 0 {
		in.Dir = nil
	}
	defer limit.CycleWork.Lower()() // the shortest proofs would take half of the time
	for _, l := range d.lowered {
		defer l.Lower()()
	}
	return check.Judge(t.Context(), in, checkers)
}
