// Package explore searches for bugs with many short runs. [Space] draws different settings for each
// run, and [Search] groups the failures that the runs find. Nights, the command explore and the
// release gate all search with it.
//
// Some runs go through a table of [Scenarios]. The other runs are random: earlier runs decide only
// which events their faults wait for, see [EventCoverage].
package explore

import (
	"cmp"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/catalog"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/capability"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
	"github.com/raftcheck/raftcheck/workloads"
)

// Space is the set of settings from which runs are drawn.
type Space struct {
	// Base holds the settings that all runs share. Fixed reports whether a setting, given by the name
	// of its flag, keeps its value from Base. All other settings are drawn.
	Base  config.Config
	Fixed func(setting string) bool
	// Faults, Workloads and Events list what the system supports. A workload that is listed twice is
	// drawn twice as often.
	Faults            []nemesis.Fault
	Workloads, Events []string
	// System is the system with the options of Base. Lacks says, by the name of a fault, why the
	// system or the machine does not support the fault.
	System sut.System
	Lacks  map[string]string
	// Catalog has the Workloads.
	Catalog catalog.Catalog
	// Quick holds options of the system for short timeouts and frequent snapshots, if it has any.
	Quick map[string]string
	// Variants are other ways to run the system.
	Variants []Variant
}

// Variant is another way to run the system.
type Variant struct {
	// Options are the options of the system in this variant. Quick has the same options, and also the
	// options for short timeouts.
	Options, Quick map[string]string
	// Faults are those that the system supports with these options.
	Faults []nemesis.Fault
	// Nodes is the size of the cluster; 0 for any.
	Nodes int
}

// Nodes is the size of most clusters.
const Nodes = 3

// OnEvents is the share of the faults that wait for an event, in the runs that have such faults. If
// all faults waited for events, the cluster would never be stable for long enough.
const OnEvents = 0.3

// intervals are the times between two faults. Most bugs need frequent faults; some bugs need time
// in which a node falls behind. The first interval is only for stores that elect quickly, since a
// fault should last longer than an election.
var intervals = []time.Duration{300 * time.Millisecond, 600 * time.Millisecond, time.Second,
	2 * time.Second}

// largeValue makes a log grow by a MiB within seconds, so that the store starts new files.
const largeValue = 64 << 10

// Draw returns the settings of the nth run. The same space always returns the same settings.
func (s Space) Draw(n int) config.Config {
	rng := rand.New(rand.NewPCG(s.Base.Seed, uint64(n)))
	c := s.Base
	c.Seed = uint64(rng.Uint32()) // short enough to type
	long := n%2 == 0 && rng.IntN(5) == 0 && !slices.ContainsFunc(longRunSettings, s.fixed)
	c, s.Faults = s.drawSettings(c, n, rng)
	c = s.shape(c, n, long, rng)
	return s.fitValues(s.fitWorkload(c), c.TimeLimit)
}

// drawSettings draws each setting of c that is not fixed. It also returns the faults that the
// system supports with the drawn options.
func (s Space) drawSettings(
	c config.Config, n int, rng *rand.Rand,
) (config.Config, []nemesis.Fault) {
	choices, common := intervals, s.Faults
	for _, d := range []struct {
		setting string
		draw    func()
	}{
		{"nodes", func() { c.Nodes = []int{Nodes, Nodes, 5}[rng.IntN(3)] }},
		{"workload", func() {
			// The default workload does some of everything.
			if rng.IntN(3) > 0 || !slices.Contains(s.Workloads, c.Workload) {
				c.Workload = s.Workloads[rng.IntN(len(s.Workloads))]
			}
		}},
		{"system-option", func() {
			v := Variant{Options: c.SystemOptions, Quick: s.Quick, Faults: s.Faults}
			if rng.IntN(2) == 0 && len(s.Variants) > 0 {
				v = s.Variants[rng.IntN(len(s.Variants))]
			}
			c.SystemOptions, s.Faults = v.Options, v.Faults
			if v.Nodes > 0 && !s.fixed("nodes") {
				c.Nodes = v.Nodes
			}
			// Some bugs show only with the default options.
			if rng.IntN(2) == 0 && len(v.Quick) > 0 {
				c.SystemOptions = v.Quick
			} else {
				choices = intervals[1:]
			}
		}},
		{"faults", func() { c.Faults = s.faults(n, c.Nodes, common, rng) }},
		{"fault-interval", func() {
			c.FaultInterval = choices[rng.IntN(len(choices))]
			if s.fixed("fault-duration") { // the duration must be shorter than the interval
				c.FaultInterval += c.FaultDuration
			}
		}},
		{"fault-duration", func() {
			share := 0.5 + 0.4*rng.Float64()
			if rng.IntN(6) == 0 {
				share = math.Pow(100, -rng.Float64()) // down to less than a heartbeat
			}
			c.FaultDuration = max(time.Duration(share*float64(c.FaultInterval)).Round(time.Millisecond),
				minFaultDuration)
		}},
		{"max-concurrent-faults", func() { c.Overlap = 1 + rng.IntN(3) }},
		{"on-events", func() {
			// Most events need another fault that causes them.
			if c.OnEvents = 0; rng.IntN(2) == 0 && c.Overlap > 1 {
				c.OnEvents = OnEvents
			}
		}},
		{"rate", func() { c.Rate = []float64{100, 300, 600}[rng.IntN(3)] }},
		{"load", func() {
			c.Load.Keys = []int{0, 3}[rng.IntN(2)]
			c.Load.ValueBytes = []int{0, 0, 0, largeValue}[rng.IntN(4)]
		}},
		// With many clients, a leader that is cut off has many entries that no other node has.
		{"concurrency", func() { c.Concurrency = []string{"2n", "10n"}[rng.IntN(2)] }},
	} {
		if !s.fixed(d.setting) {
			d.draw()
		}
	}
	return c, s.Faults
}

// shape makes some runs longer, ends some runs with a restart of all nodes, and removes settings
// that have no effect.
func (s Space) shape(c config.Config, n int, long bool, rng *rand.Rand) config.Config {
	switch {
	case n%outagePeriod == outagePeriod/5 && !slices.ContainsFunc(longRunSettings, s.fixed) &&
		s.has(cutAll, c):
		c.Faults = []string{cutAll}
		makeLong(&c, 11)
	case long:
		makeLong(&c, 3)
		if rng.IntN(2) == 0 && !s.fixed("op-timeout") {
			c.OpTimeout = c.FaultDuration - time.Second // stores return an error after some seconds
		}
	case n%longFaultPeriod == longFaultPeriod/2 && !slices.ContainsFunc(longRunSettings, s.fixed):
		c.TimeLimit *= 3
		c.LongFault, c.Overlap, c.OnEvents = c.TimeLimit*2/3, 1, 0
	}
	// Many bugs leave data from which a node cannot start.
	if rng.IntN(2) == 0 && s.has("kill-all", c) {
		c.Faults = append(slices.Clip(c.Faults), "kill-all:for=20ms:when=last")
	}
	if c.OnEvents == 0 {
		c.Event = ""
	}
	return c
}

// fitWorkload replaces a workload that is about changes of members in a run without such changes.
func (s Space) fitWorkload(c config.Config) config.Config {
	if w, err := s.Catalog.Workload(c.Workload); err == nil && !s.fixed("workload") {
		if other := workloads.TraitsOf(w).WithoutMemberChanges; other != nil && !s.changesMembers(c) {
			c.Workload = other.Name()
		}
	}
	return c
}

// fitValues shrinks the drawn values until the trace of a run of the given duration should fit into
// a node's log. A run whose trace is cut has no verdict.
func (s Space) fitValues(c config.Config, duration time.Duration) config.Config {
	if !capability.Of(s.System).Traced || c.NodeLogLimit == 0 || s.fixed("load") {
		return c
	}
	room := float64(c.NodeLogLimit<<20) / 2 // a node that restarts prints its entries again
	for float64(c.Load.ValueBytes)*c.Rate*duration.Seconds() > room {
		c.Load.ValueBytes /= 2
	}
	return c
}

// DropFaults removes the faults for which drop reports that the machine cannot inject them.
func (s *Space) DropFaults(drop func(nemesis.Fault) bool) {
	lacks := map[string]string{}
	maps.Copy(lacks, s.Lacks)
	s.Faults = slices.DeleteFunc(slices.Clone(s.Faults), func(f nemesis.Fault) bool {
		dropped := drop(f)
		if dropped {
			lacks[f.Name()] = "this machine cannot inject " + f.Name() + " into these nodes"
		}
		return dropped
	})
	s.Lacks = lacks
	s.Variants = slices.Clone(s.Variants)
	for i, v := range s.Variants {
		s.Variants[i].Faults = slices.DeleteFunc(slices.Clone(v.Faults), drop)
	}
}

// events returns the events that faults can wait for. Syncs can be seen only on disks that can be
// broken.
func (s Space) events() []string {
	breaksDisks := func(f nemesis.Fault) bool {
		return slices.Contains(nemesis.Needs(f), wire.BreakDisks)
	}
	return slices.DeleteFunc(slices.Clone(s.Events), func(event string) bool {
		return event == wire.DiskSync && !slices.ContainsFunc(s.Faults, breaksDisks)
	})
}

// refuse removes from the space options with which nodes do not start: the build under test may not
// know these options. It returns false for the options that all runs share, and keeps them.
func (s *Space) refuse(options map[string]string) bool {
	if maps.Equal(options, s.Base.SystemOptions) {
		return false
	}
	if maps.Equal(options, s.Quick) {
		s.Quick = nil
	}
	s.Variants = slices.Clone(s.Variants)
	for i := range s.Variants {
		if v := &s.Variants[i]; maps.Equal(options, v.Quick) {
			v.Quick = nil
		}
	}
	s.Variants = slices.DeleteFunc(s.Variants, func(v Variant) bool {
		return maps.Equal(options, v.Options)
	})
	return true
}

// minFaultDuration is the shortest duration of a fault.
const minFaultDuration = 5 * time.Millisecond

// longRunSettings lists the settings that [makeLong] changes.
var longRunSettings = []string{"time-limit", "fault-interval", "fault-duration",
	"max-concurrent-faults", "on-events", "long-fault"}

// makeLong makes a run several times as long, with one fault for most of the time. Some bugs show
// only after all timeouts of a store have expired, or after a node has missed many entries.
func makeLong(c *config.Config, times time.Duration) {
	c.TimeLimit *= times
	c.Faults = c.Faults[:min(1, len(c.Faults))]
	c.FaultInterval, c.FaultDuration = c.TimeLimit, c.TimeLimit*2/3
	c.Overlap, c.OnEvents = 1, 0
}

// In one of every longFaultPeriod runs, short faults come and go during a long fault. Nodes then
// restart into a cluster that stays broken for longer than their timeouts.
const longFaultPeriod = 9

// One of every outagePeriod runs starts with half a minute in which no node can reach another node.
// This finds nodes whose backoff for connections or elections grows so far that they still wait
// after the outage.
const outagePeriod = 80

// cutAll is the fault that cuts all links.
const cutAll = "partition-all"

// has reports whether a run can have a fault.
func (s Space) has(fault string, c config.Config) bool {
	return slices.ContainsFunc(s.Faults,
		func(f nemesis.Fault) bool { return nemesis.Spec(f) == fault && nemesis.Fits(f, c.Nodes) })
}

func (s Space) fixed(setting string) bool { return s.Fixed != nil && s.Fixed(setting) }

// changesMembers reports whether a run has a fault that changes the members.
func (s Space) changesMembers(c config.Config) bool {
	return slices.ContainsFunc(s.Faults, func(f nemesis.Fault) bool {
		return f.Family() == "membership" && f.Name() != "membership-transfer" &&
			slices.Contains(c.Faults, nemesis.Spec(f))
	})
}

// faults draws faults for the nth run that fit a cluster of the given size. Half of the runs prefer
// the usual faults, which find most bugs. The other half goes through all faults before any fault
// is repeated, since some bugs show only with one particular fault. If the variant of the system
// supports faults that are not in common, the list starts with such a fault, since no other run can
// test it.
func (s Space) faults(n, nodes int, common []nemesis.Fault, rng *rand.Rand) (names []string) {
	kinds := 2 + rng.IntN(4)
	order := rng.Perm(len(s.Faults))
	if n%2 == 0 {
		slices.SortStableFunc(order, func(i, j int) int {
			return cmp.Compare(rank(s.Faults[i]), rank(s.Faults[j]))
		})
	} else if len(s.Faults) > 0 {
		kinds = max(kinds, faultsPerDeal)
		order = s.deal(n / 2)
	}
	variantOnly := slices.DeleteFunc(slices.Clone(s.Faults), func(f nemesis.Fault) bool {
		return !nemesis.Fits(f, nodes) ||
			slices.ContainsFunc(common, func(g nemesis.Fault) bool { return g.Name() == f.Name() })
	})
	if len(variantOnly) > 0 {
		names, kinds = []string{nemesis.Spec(variantOnly[rng.IntN(len(variantOnly))])}, kinds+1
	}
	for _, i := range order {
		f := s.Faults[i]
		if len(names) < kinds && nemesis.Fits(f, nodes) && !slices.Contains(names, nemesis.Spec(f)) {
			names = append(names, nemesis.Spec(f))
		}
	}
	if len(names) == 0 {
		return []string{"none"} // an empty list means the default faults
	}
	return names
}

// faultsPerDeal is the number of faults that a run gets and that no other run of the same round
// gets. A round goes through all faults once.
const faultsPerDeal = 3

// deal returns the indexes of all faults in an order that starts with the nth group of its round.
func (s Space) deal(n int) []int {
	round, at := n*faultsPerDeal/len(s.Faults), n*faultsPerDeal%len(s.Faults)
	order := rand.New(rand.NewPCG(s.Base.Seed, ^uint64(round))).Perm(len(s.Faults))
	return slices.Concat(order[at:], order[:at])
}

// rank orders faults so that the usual ones come first.
func rank(f nemesis.Fault) int {
	if nemesis.IsUsual(f) {
		return 0
	}
	return 1
}
