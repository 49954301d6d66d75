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
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/runtest"
)

func TestSearchWithoutARunBlamesTheBudget(t *testing.T) {
	t.Chdir(t.TempDir())
	text := searchForFiveMinutes(t, func(ctx context.Context, _ run.Request) run.Result {
		res := runtest.Hang(ctx, "")
		res.Took = time.Second // it began late
		return res
	})
	if want := "the budget of 5m0s ran out while"; !strings.Contains(text, want) {
		t.Errorf("want %q in\n%s", want, text)
	}
}

// searchForFiveMinutes returns the output of a night in the current directory, as one line.
func searchForFiveMinutes(
	t *testing.T, simulate func(context.Context, run.Request) run.Result,
) string {
	t.Helper()
	const file = "runtime: fake\nsearch: true\ncontrols: false\n"
	if err := os.WriteFile("nightly.yaml", []byte(file), 0o644); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	synctest.Test(t, func(t *testing.T) {
		env := run.Env{Stdout: &out, Stderr: io.Discard, Simulate: simulate}
		err := Run(t.Context(), env, "nightly.yaml", Options{Store: "store", Out: "out", Jobs: 1,
			SearchJobs: 1, Budget: 5 * time.Minute, BudgetExhausted: "unknown",
			Overrides: pflag.NewFlagSet("", 0)})
		if code, _ := exit.CodeOf(err); code != exit.Unknown {
			t.Errorf("got %v, want the result UNKNOWN", err)
		}
	})
	return strings.Join(strings.Fields(out.String()), " ")
}

func TestSearchKeepsTheRunThatTookItsBudget(t *testing.T) {
	for _, slowRun := range []int{1, 3} {
		t.Chdir(t.TempDir())
		saved, err := store.Create("store", store.NewID(time.Now(), "mixed", 1))
		if err != nil {
			t.Fatal(err)
		}
		dir, runs := saved.Dir(), 0
		err = saved.Close()
		text := searchForFiveMinutes(t, func(ctx context.Context, q run.Request) run.Result {
			if runs++; runs == slowRun {
				return runtest.Hang(ctx, dir)
			}
			return runtest.Run{}.Simulate(ctx, q)
		})
		_, statErr := os.Stat(dir)
		if err = errors.Join(err, statErr); err != nil || !strings.Contains(text, dir) ||
			!strings.Contains(text, runtest.HangsWhile) {
			t.Errorf("run %d: error %v; want %s and what it waited for in\n%s", slowRun, err, dir, text)
		}
	}
}
