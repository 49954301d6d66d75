package program

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/raftchecktest"
)

// Package raftchecktest starts the command. Its runs are tested here, where the command can run in
// virtual time.

// virtualRaftcheck returns the words that start raftcheck in virtual time.
func virtualRaftcheck(t *testing.T) []string {
	t.Helper()
	return slices.Concat([]string{"env"}, virtualEnv(t.TempDir()), []string{"raftcheck"})
}

func TestCorrectStorePassesTheTest(t *testing.T) {
	t.Parallel()
	rep := raftchecktest.Run(t, raftchecktest.Config{
		Faults: []string{"pause", "kill"}, TimeLimit: 6 * time.Second,
		Flags: []string{"--runtime", "fake"}, Command: virtualRaftcheck(t),
	})
	if rep.Verdict != raftchecktest.Valid || rep.Figures.Rate == 0 {
		t.Errorf("%s, with %v operations per second", rep.Verdict, rep.Figures.Rate)
	}
}

// failing is a test that records failures instead of failing.
type failing struct {
	testing.TB
	errors, log []string
}

func (f *failing) Errorf(format string, args ...any) {
	f.errors = append(f.errors, fmt.Sprintf(format, args...))
}
func (f *failing) Log(args ...any) { f.log = append(f.log, fmt.Sprint(args...)) }

func TestFaultyStoreFailsTheTestWithProof(t *testing.T) {
	t.Parallel()
	f := &failing{TB: t}
	rep := raftchecktest.Run(f, raftchecktest.Config{
		Faults: []string{"partition-leader", "pause"}, TimeLimit: 4 * time.Second, Seed: 7,
		Flags: []string{"--runtime", "fake", "--fake", "local-reads", "--rate", "3000",
			"--fault-interval", "250ms", "--fault-duration", "150ms"},
		Command: virtualRaftcheck(t),
	})
	if rep.Verdict != raftchecktest.Invalid || rep.Run.Seed != 7 || len(f.errors) != 1 {
		t.Fatalf("%s, seed %d, errors %q", rep.Verdict, rep.Run.Seed, f.errors)
	}
	page := filepath.Join(rep.Run.Dir, "report.html")
	if _, err := os.Stat(page); err != nil {
		t.Error(err)
	}
	for _, want := range []string{"INVALID: ", `broken promise "linearizable reads and writes": `,
		" had acknowledged", "page:  " + page, "rerun: raftcheck test --seed 7 "} {
		if !strings.Contains(f.errors[0], want) {
			t.Errorf("it does not say %q:\n%s", want, f.errors[0])
		}
	}
	if log := strings.Join(f.log, "\n"); !strings.Contains(log, "running the workload for 4s") {
		t.Errorf("the log does not tell how it goes:\n%s", log)
	}
	assertTyped(t, filepath.Join(rep.Run.Dir, "report.json"), rep)
}

func TestARegressionFileFailsTheTestIfItsFailureIsBack(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	text := "{failure: stale read, runs: 2, workload: register, rate: 1000, runtime: fake,\n" +
		" steps: [{at: 500ms, for: 1s, fault: partition-leader}]}"
	if err := os.WriteFile(filepath.Join(dir, "stale.yaml"), []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	raftchecktest.Replay(t, raftchecktest.Config{Command: virtualRaftcheck(t)}, dir)
	f := &failing{TB: t}
	raftchecktest.Replay(f, raftchecktest.Config{Flags: []string{"--fake", "local-reads"},
		Command: virtualRaftcheck(t)}, dir)
	if len(f.errors) != 1 || !strings.Contains(f.errors[0], `the failure "stale read" is back`) {
		t.Errorf("errors %q", f.errors)
	}
}

// assertTyped checks that every field of the types appears in report.json under the same name.
func assertTyped(t *testing.T, path string, rep *raftchecktest.Report) {
	t.Helper()
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	again, err := json.Marshal(rep)
	if err != nil {
		t.Fatal(err)
	}
	var want, got any
	if err := json.Unmarshal(raw, &want); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(again, &got); err != nil {
		t.Fatal(err)
	}
	holds(t, "report", want, got)
}

// holds checks that want contains every value in got. Fields that want omits must be empty in got.
func holds(t *testing.T, at string, want, got any) {
	t.Helper()
	switch got := got.(type) {
	case map[string]any:
		all, _ := want.(map[string]any)
		for key, value := range got {
			holds(t, at+"."+key, all[key], value)
		}
	case []any:
		all, _ := want.([]any)
		for i := range got {
			if i >= len(all) {
				t.Errorf("%s has %d elements, not %d", at, len(all), len(got))
				return
			}
			holds(t, fmt.Sprintf("%s[%d]", at, i), all[i], got[i])
		}
	default:
		empty := want == nil && slices.Contains([]any{nil, "", 0.0, false}, got)
		if want != got && !empty {
			t.Errorf("%s is %v, not %v", at, want, got)
		}
	}
}
