package servicelevel

import (
	"maps"
	"slices"

	"github.com/raftcheck/raftcheck/harness/history"
)

// Work records the operations that nodes served in a period. The zero value is no work.
type Work struct {
	servedBy map[string]map[string]bool // by function, the nodes on which it succeeded
	score    map[string]map[string]int  // by function and node, see [Work.Add]
	requests map[string]int             // by function, the number of requests
	total    int                        // the number of all requests
}

// A function with fewer than 1/rareDivisor of all requests is rare. A run does not wait for it to
// succeed, since it may take long until a client calls it.
const rareDivisor = 10

// successesPerFailure is how many successes on a node make up for a failure.
const successesPerFailure = 3

// Add records the outcome of an operation. Failures lower the score of the function on the node,
// and successes raise it. A negative score means that the node refuses the function.
func (w *Work) Add(f, node string, outcome history.Type) {
	if w.servedBy == nil {
		w.servedBy, w.score = map[string]map[string]bool{}, map[string]map[string]int{}
		w.requests = map[string]int{}
	}
	w.requests[f]++
	w.total++
	if w.score[f] == nil {
		w.score[f] = map[string]int{}
	}
	if outcome != history.Ok {
		w.score[f][node] -= successesPerFailure
		return
	}
	// A conditional success does not raise the score, since even a follower that refuses writes may
	// complete a conditional write that changes nothing.
	if IsUnconditional(f) {
		w.score[f][node]++
	}
	if w.servedBy[f] == nil {
		w.servedBy[f] = map[string]bool{}
	}
	w.servedBy[f][node] = true
}

// IsEmpty reports whether nothing succeeded.
func (w *Work) IsEmpty() bool { return len(w.servedBy) == 0 }

// ServedEverywhere returns the functions that do not need the leader: every node that served
// anything served the function, there were several such nodes, and no node refuses it.
func (w Work) ServedEverywhere() map[string]bool {
	nodes, everywhere := map[string]bool{}, map[string]bool{}
	for _, servers := range w.servedBy {
		maps.Copy(nodes, servers)
	}
	for f, servers := range w.servedBy {
		everywhere[f] = len(nodes) > 1 && len(servers) == len(nodes)
		for _, score := range w.score[f] {
			everywhere[f] = everywhere[f] && score >= 0
		}
	}
	return everywhere
}

// UsualFunctions returns the functions that must succeed for the cluster to count as working: all
// that have succeeded and are not rare, plus the most frequent write function. An unconditional
// write is preferred, since a conditional write may succeed without changing anything.
func (w *Work) UsualFunctions() (usual []string) {
	mainWrite, bestRank := "", 0
	for _, f := range slices.Sorted(maps.Keys(w.requests)) {
		if len(w.servedBy[f]) > 0 && rareDivisor*w.requests[f] >= w.total {
			usual = append(usual, f)
		}
		op, rank := history.Op{F: f}, w.requests[f]
		if IsUnconditional(f) {
			rank += w.total
		}
		if !op.OnlyReads() && rank > bestRank {
			mainWrite, bestRank = f, rank
		}
	}
	if mainWrite != "" && !slices.Contains(usual, mainWrite) {
		usual = append(usual, mainWrite)
	}
	return usual
}

// Includes reports whether each usual function of baseline has succeeded in w. A function that
// every node served in the baseline must have succeeded on each of members. If members is empty,
// any node suffices.
func (w *Work) Includes(baseline *Work, members []string) bool {
	everywhere := baseline.ServedEverywhere()
	for _, f := range baseline.UsualFunctions() {
		if len(w.servedBy[f]) == 0 || everywhere[f] && slices.ContainsFunc(members,
			func(n string) bool { return !w.servedBy[f][n] }) {
			return false
		}
	}
	return true
}

// Reads returns the part of the work that is reads.
func (w *Work) Reads() *Work {
	const f = "read"
	reads := Work{total: w.requests[f], requests: map[string]int{f: w.requests[f]},
		score: map[string]map[string]int{f: w.score[f]}, servedBy: map[string]map[string]bool{}}
	if servers, ok := w.servedBy[f]; ok {
		reads.servedBy[f] = servers
	}
	return &reads
}

// Work returns which nodes served the requests.
func (rs Requests) Work() (w Work) {
	for _, r := range rs {
		outcome := history.Fail
		if r.Succeeded {
			outcome = history.Ok
		}
		w.Add(r.F, r.Node, outcome)
	}
	return w
}
