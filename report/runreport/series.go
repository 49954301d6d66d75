package runreport

import (
	"cmp"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/report/render"
)

// maxBuckets is the maximum number of buckets in a chart. It bounds the size of the page for runs
// of any length.
const maxBuckets = 160

// series counts a subset of a run's operations, such as the reads, in time buckets of equal width.
// An operation belongs to the bucket in which it completed.
type series struct {
	name        string
	functions   []string
	width       time.Duration
	buckets     []Count
	workBuckets int // the number of buckets before the final reads
}

// addSeries counts the operations for the charts, if their times were measured.
func (r *Report) addSeries(h *history.History, calls []history.Call) {
	if r.Figures.Times != "" {
		return
	}
	r.series = seriesByAccess(h, calls)
	if fs := r.findings(); len(fs) > 0 {
		r.outageSeries = seriesOfOutage(h, calls, fs[0])
	}
}

// seriesByAccess returns the reads and the writes. Watches are neither: they last as long as the
// client listens.
func seriesByAccess(h *history.History, calls []history.Call) []series {
	return splitSeries(h, calls, []string{"Reads", "Writes"}, func(op history.Op) int {
		switch {
		case op.F == timeline.Watch:
			return -1
		case op.OnlyReads():
			return 0
		}
		return 1
	})
}

// seriesOfOutage returns the operations that an outage affected, and the other operations. It
// returns nil if the finding is not an outage, or affected all operations.
func seriesOfOutage(h *history.History, calls []history.Call, f finding) []series {
	if f.Outage == nil || f.Node+f.Key == "" && len(f.Outage.Functions) == 0 {
		return nil
	}
	names := []string{"Affected operations" + render.Prefixed(" on ", cmp.Or(f.Node, f.Key)),
		"Other operations"}
	return splitSeries(h, calls, names, func(op history.Op) int {
		if (f.Node == "" || op.Node == f.Node) && (f.Key == "" || op.Key == f.Key) && f.affects(op.F) {
			return 0
		}
		return 1
	})
}

// splitSeries divides calls into one series for each name, and drops empty series. indexOf returns
// the index in names of the series that an operation belongs to, or -1 to skip the operation. The
// series cover the time from 0 to the end of the history.
func splitSeries(
	h *history.History, calls []history.Call, names []string, indexOf func(history.Op) int,
) []series {
	end := h.Ops.End()
	if end <= 0 {
		return nil
	}
	width := bucketWidth(end)
	n := int((end-1)/width) + 1
	all, counters := make([]series, len(names)), make([]opCounter, n*len(names))
	for _, c := range calls {
		op := h.Invocation(&c)
		if i := indexOf(op); i >= 0 && c.Done >= 0 {
			all[i].functions = collect.AppendUnique(all[i].functions, op.F)
			counters[i*n+min(int(max(h.Ended(&c), 0)/width), n-1)].add(&c)
		}
	}
	workBuckets := min(int(max(timeline.Phase(h, "final"), 0)/width), n)
	for i := range all {
		s := &all[i]
		s.name, s.width, s.workBuckets = names[i], width, workBuckets
		slices.Sort(s.functions)
		for j := range n {
			s.buckets = append(s.buckets, counters[i*n+j].result(""))
		}
	}
	return slices.DeleteFunc(all, func(s series) bool { return len(s.functions) == 0 })
}

// bucketWidth returns the smallest round width that divides a run of length end into at most
// [maxBuckets] buckets.
func bucketWidth(end time.Duration) time.Duration {
	return roundUp(max(end/maxBuckets+1, 10*time.Millisecond))
}

// peaks returns the largest number of operations in a bucket. highest considers all buckets. usual
// ignores bursts, which would distort the scale of a chart: the final reads, and buckets with more
// than twice the 90th percentile.
func (s series) peaks() (usual, highest int) {
	var opCounts []int
	for i, b := range s.buckets {
		highest = max(highest, b.All())
		if i < s.workBuckets && b.Ok > 0 {
			opCounts = append(opCounts, b.All())
		}
	}
	if len(opCounts) == 0 {
		return highest, highest
	}
	slices.Sort(opCounts)
	firstBurst, _ := slices.BinarySearch(opCounts, 2*opCounts[len(opCounts)*9/10]+1)
	return opCounts[firstBurst-1], highest
}
