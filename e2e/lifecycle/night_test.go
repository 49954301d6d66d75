package lifecycle

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/e2e"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// nightResult is what a user's script reads of suite.json.
type nightResult struct {
	Verdict  string
	Failures []nightFailure
	Plans    []struct{ Failure, File, Entry string }
}

type nightFailure struct{ Title, State, Known, Dir string }

// jobsFlag keeps a search from taking all CPUs, which would make the commands beside it undecided.
const jobsFlag = "--jobs=2"

// decide runs a command with a budget that grows while the result is UNKNOWN, and requires an exit
// code. A dead end, which no budget resolves, fails the test too.
func decide(t *testing.T, want int, budget time.Duration, command func(budgetFlag string) int) {
	t.Helper()
	if got := e2e.UntilDecided(budget, func(limit time.Duration) int {
		return command("--budget=" + limit.String())
	}); got != want {
		t.Fatalf("exit code %d, want %d", got, want)
	}
}

// budget returns a multiple of the time in which a few runs can fail.
func (p *project) budget(multiple int) time.Duration {
	return time.Duration(multiple*max(p.slowness, 1)) * 20 * time.Second
}

// night runs the suite in the project's setup, and returns the worst exit code and the result.
func (p *project) night(t *testing.T, args ...string) (int, nightResult) {
	t.Helper()
	p.nights++
	args = append([]string{"suite", "nightly.yaml", fmt.Sprint("--seed=", p.nights),
		"--budget-exhausted=unknown", jobsFlag}, args...)
	if p.setup == restoredCache && p.nights > 1 {
		p.keepOnlyCache(t)
	}
	codes := make([]int, 2)
	if p.setup == shards {
		var jobs sync.WaitGroup
		for i := range codes {
			jobs.Go(func() {
				codes[i] = p.run(t, append(slices.Clone(args), fmt.Sprintf("--shard=%d/2", i+1))...)
			})
		}
		jobs.Wait()
	} else {
		codes[0] = p.run(t, args...)
	}
	var result nightResult
	p.readJSON(t, "store/suite/suite.json", &result)
	if slices.Contains(codes, exit.Invalid) {
		return exit.Invalid, result
	}
	return slices.Max(codes), result
}

// keepOnlyCache leaves what a CI server carries to the next night.
func (p *project) keepOnlyCache(t *testing.T) {
	t.Helper()
	must(t, os.Rename(p.path("store"), p.path("cache")))
	p.write(t, "store/suite/suite.json", readFile(t, p.path("cache/suite/suite.json")))
	must(t, os.CopyFS(p.path("store/suite/open"), os.DirFS(p.path("cache/suite/open"))))
	must(t, os.RemoveAll(p.path("cache")))
}

// decidedNight returns the first night that is not UNKNOWN, which must have the exit code want.
func (p *project) decidedNight(
	t *testing.T, want int, budget time.Duration, args ...string,
) (result nightResult) {
	t.Helper()
	decide(t, want, budget, func(budgetFlag string) (code int) {
		code, result = p.night(t, append(args, budgetFlag)...)
		return code
	})
	return result
}

// failureIn returns the failure of the project's kind, or the zero value.
func (p *project) failureIn(result nightResult) nightFailure {
	for _, f := range result.Failures {
		if strings.Contains(f.Title, p.failure) {
			return f
		}
	}
	return nightFailure{}
}

func (p *project) readJSON(t *testing.T, name string, into any) {
	t.Helper()
	must(t, json.Unmarshal([]byte(readFile(t, p.path(name))), into))
}
