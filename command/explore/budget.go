package explore

import (
	"cmp"
	"time"
)

// NightBudget is the duration of a night (a run of a suite) with a search, unless the suite file or
// a flag sets another.
const NightBudget = time.Hour

const (
	// runsPerBudget is the least number of runs that fit into a budget one after the other.
	runsPerBudget = 15
	// However small the budget is, a run may take minRunTime, and minRunElections election timeouts:
	// it has to see a failover, and a recovery.
	minRunTime      = 15 * time.Second
	minRunElections = 4
	// usualRunElections is how long even a short plan takes with its failovers, in election timeouts.
	usualRunElections = 8
	// fullEndingElections is the least run time, in election timeouts, that is long enough for a
	// [leaderRotation].
	fullEndingElections = 15
	// electionsPerScenario is the run time that each scenario needs, in election timeouts.
	electionsPerScenario = 6
)

// runTime returns how long the clients of a run should work at most.
func (b *runBuilder) runTime() time.Duration {
	return max(cmp.Or(b.Budget, NightBudget)/runsPerBudget, minRunTime,
		minRunElections*b.electionTimeout())
}

// planTime returns the part of [runBuilder.runTime] that faults may fill. The rest is for waiting
// until the cluster has recovered.
func (b *runBuilder) planTime() time.Duration { return b.runTime() / 2 }

// longestTimeout bounds the timeouts of a store other than its election timeout, such as those of
// connections and snapshots.
const longestTimeout = 30 * time.Second

// longestWait returns the longest duration of a fault or a request. It outlasts a failover, and the
// store's other timeouts, since some bugs show only after all of them have expired.
func (b *runBuilder) longestWait() time.Duration {
	return max(2*b.electionTimeout(), min(20*b.electionTimeout(), longestTimeout))
}
