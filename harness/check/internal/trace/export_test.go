package trace

import (
	"encoding/json"
	"testing"
)

// The tests are in package trace_test, so that they can use the checkers of package check. This
// file shows them what they need of the insides.

// Needed returns the events without which the rule cannot be judged.
func (r Rule) Needed() []string { return r.needed }

// Judge returns the violations of the rule, even if needed events are missing.
func (r Rule) Judge(all *Set) []Finding {
	_, found := r.judge(all)
	return found
}

// Has reports whether some node printed an event of a kind.
func (all *Set) Has(kind string) bool { return all.kinds[kind] }

// LastEvent returns the name of the last event of a node, or "" if the node has no trace.
func (all *Set) LastEvent(node string) string {
	for _, t := range all.traces {
		if t.node == node {
			return t.events[len(t.events)-1].Ev
		}
	}
	return ""
}

// AppliedOp returns the command of the entry that was applied at index.
func (all *Set) AppliedOp(index uint64) string { return all.applied.entries[index].Op }

// TextAfterReplay executes the applied log and returns the text of a key.
func (all *Set) TextAfterReplay(key string) (string, error) {
	r, err := execute(&all.applied)
	if err != nil {
		return "", err
	}
	return r.item(key).text, nil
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

// JudgeKeptMembers is one part of the rule for memberships.
func JudgeKeptMembers(all *Set) []Finding { return judgeRestoredMembers(all) }

// The thresholds of rules.
const (
	MaxOverdue   = maxOverdue
	MaxRefusals  = maxRefusals
	LastWrites   = lastWrites
	JointCommits = jointCommits
)
