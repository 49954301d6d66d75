package opcheck

import (
	"iter"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
)

// This file has the rules that sets, queues, watches and logs have in common.

// WhyAbsent returns the class of the violation, and a clause with its reason, if a read that ended
// at readEnd cannot have returned the value of write. Otherwise both are "". write is nil if no
// client wrote the value. verb names the write, such as "add".
func WhyAbsent(verb string, write *history.Call, readEnd time.Duration) (class.Class, string) {
	switch {
	case write == nil:
		return class.Phantom, "no client ever " + verb + "ed it"
	case write.From > readEnd:
		return class.Phantom, "no client had begun to " + verb + " it yet"
	case write.Outcome == history.Fail:
		return class.RefusedButDone, "the request to " + verb + " it was rejected"
	}
	return "", ""
}

// AgainstRealTime takes writes in the store's order, and yields pairs that contradict real time:
// the store put first before second, but second had ended before first began.
func AgainstRealTime[T any](
	writes []T, interval func(T) (from, to time.Duration),
) iter.Seq2[T, T] {
	return func(yield func(first, second T) bool) {
		var lastBegun T // of the writes so far
		var latestStart time.Duration
		for i, w := range writes {
			from, to := interval(w)
			outOfOrder := i > 0 && to < latestStart
			if outOfOrder && !yield(lastBegun, w) {
				return
			}
			if i == 0 || from > latestStart {
				lastBegun, latestStart = w, from
			}
		}
	}
}

// FirstSkipped returns the first known position that a reader did not receive, although it received
// a later one. Positions below from do not count. known and received are sorted.
func FirstSkipped[T int64 | uint64](known, received []T, from T) (position T, found bool) {
	if len(received) == 0 {
		return 0, false
	}
	start, _ := slices.BinarySearch(known, from)
	for _, position := range known[start:] {
		if position > received[len(received)-1] {
			break
		}
		if _, ok := slices.BinarySearch(received, position); !ok {
			return position, true
		}
	}
	return 0, false
}
