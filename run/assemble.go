package run

import (
	"cmp"
	"context"
	"errors"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/clientdriver"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/simulated"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run/internal/apirun"
	"github.com/raftcheck/raftcheck/run/plant"
	"github.com/raftcheck/raftcheck/simulation"
	"github.com/raftcheck/raftcheck/workloads"
)

// operationsStream names the random numbers from which the workload generates its operations.
const operationsStream = "operations"

// harnessTest assembles the [harness.Test] of the run: its cluster, operations, clients and faults.
// h is the header of the history, which is completed once the nodes serve.
func (r *activeRun) harnessTest(ctx context.Context, h history.Header) *harness.Test {
	c := r.Config
	events := &nemesis.Events{}
	ops := r.Workload.Operations(newRand(c.Seed, operationsStream), r.load())
	supportedOps := generator.Without(func(op history.Op) bool { return r.lacksFunction(op.F) }, ops)
	rateLimitedOps := generator.Waves(c.Rate, c.Load.Burst, c.Load.BurstEvery, newRand(c.Seed, "pace"),
		supportedOps)
	clients, _ := c.Clients() // Resolve has checked this
	test := &harness.Test{
		Runtime: r.runtime, Spec: r.clusterSpec(events),
		Operations: generator.Unless(
			func() bool { return r.FailFast && r.liveCheck.violation != nil }, rateLimitedOps),
		Unpaced: supportedOps, MustWrite: r.MustServe,
		Final: ops.Final, OnlyWork: r.IsTrial, Skips: r.Skips,
		Timing: func() timing.Timing { return r.timing }, Stopwatch: r.stopwatch,
		Concurrency: clients, Roaming: harness.Roaming(c.Load.Clients), Lull: c.Load.Lull,
		Readers:   r.readers(),
		BootLimit: r.startLimit(), Inspect: r.inspector(ctx),
		Usage: r.usageFile, Log: r.log,
		Progress:    func(p harness.Progress) { r.watch.send(Event{Progress: &p}) },
		Booted:      func(onlyOne bool) { r.onlyOneServes = onlyOne },
		FoundGroups: func(groups history.Groups) { r.groups = groups },
	}
	began := time.Now()
	clock := func() time.Duration { return 0 }
	var nodesStartedAt time.Time // when the runtime had started the nodes and the clients
	test.Clients = func(ctx context.Context, c cluster.Cluster, now func() time.Duration,
	) (harness.Clients, error) {
		began = began.Add(r.recordContainerReuse(c)) // waiting for a pool is not startup time
		clients, err := r.clients(ctx, c, now)
		clock, nodesStartedAt = now, time.Now()
		if err != nil {
			return nil, err
		}
		if remote, ok := clients.(*clientdriver.Remote); ok {
			r.stopwatch.AddMeter(remote.CPU)
		}
		return plant.Wrap(clients, &r.Config, now, r.dir.WriteJSON), nil
	}
	test.Begin = func(nodes []sut.Node) (harness.Recorder, error) {
		h, err := r.setTiming(h, timing.Store{Start: time.Since(began), Boot: time.Since(nodesStartedAt)})
		if err == nil && r.saved != nil {
			err = simulated.Call(ctx, simulation.OpServing, nil, nil)
		}
		if err != nil {
			return nil, err
		}
		h.Optional, h.Groups = r.optionalFaults(), r.groups
		h.Started = time.Now().Add(-clock()).UTC()
		return r.openHistory(r.withStandbys(h), nodes)
	}
	if r.InsteadOfWork != nil {
		r.replaceWork(ctx, test)
	}
	if r.Promises.Reads.MayBeStale() {
		test.Converged = r.converged
	} else {
		test.LostKeys = r.lostKeys
	}
	if required, ok := ops.(interface{ HasRequired() bool }); ok {
		test.HasRequired = required.HasRequired
	}
	if r.InSearch {
		test.FinalConcurrency = finalReadersPerNode * c.Nodes
	}
	r.addSteps(test, r.addRequests(test, ops, h.Installing), events)
	return test
}

// clusterSpec describes the cluster of the run. The output of its nodes goes to events.
func (r *activeRun) clusterSpec(events *nemesis.Events) cluster.Spec {
	return cluster.Spec{
		// Runs in different runs directories have the same ID if they begin in the same second with
		// the same workload and seed. The process ID keeps their clusters apart.
		Run:    r.dir.ID() + "-" + strconv.Itoa(os.Getpid()),
		System: r.System, Image: r.Nodes.Image, Next: r.Nodes.UpgradeImage,
		Images: r.Nodes.Images, Nodes: r.NodeCount(), Spares: max(r.spares(), r.sparesForSavedStates()),
		LogDir: r.dir.Path("nodes"), LogLimit: int64(r.Config.NodeLogLimit) << 20,
		Lines: r.printedGoals.intercept(events.Feed),
		Keep:  r.Config.Keep, Disk: r.NeedsDisks() || r.countsSyncs(),
		Hide: r.secrets.Bytes, CrashStates: r.crashStateOptions(),
	}
}

// replaceWork makes the test call [Attendant.InsteadOfWork] when the cluster has booted.
func (r *activeRun) replaceWork(ctx context.Context, test *harness.Test) {
	newClients := test.Clients
	test.Clients = func(clientCtx context.Context, c cluster.Cluster, now func() time.Duration,
	) (harness.Clients, error) {
		clients, err := newClients(clientCtx, c, now)
		test.Begin = func([]sut.Node) (harness.Recorder, error) {
			test.Progress(harness.Progress{}) // it tells the caller that the boot is over
			test.Stopwatch.Doing("trying the store's own requests")
			return nil, cmp.Or(r.InsteadOfWork(ctx, c, clients), errors.New("the run has no workload"))
		}
		return clients, err
	}
}

// pooledCluster is implemented by a cluster whose containers come from a pool, and by the error of
// such a cluster that did not start.
type pooledCluster interface {
	Borrowed() (isReused bool, took time.Duration)
}

// recordContainerReuse records whether a cluster has reused containers, and returns how long it
// waited for the containers of a pool.
func (r *activeRun) recordContainerReuse(c cluster.Cluster) (took time.Duration) {
	if pooled, ok := c.(pooledCluster); ok {
		r.reusedContainers, took = pooled.Borrowed()
	}
	return took
}

// optionalFaults returns the faults that need not take effect for the run to be valid:
// r.OptionalFaults, or all faults if a search generated the plan. Such a plan may be replayed
// outside the search, so it is recognized by its liveness phase. r.RequiredFaults are never
// optional, and neither is an upgrade, which is the purpose of its run.
func (r *activeRun) optionalFaults() (names []string) {
	isFromSearch := slices.ContainsFunc(r.Schedule.Steps,
		func(s nemesis.Step) bool { return s.Policy().TestsLiveness })
	for _, f := range r.Faults {
		name := f.Name()
		isOptional := isFromSearch || slices.Contains(r.OptionalFaults, name)
		if isOptional && name != nemesis.UpgradeFault && !slices.Contains(r.RequiredFaults, name) {
			names = append(names, name)
		}
	}
	return names
}

// load returns the part of the configured load that the system supports.
func (r *activeRun) load() workloads.Load {
	c := r.Config
	load := workloads.Load{
		Keys: c.Load.Keys, Skew: c.Load.Skew, Reads: c.Load.Reads, ValueBytes: c.Load.ValueBytes,
		Volume:   c.Load.Volume,
		AllParts: r.hasAllParts(), Focus: c.Load.Focus, AllWrites: c.Load.Writes == config.AllWrites,
	}
	if load.ValueBytes > 0 && len(sut.Missing(r.System, []sut.Ability{sut.AbleText})) > 0 {
		r.log.Warn("value-bytes is ignored, because the system file does not say \"values: text\"",
			"value-bytes", load.ValueBytes)
		load.ValueBytes = 0
	}
	return load
}

// lacksFunction reports whether the system lacks a function of the workload. The name "transfer" is
// ambiguous, and never counts as lacking: a system means a leadership transfer by it, while the
// bank workload means a transfer of money.
func (s *Spec) lacksFunction(function string) bool {
	return function != "transfer" && s.Capabilities.Lacks(function)
}

// addSteps adds the scheduler of the plan. client carries out the client's steps, and may be nil.
func (r *activeRun) addSteps(test *harness.Test, client *apirun.Client, events *nemesis.Events) {
	if len(r.Schedule.FaultSteps()) == 0 && !r.HasExternalFaults() { // it needs no final heal
		if client != nil {
			client.Scheduler = nemesis.WithoutFaults(*r.Schedule)
		}
		return
	}
	test.Degradations = r.degradations
	test.FaultsAtOnce = r.Schedule.AtOnce()
	if r.HasExternalFaults() {
		test.FaultsAtOnce = config.MaxNodes
	}
	test.Nemesis = func(runEnv harness.Site) (harness.Nemesis, error) {
		env := &nemesis.Env{Cluster: runEnv.Cluster, System: r.System, Admin: runEnv.Clients,
			Events: events, Note: runEnv.Note, Pace: cluster.Pace(r.timing.Pace),
			AllWritable: r.isAllWritable(), Crashed: runEnv.Crashed, Groups: r.groups}
		n, err := nemesis.New(env, *r.Schedule, runEnv.Start, r.log)
		if err != nil {
			return nil, err
		}
		n.Follow(r.timing.Faults, runEnv.Works, runEnv.Recovered)
		if client != nil {
			client.Scheduler = n
		}
		if r.HasExternalFaults() {
			n.Drive(r.Commands, r.Responses)
		}
		return n, nil
	}
}

const (
	// finalReadersPerNode is the number of clients for each node that make the final reads in a
	// search. Several are faster than one, since a read mostly waits for a heartbeat.
	finalReadersPerNode = 5
	// maxReadsPerSecond limits the rate of each read-only client. At this rate a partition of one
	// second sees several reads, most of them of keys that were written meanwhile.
	maxReadsPerSecond = 10
)

// readers configures the clients that only read. Together they make at most half as many operations
// as the others.
func (s *Spec) readers() harness.Readers {
	cfg, servingNodes := s.Config, s.NodeCount()
	for _, k := range s.Capabilities.Kinds {
		if !k.Serves {
			servingNodes -= len(k.Nodes)
		}
	}
	if cfg.Load.Readers != config.ReadEach {
		return harness.Readers{}
	}
	return harness.Readers{
		Rate: min(maxReadsPerSecond, cfg.Rate/2/float64(servingNodes)),
		Rand: newRand(cfg.Seed, "readers"),
	}
}

// clients creates the clients of a cluster: inside its network if it has one, otherwise in this
// process.
func (s *Spec) clients(
	ctx context.Context, c cluster.Cluster, now func() time.Duration,
) (harness.Clients, error) {
	timeout, nodes := s.Config.OpTimeout, cluster.AllNodes(c)
	host, ok := c.(cluster.DriverHost)
	if !ok {
		return clientdriver.NewLocal(s.System, nodes, s.doWithLatency(now), timeout, now), nil
	}
	stream, err := host.Driver(ctx)
	if err != nil {
		return nil, err
	}
	return clientdriver.NewRemote(ctx, stream, clientdriver.Config{
		System: s.ref, Workload: s.Workload.Name(), Nodes: nodes, Timeout: timeout, Now: now,
	})
}

// ClientsOf starts further clients in c, which use systemText in place of the system file.
func (s Spec) ClientsOf(
	ctx context.Context, c cluster.Cluster, systemText string,
) (harness.Clients, error) {
	began := time.Now()
	s.ref.Spec = systemText
	return s.clients(ctx, c, func() time.Duration { return time.Since(began) })
}

// NeedsDisks reports whether the plan breaks the disks of nodes, or waits for what happens on them,
// or whether crash states are captured.
func (s *Spec) NeedsDisks() bool {
	waitsForSync := s.Schedule != nil &&
		slices.ContainsFunc(s.Schedule.Steps, func(step nemesis.Step) bool {
			return slices.Contains(strings.Split(step.On, "+"), wire.DiskSync)
		})
	return TestsCrashStates(s.Config) || slices.ContainsFunc(s.Faults, BreaksDisks) || waitsForSync
}

// BreaksDisks reports whether f needs the data of the nodes to be on crashfs.
func BreaksDisks(f nemesis.Fault) bool { return slices.Contains(nemesis.Needs(f), wire.BreakDisks) }

// spares returns the number of nodes that may become members later.
func (s *Spec) spares() int {
	if s.Capabilities.Membership == nil {
		return 0
	}
	if s.HasExternalFaults() {
		return s.Config.Nodes // any number may be requested
	}
	return s.Schedule.Spares(s.Config.Nodes)
}

// countsSyncs reports whether the run asks to count the syncs of the nodes, and the machine can.
func (r *activeRun) countsSyncs() bool {
	if !r.CountSyncs {
		return false
	}
	reason, probed := r.missingCapabilities(r.Nodes)[wire.BreakDisks]
	return probed && reason == ""
}

// inspector returns the [harness.Test.Inspect] callback. It calls [Attendant.Inspect], if that is
// set, and collects the coverage at the end of the run.
func (r *activeRun) inspector(ctx context.Context) func(cluster.Cluster) func() {
	return func(c cluster.Cluster) func() {
		finish := func() {}
		if r.Inspect != nil {
			finish = r.Inspect(c)
		}
		return func() {
			finish()
			r.collectCoverage(ctx, c)
		}
	}
}
