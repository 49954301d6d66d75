package raftchecktest_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/raftchecktest"
)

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
	f := &failing{TB: t}
	rep := raftchecktest.Run(f, raftchecktest.Config{
		Faults: []string{"partition-leader", "pause"}, TimeLimit: 4 * time.Second, Seed: 7,
		Flags: []string{"--runtime", "fake", "--fake", "local-reads", "--rate", "3000",
			"--fault-interval", "250ms", "--fault-duration", "150ms"},
	})
	if rep.Verdict != raftchecktest.Invalid || rep.Run.Seed != 7 || len(f.errors) != 1 {
		t.Fatalf("%s, seed %d, errors %q", rep.Verdict, rep.Run.Seed, f.errors)
	}
	page := filepath.Join(rep.Run.Dir, "report.html")
	if _, err := os.Stat(page); err != nil {
		t.Error(err)
	}
	for _, want := range []string{"INVALID: ", "linearizable reads and writes: ", " was acknowledged",
		"page:  " + page, "rerun: raftcheck test --seed 7 "} {
		if !strings.Contains(f.errors[0], want) {
			t.Errorf("it does not say %q:\n%s", want, f.errors[0])
		}
	}
	if log := strings.Join(f.log, "\n"); !strings.Contains(log, "working for 4s") {
		t.Errorf("the log does not tell how it goes:\n%s", log)
	}
	assertTyped(t, filepath.Join(rep.Run.Dir, "report.json"), rep)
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

func TestWithoutARunTheTestEndsAndSaysWhy(t *testing.T) {
	f := &ending{failing{TB: t}, make(chan string, 1)}
	go func() {
		defer close(f.ended)
		raftchecktest.Run(f, raftchecktest.Config{Nodes: 99})
	}()
	why := <-f.ended
	if !strings.Contains(why, "did not start a run") ||
		!strings.Contains(strings.Join(f.log, "\n"), "nodes 99: want 1 to 15") {
		t.Errorf("it ends with %q; log %q", why, f.log)
	}
}

// ending is a test that records a fatal error.
type ending struct {
	failing
	ended chan string
}

func (e *ending) Fatalf(format string, args ...any) {
	e.ended <- fmt.Sprintf(format, args...)
	runtime.Goexit()
}
