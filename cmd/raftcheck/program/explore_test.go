package program

import (
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/catalog"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/explore"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/harness/sut/etcd"
)

// All valid runs share one row, and only a few examples of the others have one.
func TestExploreSummaryCountsRuns(t *testing.T) {
	t.Setenv("GITHUB_ACTIONS", "")
	var out strings.Builder
	cmd := &cobra.Command{}
	cmd.SetOut(&out)
	x := newExplorer(cmd, exploreFlags{}, explore.Space{}, &suiteFiles{out: t.TempDir()})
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

func TestSearchesPreferWorkloadsThatTheDefaultLacks(t *testing.T) {
	system, err := etcd.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	times := map[string]int{}
	for _, name := range workloadsOf(catalog.Catalog{}, system) {
		times[name]++
	}
	if times["bank"] != 1 || times["watch"] < 2 || times["lease"] < 2 || times["register-stale"] > 0 {
		t.Errorf("got %v", times)
	}
}

// Of five nodes of dqlite only three vote, so the loss of two may stop it.
func TestNoClusterIsLargerThanTheSystemAllows(t *testing.T) {
	cfg := config.Default()
	cfg.System = "../../../examples/dqlite.yaml"
	if _, err := run.Resolve(catalog.Catalog{}, cfg, nil); err == nil || !strings.Contains(err.Error(), "at most 3") {
		t.Errorf("five nodes: got %v", err)
	}
	space, err := spaceOf(catalog.Catalog{}, cfg, exploreCmd().Flags())
	if err != nil || space.Base.Nodes != 3 {
		t.Errorf("a search has %d nodes, and the error %v", space.Base.Nodes, err)
	}
}
