package trace

import (
	"math"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// checkTimeouts checks that election timeouts are random, or candidates would keep interrupting
// each other (paper, §5.2). If a node hears from no other node, the time between two of its
// pre-votes is one timeout.
//
// It also checks that timers use a monotonic clock. If a node's timers advance by more than the run
// took, they must be following the wall clock. Such a node steps down or campaigns when that clock
// is set forward, and stalls when it is set back.
func checkTimeouts(set *Set) (string, []Finding) {
	var timeouts []time.Duration
	var electionTimeout time.Duration
	var findings findings
	set.visitByNode(func(node string) visitor {
		timerStart := time.Duration(-1) // when its timeout began; -1 if it heard from another node since
		var processStart time.Duration
		reported := false
		return func(_, _ *nodeState, e *event) {
			switch {
			case e.Ev == "start":
				timerStart, processStart = -1, e.Time
				electionTimeout = max(electionTimeout, e.Guarantees.electionTimeout)
			case e.Ev == "become_precandidate":
				if timerStart >= 0 && e.Time > timerStart {
					timeouts = append(timeouts, e.Time-timerStart)
				}
				timerStart = e.Time
			case !e.isSend() && e.Ev != "ask_read":
				timerStart = -1
			}
			elapsed := e.Time - processStart
			if !reported && set.runLength > 0 && elapsed > set.runLength+runLengthMargin {
				reported = true
				findings.addAt(e, node, class.TimeoutsGoByWallClock,
					"The timers of %s advanced by %v during a run that lasted only %v. Timeouts should "+
						"use a monotonic clock, which ignores jumps of the wall clock.", node,
					rounded(elapsed), rounded(set.runLength))
			}
		}
	})
	if len(timeouts) == 0 {
		return "", findings
	}
	summary := phrase.Count(len(timeouts), "election timeout")
	slices.Sort(timeouts)
	// Find the window of width electionTimeout/windowsPerRange that contains the most timeouts.
	maxInWindow, from := 0, time.Duration(0)
	for i, d := range timeouts {
		n, _ := slices.BinarySearch(timeouts, d+electionTimeout/windowsPerRange)
		if n-i > maxInWindow {
			maxInWindow, from = n-i, d
		}
	}
	if coincidenceBound(maxInWindow, len(timeouts)) > significance {
		return summary, findings
	}
	findings.add("", class.EqualElectionTimeouts,
		"%d of %d election timeouts were between %v and %v. They should be spread randomly to avoid "+
			"split votes.\n"+
			"Random timeouts from a range of %v would be this close once in 10^%.0f runs.",
		maxInWindow, len(timeouts), rounded(from), rounded(from+electionTimeout/windowsPerRange),
		electionTimeout, -math.Log10(coincidenceBound(maxInWindow, len(timeouts))))
	return summary, findings
}

// runLengthMargin allows for the time before the run's clock starts and after the last operation.
const runLengthMargin = 20 * time.Second

const (
	// Timeouts count as nearly equal if they fall into one window, whose width is the range of
	// possible timeouts divided by windowsPerRange. Stores that count in ticks choose from about ten
	// values.
	windowsPerRange = 10
	// significance is the threshold for a finding: nearly equal timeouts are reported if the
	// probability of a coincidence is at most this value.
	significance = 1e-9
)

// coincidenceBound returns an upper bound for the probability that k of total random timeouts fall
// into one window: C(total, k) * k / windowsPerRange^(k-1). It uses logarithms to avoid overflow.
func coincidenceBound(k, total int) float64 {
	logBinomial, _ := math.Lgamma(float64(total + 1))
	for _, n := range []int{k, total - k} {
		part, _ := math.Lgamma(float64(n + 1))
		logBinomial -= part
	}
	return math.Exp(logBinomial + math.Log(float64(k)) - float64(k-1)*math.Log(windowsPerRange))
}
