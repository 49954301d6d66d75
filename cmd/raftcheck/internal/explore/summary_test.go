package explore

import (
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/report"
)

// All valid runs share one row, and only a few examples of the others have one.
func TestExploreSummaryCountsRuns(t *testing.T) {
	t.Setenv("GITHUB_ACTIONS", "")
	var out strings.Builder
	x := newExplorer(run.Env{Stdout: &out}, Space{}, Options{Out: t.TempDir()})
	x.search.Outcomes = map[report.Outcome]int{
		report.RunValid: 120, report.RunInvalid: 7, report.RunUnknown: 2,
	}
	x.summary.Runs = []report.SuiteRun{{Name: "example", Outcome: report.RunInvalid}}
	if code, err := exit.CodeOf(x.finish(t.Context())); code != exit.Invalid || err != nil {
		t.Errorf("got exit code %d, %v; want %d", code, err, exit.Invalid)
	}
	if want := "\n120 valid, 7 invalid, 2 unknown\n"; !strings.Contains(out.String(), want) {
		t.Errorf("got:\n%s\nwant the line %q", &out, want)
	}
}
