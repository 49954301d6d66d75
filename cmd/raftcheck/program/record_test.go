package program

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/plant"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// TestARunCanBeRecordedInAnotherProcess makes each run twice: with [run.Do], and with a child
// process that gets only the JSON of the order. The test is in this package because the runtime
// local starts the program of the child again, as its agents and clients.
func TestARunCanBeRecordedInAnotherProcess(t *testing.T) {
	if testing.Short() {
		t.Skip("with -short, the script concurrency.txt stands for all commands")
	}
	t.Parallel()
	for name, c := range map[string]struct {
		set  func(*config.Config)
		want failure.Outcome
	}{
		"local": {func(cfg *config.Config) {
			cfg.Runtime, cfg.Control, cfg.Faults = "local", plant.Crash, []string{"none"}
			cfg.TimeLimit = time.Second
		}, failure.Invalid},
		"fake":             {func(*config.Config) {}, failure.Valid},
		"fake, ends early": {func(cfg *config.Config) { cfg.Fake = "local-reads" }, failure.Invalid},
		"fake, no boot":    {func(cfg *config.Config) { cfg.Fake = "dies-at-boot" }, failure.Invalid},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := config.Default()
			cfg.Runtime, cfg.Workload, cfg.Store, cfg.Seed = "fake", "register", t.TempDir(), 4
			cfg.Nodes, cfg.Rate, cfg.Faults = 3, 30, []string{"partition-leader", "kill"}
			c.set(&cfg)
			if cfg.Runtime == "local" && (runtime.GOOS != "linux" || os.Geteuid() != 0) {
				t.Skip("needs Linux and root, for the runtime local")
			}
			request := func() run.Request {
				q, err := run.Env{}.Request(run.Plan{Config: cfg})
				if err != nil {
					t.Fatal(err)
				}
				q.MustServe, q.EndsEarlyFor = true, &failure.Selection{}
				return q
			}
			var whole run.Result
			if do := func(t *testing.T) { whole = run.Do(t.Context(), request()) }; cfg.Runtime == "fake" {
				synctest.Test(t, do)
			} else {
				do(t)
			}
			split := doWithChild(t, request())
			if whole.Outcome() != c.want || split.Failure != nil {
				t.Fatalf("got %v and the errors %v and %v, want %v", whole.Outcome(), whole.Failure,
					split.Failure, c.want)
			}
			if cfg.Fake == "local-reads" && whole.EndedBy.IsZero() {
				t.Error("the stale reads did not end the run early")
			}
			summary := func(res run.Result) []any {
				evidence := res.Evidence()
				return []any{evidence.Outcome, evidence.Failures(), res.EndedBy, res.Boot != nil,
					res.BootTime() > 0}
			}
			if d := cmp.Diff(summary(whole), summary(split)); d != "" {
				t.Errorf("the results differ (-in one process +in two)\n%s", d)
			}
		})
	}
}

// doWithChild prepares and judges a run, and lets [mainOfRecorder] record it.
func doWithChild(t *testing.T, q run.Request) run.Result {
	t.Helper()
	p, err := run.Prepare(t.Context(), q)
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	order, err := json.Marshal(p.Order)
	if err != nil {
		t.Fatal(err)
	}
	child := exec.CommandContext(t.Context(), "recorder")
	child.Stdin, child.Stderr = bytes.NewReader(order), t.Output()
	lines, err := child.StdoutPipe()
	if err = errors.Join(err, child.Start()); err != nil {
		t.Fatal(err)
	}
	for events := json.NewDecoder(lines); events.More(); {
		var e run.Event
		if err := events.Decode(&e); err != nil {
			t.Fatal(err)
		}
		p.Receive(e)
	}
	if err := child.Wait(); err != nil {
		t.Fatal(err)
	}
	return run.Judge(t.Context(), p)
}

// mainOfRecorder records the order on its standard input, and prints a line for each event. A run
// on the fake runtime takes virtual time, which only a test can have; see [mainOfTests].
func mainOfRecorder() {
	data, readErr := io.ReadAll(os.Stdin)
	record := func(t *testing.T) {
		order, err := run.Env{}.ReadOrder(data)
		if err = errors.Join(readErr, err); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1) //nolint:revive // this is the main function of the process
		}
		var mu sync.Mutex // guards the standard output
		run.Record(t.Context(), order, nil, func(e run.Event) {
			mu.Lock()
			defer mu.Unlock()
			if err := json.NewEncoder(os.Stdout).Encode(e); err != nil {
				panic(err)
			}
		})
		os.Exit(0) //nolint:revive // before package testing prints a result
	}
	all := func(_, _ string) (bool, error) { return true, nil }
	testing.Main(all, []testing.InternalTest{{Name: "recorder", F: func(t *testing.T) {
		if order, _ := (run.Env{}).ReadOrder(data); order.InMemory() { // record reports the error
			synctest.Test(t, record)
		}
		record(t)
	}}}, nil, nil)
}
