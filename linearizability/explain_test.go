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
	text := judge(t, h).Findings[0].Text
	if want := " Earlier faults since the last change: disk-power on n2. "; !strings.Contains(text,
		want) {
		t.Errorf("got %q, want it to say %q", text, want)
	}
}

// TestExplanation checks that a finding says what happened and when, why it is impossible, and
// which faults were in force.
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
	f := judge(t, h).Findings[0]
	if f.Class != "stale read" || f.Key != "x" || f.Node != "n2" || f.Time != 7*time.Millisecond {
		t.Errorf("got %s of %s at %s, %v", f.Class, f.Key, f.Node, f.Time)
	}
	for _, want := range []string{
		"The write of 6 by process 0 at n0 was acknowledged (from 0.003000 to 0.004000 s).",
		"Process 2 at n2 read 5 from 0.007000 to 0.008000 s.",
		"A pause on n2 was in force from 0.001000 s and was healed at 0.009000 s.",
	} {
		if !strings.Contains(f.Text, want) {
			t.Errorf("got %q, want it to say %q", f.Text, want)
		}
	}
	if end := "6 had replaced 5 at 0.004 s, yet process 2 read 5 at 0.008 s."; !strings.
		HasSuffix(f.Text, end) {
		t.Errorf("got %q, want it to end with %q", f.Text, end)
	}
	for _, index := range f.Ops {
		if op := h.Ops.At(int(index)); op.Type != history.Invoke || op.Key != "x" {
			t.Errorf("operation %d is not an invocation on x: %v", index, op)
		}
	}
}
