package explore

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/scenario"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/internal/capability"
	"github.com/raftcheck/raftcheck/nemesis"
)

// ScenarioShare is the usual share of the time of a search that runs with scenarios get.
const ScenarioShare = 0.5

// Scenarios decides which runs of a search consist of scenarios, and records how they went.
type Scenarios struct {
	scenario.Progress
	// Share is the share of the time that these runs get. The other runs are random.
	Share float64

	drawn int // number of runs
	// inScenarios and inRandom are the times of the two kinds of run. A run counts with its time limit
	// until it has ended.
	inScenarios, inRandom time.Duration
}

// isDue reports whether the next run should consist of scenarios.
func (s *Scenarios) isDue() bool {
	return s.Share == 1 || s.inScenarios.Seconds()*(1-s.Share) < s.inRandom.Seconds()*s.Share
}

// began records the start of a run, and returns the function that records its end. r is nil for a
// random run.
func (s *Scenarios) began(r *scenario.Run, limit time.Duration) (ended func(run.Result)) {
	spent := &s.inRandom
	if r != nil {
		spent = &s.inScenarios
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

// scenarioStretch estimates the duration of a run with scenarios, as a multiple of its time limit.
// The steps wait for the cluster, so a store that is slower than raftnode takes longer.
const scenarioStretch = 3

// draw returns the settings and the scenarios of the next run. The run is nil if these settings
// allow no scenario.
func (s *Scenarios) draw(space Space) (config.Config, *scenario.Run) {
	s.drawn++
	rng := rand.New(rand.NewPCG(^space.Base.Seed, uint64(s.drawn)))
	c := space.Base
	c.Seed = uint64(rng.Uint32())
	c, space.Faults = space.drawSettings(c, s.drawn, rng)
	r, ok := s.Next(space.cluster(c), c.TimeLimit, rng)
	if !ok {
		return c, nil
	}
	c.Faults, c.OnEvents, c.Event = nil, 0, ""
	for _, f := range r.Plan.Faults() {
		c.Faults = append(c.Faults, f.Name())
	}
	return space.fitValues(space.fitWorkload(c), scenarioStretch*c.TimeLimit), &r
}

// timingSettings lists the settings that say when faults come. A scenario cannot follow them.
var timingSettings = []string{"fault-interval", "fault-duration", "max-concurrent-faults",
	"on-events", "event", "long-fault", "upgrade-to"}

// cluster describes the cluster of a run with the settings c and the faults of s.
func (s Space) cluster(c config.Config) scenario.Cluster {
	k := scenario.Cluster{Nodes: c.Nodes, Quick: s.isQuick(c.SystemOptions),
		Snapshots: slices.Contains(s.Events, "installing") || slices.Contains(s.Events, "snapshot_sent")}
	k.Leaderless = capability.Of(s.System).Leaderless
	k.Election = cmp.Or(capability.Of(s.System).ElectionTimeout, time.Second)
	k.KeepMajority = c.KeepMajority
	timing := slices.IndexFunc(timingSettings, s.fixed)
	k.Lacks = func(fault string) string {
		switch {
		case timing >= 0:
			return "a search with --" + timingSettings[timing] + " makes only random runs"
		case s.has(fault, c):
			return ""
		}
		return cmp.Or(s.Lacks[fault], "--faults leaves out "+fault+", or gives it parameters")
	}
	return k
}

// Clusters describes the clusters that the runs of a search can have, the usual cluster first.
func (s Space) Clusters() []scenario.Cluster {
	c := s.Base
	if !s.fixed("nodes") {
		c.Nodes = max(c.Nodes, Nodes)
	}
	all := []scenario.Cluster{s.cluster(c)}
	if s.fixed("system-option") {
		return all
	}
	for _, v := range s.Variants {
		s.Faults = v.Faults
		all = append(all, s.cluster(c))
	}
	return all
}

// isQuick reports whether options are options for short timeouts.
func (s Space) isQuick(options map[string]string) bool {
	is := func(quick map[string]string) bool { return len(quick) > 0 && maps.Equal(options, quick) }
	return is(s.Quick) || slices.ContainsFunc(s.Variants, func(v Variant) bool { return is(v.Quick) })
}

// lacking returns, for each fault that the runs of spec cannot have, the reason.
func lacking(spec run.Spec) map[string]string {
	reasons := map[string]string{}
	for _, f := range (nemesis.Catalog{}).Faults() {
		if err := spec.Allows(f); err != nil {
			reasons[f.Name()] = err.Error()
		}
	}
	return reasons
}
