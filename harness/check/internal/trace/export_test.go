package trace

import (
	"encoding/json"
	"testing"
)

// The tests are in package trace_test, so that they can use the checkers of package check. This
// file shows them what they need of the insides.

// Needed returns the events without which the rule cannot be checked.
func (r Rule) Needed() []string { return r.requiredEvents }

// Violations returns the violations of the rule, even if needed events are missing.
func (r Rule) Violations(set *Set) []Finding {
	_, found := r.check(set)
	return found
}

// Has reports whether some node printed an event of a kind.
func (set *Set) Has(kind string) bool { return set.hasEvent[kind] }

// LastEvent returns the name of the last event of a node, or "" if the node has no trace.
func (set *Set) LastEvent(node string) string {
	for _, t := range set.traces {
		if t.node == node {
			return t.events[len(t.events)-1].Ev
		}
	}
	return ""
}

// AppliedOp returns the command of the entry that was applied at index.
func (set *Set) AppliedOp(index uint64) string { return set.applied.entries[index].Op }

// TextAfterReplay executes the applied log and returns the text of a key.
func (set *Set) TextAfterReplay(key string) (string, error) {
	r, err := execute(&set.applied)
	if err != nil {
		return "", err
	}
	return r.stage(key).text, nil
}

// CompareScanWithJSON fails if the fast scanner reads a line in another way than encoding/json.
func CompareScanWithJSON(t *testing.T, text string) {
	var quick, slow eventLine
	if !quick.scan([]byte(text)) || !quick.compactTxn() {
		return
	}
	if err := json.Unmarshal([]byte(text), &slow); err != nil || !slow.compactTxn() {
		t.Fatalf("%q: %v", text, err)
	}
	if quick.describe() != slow.describe() || quick.Seq != slow.Seq || quick.Ev != slow.Ev ||
		quick.Node != slow.Node || quick.Ack != slow.Ack ||
		quick.Detail != slow.Detail || quick.Index != slow.Index {
		t.Errorf("%q: %+v, want %+v", text, quick, slow)
	}
}

// CheckRestoredMembers is one part of the rule for memberships.
func CheckRestoredMembers(set *Set) []Finding { return checkRestoredMembers(set) }

// The thresholds of rules.
const (
	MaxOverdue   = maxOverdueSteps
	MaxRefusals  = maxRefusals
	LastWrites   = maxLostWrites
	JointCommits = jointCommits
)
