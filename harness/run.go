package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/nodelog/logalarm"
	"github.com/raftcheck/raftcheck/harness/observe/nodeusage"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/sut/rights"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timing"
)

const (
	// bootWarningAfter is the time after which a run logs why it is still waiting for the nodes to
	// boot.
	bootWarningAfter = 30 * time.Second
	// retryPause is the time between two attempts of a final read or write.
	retryPause = 100 * time.Millisecond
)

// Run carries out t. When it returns, with or without an error, the history is written except for
// the recorder's Close, and the cluster is being removed; see [Outcome.TornDown]. An error is a
// failure of the harness, and says nothing about the system. An interrupted run is not an error.
func Run(ctx context.Context, t *Test) (*Outcome, error) {
	patterns, err := logalarm.Of(t.Spec.System)
	if err != nil {
		return &Outcome{TornDown: closedChannel()},
			fmt.Errorf("the system's alarm patterns are not valid: %w", err)
	}
	alarms := newAlarmReader(patterns, t.Spec.Lines)
	spec := t.Spec
	spec.Lines, spec.FileLines = alarms.read, alarms.readFile
	t.Stopwatch.Begin("start")
	if !t.rights().CreatesNodes {
		t.Stopwatch.Doing("connecting to the cluster")
	}
	var c cluster.Cluster
	err = CatchPanic(t.Log, func() (err error) {
		c, err = t.Runtime.Up(ctx, spec)
		return err
	})
	if err != nil {
		return &Outcome{Interrupted: ctx.Err() != nil, TornDown: closedChannel()},
			withCrashReport(withOrderAdvice(asBootError(err, spec), spec), spec, patterns)
	}
	r := &run{Test: t, cluster: c, patterns: patterns, alarms: alarms, began: time.Now(),
		system: capability.Of(t.Spec.System)}
	err = CatchPanic(t.Log, func() error { return r.drive(ctx) })
	r.outcome.Interrupted = ctx.Err() != nil
	r.Stopwatch.Begin("remove")
	if !r.rights().CreatesNodes {
		r.Stopwatch.Doing("disconnecting from the cluster")
	}
	r.outcome.TornDown = r.tearDown(ctx)
	return &r.outcome, err
}

// CatchPanic calls do and turns a panic into an error. Otherwise a panic would end all runs of the
// process, with the exit code of a run without a verdict.
func CatchPanic(log *slog.Logger, do func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			log.Error("panic", "value", fmt.Sprint(p), "stack", string(debug.Stack()))
			err = fmt.Errorf("a bug in raftcheck: %v; the log has the stack trace", p)
		}
	}()
	return do()
}

func closedChannel() <-chan error {
	ch := make(chan error)
	close(ch)
	return ch
}

// run is a Test with a running cluster.
type run struct {
	*Test
	system       capability.Set
	cluster      cluster.Cluster
	patterns     *logalarm.Set
	alarms       *alarmReader
	began        time.Time
	outcome      Outcome
	pendingMarks sync.WaitGroup // see [run.markCrashStates]
}

func (r *run) now() time.Duration { return time.Since(r.began) }

func (t *Test) rights() rights.Set { return rights.Of(t.Spec.System) }

// tearDown takes the cluster down in the background.
func (r *run) tearDown(ctx context.Context) <-chan error {
	done := make(chan error, 1)
	go func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*timing.Cleanup)
		defer cancel()
		done <- r.cluster.Down(ctx)
		close(done)
	}()
	return done
}

// drive carries out the run between the start of the cluster and its removal.
func (r *run) drive(ctx context.Context) error {
	if r.Inspect != nil {
		defer r.Inspect(r.cluster)()
	}
	nodes := r.cluster.Nodes()
	clients, err := r.Clients(ctx, r.cluster, r.now)
	if err != nil {
		return fmt.Errorf("start the clients: %w", err)
	}
	defer func() {
		if err := clients.Close(); err != nil {
			r.Log.Debug("close the clients", "error", err)
		}
	}()
	r.Stopwatch.AddMeter(r.podCPU)
	defer r.Stopwatch.StopMeters(ctx) // before the clients are closed
	ctx, abort := context.WithCancelCause(ctx)
	defer r.pendingMarks.Wait()
	defer abort(nil)
	defer r.watchHelpers(ctx, clients, abort)()
	w := newWatcher(clients, r.system, r.system.Reachable(nodes), r.now)
	w.lastLogLines, w.alarms = r.lastLinesOf, r.alarms.found
	if !r.rights().SeesProcesses {
		w.host = r.cluster.Host
	}
	r.Stopwatch.Begin("boot")
	if err := r.boot(ctx, w); err != nil {
		if collectErr := r.collectLogs(ctx); collectErr != nil {
			r.Log.Warn("cannot collect the logs of a failed boot", "error", collectErr)
		}
		err = withCrashReport(withOrderAdvice(err, r.Spec), r.Spec, r.patterns)
		return r.refused(ctx).Explain(err)
	}
	rec, err := r.Begin(nodes)
	if err != nil {
		return fmt.Errorf("begin the run: %w", err)
	}
	in := newInterpreter(r.Test, rec, clients, nodes, r.now)
	in.connect(w)
	r.attachRequests(in, w)
	in.lookupNodes, in.abort, in.alarms = r.lookupNodes, abort, r.patterns
	in.onFault = func(name string) { r.markCrashStates(ctx, name, in.members) }
	in.onFault("boot")
	w.start(ctx, r.cluster.Exits(), r.began)
	defer w.stop()
	clientCtx, cancel := timing.Linger(ctx, timing.ResponsesBy)
	defer cancel()
	stop := in.start(clientCtx)
	defer stop()
	meter := r.newUsageMeter()
	meter.watchesSelf = rights.On(r.Runtime.Name()).RealTime
	meter.recordWait = func(ctx context.Context, f string, id sut.NodeID, a, b nodeusage.Sample) {
		w.send(ctx, observation(b.Time, f, string(id), nodeusage.WaitBetween(a, b)))
	}
	stopMeter := meter.start(ctx)
	// A run that ends early still needs the last log lines of its exits, since they name the failure.
	err = errors.Join(r.phasesUntilDeadline(ctx, in, w), in.stopWatching(w))
	r.Stopwatch.Begin("idle")
	stopMeter()
	if err == nil && ctx.Err() == nil && !r.OnlyWork && !r.Skips.Idle {
		meter.watchIdle(ctx)
	}
	return r.finish(ctx, in, err)
}

// finish collects the logs and, if the run was complete, tests the crash states. err is the error
// of the earlier phases, and is included in the result.
func (r *run) finish(ctx context.Context, in *interpreter, err error) error {
	r.Stopwatch.Begin("collect")
	// If the time budget ended the run or the collection of its logs, the history must say so.
	budgetEnded := timing.IsCut(ctx)
	collectErr := r.collectLogs(ctx)
	if budgetEnded || collectErr != nil && timing.IsCut(ctx) {
		err = errors.Join(err, in.observe(timing.CutObservation, "", struct{}{}))
	}
	isComplete := err == nil && ctx.Err() == nil && in.state.Phase == "done"
	if isComplete && collectErr == nil {
		return r.checkCrashStates(ctx, in)
	}
	return errors.Join(err, collectErr)
}

// phasesUntilDeadline carries out the phases. At the deadline it ends them as an interrupt does,
// and records that, so that the run is not valid.
func (r *run) phasesUntilDeadline(ctx context.Context, in *interpreter, w *watcher) error {
	deadline := cmp.Or(r.times().Deadline, history.Never)
	phaseCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	if r.Skips.AfterFailure {
		in.failureWatch.endPhases = cancel
	}
	timer := time.AfterFunc(deadline, cancel)
	err := r.runPhases(phaseCtx, in, w)
	if timer.Stop() {
		return err
	}
	return errors.Join(err, in.observe(timeline.Deadline, "", struct{}{}))
}

// runPhases carries out the phases of a run in order, until one fails or ctx ends. The heal comes
// in any case.
func (r *run) runPhases(ctx context.Context, in *interpreter, w *watcher) error {
	if err := r.beginWork(ctx, in, w); err != nil {
		return err
	}
	err := errors.Join(r.work(ctx, in), r.ownFailure(ctx, in))
	if r.OnlyWork {
		return err
	}
	err = errors.Join(err, r.heal(ctx, in), r.recordChildWatch(in), r.recordWorkingDisks(in),
		r.recordRefused(ctx, in), r.recordLogFiles(in))
	if err != nil {
		return err
	}
	for _, phase := range []func(context.Context, *interpreter) error{
		r.awaitRecovery, r.runFinalReads, r.compareStandbys,
		func(ctx context.Context, in *interpreter) error { return r.finalStatus(ctx, in, w) },
	} {
		if err == nil && ctx.Err() == nil {
			err = phase(ctx, in)
		}
	}
	return errors.Join(err, r.ownFailure(ctx, in))
}

// beginWork prepares the work: it waits for the cluster, and starts the clock of the plan.
func (r *run) beginWork(ctx context.Context, in *interpreter, w *watcher) (err error) {
	r.Stopwatch.Begin("work")
	if err := in.beginPhase("work"); err != nil {
		return err
	}
	if !r.rights().CreatesNodes {
		if err := r.awaitFirstService(ctx, in); err != nil {
			return err
		}
	}
	if err := in.requests.BeginWork(ctx); err != nil {
		return err
	}
	start := r.now()
	in.workEnds = start + r.times().Work
	if r.Nemesis != nil {
		in.nemesis, err = r.Nemesis(Site{
			Cluster: r.cluster, Clients: in.clients, Start: start, Works: in.works,
			Recovered: in.hasRecovered, Crashed: in.crashedMembers,
			Note: func(f string, node sut.NodeID, value any) {
				w.send(ctx, observation(r.now(), f, string(node), value))
			},
		})
	}
	return err
}

// work lets the clients work while the plan runs. If it runs out of time for the steps of the
// client, it records that, so that the run cannot pass.
func (r *run) work(ctx context.Context, in *interpreter) error {
	began := r.now()
	in.state.TimeLimit = r.times().Work
	in.state.Leaderless = r.system.Leaderless || r.system.Sharded
	in.stopwatch, in.activity = r.Stopwatch, in.workActivity
	isOver := func() bool {
		return in.tooManyCrashed() || r.OnlyWork && len(in.crashedMembers()) > 0 ||
			in.faultsOver && in.requests.IsDone(r.now() >= in.workEnds)
	}
	ops := generator.Until(in.workEnds+r.times().Overtime, r.Operations)
	err := in.run(ctx, generator.Unless(isOver, ops), true)
	in.endsEarly = in.endsEarly || in.tooManyCrashed()
	in.workEnds, in.activity = 0, nil
	stepsLeft, endErr := in.requests.EndWork()
	if stepsLeft && ctx.Err() == nil && !in.endsEarly {
		err = errors.Join(err, in.recordTimeout(began, "the requests of the plan to be sent", ""),
			in.observe(timeline.Deadline, "", struct{}{}))
	}
	return errors.Join(err, endErr)
}

// ownFailure returns the error of raftcheck itself that ended the work early, or nil. It records
// the exit of a helper process in the history.
func (r *run) ownFailure(ctx context.Context, in *interpreter) error {
	if helperErr := lostHelper(ctx); helperErr != nil {
		return errors.Join(helperErr, in.recordHelperLoss(helperErr))
	}
	if e, ok := errors.AsType[*OwnError](context.Cause(ctx)); ok {
		return e
	}
	return nil
}

// lookupNodes returns the nodes with these names, spares included.
func (r *run) lookupNodes(ids []sut.NodeID) []sut.Node {
	isOther := func(n sut.Node) bool { return !slices.Contains(ids, n.ID) }
	return slices.DeleteFunc(cluster.AllNodes(r.cluster), isOther)
}

// heal heals all faults, in whatever state the run is.
func (r *run) heal(ctx context.Context, in *interpreter) error {
	if in.nemesis == nil {
		return nil
	}
	r.Stopwatch.Begin("heal")
	r.Stopwatch.Doing(timing.Waiting(r.times().HealWait(), "all faults to be healed"))
	if err := in.beginPhase("heal"); err != nil {
		r.Log.Error("cannot record the start of the heal phase", "error", err)
	}
	ctx, stop := timing.Linger(ctx, timing.HealedBy)
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, r.times().HealWait())
	defer cancel()
	invoke := history.Op{
		Process: history.Nemesis, Type: history.Invoke, F: "heal", Time: r.now(),
	}
	if !in.isFaultFree() {
		in.recovery.beginPeriod()
	}
	in.sawOutage = in.hasBeenDownFor(r.times().Faults.Hold)
	clear(in.crashed) // the heal restarts crashed nodes
	err := in.record(invoke)
	done, healErr := in.healAndRecord(func() history.Op { return in.nemesis.Heal(ctx) })
	in.setMembers(in.nemesis.Members())
	in.expectRecovery(r.now())
	in.healed, in.healedAt = true, r.now()
	done.Process, done.Type, done.Time = history.Nemesis, history.Info, r.now()
	return errors.Join(err, healErr, in.record(done), in.rec.Flush())
}

// collectLogs completes the node logs in Spec.LogDir. It also runs after an interrupt.
func (r *run) collectLogs(ctx context.Context) error {
	ctx, stop := timing.Linger(ctx, timing.LogsBy)
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, timing.Cleanup)
	defer cancel()
	if err := r.cluster.Collect(ctx, r.Spec.LogDir); err != nil {
		return fmt.Errorf("collect the logs: %w", err)
	}
	return nil
}
