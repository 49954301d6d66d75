package controls

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run/plant"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/internal/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/workloads"
)

const (
	// opsRuns bounds the runs of a control of operations. If each planted operation leaves evidence
	// one time in three, all runs miss it less than once in 100,000 times.
	opsRuns = 3
	// opsWork is how long clients work in the first run, unless their rate is low.
	opsWork = 6 * time.Second
	// timePerFault is the work that a run needs for each kind of fault.
	timePerFault = 3 * time.Second
)

// onOperations returns a control that [plant.Wrap] injects.
func onOperations(name string, examine func(*opsRun, context.Context) evidence) control {
	return control{name: name, runs: opsRuns, prepare: prepareOperations,
		examine: func(ctx context.Context, t *trial) (evidence, error) {
			r, err := readOpsRun(t)
			if err != nil {
				return evidence{}, fmt.Errorf("read the injected operations: %w", err)
			}
			return examine(r, ctx), nil
		}}
}

// prepareOperations shortens the user's run. Each further run is twice as long, but none is longer
// than the user's own, and it has the next workload of the night.
func prepareOperations(_ context.Context, t *trial) (outcome, error) {
	cfg, n := &t.cfg, len(t.earlier)
	enough := time.Duration(2 * plant.MaxOps * plant.Rarity / cfg.Rate * float64(time.Second))
	cfg.TimeLimit = min(cfg.TimeLimit, max(opsWork<<n, enough))
	names := t.nightWorkloads()
	cfg.Workload = names[n%len(names)]
	cfg.Faults = t.lightFaults(int(cfg.TimeLimit / timePerFault))
	cfg.Plan, cfg.LongFault, cfg.Overlap, cfg.OnEvents, cfg.Event = "", 0, 0, 0, ""
	if t.postponesFaults() {
		t.setPlan(cfg.TimeLimit, "none")
	}
	return outcome{}, nil
}

// postponesFaults reports whether this run leaves the user's faults to a later run, since one
// failover would take longer than the rest of the control. Only refusals may need a fault to show.
func (t *trial) postponesFaults() bool {
	runs := opsRuns - 1
	if t.cfg.Control == plant.RefusedButDone {
		runs = 1
	}
	return t.user.Capabilities.ElectionTimeout > timePerFault && len(t.earlier) < runs
}

// nightWorkloads returns the user's workload, and those of the night that the system can run. The
// general workloads come first, since every bug can be injected into them.
func (t *trial) nightWorkloads() []string {
	cfg := t.setup.Config
	names := []string{cfg.Workload}
	for _, name := range append([]string{"mixed", "register", "counter"}, t.setup.Workloads...) {
		if slices.Contains(names, name) || !slices.Contains(t.setup.Workloads, name) {
			continue
		}
		cfg.Workload = name
		if s, err := run.Resolve(t.env.Catalog, cfg, nil); err == nil &&
			workloads.TraitsOf(s.Workload).WithoutMemberChanges == nil &&
			!workloads.TraitsOf(s.Workload).Control {
			names = append(names, name)
		}
	}
	if len(names) > 1 && !slices.Contains(t.setup.Workloads, names[0]) {
		return names[1:] // only a default, which the night does not use
	}
	return names
}

// userFaults returns the kinds of fault of the user's night or test.
func (t *trial) userFaults() (names []string) {
	if t.setup.Faults != nil {
		return t.setup.Faults
	}
	for _, f := range t.user.Faults {
		names = append(names, f.Name())
	}
	return names
}

// lightFaults returns at most n of the user's faults, from which a cluster recovers quickly.
func (t *trial) lightFaults(n int) (names []string) {
	used := t.userFaults()
	for _, name := range []string{
		faultname.PartitionLeader, faultname.Kill, faultname.PartitionHalves, faultname.Pause,
	} {
		cfg := t.setup.Config
		cfg.Plan, cfg.Faults = "", []string{name}
		if !slices.Contains(used, name) || len(names) >= min(n, 2) {
			continue
		}
		if _, err := run.Resolve(t.env.Catalog, cfg, nil); err == nil {
			names = append(names, name)
		}
	}
	if names == nil {
		return []string{"none"}
	}
	return names
}

// opsRun is a run in which operations were to misbehave.
type opsRun struct {
	*trial
	workload workloads.Workload
	history  *history.History
	calls    []history.Call
	planted  []plantedCall
}

// plantedCall is an operation that has misbehaved, with the keys that it has used.
type plantedCall struct {
	begin, end history.Op
	keys       []string
}

func readOpsRun(t *trial) (*opsRun, error) {
	var ops []plant.Op
	err := t.readJSON(plant.OpsFile, &ops)
	if err != nil {
		return nil, err
	}
	r := &opsRun{trial: t}
	if r.history, err = history.ReadFile(filepath.Join(t.res.Dir, store.HistoryFile)); err != nil {
		return nil, err
	}
	if r.workload, err = t.env.Catalog.Workload(r.history.Header.Workload); err != nil {
		return nil, err
	}
	if r.calls, err = r.history.Calls(); err != nil {
		return nil, err
	}
	for i := range r.calls {
		begin, end := r.history.Invocation(&r.calls[i]), r.history.Completion(&r.calls[i])
		if slices.Contains(ops,
			plant.Op{Process: begin.Process, Time: begin.Time, F: begin.F, Key: begin.Key}) {
			r.planted = append(r.planted, plantedCall{begin, end, keysOf(r.workload, begin, end)})
		}
	}
	return r, nil
}

// keysOf returns the key of an operation, and the keys that it changes.
func keysOf(w workloads.Workload, begin, end history.Op) []string {
	keys := []string{begin.Key}
	effects, _ := w.Deeds(&begin, &end, end.Type)
	for _, e := range effects {
		for _, change := range e.Made {
			keys = append(keys, change.Key)
		}
	}
	return keys
}

// concerns reports whether a violation of safety has a planted operation in its proof, or is about
// the key of such an operation and was not proven before it.
func (r *opsRun) concerns(row check.Result, f check.Finding) bool {
	if kind := check.KindOf(row.Checker); kind == check.Liveness || kind == check.Conduct {
		return false
	}
	return slices.ContainsFunc(r.planted, func(p plantedCall) bool {
		return slices.Contains(f.Ops, p.begin.Index) || slices.Contains(f.Ops, p.end.Index) ||
			f.Key != "" && slices.Contains(p.keys, f.Key) &&
				(len(f.Ops) == 0 || slices.Max(f.Ops) > p.begin.Index)
	})
}
