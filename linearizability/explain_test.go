package linearizability

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

// TestExplanationNamesEarlierFaults checks that a finding names a fault that ended long before the
// read, if the fault came after the change that the read missed.
func TestExplanationNamesEarlierFaults(t *testing.T) {
	h := script(t, "0 1000-1001 ok write x 5", "0 3000-3001 ok write x 6", "2 9000-9001 ok read x 5")
	clients := slices.Collect(h.Ops.All())
	h.Ops = history.List()
	fault := func(step int, name, action string, at time.Duration) {
		outcome := map[string]string{"inject": "installed", "heal": "healed"}[action]
		value := fmt.Sprintf(`{"step":%d,"action":%q,"outcome":%q,"nodes":["n2"]}`, step, action, outcome)
		h.Ops.Append(history.Op{Process: history.Nemesis, Type: history.Info, F: name,
			Time: at * time.Millisecond, Value: json.RawMessage(value)})
	}
	fault(1, "pause", "inject", 1500)
	fault(1, "pause", "heal", 1600)
	h.Ops.Append(clients[:4]...)
	fault(2, "disk-power", "inject", 4000)
	fault(2, "disk-power", "heal", 5000)
	h.Ops.Append(clients[4:]...)
	text := checkHistory(t, h).Findings[0].Text
	if want := "\nEarlier faults since the last write: disk-power on n2."; !strings.Contains(text,
		want) {
		t.Errorf("got %q, want it to say %q", text, want)
	}
}

// TestExplanation checks that a finding says what happened and when, why it is impossible, and
// which faults were active.
func TestExplanation(t *testing.T) {
	h := script(t, "0 1-2 ok write x 5", "0 3-4 ok write x 6", "1 5-6 ok read x 6",
		"2 7-8 ok read x 5")
	fault := func(at time.Duration, value string) history.Op {
		return history.Op{Process: history.Nemesis, Type: history.Info, F: "pause",
			Time: at * time.Millisecond, Value: json.RawMessage(value)}
	}
	clients := slices.Collect(h.Ops.All())
	h.Ops = history.List(
		fault(1, `{"step":1,"action":"inject","outcome":"installed","nodes":["n2"]}`))
	h.Ops.Append(clients...)
	h.Ops.Append(fault(9, `{"step":1,"action":"heal","outcome":"healed"}`))
	f := checkHistory(t, h).Findings[0]
	if f.Class != "stale read" || f.Key != "x" || f.Node != "n2" || f.Time != 7*time.Millisecond {
		t.Errorf("got %s of %s at %s, %v", f.Class, f.Key, f.Node, f.Time)
	}
	want := "A read of x returned 5, although n0 had acknowledged the newer value 6 before the " +
		"read began.\nThe write of 6 ended at 0.004 s, and the read that missed it began at " +
		"0.007 s.\nThe pause fault on n2 was active from 0.001 s to 0.009 s."
	if f.Text != want {
		t.Errorf("got %q, want %q", f.Text, want)
	}
	for _, index := range f.Ops {
		if op := h.Ops.At(int(index)); op.Type != history.Invoke || op.Key != "x" {
			t.Errorf("operation %d is not an invocation on x: %v", index, op)
		}
	}
}
