package trace

import (
	"math"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// judgeTimeouts checks that election timeouts are random, or candidates would keep interrupting
// each other (paper, §5.2). If a node hears from no other node, the time between two of its
// pre-votes is one timeout.
//
// Timeouts use a monotonic clock. A node that counts more time than the run took uses the wall
// clock: it steps down, or campaigns, when that clock is set forward, and does nothing for a while
// after the clock is set back.
func judgeTimeouts(all *Set) (string, []Finding) {
	var drawn []time.Duration
	var patience time.Duration
	var findings findings
	all.each(func(node string) visitor {
		last := time.Duration(-1) // when its timeout began; -1 if it heard from another node since
		var began time.Duration
		reported := false
		return func(_, _ *nodeState, e *event) {
			switch {
			case e.Ev == "start":
				last, began = -1, e.Time
				patience = max(patience, e.Guarantees.patience)
			case e.Ev == "become_precandidate":
				if last >= 0 && e.Time > last {
					drawn = append(drawn, e.Time-last)
				}
				last = e.Time
			case !e.sends() && e.Ev != "ask_read":
				last = -1
			}
			if ran := e.Time - began; !reported && all.runLength > 0 && ran > all.runLength+leeway {
				reported = true
				findings.addAt(e, node, class.TimeoutsGoByWallClock,
					"The timers of %s advanced by %v during a run that lasted only %v. Timeouts should "+
						"use a monotonic clock, which ignores jumps of the wall clock.", node,
					rounded(ran), rounded(all.runLength))
			}
		}
	})
	if len(drawn) == 0 {
		return "", findings
	}
	summary := phrase.Count(len(drawn), "election timeout")
	slices.Sort(drawn)
	most, from := 0, time.Duration(0) // the most timeouts that are close together
	for i, d := range drawn {
		n, _ := slices.BinarySearch(drawn, d+patience/closeness)
		if n-i > most {
			most, from = n-i, d
		}
	}
	if coincidenceBound(most, len(drawn)) > significance {
		return summary, findings
	}
	findings.add("", class.EqualElectionTimeouts,
		"%d of %d election timeouts were between %v and %v. They should be spread randomly to avoid "+
			"split votes.\n"+
			"Random timeouts from a range of %v would be this close once in 10^%.0f runs.",
		most, len(drawn), rounded(from), rounded(from+patience/closeness), patience,
		-math.Log10(coincidenceBound(most, len(drawn))))
	return summary, findings
}

// leeway allows for the time before the run's clock starts and after the last operation.
const leeway = 20 * time.Second

const (
	// Timeouts are close together if they differ by at most 1/closeness of the range that they are
	// chosen from. Stores that count in ticks choose from about ten values.
	closeness = 10
	// significance is the highest probability of a coincidence that is reported as a mistake.
	significance = 1e-9
)

// coincidenceBound returns an upper bound for the probability that, among a number of random
// timeouts given by of, as many as most are close together.
func coincidenceBound(most, of int) float64 {
	choose, _ := math.Lgamma(float64(of + 1))
	for _, n := range []int{most, of - most} {
		part, _ := math.Lgamma(float64(n + 1))
		choose -= part
	}
	return math.Exp(choose + math.Log(float64(most)) - float64(most-1)*math.Log(closeness))
}
