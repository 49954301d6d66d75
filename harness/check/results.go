package check

import (
	"encoding/json"
	"fmt"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/timeline"
)

// unknown returns an Unknown result with a formatted reason.
func unknown(property, format string, args ...any) Result {
	return Result{Property: property, Reason: fmt.Sprintf(format, args...)}
}

// SkipReason says why a checker gives no verdict. A result may add details after it.
type SkipReason string

// sharded is the reason of the checkers that assume a single Raft group.
const sharded SkipReason = "the store has several Raft groups, which this check cannot tell apart"

// notObservable returns a NotObservable result.
func notObservable(property string, why SkipReason) Result {
	res := Result{Property: property}
	res.Skip(why, "")
	return res
}

// Skip makes r NotObservable. Its reason is why, followed by details.
func (r *Result) Skip(why SkipReason, details string) {
	r.Validity, r.Reason = NotObservable, string(why)+details
}

// resultOf returns the result for a property that was tested: Invalid if there are findings, and
// Valid otherwise.
func resultOf(property, summary string, found []Finding) Result {
	r := Result{Property: property, Validity: Valid, Summary: summary, Findings: found}
	if len(found) > 0 {
		r.Validity, r.Reason = Invalid, found[0].Summary()
	}
	return r
}

// encodeDetails encodes a checker's metrics for [Result.Details].
func encodeDetails(v any) json.RawMessage {
	raw, err := json.Marshal(v)
	if err != nil {
		panic("check: encode details as JSON: " + err.Error())
	}
	return raw
}

// findings collects findings about nodes.
type findings []Finding

// add appends a finding and returns a pointer to it, which is valid until the next call.
func (f *findings) add(node string, kind class.Class, format string, args ...any) *Finding {
	*f = append(*f, Finding{Class: string(kind), Node: node, Text: fmt.Sprintf(format, args...)})
	return &(*f)[len(*f)-1]
}

// addPair adds a finding about two observations. The finding has the node and the time of the
// second observation.
func (f *findings) addPair(
	a, b observation, kind class.Class, format string, args ...any,
) *Finding {
	pair := f.add(b.Op.Node, kind, format, args...)
	pair.Time, pair.Ops = b.Op.Time, []int64{a.Op.Index, b.Op.Index}
	return pair
}

// observation is something that raftcheck observed itself, not through a client.
type observation = timeline.Observation
