package nemesis

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// union returns the nodes of a and b, sorted by name and without duplicates.
func union(a, b []sut.NodeID) []sut.NodeID {
	both := slices.Concat(a, b)
	slices.Sort(both)
	return slices.Compact(both)
}

// without returns the nodes of ids that are not in excluded.
func without(ids, excluded []sut.NodeID) []sut.NodeID {
	return slices.DeleteFunc(slices.Clone(ids), func(id sut.NodeID) bool {
		return slices.Contains(excluded, id)
	})
}

// subset reports whether every node of part is in whole.
func subset(part, whole []sut.NodeID) bool { return len(without(part, whole)) == 0 }

// sorted returns the nodes ordered by number: n2 is before n10.
func sorted(ids []sut.NodeID) []sut.NodeID {
	ids = slices.Clone(ids)
	slices.SortFunc(ids, func(a, b sut.NodeID) int {
		return cmp.Or(nodeNumber(string(a))-nodeNumber(string(b)), strings.Compare(string(a), string(b)))
	})
	return ids
}

// inParallel calls do for all nodes concurrently and joins the errors.
func inParallel(ids []sut.NodeID, do func(sut.NodeID) error) error {
	errs := make([]error, len(ids))
	var wg sync.WaitGroup
	for i, id := range ids {
		wg.Go(func() { errs[i] = do(id) })
	}
	wg.Wait()
	return errors.Join(errs...)
}

// gather calls do for all nodes concurrently, and returns the results of the calls that succeeded.
func gather[V any](
	ids []sut.NodeID, do func(sut.NodeID) (V, error),
) (map[sut.NodeID]V, error) {
	var mu sync.Mutex
	all := map[sut.NodeID]V{}
	return all, inParallel(ids, func(id sut.NodeID) error {
		v, err := do(id)
		if err == nil {
			mu.Lock()
			defer mu.Unlock()
			all[id] = v
		}
		return err
	})
}
