// Package cause groups findings that are symptoms of the same failure, regardless of checker,
// workload or key, and ranks them by their distance from the root cause.
//
// A bug in a store has many symptoms: a leader that commits too early loses entries, then replicas
// differ, and clients read old values. The first symptom names the failure, since it occurs in
// every run, while the later symptoms depend on chance.
package cause

import "slices"

// symptomGroup is a failure with the classes of findings that are its symptoms. If failure is
// empty, each class is a failure of its own.
type symptomGroup struct {
	failure string
	classes []string
}

// symptomGroups are ordered by their distance from the cause. A class that several failures share
// comes after the classes that distinguish them.
var symptomGroups = []symptomGroup{
	// A node broke a rule of Raft.
	{"", []string{"voted before it was saved", "acknowledged before it was saved", "term forgotten",
		"acknowledged entries lost", "saved entries lost", "entries behind a snapshot lost",
		"membership forgotten by a restart", "membership not taken from a snapshot"}},
	{"", []string{"two votes in a term", "vote that was not cast", "vote for a shorter log",
		"change before the last was committed", "discarded membership in force",
		"majorities without a common node", "voter that has nothing", "old term committed",
		"committed without a majority", "elected without a majority", "committed before its leader",
		"committed what its leader does not have", "leader discarded entries",
		"snapshot of uncommitted entries", "snapshot went back"}},
	{"", []string{"lease kept during a transfer", "read before an entry of the term"}},
	{"read without a majority", []string{"read without a majority", "read after its lease"}},
	{"", []string{"request carried out twice",
		"entry applied twice", "writes taken during a transfer", "transfer never given up",
		"leads without a majority", "leads without a vote", "working leader stepped down",
		"order of another term obeyed", "stood without asking", "vote against a leader that is heard",
		"old leader not told", "equal election timeouts", "timeouts go by the wall clock"}},
	// Logs or states differ.
	{"", []string{"two leaders in a term", "term went back", "entry that no leader made",
		"hole in a log", "logs differ before the same entry", "committed entry discarded",
		"committed entry missing", "two entries committed", "snapshot of another log"}},
	{"two leaders in a term", []string{"two leaders"}},
	{"replicas differ", []string{"two entries applied", "replicas differ"}},
	// A process ended by itself.
	{"", []string{"data race", "memory error", "undefined behaviour", "assertion failed"}},
	{"node crashed", []string{"node panicked", "node crashed", "uncaught exception", "node died"}},
	{"", []string{"vote refused without a reason"}},
	// Clients saw an anomaly.
	{"refused but done", []string{"refused but done", "failed but in the log"}},
	{"applied twice", []string{"applied twice", "applied twice or from nowhere", "executed twice",
		"answered twice", "written twice", "dequeued twice", "duplicate dequeue", "duplicated",
		"duplicate", "told twice"}},
	{"torn transaction", []string{"internal", "wrong sum", "G-single", "G-nonadjacent", "G2-item",
		"G2", "G1b", "done in part", "long fork"}},
	{"lost update", []string{"lost update", "conflicting cas", "incompatible order",
		"one version for two values", "one token for two", "two versions", "two changes",
		"version did not grow", "swapped before it was written", "applied over", "G0", "G1c",
		"acknowledged but not in the log"}},
	{"stale read", []string{"stale read", "non-monotonic read", "version went back",
		"against real time", "G-single-realtime", "G2-item-realtime", "G2-realtime", "G1c-realtime",
		"G0-realtime",
		"lost on a node", "not gone", "too old", "wrong old version"}},
	{"lost update", []string{"lost write", "lost element", "missing element", "lost", "gap"}},
	{"stale read", []string{"out of order", "versions out of order", "empty", "wrong count"}},
	{"torn transaction", []string{"torn read"}},
	{"refused but done", []string{"aborted read", "G1a"}},
	{"phantom value", []string{"phantom value", "phantom", "phantom element", "garbage"}},
	{"", []string{"another answer than the log's", "not linearizable"}},
	// The store is correct but too slow.
	{"unavailable", []string{"no progress", "never", "stuck", "unavailable", "slow"}},
}

// unlisted is the rank of a class that is in no list: the same as for anomalies that clients see.
var unlisted = slices.IndexFunc(symptomGroups,
	func(s symptomGroup) bool { return s.failure == "refused but done" })

// Explains reports whether one failure may cause another that is farther from the cause. A node
// that crashes may make a cluster unavailable, but gives no wrong answers. A stale read
// returns a value that was written, so it has nothing to do with a value that was not.
func Explains(failure, effect string) bool {
	if isPair(failure, effect, "stale read", "phantom value") {
		return false
	}
	_, far := Of(effect)
	return failure != "node crashed" || far < unlisted*perGroup ||
		far >= (len(symptomGroups)-1)*perGroup
}

// Confusable reports whether one bug may show as either of two failures, depending on the workload
// and on chance. A write that is lost shows as a stale read, unless the run also proves that the
// write never comes back.
func Confusable(a, b string) bool { return isPair(a, b, "stale read", "lost update") }

// isPair reports whether a and b are x and y, in any order.
func isPair(a, b, x, y string) bool { return a == x && b == y || a == y && b == x }

// wrongMajority is the failure of a store that neither commits nor reads with a majority: it counts
// majorities wrongly. Other failures concern only one of the two.
const wrongMajority = "majority counted wrongly"

// Together returns the failure that findings of these classes show in combination, or "" if they
// show nothing beyond their individual failures. symptoms are the classes that the failure
// explains.
func Together(classes []string) (failure string, symptoms []string) {
	symptoms = []string{"committed without a majority", "read without a majority",
		"read after its lease", "elected without a majority"}
	if slices.Contains(classes, symptoms[0]) &&
		(slices.Contains(classes, symptoms[1]) || slices.Contains(classes, symptoms[2])) {
		return wrongMajority, symptoms
	}
	return "", nil
}

// Of returns the name of the failure that a class of findings shows, and its distance from the
// cause: of two findings in a run, the finding with the smaller distance names the failure.
func Of(class string) (failure string, distance int) {
	for i, s := range symptomGroups {
		if at := slices.Index(s.classes, class); at >= 0 {
			if s.failure == "" {
				return class, i*perGroup + at
			}
			return s.failure, i * perGroup
		}
	}
	return class, unlisted * perGroup
}

// perGroup is greater than the number of classes of any group.
const perGroup = 100
