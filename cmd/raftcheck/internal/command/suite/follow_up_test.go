package suite

import (
	"io"
	"os"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
)

func TestFailuresAreShrunkSideBySide(t *testing.T) {
	t.Chdir(t.TempDir())
	const file = "budget: 3m\nruntime: fake\n" +
		"search: {faults: [partition-leader], workload: register, rate: 100, time_limit: 6s}\n"
	if err := os.WriteFile("night.yaml", []byte(file), 0o644); err != nil {
		t.Fatal(err)
	}
	var progress strings.Builder
	synctest.Test(t, func(t *testing.T) {
		err := Run(t.Context(), run.Env{Stdout: io.Discard, Stderr: &progress}, "night.yaml",
			Options{Store: "store", Out: "out", Seed: 1, Jobs: 1, SearchJobs: 2, Fake: "local-reads,crash",
				BudgetExhausted: "unknown", Overrides: pflag.NewFlagSet("", 0)})
		if code, _ := exit.CodeOf(err); code != exit.Invalid {
			t.Errorf("got exit code %d: %v", code, err)
		}
	})
	var total time.Duration
	budgets := regexp.MustCompile(`shrinking for up to (\w+):`)
	for _, m := range budgets.FindAllStringSubmatch(progress.String(), -1) {
		budget, _ := time.ParseDuration(m[1])
		total += budget
	}
	if total < 100*time.Second {
		t.Errorf("the failures got %v, want about twice the last minute:\n%s", total, &progress)
	}
}
