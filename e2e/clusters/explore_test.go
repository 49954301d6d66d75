package clusters

import (
	"os/exec"
	"regexp"
	"testing"
)

// Only the monotonic clock of a Go program can be skewed.
func TestExploreLeavesOutFaultsThatCannotWork(t *testing.T) {
	needLocalRuntime(t)
	t.Parallel()
	leftOut := regexp.MustCompile("(?m)^skipped faults.*clock-leap")
	gaveUp := regexp.MustCompile("(?s)searching for .*INVALID +raftkv: cluster did not start")
	for faults, want := range map[string]bool{"clock": true, "clock-leap": false} {
		cmd := exec.CommandContext(t.Context(), raftcheck.path, "explore", "--runtime",
			"local", "--binary", "/bin/false", "--faults", faults, "--budget", "10m", "--fail-fast",
			"--replays", "0", "--runs-dir", t.TempDir())
		out, err := cmd.CombinedOutput()
		if cmd.ProcessState.ExitCode() != 1 || !gaveUp.Match(out) {
			t.Errorf("--faults %s: got %v, want a search in which no node starts:\n%s", faults, err, out)
		}
		if got := leftOut.Match(out); got != want {
			t.Errorf("--faults %s: left out clock-leap: %v, want %v:\n%s", faults, got, want, out)
		}
	}
}
