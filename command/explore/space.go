// Package explore searches for bugs with many short runs. [Space] randomly chooses the settings and
// the plan of each run, and [Search] groups the failures that the runs find. Nights, the command
// explore and the release gate all search with it.
//
// Some runs go through a table of [Scenarios], and some repeat a few faults densely. The other runs
// are random. Earlier runs affect them in only two ways: which events and failpoints their faults
// wait for (see [EventCoverage] and [FailpointCoverage]), and which costly features they omit.
package explore

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/command/explore/internal/walk"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/catalog"
)

// RandomizedSettings returns the names of the flags whose values a search randomly chooses unless
// they are fixed.
func RandomizedSettings() []string {
	return []string{"nodes", "workload", "time-limit", "rate", "concurrency", "load", "op-timeout",
		"fault-interval", "fault-duration", "max-concurrent-faults", "on-events", "event"}
}

// Space is the set of settings from which runs are generated.
type Space struct {
	// Base holds the settings that all runs share. Fixed reports whether a setting, given by the name
	// of its flag, keeps its value from Base. All other settings are chosen at random.
	Base  config.Config
	Fixed func(setting string) bool
	// Faults, Workloads and Events list what the system supports with some of its Options. A workload
	// that is listed twice is chosen twice as often.
	Faults            []nemesis.Fault
	Workloads, Events []string
	Options           Options
	// System is the system with the options of Base. UnsupportedFaults says, by the name of a fault,
	// why the system or the machine does not support the fault.
	System            sut.System
	UnsupportedFaults map[string]string
	// Catalog resolves the names of workloads and systems.
	Catalog catalog.Catalog
	// Budget is the time of the whole search, of which a run takes a small share; 0 is [NightBudget].
	Budget time.Duration

	sizes clusterSizes
	// omitted has the features that the next run goes without, unless the user has asked for them.
	omitted featureSet
	// avoided has the writes and faults that the next run goes without.
	avoided Needs
	// configure returns the system with other options. If it is nil, options do not affect the other
	// random choices.
	configure func(options map[string]string) (configuredSystem, error)
}

// configuredSystem is a system with certain options.
type configuredSystem struct {
	system sut.System
	faults map[string]bool // the names of the faults that it supports
}

// Generate returns the settings and the plan of the nth random run. The same space and the same n
// always give the same run.
func (s Space) Generate(n int) run.Plan {
	return s.generate(n, &EventCoverage{})
}

// generate is [Space.Generate] for a search that has covered some events.
func (s Space) generate(n int, covered *EventCoverage) run.Plan {
	b := s.newRunBuilder(rand.New(rand.NewPCG(s.Base.Seed, uint64(n))), s.Base.KeepMajority)
	plan := b.generatePlan(n, covered)
	return run.Plan{Config: b.completeSettings(&plan, b.cfg.TimeLimit), Schedule: &plan}
}

// runBuilder is a run that is being generated. Its Space has only the system and the faults of this
// run.
type runBuilder struct {
	Space
	cfg config.Config
	rng *rand.Rand
	// quick says that the nodes have short timeouts.
	quick bool
	// prefersLeader says that faults aim at the leader if they can, so that several faults hit the
	// same node.
	prefersLeader bool
}

// newRunBuilder randomly chooses the cluster of a run. If canLoseNode is set, the cluster is large
// enough to keep a majority without one of its nodes.
func (s Space) newRunBuilder(rng *rand.Rand, canLoseNode bool) *runBuilder {
	b := &runBuilder{Space: s, cfg: s.Base, rng: rng}
	b.cfg.Seed = uint64(rng.Uint32()) // short enough to type
	options := s.Options.choose(rng)
	if !s.isFixed("nodes") {
		maxNodes := capability.Of(s.System).MaxNodes
		if s.omitted[largeCluster] {
			maxNodes = min(cmp.Or(maxNodes, Nodes), Nodes)
		}
		b.cfg.Nodes = cmp.Or(options.nodes, s.sizes.choose(maxNodes, rng))
		if canLoseNode && options.nodes == 0 {
			b.cfg.Nodes = max(b.cfg.Nodes, min(Nodes, s.Base.Nodes))
		}
	}
	b.cfg.SystemOptions = withOptions(s.Base.SystemOptions, options.values)
	b.quick = options.quick
	var variant configuredSystem
	if s.configure != nil {
		variant, _ = s.configure(b.cfg.SystemOptions) // the request for the run reports the error
	}
	if variant.system != nil {
		b.System = variant.system
	}
	b.Faults = slices.DeleteFunc(slices.Clone(s.Faults), func(f nemesis.Fault) bool {
		unsupported := variant.system != nil && !variant.faults[f.Name()]
		isOmitted := s.omitted[faultyDisks] && run.BreaksDisks(f) && !s.isFixed("faults")
		return unsupported || isOmitted || slices.Contains(s.avoided.Faults, f.Name())
	})
	// If no fault fits, the user has chosen faults for a larger cluster.
	if !slices.ContainsFunc(b.Faults, b.fitsCluster) {
		b.cfg.Nodes = s.Base.Nodes
	}
	b.Faults = slices.DeleteFunc(b.Faults, func(f nemesis.Fault) bool { return !b.fitsCluster(f) })
	return b
}

// fitsCluster reports whether the cluster is large enough for f, and for the nodes that its target
// names.
func (b *runBuilder) fitsCluster(f nemesis.Fault) bool {
	if nemesis.Spec(f) == f.Name() {
		return nemesis.Fits(f, b.cfg.Nodes)
	}
	w := nemesis.Wishes{Faults: []nemesis.Fault{f}, Nodes: b.cfg.Nodes, System: b.System,
		TimeLimit: ampleTimeLimit}
	return w.Check() == nil
}

// completeSettings randomly chooses the clients for a plan that takes about the given time, and
// returns all settings. It may postpone the steps of the plan.
func (b *runBuilder) completeSettings(
	plan *nemesis.Schedule, duration time.Duration,
) config.Config {
	faults := plan.Faults()
	b.cfg.Faults, b.cfg.OnEvents, b.cfg.Event = nil, 0, "" // the steps already name their events
	for _, f := range faults {
		b.cfg.Faults = append(b.cfg.Faults, f.Name())
	}
	if len(faults) == 0 {
		b.cfg.Faults = []string{"none"} // an empty list means the default faults
	}
	if b.allowsBulkLoad() && !b.omitted[heavyLoad] && oneIn(b.rng, bulkOneIn) {
		b.setBulkLoad(plan)
	} else {
		b.chooseWorkload(slices.ContainsFunc(faults, changesMembers))
		b.chooseClients(max(duration, usualRunElections*b.electionTimeout()))
	}
	// Paced scales the times of the plan up if the store starts slowly. Allow that only if the plan
	// fits into the run even at the largest scale.
	b.cfg.Paced = b.cfg.Paced && timing.MaxTimeScale*b.cfg.TimeLimit <= b.planTime()
	b.chooseCrashStates()
	b.addCheckpoints(plan)
	return b.cfg
}

func (b *runBuilder) electionTimeout() time.Duration {
	return campaign.ElectionTimeout(b.System, b.quick)
}

// DropFaults removes the faults for which drop reports that the machine cannot inject them.
func (s *Space) DropFaults(drop func(nemesis.Fault) bool) {
	unsupported := map[string]string{}
	maps.Copy(unsupported, s.UnsupportedFaults)
	s.Faults = slices.DeleteFunc(slices.Clone(s.Faults), func(f nemesis.Fault) bool {
		dropped := drop(f)
		if dropped {
			unsupported[f.Name()] = "this machine cannot inject " + f.Name() + " into these nodes"
		}
		return dropped
	})
	s.UnsupportedFaults = unsupported
}

// events returns the events that faults can wait for. Syncs are among them only if the space has
// disk faults, since only crashfs reports syncs.
func (s Space) events() []string {
	return slices.DeleteFunc(slices.Clone(s.Events), func(event string) bool {
		return event == wire.DiskSync && !slices.ContainsFunc(s.Faults, run.BreaksDisks)
	})
}

// fault returns the fault with a name and no parameters, or nil if the space lacks it.
func (s Space) fault(name string) nemesis.Fault {
	for _, f := range s.Faults {
		if f.Name() == name && nemesis.Spec(f) == name {
			return f
		}
	}
	return nil
}

func (s Space) hasFault(fault string) bool { return s.fault(fault) != nil }

// Allows reports whether a plan in the space may have a step. This includes the membership changes
// that package [walk] generates, whose faults need not be listed in s.Faults.
func (s Space) Allows(step nemesis.Step) bool {
	isListed := slices.ContainsFunc(s.Faults, func(f nemesis.Fault) bool {
		return f.Name() == step.Fault
	})
	return isListed || walk.Cluster{System: s.System, HasFault: s.hasFault}.MayMake(step)
}

// isFixed reports whether a setting keeps its value from Base, usually because the user has set it.
func (s Space) isFixed(setting string) bool { return s.Fixed != nil && s.Fixed(setting) }
