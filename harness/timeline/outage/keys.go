package outage

import (
	"maps"
	"math"
	"slices"

	"github.com/raftcheck/raftcheck/harness/timeline/servicelevel"
)

const (
	// maxChance is the significance level: a series of failures of one key counts only if its
	// probability by chance is lower. It is small, since a suite of runs tests thousands of keys.
	maxChance = 1e-6
	// minFailureRate is the lowest failure rate that is assumed for the other keys. At that rate,
	// minFailures is the shortest series whose probability is below maxChance.
	minFailureRate, minFailures = 0.09, 6
)

// whileOnlyKeyFailed returns the part of p in which nodes failed the requests for the candidate's
// key, while they served the same functions for other keys. One key gets too few requests to cover
// a gap continuously, so the comparison with other keys serves as the evidence. The result is empty
// if chance may explain the failures, or if a node that might have served the key got no request
// for it.
func (c *candidate) whileOnlyKeyFailed(p interval) interval {
	failures := c.requests.StartedIn(p).Where(func(r servicelevel.Request) bool {
		return !r.Served() || r.LostConflict() // if conflicts are few, [declined] exempts them later
	})
	if len(failures) < minFailures {
		return interval{}
	}
	index := c.index()
	if c.promises.Sharded && slices.ContainsFunc(c.timeline.Nodes, func(node string) bool {
		return index.succeeded(servicelevel.Scope{Node: node, F: failures[0].F}, p) &&
			!slices.ContainsFunc(failures, servicelevel.Scope{Node: node}.Includes)
	}) {
		return interval{}
	}
	// Keep the failures whose node served the same function shortly before and shortly after.
	failures = failures.Where(func(r servicelevel.Request) bool {
		return index.succeeded(byNodeAndFunction(r), interval{From: r.From - c.limit, To: r.From}) &&
			index.succeeded(byNodeAndFunction(r), interval{From: r.From, To: r.From + c.limit})
	})
	control := index.controlGroup(failures, p).Quality()
	if math.Pow(max(1-control.SuccessRate, minFailureRate), float64(len(failures))) > maxChance {
		return interval{}
	}
	return failures.Span()
}

// requestIndex finds the requests around the gap of a key quickly. Thousands of keys may have a
// gap.
type requestIndex struct {
	all       map[servicelevel.Scope]servicelevel.Requests // by node and function
	successes map[servicelevel.Scope]servicelevel.Requests // likewise, and by key and access
}

func byNodeAndFunction(r servicelevel.Request) servicelevel.Scope {
	return servicelevel.Scope{Node: r.Node, F: r.F}
}

func byKeyAndAccess(r servicelevel.Request) servicelevel.Scope {
	return servicelevel.Scope{Key: r.Key, Access: r.Access}
}

func newRequestIndex(requests servicelevel.Requests) *requestIndex {
	successes := requests.Where(func(r servicelevel.Request) bool { return r.Succeeded })
	x := &requestIndex{maps.Collect(requests.GroupBy(byNodeAndFunction)),
		maps.Collect(successes.GroupBy(byNodeAndFunction))}
	maps.Insert(x.successes, successes.GroupBy(byKeyAndAccess))
	return x
}

func (x *requestIndex) succeeded(scope servicelevel.Scope, during interval) bool {
	return len(x.successes[scope].StartedIn(during)) > 0
}

// controlGroup returns the requests that directly followed each failure on the same node, for keys
// that succeeded at some time in p. They give the background failure rate.
func (x *requestIndex) controlGroup(
	failures servicelevel.Requests, p interval,
) (all servicelevel.Requests) {
	const perFailure = 10
	for _, f := range failures {
		next := x.all[byNodeAndFunction(f)].StartedIn(interval{From: f.From, To: p.To})
		for _, r := range next[:min(len(next), perFailure)] {
			if x.succeeded(byKeyAndAccess(r), p) {
				all = append(all, r)
			}
		}
	}
	return all
}
