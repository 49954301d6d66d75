package service

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/stats"
)

// Quality says how well some requests were served.
type Quality struct {
	Requests, Successes int
	// SuccessRate is the fraction of the requests that were served; see [Request.Served].
	SuccessRate float64
	// Latency is the median of the successful requests.
	Latency time.Duration

	size int32 // the median size of the values of the successful requests
}

// Quality measures the requests, which may be in any order.
func (rs Requests) Quality() Quality {
	var latencies []time.Duration
	var sizes []int32
	served := 0
	for _, r := range rs {
		if r.Succeeded {
			latencies, sizes = append(latencies, r.Length()), append(sizes, r.size)
		}
		if r.Served() {
			served++
		}
	}
	q := Quality{Requests: len(rs), Successes: len(latencies),
		SuccessRate: float64(served) / float64(max(len(rs), 1))}
	if q.Successes > 0 {
		slices.Sort(latencies)
		slices.Sort(sizes)
		q.Latency, q.size = stats.Quantile(latencies, 0.5), sizes[len(sizes)/2]
	}
	return q
}

// MinSample is the number of requests below which a [Quality] says nothing.
const MinSample = 5

// Normal returns the quality to expect of any node that serves, given the requests before the first
// fault. Nodes change their roles, so each figure is that of the worst node. The result lacks a kind
// of access with too few successes.
func Normal(beforeFaults Requests) map[Access]Quality {
	normal := map[Access]Quality{}
	for _, access := range []Access{Reads, Writes} {
		worst := Quality{SuccessRate: 1}
		for _, rs := range beforeFaults.Where(Scope{Access: access}.Includes).GroupBy(ByNodeAndAccess) {
			if q := rs.Quality(); q.Successes > 0 {
				worst = Quality{worst.Requests + q.Requests, worst.Successes + q.Successes,
					min(worst.SuccessRate, q.SuccessRate), max(worst.Latency, q.Latency),
					max(worst.size, q.size)}
			}
		}
		if worst.Successes >= MinSample {
			normal[access] = worst
		}
	}
	return normal
}

// Metric compares one figure of a [Quality] with its normal value.
type Metric struct {
	// TimesWorse returns how many times worse than normal the figure is.
	TimesWorse func(now, normal Quality) float64
	// From Suspicious times worse on, the store is watched and the report says so. From Severe on, it
	// is a finding if it lasts.
	Suspicious, Severe float64
}

const (
	// latencyFloor replaces a lower normal latency: a scheduler or a shared disk can multiply that.
	latencyFloor = 4 * time.Millisecond
	// sizeFloor is the size in bytes up to which all values cost the same.
	sizeFloor = 32
)

// The metrics. Latency may grow with the size of the values, as it does when a set is read.
var (
	SuccessRate = Metric{Suspicious: 1.3, Severe: 3, TimesWorse: func(now, normal Quality) float64 {
		return normal.SuccessRate / now.SuccessRate
	}}
	Latency = Metric{Suspicious: 5, Severe: 10, TimesWorse: func(now, normal Quality) float64 {
		growth := max(1, float64(now.size)/float64(max(normal.size, sizeFloor)))
		return float64(now.Latency) / float64(max(normal.Latency, latencyFloor)) / growth
	}}
)

// IsSuspicious reports whether the metric is suspicious, or worse.
func (m Metric) IsSuspicious(now, normal Quality) bool {
	return now.Requests > 0 && normal.Requests > 0 && m.TimesWorse(now, normal) >= m.Suspicious
}
