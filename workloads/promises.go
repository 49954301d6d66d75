package workloads

import (
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/linearizability/txn"
	"github.com/raftcheck/raftcheck/workloads/internal/stale"
	"github.com/raftcheck/raftcheck/workloads/models"
)

// readsObjects is implemented by workloads whose keys hold registers, sets or counters, so that
// [stale.Checker] can check their reads.
type readsObjects interface {
	// kindOf says what the workload stores under a key.
	kindOf(key string) stale.Kind
}

func (Register) kindOf(string) stale.Kind { return stale.Register }
func (Set) kindOf(string) stale.Kind      { return stale.Set }
func (Counter) kindOf(string) stale.Kind  { return stale.Counter }

// kindOf returns [stale.Other] for lists and for the registers of transactions, since the
// transaction checker already checks every read inside a transaction.
func (Mixed) kindOf(key string) stale.Kind {
	switch key[:min(len(key), 1)] {
	case "k", "d", "e", "w":
		return stale.Register
	case "s", "p":
		return stale.Set
	case "c":
		return stale.Counter
	}
	return stale.Other
}

// acceptsStaleReads reports whether the checkers of w still work if the reads that may be stale are
// hidden from them.
func acceptsStaleReads(w Workload) bool {
	switch w.(type) {
	case readsObjects, Queue, Append, Bank, wholeAPI:
		return true
	}
	return false
}

// CanJudge returns an error if the checkers of w need stronger guarantees than the store promises
// in p.
func CanJudge(w Workload, p sut.Promises) error {
	level := txn.Consistency(p.Consistency)
	acceptsStale := acceptsStaleReads(w) || TraitsOf(w).LaggingReads
	switch w.(type) {
	case Append:
		acceptsStale = !level.IsStrict()
	case Bank:
		acceptsStale = !level.IsStrict()
		if !level.DependsOnOrder() {
			return fmt.Errorf("workload %q needs snapshot isolation, but the store promises only %s, "+
				"under which a read may see half of a transfer", w.Name(), level)
		}
	case Lock:
		if !level.IsStrict() {
			return fmt.Errorf("workload %q needs strictly serializable transactions, but the store "+
				"promises only %s", w.Name(), level)
		}
	}
	if !acceptsStale && p.Reads.MayBeStale() {
		return fmt.Errorf("workload %q needs linearizable reads, but reads are %s; pass --reads "+
			"linearizable if the store promises that", w.Name(), p.Reads)
	}
	return nil
}

// CheckersFor returns the checkers of w for a store with the given read consistency. The last
// checker replays the log in the nodes' traces. If reads may be stale, the checkers see only the
// final reads, and an additional checker checks the other reads.
func CheckersFor(w Workload, reads sut.Reads) []check.Checker {
	all := append(slices.Clone(w.Checkers()), check.Reexecution(w.Deeds))
	// Mixed.Checkers adds WithOwnWrites itself. len(all) is 1 if w has no checkers.
	if _, hasParts := all[0].(partChecker); !hasParts && len(all) > 1 {
		all[0] = models.WithOwnWrites(all[0])
	}
	if !acceptsStaleReads(w) || !reads.MayBeStale() {
		return all
	}
	// The checkers of Bank still see all reads, since even a stale snapshot must be consistent.
	_, readsSnapshots := w.(Bank)
	for i, c := range all {
		isReexecution := i == len(all)-1
		if !readsSnapshots || isReexecution {
			all[i] = stale.HideStaleReads(c)
		}
	}
	if objects, ok := w.(readsObjects); ok {
		all = slices.Insert(all, len(all)-1, stale.Checker(objects.kindOf))
	}
	return all
}
