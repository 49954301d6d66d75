package servicelevel

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/internal/stats"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// Quality says how well some requests were served.
type Quality struct {
	Requests, Successes int
	// SuccessRate is the fraction of the requests that were served; see [Request.Served].
	SuccessRate float64
	// Latency is the median of the successful requests. It leaves out conditional requests unless
	// there are no others: a dequeue, for example, first reads a queue of any length.
	Latency time.Duration
	// MeanLatency also shows stalls, in which each client contributes only one slow request.
	MeanLatency time.Duration

	size, meanSize float64 // the median and the mean size of the values of the successful requests
}

// Quality measures the requests, which may be in any order.
func (rs Requests) Quality() Quality {
	var latencies []time.Duration
	var sizes []int32
	served, successes := 0, 0
	hasUnconditional := slices.ContainsFunc(rs,
		func(r Request) bool { return r.Succeeded && r.unconditional })
	for _, r := range rs {
		if r.Succeeded {
			successes++
		}
		if r.Succeeded && r.unconditional == hasUnconditional {
			latencies, sizes = append(latencies, r.Length()), append(sizes, r.size)
		}
		if r.Served() {
			served++
		}
	}
	q := Quality{Requests: len(rs), Successes: successes,
		SuccessRate: float64(served) / float64(max(len(rs), 1))}
	if q.Successes > 0 {
		slices.Sort(latencies)
		slices.Sort(sizes)
		for i, latency := range latencies {
			q.MeanLatency += latency / time.Duration(len(latencies))
			q.meanSize += float64(sizes[i]) / float64(len(sizes))
		}
		q.Latency, q.size = stats.Quantile(latencies, 0.5), float64(sizes[len(sizes)/2])
	}
	return q
}

// MinSample is the number of requests below which a [Quality] says nothing.
const MinSample = 5

// Baseline is the expected quality of a node's reads or writes. Nodes change their roles during a
// run, so each metric is the worst value of any serving node before the first fault.
type Baseline struct {
	Quality
	// AllNodesServed says that several nodes were asked, and all of them served every key.
	AllNodesServed bool
}

// Baselines measures the requests before the first fault. The result lacks a kind of access with
// too few successes.
func Baselines(beforeFaults Requests) map[Access]Baseline {
	all := map[Access]Baseline{}
	for _, access := range []Access{Reads, Writes} {
		nodes := beforeFaults.Where(Scope{Access: access}.Includes).QualityByNode()
		b, serving := Baseline{Quality: Quality{SuccessRate: 1}}, Baseline{}.Serving(nodes)
		for _, node := range serving {
			q := nodes[node]
			b.Quality = Quality{b.Requests + q.Requests, b.Successes + q.Successes,
				min(b.SuccessRate, q.SuccessRate), max(b.Latency, q.Latency),
				max(b.MeanLatency, q.MeanLatency), max(b.size, q.size), max(b.meanSize, q.meanSize)}
		}
		b.AllNodesServed = len(nodes) > 1 && len(serving) == len(nodes) && b.servesEveryKey()
		if b.Successes >= MinSample {
			all[access] = b
		}
	}
	return all
}

// servesEveryKey is false if nodes refuse many requests by design, as for shards that they do not
// lead.
func (b Baseline) servesEveryKey() bool { return b.SuccessRate*SuccessRate.Suspicious >= 1 }

// Serving returns the sorted names of the nodes that are compared with the baseline. If every node
// served in the baseline, these are all nodes with a success. Otherwise a node's success rate must
// be close to the best node's, since even a follower that refuses writes may complete a few, such
// as a dequeue from an empty queue.
func (b Baseline) Serving(nodes map[string]Quality) []string {
	bestRate := 0.0
	for _, q := range nodes {
		if q.Successes > 0 {
			bestRate = max(bestRate, q.SuccessRate)
		}
	}
	return slices.DeleteFunc(collect.SortedKeys(nodes), func(node string) bool {
		q := nodes[node]
		return q.Successes == 0 || !b.AllNodesServed && q.SuccessRate*SuccessRate.Suspicious < bestRate
	})
}

// QualityByNode measures the requests of each node.
func (rs Requests) QualityByNode() map[string]Quality {
	nodes := map[string]Quality{}
	for scope, requests := range rs.GroupBy(func(r Request) Scope { return Scope{Node: r.Node} }) {
		nodes[scope.Node] = requests.Quality()
	}
	return nodes
}

// Metric compares one measurement of a [Quality] with its normal value.
type Metric struct {
	// TimesWorse returns how many times worse than normal the measurement is.
	TimesWorse func(now, normal Quality) float64
	// Suspicious and Severe are thresholds for TimesWorse. At Suspicious, the run keeps observing the
	// store and the report gets a note. At Severe, lasting degradation is a finding.
	Suspicious, Severe float64
}

const (
	// latencyFloor is the lowest normal latency that comparisons use. Noise from the scheduler or a
	// shared disk can multiply a lower latency.
	latencyFloor = 4 * time.Millisecond
	// meanDiscount divides the ratio of mean latencies, since a few slow requests can raise a mean.
	meanDiscount = 3
	// sizeFloor is the size in bytes up to which all values cost the same.
	sizeFloor = 32
)

// The metrics. Latency may grow with the size of the values, as it does when a set is read.
var (
	SuccessRate = Metric{Suspicious: 1.3, Severe: 3, TimesWorse: func(now, normal Quality) float64 {
		return normal.SuccessRate / now.SuccessRate
	}}
	Latency = Metric{Suspicious: 5, Severe: 10, TimesWorse: func(now, normal Quality) float64 {
		median := float64(now.Latency) / expectedLatency(normal.Latency, normal.size, now.size)
		mean := float64(now.MeanLatency) /
			expectedLatency(normal.MeanLatency, normal.meanSize, now.meanSize)
		return max(median, mean/meanDiscount)
	}}
)

// expectedLatency scales the normal latency to values of another size.
func expectedLatency(normal time.Duration, normalSize, size float64) float64 {
	growth := max(1, size/max(normalSize, sizeFloor))
	return max(float64(normal)*growth, float64(latencyFloor))
}

// IsSuspicious reports whether the metric is suspicious, or worse.
func (m Metric) IsSuspicious(now, normal Quality) bool {
	return now.Requests > 0 && normal.Requests > 0 && m.TimesWorse(now, normal) >= m.Suspicious
}
