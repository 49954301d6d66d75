package history

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// TestOpsRoundTrip checks that packing loses nothing, across block boundaries and with more strings
// than are cached.
func TestOpsRoundTrip(t *testing.T) {
	_, want := sample()
	want = append(want,
		Op{Process: math.MaxInt64, Type: Ok, Time: math.MaxInt64, Start: 1, Version: math.MaxUint64},
		Op{Type: Info, Start: math.MaxInt64, Value: json.RawMessage{}},
		Op{Type: Fail, Error: strings.Repeat("long ", 100), Value: json.RawMessage(`"\u0000"`)})
	for i := range 3*blockOps + 1 {
		want = append(want, Op{Process: Process(i % 7), Type: Invoke, F: "add", Time: time.Duration(i),
			Key: fmt.Sprintf("k%d", i), Value: fmt.Append(nil, i), Node: fmt.Sprintf("n%d", i%5)})
	}
	for i := range want {
		want[i].Index = int64(i)
	}
	list := List(want...)
	got := slices.Collect(list.All())
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	clients := slices.DeleteFunc(want, func(op Op) bool { return op.Process.IsClient() })
	if diff := cmp.Diff(clients, slices.Collect(list.Others())); diff != "" {
		t.Errorf("non-client operations (-want +got):\n%s", diff)
	}
	if list.Len() != len(got) || list.End() != math.MaxInt64 {
		t.Errorf("%d operations until %d, want %d", list.Len(), list.End(), len(got))
	}
}

// TestOpsAreSmall checks that a typical operation takes less than 40 bytes.
func TestOpsAreSmall(t *testing.T) {
	list := List(benchOps(100_000)...)
	size := 0
	for _, b := range list.blocks {
		size += cap(b.data) + 4*cap(b.offsets)
	}
	if per := size / list.Len(); per > 40 {
		t.Errorf("an operation takes %d bytes", per)
	}
}
