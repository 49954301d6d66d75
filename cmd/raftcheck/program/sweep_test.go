package program

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"os/exec"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// The flags of make sweep.
var (
	sweepRuns    = flag.Int("sweep.runs", testenv.SampleSize(8, 40), "the number of runs of a sweep")
	sweepSeed    = flag.Uint64("sweep.seed", 1, "the seed of the first run of a sweep")
	sweepRuntime = flag.String("sweep.runtime", "fake", "where the nodes of TestSweep run")
)

// randomFlags generates the flags of a run, over the ranges that users give them. faults lists the
// values of --faults to choose from.
func randomFlags(rng *rand.Rand, faults string) []string {
	between := func(low, high float64) string { // each order of magnitude is equally likely
		return strconv.Itoa(int(math.Round(low * math.Pow(high/low, rng.Float64()))))
	}
	oneOf := func(words string) string {
		all := strings.Fields(words)
		return all[rng.IntN(len(all))]
	}
	flags := []string{
		"--nodes", fmt.Sprint(1 + rng.IntN(7)), "--rate", between(2, 100),
		"--concurrency", oneOf("1 1n 2n " + between(1, 70) + " " + between(1, 70)),
		"--time-limit", between(10, 30) + "s",
		"--workload", oneOf("mixed mixed mixed " +
			"register set append bank counter counter-retry lock queue lease"),
	}
	flags = append(flags, "--faults", oneOf(faults))
	for _, optional := range [][]string{
		{"--load", "keys=" + between(1, 1000)},
		{"--load", "burst=" + between(2, 50)},
		{"--load", "skew=" + oneOf("1.1 2 5")},
		{"--load", "reads=" + oneOf("0.05 0.3 0.7 0.95")},
		{"--load", "value-bytes=" + between(2, 1<<16)},
		{"--load", "clients=" + oneOf("pinned roaming")},
		{"--load", "readers=none"},
		{"--load", "lull=" + between(100, 20000) + "ms"},
		{"--load", "parts=all"},
		{"--op-timeout", between(500, 10000) + "ms"},
		{"--reads", oneOf("sequential eventual")},
	} {
		if rng.IntN(4) == 0 {
			flags = append(flags, optional...)
		}
	}
	return flags
}

// sweptRun is the result of a run with random flags.
type sweptRun struct {
	Verdict, Why string
	command      string
}

func (r sweptRun) String() string { return r.command + "\n" + r.Verdict + ": " + r.Why }

// sweep makes runs with random flags and with the flags more, each in a subtest that verify ends.
func sweep(
	t *testing.T, runtime, faults string, verify func(*testing.T, sweptRun), more ...string,
) {
	for i := range uint64(*sweepRuns) {
		seed := *sweepSeed + i
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			rng := rand.New(rand.NewPCG(seed, 0))
			for range 50 {
				args := append([]string{"test", "--runtime", runtime, "--seed", fmt.Sprint(seed)},
					append(randomFlags(rng, faults), more...)...)
				if run, accepted := sweepOnce(t, runtime, args); accepted {
					verify(t, run)
					return
				}
			}
			t.Fatal("raftcheck refused all flags that were drawn")
		})
	}
}

// sweepOnce makes a run, unless raftcheck refuses its arguments.
func sweepOnce(t *testing.T, runtime string, args []string) (run sweptRun, accepted bool) {
	run.command = "raftcheck " + strings.Join(args, " ")
	args = append(args, "--quiet", "--json", "--runs-dir", t.ArtifactDir())
	cmd := virtualCommand(t, t.TempDir(), args...)
	if runtime != "fake" {
		cmd = exec.CommandContext(t.Context(), "raftcheck", args...)
	}
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	code := cmd.ProcessState.ExitCode()
	if code == exit.Usage {
		return run, false
	}
	if code > exit.Unknown || json.Unmarshal(out, &run) != nil {
		t.Fatalf("%s: %v\n%s", run.command, err, &stderr)
	}
	return run, true
}

// A correct store is never invalid, whatever the settings, and an unknown verdict names a flag to
// change.
func TestSweep(t *testing.T) {
	t.Parallel()
	var valid atomic.Int64
	t.Cleanup(func() { t.Logf("%d of %d runs are valid", valid.Load(), *sweepRuns) })
	const faults = "none default default standard kill pause partition"
	sweep(t, *sweepRuntime, faults, func(t *testing.T, run sweptRun) {
		switch {
		case run.Verdict == "valid":
			valid.Add(1)
		case run.Verdict == "unknown" && strings.Contains(run.Why, " --"):
			t.Log(run)
		default:
			t.Error(run)
		}
	})
}

// A store that needs all of its nodes for a write is never valid, however few and slow its clients
// are.
func TestSweepFindsAnOutage(t *testing.T) {
	t.Parallel()
	sweep(t, "fake", "kill:target=follower pause:target=follower", func(t *testing.T, run sweptRun) {
		if run.Verdict != "invalid" {
			t.Error(run)
		}
	}, "--fake", "needs-all", "--nodes", "5")
}
