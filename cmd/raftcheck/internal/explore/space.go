// Package explore searches for bugs with many short runs. [Space] draws different settings for each
// run, and [Search] sorts the failures that the runs find.
//
// Earlier runs decide only which events the faults of a run wait for, see [Aims]. Frequent faults,
// short timeouts of the store and varied work find more in the same time than whole plans that are
// derived from what runs have covered.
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
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
	"github.com/raftcheck/raftcheck/workloads"
)

// Space is the set of settings from which runs are drawn.
type Space struct {
	// Base holds the settings that all runs share. Fixed reports whether a setting, by the name of its
	// flag, is one of them. All others are drawn.
	Base  config.Config
	Fixed func(setting string) bool
	// Faults, Workloads and Events are those that the system supports. A workload that is listed twice
	// is drawn twice as often.
	Faults            []nemesis.Fault
	Workloads, Events []string
	// Catalog has the Workloads.
	Catalog catalog.Catalog
	// Quick holds options of the system for short timeouts and frequent snapshots, if it has any.
	Quick map[string]string
	// Variants are other ways to run the system.
	Variants []Variant
}

// Variant is another way to run the system.
type Variant struct {
	// Options are its options with their values; Quick adds those for short timeouts.
	Options, Quick map[string]string
	// Faults are those that the system supports with these options.
	Faults []nemesis.Fault
	// Nodes is the size of the cluster; 0 for any.
	Nodes int
}

// Nodes is the size of most clusters.
const Nodes = 3

// OnEvents is the share of the faults that wait for an event, in the runs that have such faults. If
// all did, the cluster would never be stable for long enough.
const OnEvents = 0.3

// intervals are the times between two faults. Most bugs need frequent faults; some need time in
// which a node falls behind. The first one is for stores that elect quickly, since a fault should
// last longer than an election.
var intervals = []time.Duration{300 * time.Millisecond, 600 * time.Millisecond, time.Second,
	2 * time.Second}

// largeValue makes a log grow by a MiB within seconds, so that the store starts new files.
const largeValue = 64 << 10

// Draw returns the settings of the nth run. The same space always returns the same settings.
func (s Space) Draw(n int) config.Config {
	rng := rand.New(rand.NewPCG(s.Base.Seed, uint64(n)))
	c := s.Base
	c.Seed = uint64(rng.Uint32()) // short enough to type
	dense, common := intervals, s.Faults
	long := n%2 == 0 && rng.IntN(5) == 0 && !slices.ContainsFunc(outlasting, s.fixed)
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
				dense = intervals[1:]
			}
		}},
		{"faults", func() { c.Faults = s.faults(n, c.Nodes, common, rng) }},
		{"fault-interval", func() {
			c.FaultInterval = dense[rng.IntN(len(dense))]
			if s.fixed("fault-duration") { // which must be shorter
				c.FaultInterval += c.FaultDuration
			}
		}},
		{"fault-duration", func() {
			share := 0.5 + 0.4*rng.Float64()
			if rng.IntN(6) == 0 {
				share = math.Pow(100, -rng.Float64()) // down to less than a heartbeat
			}
			c.FaultDuration = max(time.Duration(share*float64(c.FaultInterval)).Round(time.Millisecond),
				shortest)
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
	return s.shape(c, n, long, rng)
}

// shape makes some runs longer, adds faults that would rarely come at the right moment by chance,
// and removes settings that have no effect.
func (s Space) shape(c config.Config, n int, long bool, rng *rand.Rand) config.Config {
	switch {
	case n%outages == outages/5 && !slices.ContainsFunc(outlasting, s.fixed) && s.has(cutAll, c):
		c.Faults = []string{cutAll}
		outlast(&c, 11)
	case long:
		outlast(&c, 3)
		if rng.IntN(2) == 0 && !s.fixed("op-timeout") {
			c.OpTimeout = c.FaultDuration - time.Second // stores return an error after some seconds
		}
	case n%meanwhile == meanwhile/2 && !slices.ContainsFunc(outlasting, s.fixed):
		c.TimeLimit *= 3
		c.LongFault, c.Overlap, c.OnEvents = c.TimeLimit*2/3, 1, 0
	}
	extra := func(oneIn int, fault, params string) {
		if rng.IntN(oneIn) == 0 && s.has(fault, c) {
			c.Faults = append(slices.Clip(c.Faults), fault+":"+params)
		}
	}
	// Many bugs leave data from which a node cannot start.
	extra(2, "kill-all", "for=20ms:when=last")
	// Others need a fault during a compaction or a snapshot. Busy nodes do not count towards a
	// majority, which longer runs need to show an outage.
	if c.TimeLimit == s.Base.TimeLimit && !c.KeepMajority {
		extra(4, "maintenance", "when=throughout")
	}
	if c.OnEvents == 0 {
		c.Event = ""
	}
	if w, err := s.Catalog.Workload(c.Workload); err == nil && !s.fixed("workload") {
		if other := workloads.TraitsOf(w).WithoutMemberChanges; other != nil && !s.changesMembers(c) {
			c.Workload = other.Name()
		}
	}
	return c
}

// DropFaults removes the faults for which drop returns true.
func (s *Space) DropFaults(drop func(nemesis.Fault) bool) {
	s.Faults = slices.DeleteFunc(slices.Clone(s.Faults), drop)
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

// refuse removes options with which nodes do not start, since another build may not know them. It
// returns false for the options that all runs share.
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

// shortest is the shortest duration of a fault.
const shortest = 5 * time.Millisecond

// outlasting lists the settings that [outlast] changes.
var outlasting = []string{"time-limit", "fault-interval", "fault-duration", "max-concurrent-faults",
	"on-events", "long-fault"}

// outlast makes a run several times as long, with one fault for most of the time. Bugs that show
// after all timeouts of a store, or when a node has missed a lot, need that.
func outlast(c *config.Config, times time.Duration) {
	c.TimeLimit *= times
	c.Faults = c.Faults[:min(1, len(c.Faults))]
	c.FaultInterval, c.FaultDuration = c.TimeLimit, c.TimeLimit*2/3
	c.Overlap, c.OnEvents = 1, 0
}

// meanwhile: in one run in so many, short faults come and go during a long one. Nodes then restart
// into a cluster that stays broken for longer than their timeouts.
const meanwhile = 9

// outages: one run in so many starts with half a minute in which no node can talk to another. A
// node that waits longer after each failed attempt to connect, or to be elected, still waits
// afterwards.
const outages = 80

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
// the usual faults, which find most bugs. The other half goes through all faults before any is
// repeated, since some bugs show only with one of them. Before these comes a fault that is not one
// of common, if a variant has any: no other run can test it.
func (s Space) faults(n, nodes int, common []nemesis.Fault, rng *rand.Rand) (names []string) {
	kinds := 2 + rng.IntN(4)
	order := rng.Perm(len(s.Faults))
	if n%2 == 0 {
		slices.SortStableFunc(order, func(i, j int) int {
			return cmp.Compare(rank(s.Faults[i]), rank(s.Faults[j]))
		})
	} else if len(s.Faults) > 0 {
		kinds = max(kinds, dealt)
		order = s.deal(n / 2)
	}
	own := slices.DeleteFunc(slices.Clone(s.Faults), func(f nemesis.Fault) bool {
		return !nemesis.Fits(f, nodes) ||
			slices.ContainsFunc(common, func(g nemesis.Fault) bool { return g.Name() == f.Name() })
	})
	if len(own) > 0 {
		names, kinds = []string{nemesis.Spec(own[rng.IntN(len(own))])}, kinds+1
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

// dealt is the number of faults that a run gets and no other run of the same round.
const dealt = 3

// deal returns the indexes of all faults in an order that starts with the nth group of its round.
func (s Space) deal(n int) []int {
	round, at := n*dealt/len(s.Faults), n*dealt%len(s.Faults)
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
