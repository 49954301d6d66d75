package workloads

import (
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/reason"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// errAllCompacted is the reason why the watches of a correct store may have delivered nothing.
var errAllCompacted = &reason.Error{Text: watchesCompacted,
	Code: "every change was compacted before a watcher asked for it; raise --rate"}

const watchesCompacted = "watches were not tested, because every change was compacted before a " +
	"watcher asked for it; raise --rate, which also starts watches more often"

// seeErrors is the advice if an operation that a checker needs never succeeded.
const seeErrors = "; look at the clients' errors, or raise --time-limit"

// Reasons why a run did not test a workload's promise. Code identifies a reason in stored results
// and must not change; Text is what users read.
var (
	errNoIncrement = &reason.Error{Code: "nothing was counted",
		Text: "no increment succeeded, so the counters were not tested" + seeErrors}
	errNoLease = &reason.Error{Code: "no lease was granted",
		Text: "no lease was granted, so leases were not tested" + seeErrors}
	errNoLock = &reason.Error{Code: "no lock was ever taken",
		Text: "no lock was acquired, so fencing was not tested" + seeErrors}
	errNoDequeue = &reason.Error{Code: "nothing was dequeued",
		Text: "no dequeue returned an element, so the queues were not tested" + seeErrors}
	errNoEvent = &reason.Error{Code: "no watcher received any event",
		Text: "no watcher received any event, so watches were not tested" + seeErrors}
)

func undeliveredWrites(n int) *reason.Error {
	return &reason.Error{Code: fmt.Sprintf("no watcher received the last %d writes", n),
		Text: fmt.Sprintf("the run ended with %s that no watcher had received, so events were either "+
			"lost or late; check whether watches stall", phrase.Count(n, "write")),
		BlockedBy: cause.BlockedByOutage}
}

func silentWatchers(node string) *reason.Error {
	return &reason.Error{Code: "the watchers of a node received no more events",
		Text: "the watchers of " + node + " never received the newest changes, which other watchers " +
			"did; check whether watches stall on that node",
		BlockedBy: cause.BlockedByOutage}
}

func noSuccessDuring(change string) *reason.Error {
	return &reason.Error{Code: "no operation succeeded around a " + change,
		Text: "no operation succeeded during any " + change + ", so its cost was not measured; " +
			"look at the clients' errors, or raise --rate"}
}

func leaseOverdue(key string, ttl, lasted time.Duration) *reason.Error {
	return &reason.Error{
		Code: fmt.Sprintf("the lease of %s, with a time to live of %v, had not expired after %.3f s "+
			"without a renewal or a fault", key, ttl, lasted.Seconds()),
		Text: fmt.Sprintf("the %g s lease of %s had not expired after %.1f s without a renewal or a "+
			"fault; if the store may expire leases that late, raise --recovery-limit", ttl.Seconds(), key,
			lasted.Seconds())}
}

// noMemberChange says why the membership never changed in a run that was configured with the given
// faults.
func noMemberChange(faults []string) *reason.Error {
	advice := "run it with --faults membership"
	if slices.ContainsFunc(faults, isMembershipFault) {
		advice = "no membership fault took effect, so look for their errors in the history, or raise " +
			"--time-limit"
	}
	return &reason.Error{Code: "no member was changed: it takes --faults membership",
		Text: "the membership never changed, but this workload needs a change; " + advice}
}
