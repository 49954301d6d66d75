package run

import (
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/workloads"
)

type discardingRecorder struct{ harness.Recorder }

func (discardingRecorder) Append(history.Op) error { return nil }

func TestLiveCheckAllowsStaleReadsButNoLostUpdate(t *testing.T) {
	w := newCheckingRecorder(discardingRecorder{}, workloads.Register{}, nil)
	w.staleReads = true
	for i, c := range []struct {
		f, argument, response string
		fromRead              bool
	}{
		{"write", "1", "1", false},
		{"write", "2", "2", false},
		{"read", "null", "1", false},
		{"cas", "[2,3]", `{"swapped":false,"found":1}`, true},
		{"cas", "[1,4]", `{"swapped":true}`, false},
	} {
		if w.violation != nil {
			t.Fatalf("before operation %d: got %+v, want no finding", i, w.violation)
		}
		op := history.Op{Type: history.Invoke, F: c.f, Key: "k", Value: []byte(c.argument),
			Time: time.Duration(i) * time.Second}
		_ = w.Append(op)
		op.Type, op.Value, op.FromRead, op.Time = history.Ok, []byte(c.response), c.fromRead, op.Time+1
		_ = w.Append(op)
	}
	if w.violation == nil || w.violation.Class != "lost update" {
		t.Errorf("got %+v, want a lost update", w.violation)
	}
}
