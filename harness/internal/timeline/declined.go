package timeline

import (
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/history"
)

// ManyDeclined is the number of declined operations in a row that rules out chance: if the store
// worked, some client would have got the lock or changed the value.
const ManyDeclined = 50

// Declined returns a function that reports whether the store may have executed a failed call and
// answered no, for example because a lock is held or a value has changed. A node that does not
// serve clients also fails their operations. The errors distinguish the two cases: reads and plain
// writes are unconditional, so an error that they also get is not such a response.
func Declined(h *history.History, calls []history.Call) func(*history.Call) bool {
	refusals := map[string]bool{}
	for i := range calls {
		if c := &calls[i]; c.Outcome != history.Ok && IsUnconditional(h.Invocation(c)) {
			refusals[cause(h.Completion(c))] = true
		}
	}
	delete(refusals, "") // histories of other tools may have no errors
	return func(c *history.Call) bool {
		return c.Outcome == history.Fail && !IsUnconditional(h.Invocation(c)) &&
			!refusals[cause(h.Completion(c))]
	}
}

// IsUnconditional reports whether an operation can always be carried out, whatever the store holds.
func IsUnconditional(op history.Op) bool {
	return op.OnlyReads() ||
		slices.Contains([]string{"write", "append", "add", "add-once", "enqueue"}, op.F)
}

// cause returns the innermost error of an operation, without numbers: "connection refused" of "dial
// tcp 10.0.0.1:7000: connect: connection refused".
func cause(op history.Op) string {
	last := op.Error[strings.LastIndex(op.Error, ": ")+1:]
	return strings.TrimSpace(strings.Map(func(r rune) rune {
		if '0' <= r && r <= '9' {
			return -1
		}
		return r
	}, last))
}
