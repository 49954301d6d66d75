package run

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"os"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/observe/nodeusage"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/version"
	"github.com/raftcheck/raftcheck/run/plant"
	"github.com/raftcheck/raftcheck/run/provision"
)

// activeRun is a run that is being recorded.
type activeRun struct {
	Order
	Attendant
	narrator
	ending Ending // filled in as the run goes on

	began            time.Time
	runtime          cluster.Runtime
	dir              *store.Run
	usageFile        *os.File // samples of each node's resource usage
	proofs           api.Proofs
	reusedContainers bool // an earlier run has used its containers
	printedGoals     printedGoals

	teardownDone <-chan error // nil unless the cluster is being removed
	healFailed   bool         // a command that heals a fault has not succeeded

	timing    timing.Timing // set once the cluster serves
	estimate  time.Duration // the expected length of the run, as the user was told
	stopwatch *timing.Stopwatch
	recorder  *history.Recorder
	liveCheck *checkingRecorder // the recorder, with a checker that checks each operation

	// onlyOneServes is set if only one node accepted writes at boot.
	onlyOneServes bool
	// groups are the Raft groups, with the members that they had at boot.
	groups history.Groups
}

// Record carries out an order: it starts the cluster, lets clients work while it injects faults,
// heals everything, and removes the cluster. It writes the history and the nodes' logs to o.Dir,
// and sends all else to events. Its errors are in the [Event.Ending], which it always sends.
//
// pool has containers for reuse, and may be nil.
func Record(ctx context.Context, o Order, pool *provision.Machine, events Watch) {
	Attendant{}.record(ctx, o, pool, events)
}

func (a Attendant) record(ctx context.Context, o Order, pool *provision.Machine, events Watch) {
	r := &activeRun{Order: o, Attendant: a, narrator: newNarrator(&o.Spec, o.LogLevel, events),
		began: time.Now().Add(-o.Elapsed)}
	for _, proof := range o.Proofs {
		r.proofs.Add(proof)
	}
	r.proofs.AddLag(o.Lag)
	var stopTiming func()
	r.stopwatch, stopTiming = r.newStopwatch()
	release, err := r.open(ctx, pool)
	if err == nil {
		err = r.execute(r.listen(ctx))
	}
	r.ending.Err = saveError(r.secrets.redactError(err))
	r.ending.Times = timing.Saved{Timing: r.timing, Phases: r.stopwatch.Phases()}
	stopTiming()
	_, r.ending.Lag = r.proofs.All()
	r.ending.IsRemoved = r.teardownDone == nil && !r.Config.Keep
	events.send(Event{Ending: &r.ending})
	if r.awaitRemoval(ctx, timing.RemovedBy) {
		release()
	} else {
		r.log.Error(`the budget left no time to remove the cluster; run "raftcheck cleanup"`)
	}
}

// open opens the runtime and the directory of the run. The caller calls release once the cluster is
// gone, also after an error.
func (r *activeRun) open(ctx context.Context, pool *provision.Machine) (release func(), err error) {
	disconnect := func() {}
	if r.runtime = r.Spec.runtime; !r.InMemory() {
		if r.runtime, disconnect, err = r.Nodes.Connect(ctx, pool, r.log); err != nil {
			return func() {}, err
		}
	}
	if r.dir, err = store.Join(r.Dir); err != nil {
		return disconnect, err
	}
	r.usageFile, err = r.dir.Append(nodeusage.File)
	return func() {
		disconnect()
		_ = errors.Join(r.usageFile.Close(), r.dir.Close()) // at worst the last samples are missing
	}, err
}

// execute saves the plan, and carries it out. It closes the history.
func (r *activeRun) execute(ctx context.Context) (err error) {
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
		r.say("bringing up %d nodes (%s)", r.NodeCount(), r.runtime.Name())
	}
	test := r.harnessTest(ctx, header)
	defer r.watchForFailure(ctx, test)()
	outcome, err := plant.Run(ctx, r.Config, test, r.dir.WriteJSON)
	if pooled := pooledCluster(nil); errors.As(err, &pooled) {
		r.reusedContainers, _ = pooled.Borrowed()
	}
	err = r.handleFailedBoot(ctx, explainUnhealthy(err, &header), header)
	r.teardownDone = outcome.TornDown
	if r.sendsAPI() && r.ending.Boot == nil && err == nil && ctx.Err() == nil &&
		r.awaitRemoval(ctx, timing.LogsBy) {
		err = r.makeReferenceRuns(ctx)
	}
	if r.recorder != nil {
		err = errors.Join(err, r.recordSimulation(ctx), r.recorder.Close())
		r.ending.Lines = r.recorder.Len()
	}
	r.awaitRemoval(ctx, timing.LogsBy) // a slow removal must not take the time for checking
	r.removeData(ctx)
	return err
}

// saveConfigAndPlan saves the configuration and the plan, and returns the header for the history.
func (r *activeRun) saveConfigAndPlan() (history.Header, error) {
	h, err := r.header()
	h.Planted, h.MustServe, h.Setup = PlantedNotice(r.Config.Control), r.MustServe, r.Setup
	h.CrashStates = h.CrashStates && !r.Skips.CrashStates
	return h, errors.Join(err, r.saveNotice(h.Planted), r.dir.WriteJSON(store.ConfigFile, r.Config),
		r.dir.WriteJSON(store.ScheduleFile, r.Schedule))
}

// openHistory opens the history once the nodes serve.
func (r *activeRun) openHistory(
	h history.Header, nodes []sut.Node,
) (_ harness.Recorder, err error) {
	h.Run, h.Raftcheck, h.ReusedContainers = r.dir.ID(), version.String(), r.reusedContainers
	h.Builds, h.Images = r.Nodes.Builds, map[string]string{}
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
	r.liveCheck = newCheckingRecorder(r.recorder, r.Workload, r.watch)
	r.liveCheck.staleReads = r.Promises.Reads.MayBeStale()
	return r.secrets.wrapRecorder(r.liveCheck), nil
}

// observeAtEnd adds an observation to the history after the run. It gets the time of the run's end,
// since it adds nothing to the time that the run has observed.
func (r *activeRun) observeAtEnd(f string, value any) error {
	raw, err := json.Marshal(value)
	return errors.Join(err, r.secrets.wrapRecorder(r.recorder).Append(history.Op{
		Process: history.Observer, Type: history.Info, F: f, Value: raw, Time: r.recorder.End()}))
}

// imageOf returns the image of the node with an index and an ID, or "" if it has no known name.
func (r *activeRun) imageOf(index int, id sut.NodeID) string {
	image := r.Nodes.Image
	if d := deploy.Of(r.System); d != nil && d.HasOwnBuild(index) {
		image = d.Nodes[index].Image
	}
	return cmp.Or(r.Nodes.Images[id], image)
}
