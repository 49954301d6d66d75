package explore

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/internal/system/capability"
	"github.com/raftcheck/raftcheck/workloads"
)

const (
	// minOperations is the least number of operations that a random rate leaves to a run, which needs
	// evidence for a verdict. maxOperations keeps long runs about as cheap as short runs.
	minOperations, maxOperations = 150, 4000
	// largeValue is the largest value for a store that states no limit.
	largeValue = 64 << 10
	// maxThroughput bounds the bytes per second that the nodes of a cluster may have to store
	// together. No store promises to serve under any load, and such a run would starve the other runs.
	// A bulk load may be faster, since it has few clients and a limited volume.
	maxThroughput = 12 << 20
	// More than usualRate operations per second, or values above smallValue bytes, are a [heavyLoad].
	usualRate, smallValue = 200.0, 1 << 10
	// Fewer than sparseRate operations per second are a [sparseLoad], and so is a single client.
	sparseRate = 60.0
)

// drawWorkload mostly keeps the default workload, which does some of everything.
func (d *draft) drawWorkload(membersChange bool) {
	c := &d.cfg
	if d.fixed("workload") {
		return
	}
	if oneIn(d.rng, 3) || !slices.Contains(d.Workloads, c.Workload) {
		c.Workload = oneOf(d.rng, d.Workloads...)
	}
	if w, err := d.Catalog.Workload(c.Workload); err == nil && !membersChange {
		if other := workloads.TraitsOf(w).WithoutMemberChanges; other != nil {
			c.Workload = other.Name()
		}
	}
}

// drawClients randomly chooses the number, the timeout and the load of the clients of a run that
// takes about the given time.
func (d *draft) drawClients(takes time.Duration) {
	c, election := &d.cfg, d.election()
	if !d.fixed("concurrency") {
		// A single client shows a node that responds to a request only when the next request comes. With
		// many clients, a leader that is cut off has many entries that no other node has.
		most := 100
		if capability.Of(d.System).ClientsAreProcesses {
			most = 10
		}
		some := strconv.Itoa(logUniform(d.rng, 1, most)) + "n"
		fewest := "1"
		if d.omitted[sparseLoad] {
			fewest = "1n"
		}
		c.Concurrency = oneOf(d.rng, fewest, "2n", "2n", "10n", "10n", some, some, some)
	}
	alone := c.Concurrency == "1"
	if !d.fixed("op-timeout") {
		c.OpTimeout = millis(usualOr(d.rng, c.OpTimeout, 2*election, d.longestWait()))
		if alone { // the run sees nothing while its client waits
			c.OpTimeout = 2 * election
		}
	}
	if !d.fixed("load") {
		if d.drawLoad(); alone {
			c.Load.Clients = string(harness.RoamAll)
		}
	}
	if !d.fixed("rate") {
		d.drawRate(takes)
	}
	for !d.fixed("load") && float64(c.Load.ValueBytes)*c.Rate > d.bytesPerSecond(takes) {
		c.Load.ValueBytes /= 2
	}
}

// drawRate randomly chooses the rate of a run that takes about the given time.
func (d *draft) drawRate(takes time.Duration) {
	c, lowest, highest := &d.cfg, 5.0, 1000.0
	fitsValues := d.bytesPerSecond(takes) / float64(max(c.Load.ValueBytes, 1))
	if d.omitted[sparseLoad] && !d.fixed("load") { // the values get smaller instead
		lowest, fitsValues = sparseRate, max(fitsValues, sparseRate)
	}
	if d.omitted[heavyLoad] {
		highest = usualRate
	}
	c.Rate = min(usualOr(d.rng, usualRate, lowest, highest), maxOperations/takes.Seconds(), fitsValues)
	c.Rate = max(math.Floor(c.Rate), math.Ceil(minOperations/c.TimeLimit.Seconds()))
}

// drawLoad gives each property of the load an unusual value in some runs.
func (d *draft) drawLoad() {
	l, rng := &d.cfg.Load, d.rng
	period := func() time.Duration {
		return millis(logUniform(rng, d.cfg.TimeLimit/20, d.cfg.TimeLimit/3))
	}
	l.Keys = oneOf(rng, 0, usualOr(rng, 3, 1, 30))
	largest := d.largestValue()
	if d.omitted[heavyLoad] {
		largest = min(largest, smallValue)
	}
	for _, vary := range []func(){
		func() { l.Reads = float64(5+rng.IntN(91)) / 100 },
		func() { l.Skew = float64(logUniform(rng, 11, 30)) / 10 },
		func() { l.ValueBytes = usualOr(rng, largest, min(largest, smallValue), largest) },
		func() { l.Burst, l.BurstEvery = logUniform(rng, 2.0, 20), max(period(), time.Second) },
		func() { l.Lull = period() },
		func() { l.Clients = oneOf(rng, "pinned", "roaming") },
		func() { l.Readers = oneOf(rng, config.ReadEach, config.ReadNone) },
	} {
		if oneIn(rng, 4) {
			vary()
		}
	}
}

func (d *draft) largestValue() int {
	return cmp.Or(capability.Of(d.System).MaxValueBytes, largeValue)
}

// bytesPerSecond returns how much the clients of a run that takes the given time may write.
func (d *draft) bytesPerSecond(takes time.Duration) float64 {
	return min(maxThroughput/float64(d.cfg.Nodes), d.roomInTrace()/takes.Seconds())
}

// roomInTrace returns how many bytes clients may write in total. A trace may print them, and must
// fit into a node's log, since a run whose trace is cut has no verdict.
func (d *draft) roomInTrace() float64 {
	if !capability.Of(d.System).Traced || d.cfg.NodeLogLimit == 0 {
		return math.Inf(1)
	}
	return float64(d.cfg.NodeLogLimit<<20) / 2 // a node that restarts prints its entries again
}
