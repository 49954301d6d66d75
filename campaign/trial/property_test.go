package trial_test

import (
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/raftcheck/raftcheck/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/command/suite"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/runtest"
	"github.com/raftcheck/raftcheck/triage/confidence"
)

// answer is what a command says about the runs of a new build. needed is the number of passes that
// the next attempt at a fix takes, if the build has failed.
type answer struct {
	code   int
	rate   confidence.Rate
	needed int
}

// TestEveryCommandGivesTheSameRateAndAnswer gives random runs to a replay. It then gives the runs
// that the replay has made to a regression file, to a night, and in parts to shards.
func TestEveryCommandGivesTheSameRateAndAnswer(t *testing.T) {
	saved := failedRun(t)
	codes := map[int]bool{}
	for seed := range uint64(12) {
		rng := rand.New(rand.NewPCG(seed, 0))
		s := &script{runs: randomRuns(rng), isFinite: true}
		copied := filepath.Join(t.TempDir(), filepath.Base(saved))
		if err := os.CopyFS(copied, os.DirFS(saved)); err != nil {
			t.Fatal(err)
		}
		code, out := ask(t, s, replayOf(copied))
		failed, made := numberIn(out, `(\d+) of \d+ runs showed`), s.runs[:s.made]
		want := answer{code, confidence.Rate{Failed: failed,
			Runs: len(made) - numberIn(out, `not counted: (\d+) runs? that`)},
			numberIn(out, `proving a fix needs (\d+)`)}
		codes[code] = true

		s = &script{runs: made, isFinite: true}
		code, out = ask(t, s, checkFile)
		passes := numberIn(out, `did not occur in (\d+) runs`) + numberIn(out, `(\d+) of \d+ required`)
		if code != want.code || s.made != len(made) || failed == 0 && passes != want.rate.Runs {
			t.Errorf("seed %d: the replay says %+v, but the regression file says\n%s", seed, want, out)
		}

		code, _ = ask(t, &script{runs: made, isFinite: true}, nightWithOpenFailure)
		if got := answerIn(t, "out", code); got != want {
			t.Errorf("seed %d: the replay says %+v, but the night %+v", seed, want, got)
		}

		shards := runShards(t, rng, made)
		for range 2 {
			code, _ := exit.CodeOf(suite.Merge(io.Discard, shards, "merged"))
			if got := answerIn(t, "merged", code); got != want {
				t.Errorf("seed %d: the replay says %+v, but the shards %+v", seed, want, got)
			}
			slices.Reverse(shards)
		}
	}
	if len(codes) != 3 {
		t.Errorf("the seeds give only the exit codes %v", codes)
	}
}

// randomRuns returns more runs than a proof takes.
func randomRuns(rng *rand.Rand) (all []runtest.Run) {
	inconclusive, failing := []float64{0, 0.4, 1}[rng.IntN(3)], []float64{0, 0.3}[rng.IntN(2)]
	for range 100 {
		var r runtest.Run
		switch isInconclusive := rng.Float64() < inconclusive; {
		case isInconclusive && rng.IntN(2) == 0:
			r.FaultsMissed = true
		case isInconclusive:
			r.Undecided = "out of time"
		case rng.Float64() < failing:
			r.Findings = []string{"lost update"}
		}
		all = append(all, r)
	}
	return all
}

// ask runs a command in a new directory, and returns its exit code and its output.
func ask(t *testing.T, s *script, c command) (code int, _ string) {
	t.Helper()
	dir := t.TempDir()
	t.Chdir(dir)
	write(t, "plan.yaml", regressionFile)
	var out strings.Builder
	synctest.Test(t, func(t *testing.T) {
		code, _ = exit.CodeOf(c(t, run.Env{Stdout: &out, Stderr: io.Discard, Simulate: s.simulate}, dir))
	})
	return code, out.String()
}

// runShards deals the runs to two shards on different machines, and returns their directories.
func runShards(t *testing.T, rng *rand.Rand, runs []runtest.Run) (dirs []string) {
	t.Helper()
	scripts := [2]script{{isFinite: true}, {isFinite: true}}
	for _, r := range runs {
		s := &scripts[rng.IntN(len(scripts))]
		s.runs = append(s.runs, r)
	}
	for i := range scripts {
		ask(t, &scripts[i], func(t *testing.T, env run.Env, dir string) error {
			dirs = append(dirs, filepath.Join(dir, "out"))
			openFailure(t)
			return night(t, env, suiteFile, fmt.Sprintf("%d/%d", i+1, len(scripts)))
		})
	}
	return dirs
}

// answerIn reads the answer of the night in a directory.
func answerIn(t *testing.T, dir string, code int) answer {
	t.Helper()
	s, err := resultfiles.ReadLastSuite(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range s.Failures() {
		if d := f.Details(); d.Plan != nil && d.Proof.IsShown {
			return answer{code, d.Proof.Replays, s.HandOn().Plans[0].Needed}
		} else if d.Plan != nil {
			return answer{code: code, rate: d.Proof.Replays}
		}
	}
	t.Fatalf("%s has no failure with a plan", dir)
	return answer{}
}

// numberIn returns the number that a pattern captures, or 0.
func numberIn(text, pattern string) (n int) {
	if m := regexp.MustCompile(pattern).FindStringSubmatch(text); m != nil {
		n, _ = strconv.Atoi(m[1])
	}
	return n
}
