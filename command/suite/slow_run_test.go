package suite

import (
	"context"
	"errors"
	"io"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/runtest"
)

func TestSearchKeepsTheRunThatTookItsBudget(t *testing.T) {
	for _, slowRun := range []int{1, 3} {
		t.Chdir(t.TempDir())
		saved, err := store.Create("store", store.NewID(time.Now(), "mixed", 1))
		if err != nil {
			t.Fatal(err)
		}
		dir := saved.Dir()
		if err := errors.Join(saved.Close(), os.WriteFile("nightly.yaml",
			[]byte("runtime: fake\nsearch: true\ncontrols: false\n"), 0o644)); err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		synctest.Test(t, func(t *testing.T) {
			runs := 0
			env := run.Env{Stdout: &out, Stderr: io.Discard,
				Simulate: func(ctx context.Context, q run.Request) run.Result {
					if runs++; runs == slowRun {
						return runtest.Hang(ctx, dir)
					}
					return runtest.Run{}.Simulate(ctx, q)
				}}
			err = Run(t.Context(), env, "nightly.yaml", Options{Store: "store", Out: "out", Jobs: 1,
				SearchJobs: 1, Budget: 5 * time.Minute, BudgetExhausted: "unknown",
				Overrides: pflag.NewFlagSet("", 0)})
		})
		text := strings.Join(strings.Fields(out.String()), " ")
		if _, statErr := os.Stat(dir); statErr != nil || !strings.Contains(text, dir) ||
			!strings.Contains(text, runtest.HangsWhile) {
			t.Errorf("run %d: errors %v and %v; want %s and what it waited for in\n%s", slowRun, err,
				statErr, dir, &out)
		}
	}
}
