package explore

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/workloads"
)

const (
	// Among the runs with at most maxBulkNodes nodes, one in bulkOneIn has a bulk load.
	maxBulkNodes, bulkOneIn = 5, 8
	// At bulkRate operations per second, the clients write about 64 MiB in fillTime, which is a common
	// size of log files. Then the faults begin, and the clients keep writing large values until these
	// add up to bulkVolume bytes.
	bulkRate   = 250
	fillTime   = 5 * time.Second
	bulkVolume = 128 << 20
	// bulkKeys is the number of registers, whose values make a snapshot of some MiB.
	bulkKeys = 60
	// bulkReads is the share of the operations that read.
	bulkReads = 0.1
)

// allowsBulkLoad reports whether the system and the user's settings allow [runBuilder.setBulkLoad].
func (b *runBuilder) allowsBulkLoad() bool {
	settings := []string{"workload", "concurrency", "load", "rate", "time-limit"}
	return b.cfg.Nodes <= maxBulkNodes && !slices.ContainsFunc(settings, b.isFixed) &&
		slices.Contains(b.Workloads, workloads.Register{}.Name()) &&
		len(sut.Missing(b.System, []sut.Ability{sut.AbleText})) == 0
}

// setBulkLoad lets the clients write a large volume. Only then does a store start new log files and
// remove old files, send snapshots in several chunks, and reach its limits for data in flight.
// Independent random choices of the workload, the size of values and the rate never come near such
// a volume. A cluster under faults accepts too few writes, so the faults of plan are postponed.
func (b *runBuilder) setBulkLoad(plan *nemesis.Schedule) {
	c := &b.cfg
	c.Workload, c.Rate = workloads.Register{}.Name(), bulkRate
	c.Concurrency = "2n" // too few to overload a store, since each client waits for its response
	c.Load.Keys, c.Load.Reads = bulkKeys, bulkReads
	// With larger values there would be few entries, and most stores count entries to take snapshots.
	c.Load.ValueBytes = min(b.largestValue(), largeValue)
	c.Load.Volume = int(min(bulkVolume, b.traceCapacity()/2)) // a compare-and-set has two values
	c.TimeLimit += fillTime
	for i := range plan.Steps {
		plan.Steps[i].At += fillTime
	}
}
