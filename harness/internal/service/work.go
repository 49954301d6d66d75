package service

import (
	"maps"
	"slices"

	"github.com/raftcheck/raftcheck/harness/history"
)

// Work records the operations that nodes served in a period. The zero value is no work.
type Work struct {
	done    map[string]map[string]bool // by function, the nodes on which it succeeded
	balance map[string]map[string]int  // by function and node, see [Work.Add]
	asked   map[string]int             // by function, the number of requests
	all     int                        // the number of all requests
}

// A function with fewer than 1/rare of all requests is not waited for: it may take long until a
// client calls it.
const rare = 10

// successesPerFailure is how many successes on a node make up for a failure.
const successesPerFailure = 3

// Add adds an operation that ended. A negative balance says that the node refuses the function.
func (w *Work) Add(f, node string, outcome history.Type) {
	if w.done == nil {
		w.done, w.balance = map[string]map[string]bool{}, map[string]map[string]int{}
		w.asked = map[string]int{}
	}
	w.asked[f]++
	w.all++
	if w.balance[f] == nil {
		w.balance[f] = map[string]int{}
	}
	if outcome != history.Ok {
		w.balance[f][node] -= successesPerFailure
		return
	}
	if IsUnconditional(f) { // a follower may complete a conditional write that changes nothing
		w.balance[f][node]++
	}
	if w.done[f] == nil {
		w.done[f] = map[string]bool{}
	}
	w.done[f][node] = true
}

// IsEmpty reports whether nothing succeeded.
func (w *Work) IsEmpty() bool { return len(w.done) == 0 }

// ServedEverywhere returns the functions that do not need the leader: every node that served anything
// served the function, there were several such nodes, and no node refuses it.
func (w Work) ServedEverywhere() map[string]bool {
	nodes, all := map[string]bool{}, map[string]bool{}
	for _, by := range w.done {
		maps.Copy(nodes, by)
	}
	for f, by := range w.done {
		all[f] = len(nodes) > 1 && len(by) == len(nodes)
		for _, balance := range w.balance[f] {
			all[f] = all[f] && balance >= 0
		}
	}
	return all
}

// UsualFunctions returns the functions that show whether a cluster works: the functions that succeeded and
// are not rare, and in any case a function that writes. That is the most frequent unconditional
// write if there is any, since other functions may succeed without a change.
func (w *Work) UsualFunctions() (usual []string) {
	write, best := "", 0
	for _, f := range slices.Sorted(maps.Keys(w.asked)) {
		if len(w.done[f]) > 0 && rare*w.asked[f] >= w.all {
			usual = append(usual, f)
		}
		op, rank := history.Op{F: f}, w.asked[f]
		if IsUnconditional(f) {
			rank += w.all
		}
		if !op.OnlyReads() && rank > best {
			write, best = f, rank
		}
	}
	if write != "" && !slices.Contains(usual, write) {
		usual = append(usual, write)
	}
	return usual
}

// Includes reports whether w has the usual functions of the baseline before. If every node served a
// function in the baseline, each of the members must serve that function in w; without members, any
// node suffices.
func (w *Work) Includes(before *Work, members []string) bool {
	everywhere := before.ServedEverywhere()
	for _, f := range before.UsualFunctions() {
		if len(w.done[f]) == 0 || everywhere[f] && slices.ContainsFunc(members,
			func(n string) bool { return !w.done[f][n] }) {
			return false
		}
	}
	return true
}

// Reads returns the part of the work that is reads.
func (w *Work) Reads() *Work {
	const f = "read"
	reads := Work{all: w.asked[f], asked: map[string]int{f: w.asked[f]},
		balance: map[string]map[string]int{f: w.balance[f]}, done: map[string]map[string]bool{}}
	if by, ok := w.done[f]; ok {
		reads.done[f] = by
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
