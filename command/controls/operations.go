package controls

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/plant"
	"github.com/raftcheck/raftcheck/workloads"
)

const (
	// maxOpsRuns bounds the runs of a control that makes client operations misbehave. If one in three
	// of these operations leaves evidence, the chance that all runs miss the bug is below 1 in
	// 100,000.
	maxOpsRuns = 3
	// firstOpsRunTime is how long clients work in the first run, unless their rate is low.
	firstOpsRunTime = 6 * time.Second
	// timePerFault is the time that a run needs for each kind of fault.
	timePerFault = 3 * time.Second
)

// operationControl returns a control that [plant.Wrap] injects.
func operationControl(name string, examine func(*opsRun, context.Context) controlCriteria) control {
	return control{name: name, maxRuns: maxOpsRuns, prepare: prepareOperations,
		examine: func(ctx context.Context, a *attempt) (controlCriteria, error) {
			r, err := readOpsRun(a)
			if err != nil {
				return controlCriteria{}, fmt.Errorf("read the injected operations: %w", err)
			}
			if a.hasNoModel() {
				return r.examineRequests(), nil
			}
			return examine(r, ctx), nil
		}}
}

// prepareOperations shortens the user's run. Each further run has the next workload of the night
// and is twice as long, up to the user's own time limit.
func prepareOperations(_ context.Context, a *attempt) (outcome, error) {
	if a.hasNoModel() {
		return prepareRequests(a), nil
	}
	cfg, n := &a.cfg, len(a.earlierAttempts)
	// At a low rate, allow twice the time in which plant.MaxOps operations are expected to misbehave.
	seconds := 2 * plant.MaxOps * plant.Rarity / cfg.Rate
	timeForInjections := time.Duration(seconds * float64(time.Second))
	cfg.TimeLimit = min(cfg.TimeLimit, max(firstOpsRunTime<<n, timeForInjections))
	names := a.nightWorkloads()
	cfg.Workload = names[n%len(names)]
	cfg.Faults = a.lightFaults(int(cfg.TimeLimit / timePerFault))
	cfg.Plan, cfg.LongFault, cfg.Overlap, cfg.OnEvents, cfg.Event = "", 0, 0, 0, ""
	if a.postponesFaults() {
		a.setPlan(cfg.TimeLimit, "none")
	}
	return outcome{}, nil
}

// postponesFaults reports whether this run leaves the user's faults to a later run, since one
// failover would take longer than the rest of the control. The control for refused writes gets
// faults from its second run on, since a healthy store may refuse nothing. The other controls get
// them only in their last run.
func (a *attempt) postponesFaults() bool {
	runs := maxOpsRuns - 1
	if a.cfg.Control == plant.RefusedButDone {
		runs = 1
	}
	return a.userSpec.Capabilities.ElectionTimeout > timePerFault && len(a.earlierAttempts) < runs
}

// nightWorkloads returns the workloads that the runs of a control use in turn: the user's workload,
// and those of the suite that the system can run and that suit a control. Among the latter, the
// general workloads come first, since every bug can be injected into them.
func (a *attempt) nightWorkloads() []string {
	cfg := a.setup.Config
	names := []string{cfg.Workload}
	for _, name := range append([]string{"mixed", "register", "counter"}, a.setup.Workloads...) {
		isInNight := slices.Contains(a.setup.Workloads, name)
		if !isInNight || name == api.Workload || slices.Contains(names, name) {
			continue
		}
		cfg.Workload = name
		s, err := run.Resolve(a.env.Catalog, cfg)
		if err != nil {
			continue
		}
		traits := workloads.TraitsOf(s.Workload)
		needsMemberChanges := traits.WithoutMemberChanges != nil
		if !needsMemberChanges && !traits.Control {
			names = append(names, name)
		}
	}
	if len(names) > 1 && !slices.Contains(a.setup.Workloads, names[0]) {
		return names[1:] // only a default, which the night does not use
	}
	return names
}

// userFaults returns the kinds of fault of the user's night or test.
func (a *attempt) userFaults() (names []string) {
	if a.setup.Faults != nil {
		return a.setup.Faults
	}
	for _, f := range a.userSpec.Faults {
		names = append(names, f.Name())
	}
	return names
}

// lightFaults returns up to min(n, 2) faults that the user has and from which a cluster recovers
// quickly. If there is no such fault, it returns "none".
func (a *attempt) lightFaults(n int) (names []string) {
	used := a.userFaults()
	for _, name := range []string{
		faultname.PartitionLeader, faultname.Kill, faultname.PartitionHalves, faultname.Pause,
	} {
		cfg := a.setup.Config
		cfg.Plan, cfg.Faults = "", []string{name}
		if !slices.Contains(used, name) || len(names) >= min(n, 2) {
			continue
		}
		if _, err := run.Resolve(a.env.Catalog, cfg); err == nil {
			names = append(names, name)
		}
	}
	if names == nil {
		return []string{"none"}
	}
	return names
}

// opsRun is a finished run of a control that makes client operations misbehave.
type opsRun struct {
	*attempt
	workload workloads.Workload
	history  *history.History
	calls    []history.Call
	injected []injectedCall
}

// injectedCall is an operation that has misbehaved, with the keys that it has used.
type injectedCall struct {
	begin, end history.Op
	keys       []string
}

func readOpsRun(a *attempt) (*opsRun, error) {
	var ops []plant.Op
	err := a.readJSON(plant.OpsFile, &ops)
	if err != nil {
		return nil, err
	}
	r := &opsRun{attempt: a}
	if r.history, err = history.ReadFile(filepath.Join(a.res.Dir, store.HistoryFile)); err != nil {
		return nil, err
	}
	if r.workload, err = a.env.Catalog.Workload(r.history.Header.Workload); err != nil {
		return nil, err
	}
	if r.calls, err = r.history.Calls(); err != nil {
		return nil, err
	}
	for i := range r.calls {
		begin, end := r.history.Invocation(&r.calls[i]), r.history.Completion(&r.calls[i])
		if slices.Contains(ops,
			plant.Op{Process: begin.Process, Time: begin.Time, F: begin.F, Key: begin.Key}) {
			r.injected = append(r.injected, injectedCall{begin, end, keysOf(r.workload, begin, end)})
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

// concerns reports whether f is a violation of safety that an injected operation may have caused.
// Either the operation is part of the proof of f, or f is about one of its keys and the proof does
// not end before the operation began.
func (r *opsRun) concerns(row check.Result, f check.Finding) bool {
	if kind := check.KindOf(row.Checker); kind == check.Liveness || kind == check.Conduct {
		return false
	}
	return slices.ContainsFunc(r.injected, func(call injectedCall) bool {
		isInProof := slices.Contains(f.Ops, call.begin.Index) || slices.Contains(f.Ops, call.end.Index)
		sharesKey := f.Key != "" && slices.Contains(call.keys, f.Key)
		proofEndsEarlier := len(f.Ops) > 0 && slices.Max(f.Ops) <= call.begin.Index
		return isInProof || sharesKey && !proofEndsEarlier
	})
}
