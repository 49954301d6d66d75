package program

import (
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"testing"
)

// Only the monotonic clock of a Go program can be skewed.
func TestExploreLeavesOutFaultsThatCannotWork(t *testing.T) {
	if runtime.GOOS != "linux" || os.Geteuid() != 0 {
		t.Skip("needs Linux and root for the local runtime")
	}
	t.Parallel()
	leftOut := regexp.MustCompile("(?m)^left out.*clock-leap")
	for faults, want := range map[string]bool{"clock": true, "clock-leap": false} {
		out, _ := exec.CommandContext(t.Context(), testProgram(t, "raftcheck"), "explore", "--runtime",
			"local", "--binary", "/bin/false", "--faults", faults, "--budget", "10m", "--store",
			t.TempDir()).CombinedOutput() // it soon gives up, since no node starts
		if got := leftOut.Match(out); got != want {
			t.Errorf("--faults %s: left out clock-leap: %v, want %v:\n%s", faults, got, want, out)
		}
	}
}
