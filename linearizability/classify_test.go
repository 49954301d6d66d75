package linearizability

import (
	"slices"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/triage/former"
)

// TestStaleReadOrLostWrite checks the difference between a read that missed a write and a lost
// write. In each case the same three operations prove the violation, and only the others determine
// the class.
func TestStaleReadOrLostWrite(t *testing.T) {
	write, cas := `0 1-2 ok write x 5`, `1 5-6 ok cas x [5,6] {"swapped":true}`
	tests := []struct {
		name   string
		others []string
		want   string
	}{
		{
			name: "an even newer value is visible before and after the old one is read",
			others: []string{"2 3-4 ok read x 5", "0 7-8 ok write x 7", "3 21-22 ok read x 5",
				"1 23-24 ok read x 7"},
			want: "stale read",
		}, {
			name:   "the new value is seen later",
			others: []string{"3 21-22 ok read x 5", "1 23-24 ok read x 6"},
			want:   "stale read",
		}, {
			name:   "the new value was replaced before the next read",
			others: []string{"0 13-14 ok write x 7", "3 21-22 ok read x 7"},
			want:   "stale read",
		}, {
			name:   "the new value was seen, and no read follows",
			others: []string{"1 7-8 ok read x 6"},
			want:   "stale read",
		}, {
			name:   "the cluster has had no time to converge",
			others: []string{"3 21-22 ok read x 5", "1 23-24 ok read x 5"},
			want:   "stale read",
		}, {
			name:   "the new value shows up at last",
			others: []string{"3 2021-2022 ok read x 5", "1 9023-9024 ok read x 6"},
			want:   "stale read",
		}, {
			name:   "nobody ever sees the new value",
			others: []string{"3 21-22 ok read x 5", "1 2023-2024 ok read x 5"},
			want:   "lost write",
		}, {
			name: "the new value was seen, and then everybody finds the old one",
			others: []string{"2 3-4 ok read x 5", "1 7-8 ok read x 6", "3 21-22 ok read x 5",
				"1 2023-2024 ok read x 5"},
			want: "lost write",
		}, {
			name: "what is written later does not bring the new value back",
			others: []string{"3 2021-2022 ok read x 5", "0 2023-2024 ok write x 7",
				"1 2025-2026 ok read x 7"},
			want: "lost write",
		},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			core := []string{write, cas, "2 11-12 ok read x 5"}
			if got := classOf(t, append(core, tc.others...)...); got != tc.want {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
}

func TestAFailedCASIsBlamedOnlyIfItCouldHaveSwapped(t *testing.T) {
	for expected, want := range map[string]string{"5": "stale read", "6": "aborted read"} {
		got := classOf(t, "0 1-2 ok write x 4", "0 3-4 ok write x 5", "0 5-6 ok write x 6",
			"1 7-10 fail cas x ["+expected+",4]", "2 8-11 ok read x 4")
		if got != want {
			t.Errorf("a cas from %s: got %q, want %q", expected, got, want)
		}
	}
}

// TestLostStore checks a store that loses all its data.
func TestLostStore(t *testing.T) {
	core := []string{"0 1-2 ok write x 5", "2 11-12 ok read x null"}
	core = append(core, "1 3-4 ok read x 5", "1 2021-2022 ok read x null")
	if got := classOf(t, core...); got != "lost write" {
		t.Errorf("got %q, want a lost write", got)
	}
}

// TestRefusedCASIsBlamedOnlyIfItExplainsTheRead refuses a cas that would have written 7, and later
// reads 7, which an acknowledged write had written too.
func TestRefusedCASIsBlamedOnlyIfItExplainsTheRead(t *testing.T) {
	for want, ops := range map[string][]string{
		"stale read":   {`0 3-4 fail cas x [5,7] null`, "0 5-6 ok write x 5"},
		"aborted read": {"0 3-4 ok write x 5", `0 5-6 fail cas x [5,7] null`},
	} {
		if got := classOf(t, append(ops, "0 1-2 ok write x 7", "1 7-8 ok read x 7")...); got != want {
			t.Errorf("%q: got %q, want %q", ops, got, want)
		}
	}
}

// TestOverlappingReadsThatDisagree has two concurrent writes, and two concurrent reads.
func TestOverlappingReadsThatDisagree(t *testing.T) {
	for _, ops := range [][]string{
		{"0 1-4 ok write x 1", "1 2-3 ok write x 3", "0 5-8 ok read x 1", "1 6-7 ok read x 3"},
		{"0 1-3 ok write x 1", "1 2-5 ok write x 3", "2 4-7 ok read x 3", "0 6-8 ok read x 1"},
	} {
		f := withFormerClasses(checkHistory(t, script(t, ops...)))
		if f.Class != "stale read" || !slices.Contains(f.Formerly, "not linearizable") ||
			!strings.Contains(f.Text, "returned 3. No concurrent write") {
			t.Errorf("%q: got %+v", ops, f)
		}
	}
}

// classOf returns the class of the violation in a script.
func classOf(t *testing.T, lines ...string) string {
	t.Helper()
	found := checkHistory(t, script(t, lines...)).Findings
	if len(found) != 1 {
		t.Fatalf("got %d findings, want one", len(found))
	}
	return found[0].Class
}

// decodeOnly decodes the only key of h.
func decodeOnly(t *testing.T, h *history.History, calls []history.Call) *keyOps {
	t.Helper()
	keys, err := h.ByKey()
	if err != nil || len(keys) != 1 {
		t.Fatalf("got %d keys, %v; want one", len(keys), err)
	}
	k, err := decode(h, calls, keys[0])
	if err != nil {
		t.Fatal(err)
	}
	return k
}

// withFormerClasses returns the first finding of a result, as a verdict has it.
func withFormerClasses(res check.Result) check.Finding {
	former.AddClasses([]check.Result{res})
	return res.Findings[0]
}

// TestFormerClassNamesMatch checks that a list of known issues with the class names of earlier
// versions still matches.
func TestFormerClassNamesMatch(t *testing.T) {
	for was, lines := range map[string][]string{
		"time travel of x on n2": {"0 1-2 ok write x 5", "3 3-90 ok write x 6", "1 5-6 ok read x 6",
			"2 7-8 ok read x 5", "1 9-10 ok read x 6"},
		"two lineages of x on n2": {"0 1-2 ok write x 1", `1 3-4 ok cas x [1,2] {"swapped":true}`,
			`2 5-6 ok cas x [1,3] {"swapped":true}`},
		"refused cas of x on n1":   {"0 1-2 ok write x 1", `1 3-4 ok cas x [1,2] {"swapped":false}`},
		"phantom value of x on n1": {"0 1-2 fail write x 1", "1 3-4 ok read x 1"},
		"no order explains x on n2": {"0 1-2 ok write x 1", "0 3-4 ok write x 2",
			`2 5-6 ok cas x [1,3] {"swapped":true}`, "1 7-8 ok read x 3"},
		"lost write of x on n2": {"0 1-2 ok write x 1", "0 3-4 ok write x 2", "2 5-6 ok read x 1",
			"0 7-8 ok write x 3", "1 9-10 ok read x 3"},
	} {
		got := former.Headlines(withFormerClasses(checkHistory(t, script(t, lines...))))
		if !slices.Contains(got, was) {
			t.Errorf("got %q, want %q among them", got, was)
		}
	}
}
