package opcheck

import (
	"iter"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/finding/class"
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

// AgainstRealTime checks writes that are in the order which the store gave them. It yields a pair
// for each write, second, that had ended before an earlier write, first, began.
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

// FirstSkipped returns the first of the known positions that a reader has skipped. The reader
// asked for the positions that are at least from. known and received are sorted.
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
