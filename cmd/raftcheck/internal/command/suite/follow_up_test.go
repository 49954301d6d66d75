package suite

import (
	"io"
	"os"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
)

// redNight runs a night of night.yaml on a store with two bugs, and returns its saved plans.
func redNight(t *testing.T) []report.SavedPlan {
	t.Helper()
	err := Run(t.Context(), run.Env{Stdout: io.Discard, Stderr: io.Discard}, "night.yaml",
		Options{Store: "store", Out: "out", Seed: 1, Jobs: 1, SearchJobs: 2, Fake: "local-reads,crash",
			BudgetExhausted: "unknown", Overrides: pflag.NewFlagSet("", 0)})
	if code, _ := exit.CodeOf(err); code != exit.Invalid {
		t.Fatalf("got exit code %d: %v", code, err)
	}
	list, err := readOpenFailures(failuresFileOf("out", "night.yaml").path())
	if err != nil {
		t.Fatal(err)
	}
	return list.Open
}

// The time for shrinking suffices for one failure, but half of it does not.
func TestEachNightShrinksAnotherFailure(t *testing.T) {
	testenv.SkipUnlessLong(t)
	t.Chdir(t.TempDir())
	const file = "budget: 3m\nruntime: fake\n" +
		"search: {faults: [partition-leader], workload: register, rate: 100, time_limit: 6s}\n"
	if err := os.WriteFile("night.yaml", []byte(file), 0o644); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		for night := 1; night <= 2; night++ {
			shrunk := slices.DeleteFunc(redNight(t), func(p report.SavedPlan) bool { return !p.Shrunk })
			if len(shrunk) < night {
				t.Fatalf("%d plans are shrunk after night %d", len(shrunk), night)
			}
		}
	})
}
