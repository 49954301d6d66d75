package explore

import (
	"math/rand/v2"
	"slices"

	"github.com/raftcheck/raftcheck/command/explore/internal/scenario"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/pasts"
)

// These bound the operations per second of a run with a plan of package [pasts], in which each
// replica gets its state in another way. A slow run has few writes between its steps, which keeps a
// later write from hiding the damage.
const minPastsRate, maxPastsRate = 30.0, 300.0

// pastsAreDue reports whether the nth run of a search should have a plan of package [pasts]. Half
// of the runs do, or three in four if the search sends only the store's own requests. None does if
// it never sends them, or if the user has fixed the timing.
func (s Space) pastsAreDue(n int) bool {
	sendsAPI := slices.Contains(s.Workloads, api.Workload)
	onlyAPI := !slices.ContainsFunc(s.Workloads,
		func(name string) bool { return name != api.Workload && name != config.Default().Workload })
	if s.isFixed("workload") {
		sendsAPI = s.Base.Workload == api.Workload
		onlyAPI = true
	}
	isTimed := slices.ContainsFunc(timingSettings,
		func(setting string) bool { return setting != "upgrade-to" && s.isFixed(setting) })
	if !sendsAPI || isTimed || s.isFixed("time-limit") {
		return false
	}
	return n%2 == 0 || onlyAPI && n%4 == 1
}

// generatePasts returns the settings and the plan of the nth run. The plan is nil if the cluster
// does not allow it.
func (s Space) generatePasts(n int) run.Plan {
	s.omitted = featureSet{largeCluster: true} // three nodes are enough for three pasts
	b := s.newRunBuilder(rand.New(rand.NewPCG(s.Base.Seed+1, uint64(n))), true)
	cluster := pasts.Cluster{Nodes: b.cfg.Nodes, System: capability.Of(b.System),
		ElectionTimeout: b.electionTimeout(), Has: b.hasFault}
	if !cluster.Fits() {
		return run.Plan{Config: b.cfg}
	}
	focus := pasts.Replicas
	if n%4 == 0 {
		focus = pasts.WritesInFlight
	}
	cfg, plan := pasts.Plan(b.cfg, cluster, focus, b.rng)
	cfg.Workload, cfg.OnEvents, cfg.CrashStates = api.Workload, 0, s.Base.CrashStates
	if !s.isFixed("concurrency") && !s.isFixed("load") {
		pasts.SetClients(&cfg)
	}
	if !s.isFixed("rate") {
		cfg.Rate = float64(int(logUniform(b.rng, minPastsRate, maxPastsRate)))
	}
	if !s.isFixed("op-timeout") {
		cfg.OpTimeout = max(cfg.OpTimeout, 2*b.electionTimeout())
	}
	return run.Plan{Config: cfg, Schedule: &plan}
}

// addCheckpoints asks for checkpoints around the last step of a plan with a liveness phase. That
// step usually restarts all nodes, which may repair a node, or lose state. If followers forward
// reads, it is the run's only evidence, so it must begin at a moment without faults.
func (b *runBuilder) addCheckpoints(plan *nemesis.Schedule) {
	if len(plan.Steps) == 0 || !slices.Contains(b.Workloads, api.Workload) {
		return
	}
	if b.cfg.Workload == api.Workload {
		*plan = scenario.EndAlone(*plan)
	}
	plan.Steps[len(plan.Steps)-1].Checkpoint = string(api.Around)
}
