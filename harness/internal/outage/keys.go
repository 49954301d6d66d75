package outage

import (
	"math"

	"github.com/raftcheck/raftcheck/harness/internal/service"
)

const (
	// maxChance is the probability below which a series of failures of one key is no coincidence. It
	// is small, since a night has thousands of keys.
	maxChance = 1e-6
	// minFailureRate is assumed for the other keys even if none of their requests failed. With it,
	// minFailures reach maxChance.
	minFailureRate, minFailures = 0.09, 6
)

// whileOnlyKeyFailed returns the part of p in which the nodes failed the requests for the key of the
// scope, while they served the same functions for other keys. A key gets too few requests to be
// asked for all the time, so that contrast is the proof. The result is empty if chance may explain
// the failures, or if a node that might have served the key was not asked.
func (c *candidate) whileOnlyKeyFailed(p interval) interval {
	own := c.requests.StartedIn(p).Where(func(r service.Request) bool { return !r.Served() })
	if len(own) < minFailures {
		return interval{}
	}
	functions, asked := map[string]bool{}, map[string]bool{}
	for _, r := range own {
		functions[r.F], asked[r.Node] = true, true
	}
	others := c.Requests.StartedIn(p).Where(func(r service.Request) bool { return functions[r.F] })
	working := map[string]bool{}               // by key
	successes := map[string]service.Requests{} // by node
	for _, r := range others {
		if r.Succeeded {
			if !asked[r.Node] && c.history.Header.Sharded {
				return interval{}
			}
			working[r.Key], successes[r.Node] = true, append(successes[r.Node], r)
		}
	}
	nodeServed := func(r service.Request) bool {
		before := interval{From: r.From - c.limit, To: r.From}
		after := interval{From: r.From, To: r.From + c.limit}
		return len(successes[r.Node].StartedIn(before)) > 0 && len(successes[r.Node].StartedIn(after)) > 0
	}
	own, others = own.Where(nodeServed), others.Where(func(r service.Request) bool {
		return working[r.Key] && nodeServed(r)
	})
	failureRate := max(1-others.Quality().SuccessRate, minFailureRate)
	if math.Pow(failureRate, float64(len(own))) > maxChance {
		return interval{}
	}
	return own.Span()
}
