package failure

import (
	"cmp"
	"strings"
)

// Promise is the name that the literature has for the property that a checker checks.
type Promise struct {
	// Term is the standard name, from the Raft paper if possible.
	Term string
	// Known reports that the term needs no explanation: the checker's description would only repeat
	// it.
	Known bool
}

// promises has the names for the checkers of this project. Results of other checkers are shown with
// their own description.
var promises = map[string]Promise{
	"linearizability":      {"linearizability", true},
	"one-leader-per-term":  {"election safety", false},
	"monotonic-terms":      {"monotonic terms", false},
	"trace-elections":      {"election safety", false},
	"trace-votes":          {"election restriction", false},
	"trace-logs":           {"log matching", false},
	"trace-quorums":        {"commit rule", false},
	"trace-commits":        {"state machine safety", false},
	"trace-followers":      {"commit rule of followers", false},
	"trace-leaders":        {"leader completeness", false},
	"trace-leader-appends": {"leader append-only", false},
	"trace-durability":     {"durability", false},
	"trace-memberships":    {"joint consensus", false},
	"trace-snapshots":      {"snapshot safety", false},
	"trace-applied":        {"state machine safety", false},
	"trace-reads":          {"read index", false},
	"trace-stickiness":     {"leader stickiness", false},
	"trace-leadership":     {"check quorum", false},
	"trace-timeouts":       {"randomized timeouts", false},
	"trace-sessions":       {"exactly-once sessions", false},
	"re-execution":         {"log replay", false},
	"replicas-agree":       {"replica consistency", false},
	"standbys":             {"replica consistency", false},
	"standby-reads":        {"reads from standbys", false},
	"availability":         {"availability", true},
	"recovery":             {"recovery after heal", true},
	"degradation":          {"normal service after heal", true},
	"stable-leader":        {"stable leader", false},
	"node-health":          {"node health", false},
	"crash-states":         {"crash recovery", false},
	"rest":                 {"idle nodes", false},
	"membership-changes":   {"membership changes", false},
	"coverage":             {"test coverage", true},
	"transactions":         {"strict serializability", true},
	"snapshots":            {"strict serializability", false},
	"versions":             {"monotonic versions", false},
	"lease":                {"leases", false},
	"lock":                 {"mutual exclusion", false},
	"membership":           {"availability during membership changes", true},
}

// PromiseOf returns the name of the promise that a checker checks. It is empty for a user's
// checker.
func PromiseOf(checker string) Promise { return promises[checker] }

// strongestPromise is the value of [Promised] for a store that promises all that raftcheck can
// check.
const strongestPromise = "linearizable"

// Promised returns the consistency that a store promises, as one string. reads and consistency are
// the settings that weaken its reads and its transactions; each is empty if nothing is weakened.
func Promised(reads, consistency string) string {
	return cmp.Or(strings.TrimSpace(reads+" "+consistency), strongestPromise)
}
