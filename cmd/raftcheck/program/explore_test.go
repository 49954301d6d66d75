package program

import (
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/explore"
	"github.com/raftcheck/raftcheck/harness/report"
)

// All valid runs share one row, and only a few examples of the others have one.
func TestExploreSummaryCountsRuns(t *testing.T) {
	t.Setenv("GITHUB_ACTIONS", "")
	var out strings.Builder
	cmd := &cobra.Command{}
	cmd.SetOut(&out)
	x := newExplorer(cmd, exploreFlags{out: t.TempDir()}, explore.Space{})
	x.search.Outcomes = map[report.Outcome]int{
		report.RunValid: 120, report.RunInvalid: 7, report.RunUnknown: 2,
	}
	x.sum.Runs = []report.SuiteRun{{Name: "example", Outcome: report.RunInvalid}}
	if code, err := exit.CodeOf(x.finish(false)); code != exit.Invalid || err != nil {
		t.Errorf("got exit code %d, %v; want %d", code, err, exit.Invalid)
	}
	if want := "\n120 valid, 7 invalid, 2 unknown\n"; !strings.Contains(out.String(), want) {
		t.Errorf("got:\n%s\nwant the line %q", &out, want)
	}
}

// Only the monotonic clock of a Go program can be skewed.
func TestExploreLeavesOutFaultsThatCannotWork(t *testing.T) {
	if runtime.GOOS != "linux" || os.Geteuid() != 0 {
		t.Skip("needs Linux and root for the local runtime")
	}
	t.Parallel()
	leftOut := regexp.MustCompile("(?m)^left out.*clock-leap")
	for faults, want := range map[string]bool{"clock": true, "clock-leap": false} {
		out, _ := exec.CommandContext(t.Context(), testProgram(t, "raftcheck"), "explore", "--runtime",
			"local", "--binary", "/bin/false", "--faults", faults, "--budget", "1s", "--store",
			t.TempDir()).CombinedOutput() // it fails, since no node starts
		if got := leftOut.Match(out); got != want {
			t.Errorf("--faults %s: left out clock-leap: %v, want %v:\n%s", faults, got, want, out)
		}
	}
}
