package models

import (
	"slices"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/findingtest"
)

func TestFindingExamplesOfImportedHistories(t *testing.T) {
	var examples []findingtest.Example
	for _, tc := range []struct{ model, ops string }{
		{"bank", "read nil -> {0 50, 1 50}; read nil -> {0 50, 1 60}"},
		{"eventual-set", "add 41; add 57; read nil -> [57]"},
		{"eventual-counter", "add 2; add 3; read nil -> 9"},
		{"unique-ids", "generate nil -> 4107; generate nil -> 4107"},
		{"long-fork", "read [[:r 1 nil] [:r 2 nil]] -> [[:r 1 7] [:r 2 nil]]; " +
			"read [[:r 1 nil] [:r 2 nil]] -> [[:r 1 nil] [:r 2 8]]"},
		{"counter/sequential", "add 2; add 3; read nil -> 2"},
		{"register/sequential", "write 50; write 65; read nil -> 50"},
		{"register/eventual", "write 50; read nil -> 65"},
		{"register/eventual", "write 65 !; read nil -> 65"},
		{"set/eventual", "add 41; read nil -> [41 41]"},
		{"set/eventual", "add 41; read nil -> 41"},

		{"register", "write 50 ?"},
		{"register/eventual", "write 50"},
		{"eventual-set", "add 41"},
		{"long-fork", "write [[:w 1 7]]"},
	} {
		m, err := ModelNamed(tc.model)
		if err != nil {
			t.Fatal(err)
		}
		checkers, h := m.Checkers(), sequential(t, strings.Split(tc.ops, "; ")...)
		res := checkers[len(checkers)-1].Check(t.Context(), &check.Input{History: h})
		x := findingtest.Example{Text: res.Reason}
		if len(res.Findings) > 0 {
			f := res.Findings[0]
			x = findingtest.Example{Class: f.Class, Node: f.Node, Text: f.Text}
			if f.Wrong != nil {
				x.Expected = f.Wrong.Expected
				if last := int64(h.Ops.Len() - 2); f.Wrong.Op != last || !slices.Contains(f.Ops, last) {
					t.Errorf("%s: operation %d of %v is marked, want %d", tc.model, f.Wrong.Op, f.Ops, last)
				}
			}
		}
		examples = append(examples, x)
	}
	findingtest.Check(t, "Models of imported histories", examples)
}
