package check_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
)

func TestFewestMinimizesAFailingInput(t *testing.T) {
	var items []int
	for i := range 100 {
		items = append(items, i)
	}
	tries := 0
	got := check.Fewest(items, func(few []int) bool {
		tries++
		return slices.Contains(few, 13) && slices.Contains(few, 77)
	})
	if d := cmp.Diff(got, []int{13, 77}); d != "" {
		t.Errorf("(-got +want)\n%s", d)
	}
	if tries > 60 {
		t.Errorf("it took %d tries", tries)
	}
	if got := check.Fewest(items, func([]int) bool { return true }); len(got) != 0 {
		t.Errorf("a predicate that always fails: got %v", got)
	}
}

// backwards is a checker that rejects a read of a smaller number than an earlier read returned.
type backwards struct{}

func (backwards) Name() string { return "backwards" }

func (backwards) Check(_ context.Context, in *check.Input) check.Result {
	res := check.Result{Validity: check.Valid}
	most := ""
	for op := range in.History.Ops.All() {
		if op.Type != history.Ok || op.F != "read" {
			continue
		}
		if v := string(op.Value); v < most {
			res.Validity = check.Invalid
			res.Findings = append(res.Findings, check.Finding{Class: "back", Key: op.Key})
		} else {
			most = v
		}
	}
	return res
}

func TestCoreKeepsTheProofAndNearbyFaults(t *testing.T) {
	h := &history.History{Header: history.Header{Run: "r", Functions: []string{"read"}, MinOps: 9}}
	add := func(p history.Process, ty history.Type, f, value string) {
		op := history.Op{Index: int64(h.Ops.Len()), Process: p, Type: ty, F: f, Key: "k",
			Time: time.Duration(h.Ops.Len()) * time.Millisecond}
		if value != "" {
			op.Value = []byte(value)
		}
		if !p.IsClient() {
			op.Key = ""
		}
		h.Ops.Append(history.Upgrade(op))
	}
	add(history.Nemesis, history.Invoke, "pause", `{"step":1,"action":"inject"}`)
	add(history.Nemesis, history.Info, "pause", `{"step":1,"action":"inject","outcome":"installed"}`)
	for _, v := range []string{"1", "2", "3", "4", "2", "5", "6"} {
		add(0, history.Invoke, "read", "")
		add(0, history.Ok, "read", v)
	}
	got, err := check.Core(t.Context(), h, backwards{}, check.Finding{Class: "back", Key: "k"})
	if err != nil {
		t.Fatal(err)
	}
	var lines []string
	for op := range got.Ops.All() {
		lines = append(lines, op.F+" "+op.Type.String()+" "+string(op.Value))
	}
	if got.Ops.Len() != 6 || lines[5] != "read ok 2" || lines[0][:5] != "pause" {
		t.Errorf("got %q", lines)
	}
	if got.Header.MinOps != 0 || got.Header.Run != "r" {
		t.Errorf("the header: %+v", got.Header)
	}
	if _, err := check.Core(t.Context(), h, backwards{}, check.Finding{Key: "other"}); err == nil {
		t.Error("Core succeeded for a finding that is not in the history")
	}
}

// citesLastWrite is a checker that rejects every read, always in the same words.
type citesLastWrite struct{}

func (citesLastWrite) Name() string { return "last-write" }

func (citesLastWrite) Check(_ context.Context, in *check.Input) (res check.Result) {
	var last []int64
	for op := range in.History.Ops.All() {
		if op.F == "write" && op.Type == history.Invoke {
			last = []int64{op.Index}
		} else if op.F == "read" && op.Type == history.Ok {
			res.Validity = check.Invalid
			res.Findings = []check.Finding{{Class: "missed", Text: "A read missed a write.", Ops: last}}
		}
	}
	return res
}

func TestCoreDistinguishesFindingsWithTheSameText(t *testing.T) {
	h := &history.History{}
	for p, f := range []string{"write", "write", "read"} {
		for _, typ := range []history.Type{history.Invoke, history.Ok} {
			h.Ops.Append(history.Op{Process: history.Process(p), Type: typ, F: f,
				Time: time.Duration(h.Ops.Len())})
		}
	}
	got, err := check.Core(t.Context(), h, citesLastWrite{}, check.Finding{Class: "missed"})
	if err != nil {
		t.Fatal(err)
	}
	if got.Ops.Len() != 4 || got.Ops.At(0).Process != 1 {
		t.Errorf("got %v, want the second write and the read", slices.Collect(got.Ops.All()))
	}
}
