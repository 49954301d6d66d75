package explore

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/report"
)

// crashedRun returns the result of a run in which nodes died with these panics.
func crashedRun(panics ...string) run.Result {
	res := invalidRun("node-health", "node died")
	row := &res.Report.Properties[0]
	for _, message := range panics {
		row.Findings = append(row.Findings, check.Finding{Class: "node panicked", Panic: message})
	}
	return res
}

func TestAFrequentCrashDoesNotHideARareOne(t *testing.T) {
	s := Search{Outcomes: map[report.Outcome]int{}, Situations: map[string]int{}, Ended: func(Run) {}}
	for _, res := range []run.Result{crashedRun("no member 8ca9e7"), crashedRun("no member 6f44fb"),
		crashedRun("no member 12", "\x1b[2Jtorn log"), crashedRun()} {
		s.ended(Find{}, res)
	}
	seen := map[string]int{}
	for _, f := range s.Failures {
		seen[f.Name()] = f.Seen
	}
	want := map[string]int{"node crashed: no member 8ca9e7": 2, "node crashed": 1,
		"node crashed: " + report.Printable("\x1b[2Jtorn log"): 1}
	if diff := cmp.Diff(want, seen); diff != "" {
		t.Fatal(diff)
	}
	f := s.Failures[0]
	s.replayed(f, crashedRun("torn log"))
	s.replayed(f, crashedRun("torn log", "no member 3"))
	if f.Reproduced != 1 {
		t.Errorf("failed again in %d of %d runs, want 1", f.Reproduced, f.Tried)
	}
}
