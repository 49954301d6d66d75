// Package run makes one run: it starts a cluster, lets clients work while it injects faults, heals
// everything, and checks what the clients saw. [Do] shows the order.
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

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run/plant"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/setup/provision"
	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/attach"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/faultinfo/crashresult"
	"github.com/raftcheck/raftcheck/internal/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/internal/files/runsdir"
	"github.com/raftcheck/raftcheck/internal/host/cputime"
	"github.com/raftcheck/raftcheck/internal/observe/coverage"
	"github.com/raftcheck/raftcheck/internal/system/deploy"
	"github.com/raftcheck/raftcheck/internal/timing"
	"github.com/raftcheck/raftcheck/internal/triage/runfacts"
)

// Request asks for a run.
type Request struct {
	Spec
	// FailFast ends the run at the first anomaly, if the workload [CanFailFast].
	FailFast bool
	// EndsEarlyFor returns the problems for which the rest of the plan should be skipped, given the
	// report of the run so far. Another goroutine calls it. If it is nil, the run does not end early.
	EndsEarlyFor func(soFar *report.Report) []report.Problem
	// InSearch shortens the run: it waits for late faults only as long as faults keep taking effect,
	// and more clients make the final reads.
	InSearch bool
	// MustServe makes it a failure of the store if the cluster does not start, or never accepts a
	// write. Commands that make many runs set it. A single run is often the first try of a system
	// file.
	MustServe bool
	// RequiredFaults lists the kinds of fault that must take effect even in a run of a search.
	RequiredFaults []string
	// TriedCrashStates and SavedCrashStates are as in [crashstate.Options].
	TriedCrashStates crashstate.Tried
	SavedCrashStates []crashstate.Saved
	// Digests are the beginnings of the digests that the builds must have, in order; nil for any.
	Digests []string
	// Identify asks for [Result.Inputs].
	Identify bool
	// BuildCache is what the run shares with other runs of the same campaign, or nil.
	BuildCache *provision.Cache
	// Machine is what it shares with all runs of the command, or nil. With NewContainers it does not
	// use the containers of other runs, nor leave its own to them.
	Machine       *provision.Machine
	NewContainers bool
	// Commands are the lines that drive external faults, and Answers gets an answer to each.
	Commands  io.Reader
	Responses io.Writer
	// Inspect is [harness.Test.Inspect], with the name of the runtime. If it is set, nodes get disks
	// that count syncs, where the machine supports them.
	Inspect func(c cluster.Cluster, runtime string) (last func())
	// Coverage receives the coverage of the store's code. If it is nil, that is saved with the run.
	Coverage CoverageFunc
	// Version is the version of raftcheck, for the history.
	Version string
	Watch   Watch

	simulate func(context.Context, Request) Result // see [Env.Simulate]
}

// Watch receives news of a run. Fields may be nil.
type Watch struct {
	// Say receives a sentence at the start of each phase.
	Say func(text string)
	// Activity receives what the run does or waits for, in words that follow "the run is".
	Activity func(text string)
	// Progress receives the state of the clients' work, several times a second.
	Progress func(harness.Progress)
	// Anomaly receives the first violation that is found during the run.
	Anomaly func(*check.Finding)
	// Failing receives [Result.EndedBy] and the directory of the run, before the run is healed.
	Failing func(name, dir string)
	// RemoteEngine receives the number of CPUs of the engine, if that runs on another machine.
	RemoteEngine func(cpus int)
	// Log receives log messages at Level or above.
	Log   io.Writer
	Level slog.Level
}

// Result is the result of a run.
type Result struct {
	// Verdict is Unknown unless the run was checked.
	Verdict check.Validity
	// Report is nil if the run did not start, or could not be checked.
	Report *report.Report
	// Dir is the directory of the run, or "" if it was removed.
	Dir string
	// Interrupted says that the context ended before the run, and not because of a budget.
	Interrupted bool
	// Cut says that a budget ended the run, which is then never valid. CutWhile says what the run was
	// doing, such as "waiting up to 5m for n1 to serve".
	Cut      bool
	CutWhile string
	// EndedBy names the failure for which the run ended early, or is "". Such a run is never valid.
	// Its report may name a failure that is nearer to the cause.
	EndedBy string
	// Failure is an error of the harness. It says nothing about the system, and does not change the
	// verdict.
	Failure error
	// Boot says why the cluster did not start, or is nil.
	Boot *harness.BootError
	// CrashStates are the results of the starts on crash states, whether faults excuse them or not.
	CrashStates crashresult.Results
	// Coverage describes the coverage that was saved with the run, or is nil.
	Coverage *coverage.Summary
	// Inputs identify what the run tested, if the request asked for that.
	Inputs []runfacts.Input
	// Took is the time from the beginning of the run until its reports were written.
	Took time.Duration
	// Phases are the phases of the run with their CPU time; nil if the run was abandoned.
	Phases []timing.Phase

	header history.Header // of the history that Report is about
}

// CPU returns the CPU time of the run, as far as it was measured.
func (r Result) CPU() time.Duration { return timing.CPU(r.Phases).Total() }

// Outcome returns the result as one word. A broken promise outranks an error of the harness, since
// it is proven. An interrupted run must be repeated, and so must a cut run that proved nothing.
func (r Result) Outcome() report.Outcome {
	switch {
	case r.Interrupted, r.Cut && r.Verdict != check.Invalid:
		return report.NotRun
	case r.Verdict == check.Invalid:
		return report.RunInvalid
	case r.Failure != nil:
		return report.RunFailed
	case r.Verdict == check.Valid:
		return report.RunValid
	}
	return report.RunUnknown
}

// running is a run in progress.
type running struct {
	Request
	secrets  filter
	began    time.Time
	dir      *store.Run
	log      *slog.Logger // writes to logFile, and perhaps elsewhere
	logFile  *os.File
	usage    *os.File // what each node uses
	nodes    *provision.Ready
	inputs   []runfacts.Input
	boot     *harness.BootError // why the cluster did not start
	isReused bool               // an earlier run has used its containers

	printed  printedGoals
	endedBy  string // see [Result.EndedBy]
	coverage *coverage.Summary

	activity atomic.Pointer[string] // what the run is doing, or was doing when it was cut
	tornDown <-chan error           // nil unless the cluster is being removed
	unhealed error                  // why a running cluster may still have faults

	timing    timing.Timing // set once the cluster serves
	estimate  time.Duration // the expected length of the run, as the user was told
	stopwatch timing.Stopwatch
	recorder  *history.Recorder
	watched   *watched // the recorder, with a checker that checks each operation

	onlyOneServes bool // see [harness.Test.Booted]
}

// Do makes a run, from its directory to its reports. If ctx ends early, Do still heals, saves and
// checks everything, and removes the cluster. If ctx has a budget, Do returns within
// [timing.EndedBy] after it, unless a running cluster takes longer to heal.
func Do(ctx context.Context, q Request) Result {
	if q.simulate != nil {
		return q.simulate(ctx, q)
	}
	q.MustServe = q.MustServe && !q.Attaches() // the network to a running cluster may be down
	r := &running{Request: q, secrets: newFilter(q.secretValues()...), began: time.Now()}
	return r.withinBudget(ctx, r.do)
}

func (r *running) do(ctx context.Context) (res Result) {
	defer func() { res.Inputs, res.Boot, res.Coverage = r.inputs, r.boot, r.coverage }()
	share := cputime.NewShare()
	defer share.Close()
	defer func() { res.Phases = r.stopwatch.Phases() }()
	r.stopwatch.OwnCPU = share.Times
	r.stopwatch.Begin("prepare")
	if err := r.open(); err != nil {
		return Result{Failure: err}
	}
	defer r.close(ctx)
	if r.Attaches() && r.noteUnhealed(attach.Runtime{}.Check(ctx)) {
		return r.notStarted(ctx, r.unhealed)
	}
	err := r.secrets.error(r.work(r.secrets.observed(ctx)))
	if r.recorder == nil {
		return r.notStarted(ctx, err)
	}
	return r.judge(ctx, err)
}

// work finds out what the machine supports, draws and saves the plan, and carries out the run. It
// closes the history.
func (r *running) work(ctx context.Context) (err error) {
	r.say("run %s, seed %d", r.dir.ID(), r.Config.Seed)
	for _, text := range r.catalog.AdapterWarnings(r.System) {
		r.log.Warn(text)
	}
	r.tellUntestedWorkloads()
	nodes, err := r.provide(ctx)
	if err != nil {
		return err
	}
	if r.nodes = nodes; nodes.RemoteCPUs > 0 && r.Watch.RemoteEngine != nil {
		r.Watch.RemoteEngine(nodes.RemoteCPUs)
	}
	if err := r.checkDigests(); err != nil {
		return err
	}
	if r.Identify {
		if r.inputs, err = r.identify(ctx); err != nil {
			return err
		}
	}
	r.nameGivenPlan()
	r.tellNoFaults()
	dropped, err := r.GeneratePlan(r.missing())
	if err != nil {
		return err
	}
	r.tellDropped(dropped)
	_ = runsdir.Claim(r.Config.Store) // without the list it may end up empty, and count as a source
	defer r.protectHeal(ctx)()
	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	if err := r.choosePrefix(abort); err != nil {
		return err
	}
	header, err := r.save()
	if err != nil {
		return err
	}
	r.tellEstimate()
	if header.Attached != nil {
		r.say("connecting to the running cluster")
	} else {
		r.say("bringing up %d nodes (%s)", r.AllNodes(), r.nodes.Runtime.Name())
	}
	test := r.test(ctx, header)
	defer r.watchForFailure(ctx, test)()
	outcome, err := plant.Run(ctx, r.Config, test, r.dir.WriteJSON)
	if pooled := borrower(nil); errors.As(err, &pooled) {
		r.isReused, _ = pooled.Borrowed()
	}
	err = explainUnhealthy(err, header.Attached)
	if r.boot, _ = errors.AsType[*harness.BootError](err); r.boot != nil && r.MustServe &&
		ctx.Err() == nil {
		err = r.recordFailedBoot(header)
	}
	if r.recorder != nil {
		err = errors.Join(err, r.recorder.Close())
	}
	r.tornDown = outcome.TornDown
	r.awaitRemoval(ctx, timing.LogsBy) // a slow removal must not take the time for checking
	r.removeData(ctx)
	return r.withUnhealed(err)
}

// close releases the runtime and the files of the run.
func (r *running) close(ctx context.Context) {
	removed := r.awaitRemoval(ctx, timing.RemovedBy)
	if !removed {
		r.log.Error(`the budget left no time to remove the cluster; run "raftcheck cleanup"`)
	} else if r.nodes != nil {
		r.nodes.Close()
	}
	// At worst the end of a log is missing.
	_ = errors.Join(r.logFile.Close(), r.usage.Close())
	if removed && !r.Config.Keep { // otherwise the logs may still grow
		_ = runsdir.Seal(r.dir.Dir()) // the run is complete without it
	}
	_ = r.dir.Close() // it writes nothing
}

// nameGivenPlan makes the settings name the plan of a run that was given its plan, as a replay is.
// Otherwise the command that repeats the run would draw another plan.
func (r *running) nameGivenPlan() {
	switch {
	case r.Plan == nil || r.Config.Plan != "" || r.external():
	case len(r.Plan.Steps) == 0:
		r.Config.Faults = []string{"none"}
	default:
		r.Config.Plan = r.dir.Path(store.ScheduleFile)
	}
}

// open creates the directory of the run, and opens raftcheck.log in it.
func (r *running) open() (err error) {
	id := store.NewID(r.began, r.Config.Workload, r.Config.Seed)
	if r.dir, err = store.Create(r.Config.Store, id); err != nil {
		return err
	}
	// A user who chose another directory may want to commit or publish its runs.
	if top, _, _ := strings.Cut(filepath.ToSlash(r.Config.Store), "/"); top == config.Default().Store {
		_ = runsdir.HideResults(top) // the run does not depend on it
	}
	r.logFile, err = r.dir.Append("raftcheck.log")
	if err == nil {
		r.usage, err = r.dir.Append("usage.jsonl")
	}
	err = errors.Join(err, r.dir.Hold(), r.dir.WriteJSON(jobFile, jobTestOf(r.Config, r.began)))
	if err != nil {
		return errors.Join(err, r.dir.Close())
	}
	all := []slog.Handler{slog.NewJSONHandler(r.secrets.writer(r.logFile),
		&slog.HandlerOptions{Level: slog.LevelDebug})}
	if r.Watch.Log != nil {
		all = append(all, r.Watch.handler(r.secrets))
	}
	r.log = slog.New(slog.NewMultiHandler(all...))
	return nil
}

// save saves the configuration and the plan.
func (r *running) save() (history.Header, error) {
	h, err := r.header()
	h.Planted, h.MustServe = PlantedNotice(r.Config.Control), r.MustServe
	return h, errors.Join(err, r.saveNotice(h.Planted), r.dir.WriteJSON(store.ConfigFile, r.Config),
		r.dir.WriteJSON(store.ScheduleFile, r.Plan))
}

// begin opens the history once the nodes serve.
func (r *running) begin(h history.Header, nodes []sut.Node) (_ harness.Recorder, err error) {
	h.Run, h.Raftcheck, h.ReusedContainers = r.dir.ID(), r.Version, r.isReused
	h.Builds, h.Images = r.nodes.Builds, map[string]string{}
	for i, n := range nodes {
		h.Nodes = append(h.Nodes, string(n.ID))
		if image := r.imageOf(i, n.ID); image != "" {
			h.Images[string(n.ID)] = image
		}
	}
	startup := ""
	if h.Attached == nil {
		if err := r.refuseMisnamedNodes(h.Nodes); err != nil {
			return nil, err
		}
		h.Traced = declaresTrace(r.Capabilities)
		startup = "; startup took " + time.Since(r.began).Round(time.Millisecond).String()
	}
	if r.recorder, err = history.Create(r.dir.HistoryPath(), h); err != nil {
		return nil, err
	}
	r.say("running the workload for %v%s", r.Config.TimeLimit.Round(time.Millisecond), startup)
	r.watched = watch(r.recorder, r.Workload, r.Watch.Anomaly)
	r.watched.staleReads = r.Promises.Reads.MayBeStale()
	return r.secrets.recorder(r.watched), nil
}

// imageOf returns the image of the node with an index and an ID, or "" if it has no known name.
func (r *running) imageOf(index int, id sut.NodeID) string {
	image := r.nodes.Image
	if d := deploy.Of(r.System); d != nil && d.HasOwnBuild(index) {
		image = d.Nodes[index].Image
	}
	return cmp.Or(r.nodes.Images[id], image)
}

// judge checks the history and writes the reports. failed is the error of the run itself, or nil.
func (r *running) judge(ctx context.Context, failed error) Result {
	res := Result{Dir: r.dir.Dir(), Interrupted: isInterrupted(ctx), Failure: failed}
	res.EndedBy = r.endedBy
	if comesFromCut(ctx, failed) {
		r.log.Info("the budget ran out during a step of the run", "error", failed)
		res.Failure, failed = r.unhealed, r.unhealed
	}
	ctx, cancel := r.linger(ctx, timing.CheckedBy)
	defer cancel()
	r.stopwatch.Begin("judge")
	r.say("checking %d lines of history", r.recorder.Len())
	j, err := Check(ctx, r.dir, CheckOptions{Catalog: r.catalog, Limit: r.Config.CheckLimit})
	if err != nil {
		res.Failure = errors.Join(failed, err)
		return res
	}
	res.Cut = recordsCut(j.History) || timing.IsCut(ctx) && j.Verdict.Validity == check.Unknown
	j.interrupted, res.CrashStates = res.Interrupted, crashresult.Read(j.History)
	if failed != nil {
		j.failure, j.unhealed = failed.Error(), UnhealedNotice(failed)
	}
	j.writePictures(ctx, r.log) // before the report, which links to them
	r.saveTiming()
	j.versions = map[string]string{"go": runtime.Version()}
	if r.nodes.Engine != "" {
		j.versions["engine"] = r.nodes.Engine
	}
	res.Verdict, res.Report, res.header = j.Verdict.Validity, j.Report(), j.History.Header
	if err := j.save(res.Report); err != nil {
		res.Failure = errors.Join(failed, err)
		return res
	}
	if err := r.dir.MarkLatest(); err != nil {
		r.log.Warn("could not mark the run as the latest", "error", err)
	}
	return res
}

// notStarted ends a run without a history. It removes the directory, unless that has logs of nodes.
func (r *running) notStarted(ctx context.Context, failed error) Result {
	res := Result{Dir: r.dir.Dir(), Interrupted: isInterrupted(ctx), Failure: failed}
	if res.Cut = timing.IsCut(ctx); res.Cut {
		res.Failure = r.cutError()
	} else if timing.IsStalled(ctx) {
		res.Interrupted = false
	} else if res.Interrupted {
		res.Failure = errors.New("interrupted before the first operation")
	} else if r.boot != nil {
		res.Failure = fmt.Errorf("the cluster did not start: %w", failed)
	}
	if logs := r.dir.Path(store.NodesDir); holdsText(logs) {
		advice := "all logs are in " + logs
		if first := exit.HintOf(failed); first != "" && ctx.Err() == nil {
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

// holdsText reports whether a file in dir is not empty.
func holdsText(dir string) bool {
	files, _ := os.ReadDir(dir) // without a directory there is no text
	return slices.ContainsFunc(files, func(f os.DirEntry) bool {
		info, err := f.Info()
		return err == nil && info.Size() > 0
	})
}

func (r *running) say(format string, args ...any) {
	if r.Watch.Say != nil {
		r.Watch.Say(r.secrets.Text(fmt.Sprintf(format, args...)))
	}
}
