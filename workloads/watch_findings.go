package workloads

import (
	"encoding/json"

	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
)

// found reports that the result of s is wrong about a key.
func (j *watchJudge) found(
	kind class.Class, s *watchResult, key, expected, format string, args ...any,
) {
	f := opcheck.FindingOf(kind, s.Operation, nil, format, args...)
	f.Key = key
	j.Add(s.Marked(f, expected))
}

// subject names the operation at the beginning of a sentence.
func (s *watchResult) subject() string {
	if s.Begin.F == "read" {
		return "A read"
	}
	return "A watcher"
}

// event returns the event that watchers must receive for w.
func (w *keyWrite) event() event {
	if w.deletes() {
		return event{w.Begin.Key, json.RawMessage("null"), w.version}
	}
	return event{w.Begin.Key, w.Begin.Value, w.version}
}

// change returns words such as "write of 5 to w1" or "delete of w1".
func (e event) change() string {
	if string(e.value) == "null" {
		return "delete of " + opcheck.Short(e.key)
	}
	return "write of " + opcheck.Short(e.value) + " to " + opcheck.Short(e.key)
}

// content returns the value for use in a sentence.
func (e event) content() string {
	if string(e.value) == "null" {
		return "no value"
	}
	return opcheck.Short(e.value)
}
