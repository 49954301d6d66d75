package run

import (
	"context"
	"errors"
	"os"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run/apicheck"
	"github.com/raftcheck/raftcheck/run/internal/reference"
)

// The reasons for which a run gets no reference runs. The exported one is for
// [Options.NoReference].
const (
	ReferenceShareIsUsed api.Reason = "reference runs had used up their share of the search"
	needsNoReference     api.Reason = "the failure needs none"
	severalClients       api.Reason = "the run had several clients"
	endedEarly           api.Reason = "a failure ended the run early"
)

// whyNoReference says why the run gets no reference runs, or returns "".
func (r *activeRun) whyNoReference() api.Reason {
	switch clients, _ := r.Config.Clients(); { // Resolve has checked this
	case clients != 1:
		return severalClients
	case !r.ending.EndedBy.IsZero():
		return endedEarly
	case r.Skips.Reference:
		return needsNoReference
	}
	return r.NoReference
}

// makeReferenceRuns repeats the store's own requests on fresh clusters, and adds their responses to
// the history; see package [reference]. The run's own cluster must be gone.
func (r *activeRun) makeReferenceRuns(ctx context.Context) error {
	if err := r.recorder.Flush(); err != nil {
		return err
	}
	h, err := history.ReadFile(r.dir.HistoryPath())
	if err != nil {
		return err
	}
	observe := r.observeAtEnd
	if why := r.whyNoReference(); why != "" {
		return (&reference.Run{IsSkipped: true, Why: string(why)}).Record(observe)
	}
	r.stopwatch.Begin(timing.ReferencePhase)
	script, err := apicheck.Script(h)
	if err != nil || len(script.Steps) == 0 {
		return errors.Join(err,
			(&reference.Run{IsSkipped: true, Why: script.Cut.String()}).Record(observe))
	}
	r.say("repeating the requests on a calm cluster")
	analysis := reference.NewAnalysis(script)
	analysis.IsQuick = r.IsTrial
	for plan, ok := analysis.Next(); ok && err == nil; plan, ok = analysis.Next() {
		run := r.referenceRun(ctx, script, plan)
		if ctx.Err() != nil {
			break
		}
		analysis.Add(run)
		err = run.Record(observe)
	}
	if timing.IsCut(ctx) { // they may have been about to prove a failure
		err = errors.Join(err, observe(timing.CutObservation, struct{}{}))
	}
	return err
}

// referenceRun starts a cluster, makes a reference run on it, and removes it.
func (r *activeRun) referenceRun(
	ctx context.Context, script reference.Script, plan reference.Plan,
) (run *reference.Run) {
	spec := r.clusterSpec(&nemesis.Events{})
	spec.Run, spec.LogDir = spec.Run+"-reference", r.dir.Path("reference")
	spec.Lines, spec.CrashStates, spec.Keep = nil, nil, false
	if err := os.MkdirAll(spec.LogDir, 0o750); err != nil {
		return reference.Failed(script, plan, err)
	}
	defer func() { _ = os.RemoveAll(spec.LogDir) }() // the history says why a reference run has failed
	calm := &reference.Cluster{System: r.Capabilities,
		Patience: max(r.timing.RecoveryLimit, timing.ShortWait)}
	outcome, err := harness.Run(ctx, &harness.Test{Runtime: r.runtime, Spec: spec,
		BootLimit: r.startLimit(), Log: r.log.With("cluster", "reference"),
		Clients: func(
			ctx context.Context, c cluster.Cluster, now func() time.Duration,
		) (_ harness.Clients, err error) {
			calm.Cluster = c
			if calm.Clients, err = r.clients(ctx, c, now); err != nil {
				return nil, err
			}
			if err := calm.BeforeSetup(ctx, script, plan); err != nil {
				return nil, errors.Join(err, calm.Clients.Close())
			}
			return calm.Clients, nil
		},
		Begin: func([]sut.Node) (harness.Recorder, error) {
			run = calm.Execute(ctx, script, plan)
			return nil, errors.New("a reference run has no workload")
		}})
	r.teardownDone = outcome.TornDown
	r.awaitRemoval(ctx, timing.LogsBy)
	if run == nil {
		return reference.Failed(script, plan, err)
	}
	return run
}
