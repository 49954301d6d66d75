package compare

import (
	"slices"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/observe/coverage"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/runtest"
)

// programOf returns one run of a program whose functions have one statement each.
func programOf(id string, functions []string, ran ...string) *coverage.Program {
	p := &coverage.Program{Runs: 1, Meta: &coverage.Meta{ID: id, Blocks: len(functions),
		Packages: []coverage.Package{{Path: "example.com/raft"}}}}
	pkg := &p.Meta.Packages[0]
	for i, name := range functions {
		pkg.Functions = append(pkg.Functions, coverage.Function{Name: name, File: "raft.go", Offset: i,
			Blocks: []coverage.Block{{StartLine: i + 1, Statements: 1}}})
		if p.FirstRun = append(p.FirstRun, 0); slices.Contains(ran, name) {
			p.FirstRun[i] = 1
		}
	}
	return p
}

func TestGateNamesNewFunctionsThatNeverRan(t *testing.T) {
	inOld, inNew := []string{"put", "restore"}, []string{"put", "restore", "migrate", "transfer"}
	for oldHasCoverage, want := range map[bool]string{
		true:  "added in NEW and never executed: 1 function\n  raft.transfer (raft.go:4), 1 statement",
		false: "OLD produced no coverage, so it is not known which functions are new",
	} {
		s := simulationOf(func(side int, q run.Request) runtest.Run {
			var set coverage.Set
			if q.Config.Image == "old" && oldHasCoverage {
				set.Programs = append(set.Programs, programOf("old", inOld, inOld...))
			}
			if q.Config.UpgradeTo != "" {
				set.Programs = append(set.Programs, programOf("new", inNew, "migrate"))
			} else if side == newSide {
				set.Programs = append(set.Programs, programOf("new", inNew, "put"))
			}
			q.Coverage(q.Config, &set)
			return runtest.Run{}
		})
		text := wrappedTextOf(s.gate(t))
		if strings.Contains(text, "Only one build counts code coverage") == oldHasCoverage {
			t.Errorf("OLD has coverage: %v; got\n%s", oldHasCoverage, text)
		}
		for _, want := range []string{"MAY SHIP", "coverage of NEW: 50.0 % of 4 statements ran", want} {
			if !strings.Contains(text, want) {
				t.Errorf("%q is missing in\n%s", want, text)
			}
		}
	}
}
