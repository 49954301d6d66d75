package stale

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/linearizability"
)

// A client of n1 writes 1, and then its cas finds another value.
func TestAResponseIsCheckedByItsOrigin(t *testing.T) {
	for _, c := range []struct {
		name             string
		reads            sut.Reads
		writtenOn, found string
		fromRead         bool
		want             check.Validity
	}{
		{"a cas itself is never stale", sut.Eventual, "", "null", false, check.Invalid},
		{"its read may be stale", sut.Eventual, "", "null", true, check.Valid},
		{"its read must not invent a value", sut.Eventual, "", "9", true, check.Invalid},
		{"its read is a part of the session", sut.Sequential, "", "null", true, check.Invalid},
		{"a redirect ends the session", sut.Sequential, "n2", "null", true, check.Valid},
	} {
		in := historyOf([]call{{0, "write", "a", 1, 1, 2, history.Ok},
			{0, "cas", "a", 0, 3, 4, history.Ok},
			{1, "read", "a", 1, finalAt + 1, finalAt + 2, history.Ok}}, c.reads)
		ops := slices.Collect(in.History.Ops.All())
		ops[1].ServedBy, ops[2].Value = c.writtenOn, json.RawMessage("[1,2]")
		ops[3].FromRead = c.fromRead
		ops[3].Value = json.RawMessage(`{"swapped":false,"found":` + c.found + "}")
		in.History.Ops = history.List(ops...)
		v := check.Judge(t.Context(), in, []check.Checker{
			HideStaleReads(linearizability.NewChecker(linearizability.Options{})),
			Checker(func(string) Kind { return Register }),
		})
		if v.Validity != c.want {
			t.Errorf("%s: got %v, want %v", c.name, v.Validity, c.want)
		}
	}
}
