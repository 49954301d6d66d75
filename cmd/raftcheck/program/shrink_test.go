package program

import (
	"errors"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/command/reproduce"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/workloads"
)

// TestACoreShowsOnlyWhatItsRunShows runs every workload on a store with a bug, and shrinks the
// history. The core must have the headline of the run, and no kind of finding that the run lacks.
func TestACoreShowsOnlyWhatItsRunShows(t *testing.T) {
	t.Parallel()
	bugs := map[string]string{"counter-retry": "twice-applied", "bank": "torn-reads",
		"register-stale": "early-ack"}
	for _, w := range workloads.All() {
		if workloads.Fits(w, fake.New(fake.Behaviour{})) != nil {
			continue // the tests of each workload's checker shrink synthetic histories
		}
		t.Run(w.Name(), func(t *testing.T) {
			t.Parallel()
			dir, bug := t.TempDir(), "local-reads"
			if other, ok := bugs[w.Name()]; ok {
				bug = other
			}
			out, err := virtualCommand(t, dir, "test", "--runtime", "fake", "--fake", bug, "--workload",
				w.Name(), "--time-limit", "5s", "--fault-interval", "500ms", "--rate", "200").CombinedOutput()
			if e, ok := errors.AsType[*exec.ExitError](err); !ok || e.ExitCode() != exit.Invalid {
				t.Fatalf("got %v, want an invalid run:\n%s", err, out)
			}
			compareWithCore(t, filepath.Join(dir, "store", "latest", "history.jsonl"))
		})
	}
}

// compareWithCore checks a history without the logs of its run, and shrinks it.
func compareWithCore(t *testing.T, path string) {
	t.Helper()
	saved, err := store.Open("", path)
	if err != nil {
		t.Fatal(err)
	}
	defer saved.Close()
	j, err := run.Check(t.Context(), saved, run.CheckOptions{Timeout: 10 * time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	core, row, err := reproduce.Core(t.Context(), j)
	if err != nil {
		t.Fatalf("%v; the run is %v: %s", err, j.Verdict.Validity, j.Verdict.Reason)
	}
	broken := reproduce.BrokenByCause(j.Verdict.Results)
	whole := broken[slices.IndexFunc(broken, func(r check.Result) bool {
		return r.Checker == row.Checker
	})]
	if got, want := row.Findings[0].Headline(), whole.Findings[0].Headline(); got != want {
		t.Errorf("the core has the headline %q, and the run %q", got, want)
	}
	for _, f := range row.Findings {
		sameClass := func(o check.Finding) bool { return o.Class == f.Class }
		if !slices.ContainsFunc(whole.Findings, sameClass) {
			t.Errorf("the run has no %s, but the core has: %s", f.Class, f.Text)
		}
	}
	if core.Ops.Len() > j.History.Ops.Len()/2 {
		t.Errorf("the core has %d of %d lines", core.Ops.Len(), j.History.Ops.Len())
	}
}
