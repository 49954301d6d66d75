package linearizability

import (
	"bytes"
	"context"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
)

func TestVisualize(t *testing.T) {
	h := script(t, "0 1-2 ok write x 5", "1 3-4 info cas x [5,6]", "2 5-6 ok read x null")
	h.Ops.Append(history.Op{
		Process: history.Nemesis, Type: history.Info, F: "partition", Time: 1,
		Value: json.RawMessage(`{"step":1,"action":"inject","outcome":"installed","nodes":["n4"]}`),
	})
	var page bytes.Buffer
	if err := Visualize(t.Context(), h, "x", &page); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"write 5", "cas 5 to 6 ?", "read = absent", "partition n4"} {
		if !strings.Contains(page.String(), want) {
			t.Errorf("the page does not show %q", want)
		}
	}
	if err := Visualize(t.Context(), h, "y", &page); err == nil {
		t.Error("an unknown key was shown")
	}
	var lines []string
	for i := range maxVisualized + 1 {
		lines = append(lines, fmt.Sprintf("0 %d-%d ok write x %d", 2*i+1, 2*i+2, i))
	}
	if err := Visualize(t.Context(), script(t, lines...), "x", &page); err == nil {
		t.Error("too many operations were shown")
	}
}

// TestVisualizeWithoutEnoughTime draws what a search found before its time ran out.
func TestVisualizeWithoutEnoughTime(t *testing.T) {
	var lines []string
	for i := range maxVisualized {
		lines = append(lines, fmt.Sprintf("0 %d-%d ok write x %d", 2*i+1, 2*i+2, i))
	}
	ctx := &expiringContext{Context: t.Context()}
	if err := Visualize(ctx, script(t, lines...), "x", io.Discard); err != nil || ctx.asked < 2 {
		t.Errorf("got %v after %d calls of Err", err, ctx.asked)
	}
}

// expiringContext is a context that is done from the second call of Err on.
type expiringContext struct {
	context.Context
	asked int
}

func (e *expiringContext) Err() error {
	if e.asked++; e.asked > 1 {
		return context.DeadlineExceeded
	}
	return nil
}

func TestPictureShowsProofAndFaults(t *testing.T) {
	h := script(t, "0 1-2 ok write x 5", "1 3-9 info write x 6", "2 5-6 ok read x null",
		"3 7-8 ok read y \"<b>\"")
	h.Ops.Append(history.Op{
		Process: history.Nemesis, Type: history.Info, F: "partition", Time: 1,
		Value: json.RawMessage(`{"step":1,"action":"inject","outcome":"installed","nodes":["n4"]}`),
	})
	f := check.Finding{Class: "stale read", Key: "x"}
	if err := Picture(h, &f, io.Discard); err == nil {
		t.Error("a finding without operations was drawn")
	}
	for op := range h.Ops.All() {
		if op.Process.IsClient() {
			f.Ops = append(f.Ops, op.Index)
		}
	}
	var svg bytes.Buffer
	if err := Picture(h, &f, &svg); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"write 5", "write 6 – outcome unknown", "read → null",
		"partition n4",
		"&lt;b&gt;", "<title>Stale read</title>"} {
		if !strings.Contains(svg.String(), want) {
			t.Errorf("the picture does not show %q:\n%s", want, svg.String())
		}
	}
	if err := xml.Unmarshal(svg.Bytes(), new(struct{})); err != nil {
		t.Errorf("invalid XML: %v", err)
	}
}
