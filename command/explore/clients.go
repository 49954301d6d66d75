package explore

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/workloads"
)

const (
	// A random rate gives a run at least minOperations operations, so that it has enough evidence for
	// a verdict, and at most maxOperations, so that long runs are about as cheap as short runs.
	minOperations, maxOperations = 150, 4000
	// largeValue is the largest value for a store that states no limit.
	largeValue = 64 << 10
	// maxThroughput bounds the bytes per second that the nodes of a cluster may have to store
	// together. No store promises to serve under any load, and such a run would starve the other runs.
	// A bulk load ([runBuilder.setBulkLoad]) may be faster: it has few clients and a limited volume.
	maxThroughput = 12 << 20
	// More than usualRate operations per second, or values above smallValue bytes, are a [heavyLoad].
	usualRate, smallValue = 200.0, 1 << 10
	// Fewer than sparseRate operations per second are a [sparseLoad], and so is a single client.
	sparseRate = 60.0
	// singleClient is the concurrency with one client in all; "1n" is one client for each node.
	singleClient = "1"
)

// chooseWorkload chooses a random workload for one run in three. The other runs keep the default
// workload, which has all kinds of operation. If the plan changes no members, a workload that
// depends on such changes is replaced by its counterpart.
//
// The store's own requests, if it has any, get a third of the runs of the default workload, even if
// the user has named that workload.
func (b *runBuilder) chooseWorkload(membersChange bool) {
	c, isFixed := &b.cfg, b.isFixed("workload")
	if !isFixed && (oneIn(b.rng, 3) || !slices.Contains(b.Workloads, c.Workload)) {
		c.Workload = oneOf(b.rng, b.Workloads...)
	}
	if c.Workload == config.Default().Workload && slices.Contains(b.Workloads, api.Workload) &&
		oneIn(b.rng, 3) {
		c.Workload = api.Workload
	}
	if w, err := b.Catalog.Workload(c.Workload); err == nil && !isFixed && !membersChange {
		if other := workloads.TraitsOf(w).WithoutMemberChanges; other != nil {
			c.Workload = other.Name()
		}
	}
}

// chooseClients randomly chooses the number, the timeout and the load of the clients of a run that
// takes about the given time.
func (b *runBuilder) chooseClients(duration time.Duration) {
	c := &b.cfg
	if !b.isFixed("concurrency") {
		// A single client reveals a node that responds to a request only when the next request comes.
		// With many clients, a leader that is cut off has many entries that no other node has.
		maxPerNode := 100
		if capability.Of(b.System).ClientsAreProcesses {
			maxPerNode = 10
		}
		randomCount := strconv.Itoa(logUniform(b.rng, 1, maxPerNode)) + "n"
		fewest := singleClient
		if b.omitted[sparseLoad] {
			fewest = "1n"
		}
		c.Concurrency = oneOf(b.rng, fewest, "2n", "2n", "10n", "10n", randomCount, randomCount,
			randomCount)
	}
	if !b.isFixed("op-timeout") {
		shortest := 2 * b.electionTimeout()
		c.OpTimeout = roundToMillis(usualOr(b.rng, c.OpTimeout, shortest, b.longestWait()))
		if c.Concurrency == singleClient { // while the only client waits, nothing tests the cluster
			c.OpTimeout = shortest
		}
	}
	if !b.isFixed("load") {
		b.chooseLoad()
		if c.Concurrency == singleClient {
			c.Load.Clients = string(harness.RoamAll)
		}
	}
	if !b.isFixed("rate") {
		b.chooseRate(duration)
	}
	if !b.isFixed("load") {
		for float64(c.Load.ValueBytes)*c.Rate > b.bytesPerSecond(duration) {
			c.Load.ValueBytes /= 2
		}
	}
}

// chooseRate randomly chooses the rate of a run that takes about the given time.
func (b *runBuilder) chooseRate(duration time.Duration) {
	c := &b.cfg
	lowest, highest := 5.0, 1000.0
	maxRateForValues := b.bytesPerSecond(duration) / float64(max(c.Load.ValueBytes, 1))
	if b.omitted[sparseLoad] && !b.isFixed("load") { // chooseClients shrinks values instead
		lowest = sparseRate
		maxRateForValues = max(maxRateForValues, sparseRate)
	}
	if b.omitted[heavyLoad] {
		highest = usualRate
	}
	c.Rate = min(usualOr(b.rng, usualRate, lowest, highest), maxOperations/duration.Seconds(),
		maxRateForValues)
	c.Rate = max(math.Floor(c.Rate), math.Ceil(minOperations/c.TimeLimit.Seconds()))
}

// chooseLoad gives each property of the load an unusual value in some runs.
func (b *runBuilder) chooseLoad() {
	l, rng := &b.cfg.Load, b.rng
	period := func() time.Duration {
		return roundToMillis(logUniform(rng, b.cfg.TimeLimit/20, b.cfg.TimeLimit/3))
	}
	l.Keys = oneOf(rng, 0, usualOr(rng, 3, 1, 30))
	largest := b.largestValue()
	if b.omitted[heavyLoad] {
		largest = min(largest, smallValue)
	}
	for _, vary := range []func(){
		func() { l.Reads = float64(5+rng.IntN(91)) / 100 },
		func() { l.Skew = float64(logUniform(rng, 11, 30)) / 10 },
		func() { l.ValueBytes = usualOr(rng, largest, min(largest, smallValue), largest) },
		func() {
			l.Burst = logUniform(rng, 2.0, 20)
			l.BurstEvery = max(period(), time.Second)
		},
		func() { l.Lull = period() },
		func() { l.Clients = oneOf(rng, "pinned", "roaming") },
		func() { l.Readers = oneOf(rng, config.ReadEach, config.ReadNone) },
	} {
		if oneIn(rng, 4) {
			vary()
		}
	}
}

func (b *runBuilder) largestValue() int {
	return cmp.Or(capability.Of(b.System).MaxValueBytes, largeValue)
}

// bytesPerSecond returns how much the clients of a run that takes the given time may write.
func (b *runBuilder) bytesPerSecond(duration time.Duration) float64 {
	return min(maxThroughput/float64(b.cfg.Nodes), b.traceCapacity()/duration.Seconds())
}

// traceCapacity returns how many bytes clients may write in total. A trace may print them, and must
// fit into a node's log, since a run whose trace is cut has no verdict.
func (b *runBuilder) traceCapacity() float64 {
	if !capability.Of(b.System).Traced || b.cfg.NodeLogLimit == 0 {
		return math.Inf(1)
	}
	return float64(b.cfg.NodeLogLimit<<20) / 2 // a node that restarts prints its entries again
}
