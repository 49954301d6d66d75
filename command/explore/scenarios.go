package explore

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/command/explore/internal/scenario"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/run"
)

// ScenarioShare is the usual share of the time of a search that runs with scenarios get.
const ScenarioShare = 0.35

// Scenarios decides which runs of a search consist of scenarios, and records how they went.
type Scenarios struct {
	scenario.Progress
	// TimeShare is the share of the time that these runs get. The other runs are random.
	TimeShare float64

	generated int // counts the calls of generate, and seeds each call
	// scenarioTime and randomTime add up the durations of the runs with scenarios and of the random
	// runs. Until a run has ended, its time limit stands in for its duration.
	scenarioTime, randomTime time.Duration
}

// isDue reports whether the next run should consist of scenarios.
func (s *Scenarios) isDue() bool {
	return s.TimeShare == 1 ||
		s.scenarioTime.Seconds()*(1-s.TimeShare) < s.randomTime.Seconds()*s.TimeShare
}

// trackRun records the start of a run, and returns the function that records its end. r is nil for
// a random run. It counts elapsed time, unlike [costTracker.trackRun], which counts the use of the
// machine.
func (s *Scenarios) trackRun(r *scenario.Run, limit time.Duration) (recordEnd func(run.Result)) {
	spent := &s.randomTime
	if r != nil {
		spent = &s.scenarioTime
	}
	*spent += limit
	return func(res run.Result) {
		*spent += res.Took - limit
		var faults []runreport.Fault
		if res.Report != nil {
			faults = res.Report.Faults
		}
		if r != nil {
			s.End(*r, faults)
		}
	}
}

// scenarioTimeFactor estimates the duration of a run with scenarios, as a multiple of its time
// limit. The steps wait for the cluster, so a store that is slower than raftnode takes longer.
const scenarioTimeFactor = 3

// scenarioElections is the planned time that the scenarios of a run may fill, in election timeouts.
const scenarioElections = 5

// generate returns the settings and the scenarios of the next run. The run is nil if these settings
// allow no scenario.
func (s *Scenarios) generate(space Space) (config.Config, *scenario.Run) {
	s.generated++
	b := space.newRunBuilder(rand.New(rand.NewPCG(^space.Base.Seed, uint64(s.generated))), true)
	cluster, limit := b.scenarioCluster(), b.cfg.TimeLimit
	if !b.isFixed("time-limit") {
		limit = max(limit, scenarioElections*b.electionTimeout())
		cluster.MaxScenarios = max(int(b.runTime()/(electionsPerScenario*b.electionTimeout())), 1)
	}
	r, ok := s.Next(cluster, limit, b.rng)
	if !ok {
		return b.cfg, nil
	}
	if !b.isFixed("time-limit") {
		b.cfg.TimeLimit = max(b.cfg.TimeLimit, r.TimeLimit, 2*b.electionTimeout())
	}
	return b.completeSettings(&r.Plan, scenarioTimeFactor*b.cfg.TimeLimit), &r
}

// timingSettings lists the settings that say when faults come. A scenario cannot follow them.
var timingSettings = []string{"fault-interval", "fault-duration", "max-concurrent-faults",
	"on-events", "event", "long-fault", "upgrade-to"}

// One run in skipRestartOneIn does not end with a restart. A restart repairs damage that is only in
// a node's memory, so that the final reads and the comparison of replicas would never see it.
const skipRestartOneIn = 4

// cluster describes the cluster of the run.
func (b *runBuilder) cluster() scenario.Cluster {
	return scenario.Cluster{Nodes: b.cfg.Nodes, ShortTimeouts: b.quick,
		ElectionTimeout: b.electionTimeout(),
		KeepMajority:    b.cfg.KeepMajority, Leaderless: capability.Of(b.System).Leaderless,
		ReportsSnapshots: slices.Contains(b.Events, "installing") ||
			slices.Contains(b.Events, "snapshot_sent"),
		NonVoters:   b.nonVoters,
		ShortEnding: b.omitted[leaderRotation] || b.runTime() < fullEndingElections*b.electionTimeout(),
		SkipRestart: b.cfg.Seed%skipRestartOneIn == 0,
		WhyUnsupported: func(fault string) string {
			if b.hasFault(fault) {
				return ""
			}
			return cmp.Or(b.UnsupportedFaults[fault],
				"--faults leaves out "+fault+", or gives it parameters")
		}}
}

// nonVoters implements [scenario.Cluster.NonVoters].
func (b *runBuilder) nonVoters(fault string, keepService bool) []nemesis.Target {
	w := nemesis.Wishes{Nodes: b.cfg.Nodes, System: b.System, KeepMajority: keepService}
	return w.NonVoterTargets(b.fault(fault))
}

// scenarioCluster is [runBuilder.cluster], without any faults if the settings rule out scenarios.
func (b *runBuilder) scenarioCluster() scenario.Cluster {
	cluster := b.cluster()
	cluster.MissingIndexes = capability.Of(b.System).MissingIndexes
	if i := slices.IndexFunc(timingSettings, b.isFixed); i >= 0 {
		cluster.WhyUnsupported = func(string) string {
			return "a search with --" + timingSettings[i] + " makes only random runs"
		}
	}
	return cluster
}

// Cluster describes a cluster with every fault that some run of the search can have.
func (s Space) Cluster() scenario.Cluster {
	b := runBuilder{Space: s, cfg: s.Base}
	return b.scenarioCluster()
}

// unsupportedFaults returns, for each fault that the runs of spec cannot have, the reason.
func unsupportedFaults(spec run.Spec) map[string]string {
	reasons := map[string]string{}
	for _, f := range (nemesis.Catalog{}).Faults() {
		if err := spec.Allows(f); err != nil {
			reasons[f.Name()] = err.Error()
		}
	}
	return reasons
}
