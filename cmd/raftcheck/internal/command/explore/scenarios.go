package explore

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/command/explore/scenario"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/internal/system/capability"
	"github.com/raftcheck/raftcheck/nemesis"
)

// ScenarioShare is the usual share of the time of a search that runs with scenarios get.
const ScenarioShare = 0.35

// Scenarios decides which runs of a search consist of scenarios, and records how they went.
type Scenarios struct {
	scenario.Progress
	// Share is the share of the time that these runs get. The other runs are random.
	Share float64

	generated int // counts the calls of generate, and seeds each call
	// scenarioTime and randomTime add up the durations of the runs with scenarios and of the random
	// runs. Until a run has ended, its time limit stands in for its duration.
	scenarioTime, randomTime time.Duration
}

// isDue reports whether the next run should consist of scenarios.
func (s *Scenarios) isDue() bool {
	return s.Share == 1 || s.scenarioTime.Seconds()*(1-s.Share) < s.randomTime.Seconds()*s.Share
}

// trackRun records the start of a run, and returns the function that records its end. r is nil for
// a random run. It counts elapsed time, unlike [costTracker.trackRun], which counts the use of the
// machine.
func (s *Scenarios) trackRun(r *scenario.Run, limit time.Duration) (ended func(run.Result)) {
	spent := &s.randomTime
	if r != nil {
		spent = &s.scenarioTime
	}
	*spent += limit
	return func(res run.Result) {
		*spent += res.Took - limit
		var faults []report.Fault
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
	d := space.newRunBuilder(rand.New(rand.NewPCG(^space.Base.Seed, uint64(s.generated))), true)
	k, limit := d.scenarioCluster(), d.cfg.TimeLimit
	if !d.isFixed("time-limit") {
		limit = max(limit, scenarioElections*d.electionTimeout())
		k.MaxScenarios = max(int(d.runTime()/(electionsPerScenario*d.electionTimeout())), 1)
	}
	r, ok := s.Next(k, limit, d.rng)
	if !ok {
		return d.cfg, nil
	}
	if !d.isFixed("time-limit") {
		d.cfg.TimeLimit = max(d.cfg.TimeLimit, r.TimeLimit, 2*d.electionTimeout())
	}
	return d.completeSettings(&r.Plan, scenarioTimeFactor*d.cfg.TimeLimit), &r
}

// timingSettings lists the settings that say when faults come. A scenario cannot follow them.
var timingSettings = []string{"fault-interval", "fault-duration", "max-concurrent-faults",
	"on-events", "event", "long-fault", "upgrade-to"}

// cluster describes the cluster of the run.
func (d *runBuilder) cluster() scenario.Cluster {
	return scenario.Cluster{Nodes: d.cfg.Nodes, Quick: d.quick, ElectionTimeout: d.electionTimeout(),
		KeepMajority: d.cfg.KeepMajority, Leaderless: capability.Of(d.System).Leaderless,
		Snapshots: slices.Contains(d.Events, "installing") ||
			slices.Contains(d.Events, "snapshot_sent"),
		NonVoters:   d.nonVoters,
		ShortEnding: d.omitted[leaderRotation] || d.runTime() < fullEndingElections*d.electionTimeout(),
		WhyUnsupported: func(fault string) string {
			if d.hasFault(fault) {
				return ""
			}
			return cmp.Or(d.UnsupportedFaults[fault],
				"--faults leaves out "+fault+", or gives it parameters")
		}}
}

// nonVoters implements [scenario.Cluster.NonVoters].
func (d *runBuilder) nonVoters(fault string, keepService bool) []nemesis.Target {
	w := nemesis.Wishes{Nodes: d.cfg.Nodes, System: d.System, KeepMajority: keepService}
	return w.NonVoterTargets(d.fault(fault))
}

// scenarioCluster is [runBuilder.cluster], without any faults if the settings rule out scenarios.
func (d *runBuilder) scenarioCluster() scenario.Cluster {
	k := d.cluster()
	if i := slices.IndexFunc(timingSettings, d.isFixed); i >= 0 {
		k.WhyUnsupported = func(string) string {
			return "a search with --" + timingSettings[i] + " makes only random runs"
		}
	}
	return k
}

// Cluster describes a cluster with every fault that some run of the search can have.
func (s Space) Cluster() scenario.Cluster {
	d := runBuilder{Space: s, cfg: s.Base}
	return d.scenarioCluster()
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
