package workloads

import (
	"encoding/json"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
)

// report adds a finding that the result res is wrong for key. expected says what a correct store
// would have returned.
func (ev *watchEvaluation) report(
	kind class.Class, res *watchResult, key, expected, format string, args ...any,
) {
	f := opcheck.FindingOf(kind, res.Operation, nil, format, args...)
	f.Key = key
	ev.Add(res.MarkWrong(f, expected))
}

// subject names the operation at the beginning of a sentence.
func (res *watchResult) subject() string {
	if res.Begin.F == "read" {
		return "A read"
	}
	return "A watcher"
}

// event returns the event that watchers must receive for w.
func (w *keyWrite) event() event {
	if w.isDelete() {
		return event{w.Begin.Key, json.RawMessage("null"), w.version}
	}
	return event{w.Begin.Key, w.Begin.Value, w.version}
}

// isAbsent reports whether e is a delete, or the result of a read that found no key.
func (e event) isAbsent() bool { return string(e.value) == "null" }

// describe returns words such as "write of 5 to w1" or "delete of w1".
func (e event) describe() string {
	if e.isAbsent() {
		return "delete of " + opcheck.Short(e.key)
	}
	return "write of " + opcheck.Short(e.value) + " to " + opcheck.Short(e.key)
}

// valueText returns the value for use in a sentence.
func (e event) valueText() string {
	if e.isAbsent() {
		return "no value"
	}
	return opcheck.Short(e.value)
}
