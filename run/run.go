// Package run executes one test run: it starts a cluster, lets clients work while it injects
// faults, heals everything, and checks what the clients saw. [Do] shows the order.
package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/observe/coverage"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/store/runsdir"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/host/cputime"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/plant"
	"github.com/raftcheck/raftcheck/run/provision"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

// Request describes a run for [Do].
type Request struct {
	Spec
	// Known is [CheckOptions.Known].
	Known KnownIssues
	// FailFast ends the run at the first anomaly, if the workload [CanFailFast].
	FailFast bool
	// EndsEarlyFor selects the failures for which the rest of the plan is skipped, unless they are
	// known issues. If it is nil, the run does not end early.
	EndsEarlyFor *failure.Selection
	// InSearch marks one of the many short runs of a search for bugs. Such a run waits for delayed
	// faults only as long as faults keep taking effect, and uses more clients for the final reads.
	InSearch bool
	// MustServe makes it a failure of the store if the cluster does not start, or never accepts a
	// write. Commands that make many runs set it. A single run leaves it unset, because the likely
	// cause in such a run is an error in a new system file.
	MustServe bool
	// MayMaintain says that the user allows maintenance tasks on a running cluster. Otherwise the
	// first such task aborts the run; see [Request.CheckMaintenance].
	MayMaintain bool
	// IsTrial marks a quick run that only suggests whether a story fails, and is never valid. It has
	// no final phases, and short checkpoints. LastRead is [api.Generator.LastRead].
	IsTrial  bool
	LastRead string
	// Proofs shortens the waits for differences that earlier runs of the same build have proved, and
	// gets those of this run. It may be nil.
	Proofs *api.Proofs
	// NoReference, if it is set, says why no calm cluster gets the store's own requests after the run.
	NoReference api.Reason
	// TriedCrashStates holds the crash states that earlier runs have tested. If SavedCrashStates is
	// not empty, only those states are tested. See [crashstate.Options].
	TriedCrashStates crashstate.Tried
	SavedCrashStates []crashstate.Saved
	// Digests are the prefixes of the digests that the builds must have, in order; nil for any.
	Digests []string
	// Identify asks for [Result.Inputs].
	Identify bool
	// BuildCache holds the builds that the run shares with other runs of its campaign. It may be nil.
	BuildCache *provision.Cache
	// Machine holds the state that all runs of the command share, including a pool of containers. It
	// may be nil.
	Machine *provision.Machine
	// NewContainers makes the run bypass that pool.
	NewContainers bool
	// Commands supplies the lines with which another program controls faults; see [ExternalFaults].
	// Responses receives the response to each line.
	Commands  io.Reader
	Responses io.Writer
	// Inspect is [harness.Test.Inspect]. If it is set, nodes get disks that count syncs, where the
	// machine supports them.
	Inspect func(cluster.Cluster) (last func())
	// InsteadOfWork, if it is set, is called in place of the workload once the cluster serves. The run
	// then ends without a history, and with an error.
	InsteadOfWork func(context.Context, cluster.Cluster, harness.Clients) error
	// Coverage receives the coverage of the store's code. If it is nil, the coverage is saved with the
	// run.
	Coverage CoverageFunc
	// Version is the version of raftcheck, for the history.
	Version string
	Watch   Watch

	simulate func(context.Context, Request) Result // see [Env.Simulate]
}

// Watch holds the callbacks through which a run reports its progress. Any of them may be nil.
type Watch struct {
	// OnPhase receives a sentence at the start of each phase.
	OnPhase func(text string)
	// OnActivity receives what the run does or waits for, in words that follow "the run is".
	OnActivity func(text string)
	// Progress receives the state of the clients' work, several times a second.
	Progress func(harness.Progress)
	// OnAnomaly receives the first violation that is found during the run.
	OnAnomaly func(*check.Finding)
	// OnFailure receives [Result.EndedBy] and the directory of the run, before the run is healed.
	OnFailure func(name cause.ID, dir string)
	// RemoteEngine receives the number of CPUs of the engine, if that runs on another machine.
	RemoteEngine func(cpus int)
	// Log receives log messages at Level or above.
	Log   io.Writer
	Level slog.Level
}

// Result is the result of a run.
type Result struct {
	// Checked is [CheckedRun.Evidence], or the zero value if the run was not checked. It does not say
	// how the run has ended; [Result.Evidence] does.
	Checked failure.Run
	// Report is nil if the run did not start, or could not be checked.
	Report *runreport.Report
	// Dir is the directory of the run, or "" if it was removed.
	Dir string
	// Interrupted says that the context ended before the run, and not because of a budget.
	Interrupted bool
	// Cut says that a budget ended the run, which is then never valid. CutWhile says what the run was
	// doing, such as "waiting up to 5m for n1 to serve".
	Cut      bool
	CutWhile string
	// EndedBy names the failure for which the run ended early, if any. Such a run is never valid.
	// Its report may name a failure that is nearer to the cause.
	EndedBy cause.ID
	// Failure is an error of the harness. It says nothing about the system, and does not change the
	// verdict.
	Failure error
	// Boot says why the cluster did not start, or is nil.
	Boot *harness.BootError
	// CrashStates are the results of the starts on crash states, whether faults exempt them or not.
	CrashStates crashstate.Results
	// Coverage describes the coverage that was saved with the run, or is nil.
	Coverage *coverage.Summary
	// Inputs identify what the run tested, if the request asked for that.
	Inputs []runfacts.Input
	// Took is the time from the beginning of the run until its reports were written.
	Took time.Duration
	// Phases are the phases of the run with their CPU time; nil if the run was abandoned.
	Phases []timing.Phase
}

// CPU returns the CPU time of the run, as far as it was measured.
func (r Result) CPU() time.Duration { return timing.CPU(r.Phases).Total() }

// BootTime returns how long the run has waited for its nodes to serve.
func (r Result) BootTime() time.Duration {
	if i := slices.IndexFunc(r.Phases, func(p timing.Phase) bool { return p.Name == "boot" }); i >= 0 {
		return r.Phases[i].Took
	}
	return 0
}

// activeRun is a run in progress.
type activeRun struct {
	Request
	secrets          secretFilter
	began            time.Time
	dir              *store.Run
	log              *slog.Logger // writes to logFile, and perhaps elsewhere
	logFile          *os.File
	usageFile        *os.File // samples of each node's resource usage
	nodes            *provision.Ready
	inputs           []runfacts.Input
	bootErr          *harness.BootError // why the cluster did not start
	reusedContainers bool               // an earlier run has used its containers

	printedGoals printedGoals
	earlyFailure cause.ID // see [Result.EndedBy]
	coverage     *coverage.Summary

	activity     atomic.Pointer[string] // what the run is doing, or was doing when it was cut
	teardownDone <-chan error           // nil unless the cluster is being removed
	healErr      error                  // why a running cluster may still have faults
	healFailed   bool                   // a command that heals a fault has not succeeded

	timing    timing.Timing // set once the cluster serves
	estimate  time.Duration // the expected length of the run, as the user was told
	stopwatch timing.Stopwatch
	recorder  *history.Recorder
	liveCheck *checkingRecorder // the recorder, with a checker that checks each operation

	// onlyOneServes is set if only one node accepted writes at boot.
	onlyOneServes bool
	// groups are the Raft groups, with the members that they had at boot.
	groups history.Groups
}

// Do makes a run, from its directory to its reports. If ctx ends early, Do still heals, saves and
// checks everything, and removes the cluster. If ctx has a budget, Do returns within
// [timing.EndedBy] after it, unless a running cluster takes longer to heal.
func Do(ctx context.Context, q Request) Result {
	if q.simulate != nil {
		return q.simulate(ctx, q)
	}
	q.MustServe = q.MustServe && q.Rights().CreatesNodes // a running cluster may be unreachable
	r := &activeRun{Request: q, secrets: newSecretFilter(q.secretValues()...), began: time.Now()}
	res := r.withinBudget(ctx, r.do)
	q.addProofs(res)
	return res
}

func (r *activeRun) do(ctx context.Context) (res Result) {
	defer func() { res.Inputs, res.Boot, res.Coverage = r.inputs, r.bootErr, r.coverage }()
	cpuShare := cputime.NewShare()
	defer cpuShare.Close()
	defer func() { res.Phases = r.stopwatch.Phases() }()
	r.stopwatch.OwnCPU = cpuShare.Times
	r.stopwatch.Begin("prepare")
	if err := r.openDir(); err != nil {
		return Result{Failure: err}
	}
	defer r.close(ctx)
	if r.findsEarlierFaults(ctx) {
		return r.endWithoutHistory(ctx, r.healErr)
	}
	err := r.secrets.redactError(r.execute(r.secrets.wrapContext(ctx)))
	if logErr := r.secrets.cleanLogs(r.dir.Path(store.NodesDir)); logErr != nil {
		err = errors.Join(err, fmt.Errorf("remove the secrets from the nodes' logs: %w", logErr))
	}
	if r.recorder == nil {
		return r.endWithoutHistory(ctx, err)
	}
	// A report that cannot be written must not end a whole night.
	if bug := harness.CatchPanic(r.log, func() error {
		res = r.checkAndReport(ctx, err)
		return nil
	}); bug != nil {
		return Result{Dir: r.dir.Dir(), Failure: errors.Join(err, bug)}
	}
	return res
}

// execute finds out what the machine supports, generates and saves the plan, and carries out the
// run. It closes the history.
func (r *activeRun) execute(ctx context.Context) (err error) {
	r.say("run %s, seed %d", r.dir.ID(), r.Config.Seed)
	for _, text := range r.catalog.AdapterWarnings(r.System) {
		r.log.Warn(text)
	}
	nodes, err := r.provisionNodes(ctx)
	if err != nil {
		return err
	}
	r.nodes = nodes
	if nodes.RemoteCPUs > 0 && r.Watch.RemoteEngine != nil {
		r.Watch.RemoteEngine(nodes.RemoteCPUs)
	}
	if err := r.checkDigests(); err != nil {
		return err
	}
	if r.Identify {
		if r.inputs, err = r.identifyInputs(ctx); err != nil {
			return err
		}
	}
	r.referToSuppliedPlan()
	r.announceNoFaults()
	dropped, err := r.GeneratePlan(r.missingCapabilities())
	if err != nil {
		return err
	}
	r.announceDropped(dropped)
	// Mark the runs directory as results, so that it never counts as source code, even if it is empty.
	_ = runsdir.Claim(r.Config.Store)
	defer r.protectHeal(ctx)()
	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	if err := r.choosePrefix(abort); err != nil {
		return err
	}
	header, err := r.saveConfigAndPlan()
	if err != nil {
		return err
	}
	r.announceEstimate()
	if !r.Rights().CreatesNodes {
		r.say("connecting to the running cluster")
	} else {
		r.say("bringing up %d nodes (%s)", r.NodeCount(), r.nodes.Runtime.Name())
	}
	test := r.harnessTest(ctx, header)
	defer r.watchForFailure(ctx, test)()
	outcome, err := plant.Run(ctx, r.Config, test, r.dir.WriteJSON)
	if pooled := pooledCluster(nil); errors.As(err, &pooled) {
		r.reusedContainers, _ = pooled.Borrowed()
	}
	err = explainUnhealthy(err, &header)
	r.bootErr, _ = errors.AsType[*harness.BootError](err)
	if r.recorder != nil {
		r.Machine.RecordStart(r.System, r.nodes)
	}
	if r.bootErr != nil && r.MustServe && ctx.Err() == nil && !r.mayNeedOtherHosts(err) {
		err = r.recordFailedBoot(header)
	}
	r.teardownDone = outcome.TornDown
	if r.sendsAPI() && r.bootErr == nil && err == nil && ctx.Err() == nil &&
		r.awaitRemoval(ctx, timing.LogsBy) {
		err = r.makeReferenceRuns(ctx)
	}
	if r.recorder != nil {
		err = errors.Join(err, r.recorder.Close())
	}
	r.awaitRemoval(ctx, timing.LogsBy) // a slow removal must not take the time for checking
	r.removeData(ctx)
	return r.withUnhealed(err)
}

// close releases the runtime and the files of the run.
func (r *activeRun) close(ctx context.Context) {
	removed := r.awaitRemoval(ctx, timing.RemovedBy)
	if !removed {
		r.log.Error(`the budget left no time to remove the cluster; run "raftcheck cleanup"`)
	} else if r.nodes != nil {
		r.nodes.Close()
	}
	// At worst the end of a log is missing.
	_ = errors.Join(r.logFile.Close(), r.usageFile.Close())
	if removed && !r.Config.Keep { // otherwise the logs may still grow
		_ = runsdir.Seal(r.dir.Dir()) // the run is complete without it
	}
	_ = r.dir.Close() // it writes nothing
}

// referToSuppliedPlan points the settings at the saved plan file if the caller supplied the plan,
// as replay does. Otherwise the command that repeats the run would generate a different plan.
func (r *activeRun) referToSuppliedPlan() {
	isSupplied := r.Schedule != nil && r.Config.Plan == "" && !r.hasExternalFaults()
	if !isSupplied {
		return
	}
	if len(r.Schedule.Steps) == 0 {
		r.Config.Faults = []string{"none"}
	} else {
		r.Config.Plan = r.dir.Path(store.ScheduleFile)
	}
}

// openDir creates the directory of the run, and opens raftcheck.log in it.
func (r *activeRun) openDir() (err error) {
	id := store.NewID(r.began, r.Config.Workload, r.Config.Seed)
	if r.dir, err = store.Create(r.Config.Store, id); err != nil {
		return err
	}
	// Hide only the default directory from git. A user who chose another directory may want to commit
	// or publish its runs.
	if top, _, _ := strings.Cut(filepath.ToSlash(r.Config.Store), "/"); top == config.Default().Store {
		_ = runsdir.HideResults(top) // the run does not depend on it
	}
	r.logFile, err = r.dir.Append("raftcheck.log")
	if err == nil {
		r.usageFile, err = r.dir.Append("usage.jsonl")
	}
	err = errors.Join(err, r.dir.Hold(), r.dir.WriteJSON(jobFile, ciTestIDOf(r.Config, r.began)))
	if err != nil {
		return errors.Join(err, r.dir.Close())
	}
	handlers := []slog.Handler{slog.NewJSONHandler(r.secrets.wrapWriter(r.logFile),
		&slog.HandlerOptions{Level: slog.LevelDebug})}
	if r.Watch.Log != nil {
		handlers = append(handlers, r.Watch.handler(r.secrets))
	}
	r.log = slog.New(slog.NewMultiHandler(handlers...))
	return nil
}

// saveConfigAndPlan saves the configuration and the plan, and returns the header for the history.
func (r *activeRun) saveConfigAndPlan() (history.Header, error) {
	h, err := r.header()
	h.Planted, h.MustServe = PlantedNotice(r.Config.Control), r.MustServe
	return h, errors.Join(err, r.saveNotice(h.Planted), r.dir.WriteJSON(store.ConfigFile, r.Config),
		r.dir.WriteJSON(store.ScheduleFile, r.Schedule))
}

// openHistory opens the history once the nodes serve.
func (r *activeRun) openHistory(
	h history.Header, nodes []sut.Node,
) (_ harness.Recorder, err error) {
	h.Run, h.Raftcheck, h.ReusedContainers = r.dir.ID(), r.Version, r.reusedContainers
	h.Builds, h.Images = r.nodes.Builds, map[string]string{}
	for i, n := range nodes {
		h.Nodes = append(h.Nodes, string(n.ID))
		if image := r.imageOf(i, n.ID); image != "" {
			h.Images[string(n.ID)] = image
		}
	}
	startup := ""
	if r.Rights().CreatesNodes {
		if err := r.refuseMisnamedNodes(h.Nodes); err != nil {
			return nil, err
		}
		h.Traced, h.After = declaresTrace(r.Capabilities), r.startOrder(nodes)
		startup = "; startup took " + time.Since(r.began).Round(time.Millisecond).String()
	}
	if r.recorder, err = history.Create(r.dir.HistoryPath(), h); err != nil {
		return nil, err
	}
	r.say("running the workload for %v%s", r.Config.TimeLimit.Round(time.Millisecond), startup)
	r.liveCheck = newCheckingRecorder(r.recorder, r.Workload, r.Watch.OnAnomaly)
	r.liveCheck.staleReads = r.Promises.Reads.MayBeStale()
	return r.secrets.wrapRecorder(r.liveCheck), nil
}

// imageOf returns the image of the node with an index and an ID, or "" if it has no known name.
func (r *activeRun) imageOf(index int, id sut.NodeID) string {
	image := r.nodes.Image
	if d := deploy.Of(r.System); d != nil && d.HasOwnBuild(index) {
		image = d.Nodes[index].Image
	}
	return cmp.Or(r.nodes.Images[id], image)
}

// checkAndReport checks the history and writes the reports. runErr is the error of the run itself,
// or nil.
func (r *activeRun) checkAndReport(ctx context.Context, runErr error) Result {
	res := Result{Dir: r.dir.Dir(), Interrupted: isInterrupted(ctx), Failure: runErr}
	res.EndedBy = r.earlyFailure
	if isBudgetError(ctx, runErr) {
		r.log.Info("the budget ran out during a step of the run", "error", runErr)
		res.Failure, runErr = r.healErr, r.healErr
	}
	ctx, cancel := r.cleanupContext(ctx, timing.CheckedBy)
	defer cancel()
	r.stopwatch.Begin("judge")
	r.say("checking %d lines of history", r.recorder.Len())
	checked, err := Check(ctx, r.dir,
		CheckOptions{Catalog: r.catalog, Timeout: r.Config.CheckLimit, Known: r.Known})
	if err != nil {
		res.Failure = errors.Join(runErr, err)
		return res
	}
	res.Cut = recordsCut(checked.History) ||
		timing.IsCut(ctx) && checked.Verdict.Validity == check.Unknown
	res.CrashStates = crashstate.Read(checked.History)
	checked.interrupted = res.Interrupted
	if runErr != nil {
		checked.failure, checked.unhealed = runErr.Error(), UnhealedNotice(runErr)
	}
	checked.writePictures(ctx, r.log) // before the report, which links to them
	r.saveTiming()
	checked.versions = map[string]string{"go": runtime.Version()}
	if r.nodes.Engine != "" {
		checked.versions["engine"] = r.nodes.Engine
	}
	res.Checked, res.Report = checked.Evidence, checked.Report()
	err = errors.Join(checked.save(res.Report), checked.PreserveFindings(r.secrets.known))
	if err != nil {
		res.Failure = errors.Join(runErr, err)
		return res
	}
	if err := r.dir.MarkLatest(); err != nil {
		r.log.Warn("could not mark the run as the latest", "error", err)
	}
	return res
}

// endWithoutHistory ends a run without a history. It removes the directory, unless that has logs of
// nodes.
func (r *activeRun) endWithoutHistory(ctx context.Context, runErr error) Result {
	res := Result{Dir: r.dir.Dir(), Interrupted: isInterrupted(ctx), Failure: runErr}
	res.Cut = timing.IsCut(ctx)
	switch {
	case res.Cut:
		res.Failure = r.cutError()
	case timing.IsStalled(ctx):
		res.Interrupted = false
	case res.Interrupted:
		res.Failure = errors.New("interrupted before the first operation")
	case r.bootErr != nil:
		res.Failure = fmt.Errorf("the cluster did not start: %w", runErr)
	}
	if logs := r.dir.Path(store.NodesDir); hasNonEmptyFile(logs) {
		advice := "all logs are in " + logs
		if first := exit.HintOf(runErr); first != "" && ctx.Err() == nil {
			advice = first + "; " + advice
		}
		res.Failure = exit.WithHint(res.Failure, advice)
		return res
	}
	if err := r.dir.Discard(); err != nil {
		r.log.Warn("remove the run that did not start", "error", err)
		return res
	}
	res.Dir = ""
	return res
}

// hasNonEmptyFile reports whether a file in dir is not empty.
func hasNonEmptyFile(dir string) bool {
	files, _ := os.ReadDir(dir) // a missing directory has no such file
	return slices.ContainsFunc(files, func(f os.DirEntry) bool {
		info, err := f.Info()
		return err == nil && info.Size() > 0
	})
}

// say passes a progress message, without secrets, to [Watch.OnPhase].
func (r *activeRun) say(format string, args ...any) {
	if r.Watch.OnPhase != nil {
		r.Watch.OnPhase(r.secrets.Text(fmt.Sprintf(format, args...)))
	}
}
