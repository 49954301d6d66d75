package clusters

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster/docker"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
)

// TestAKilledSearchLeavesNoContainers kills a search once it has a run in reused containers. It is
// not parallel, since another raftcheck that starts would remove them too.
func TestAKilledSearchLeavesNoContainers(t *testing.T) {
	testenv.SkipUnlessLong(t)
	engine := testenv.NeedDocker(t, docker.Connect)
	store := t.TempDir()
	cmd := exec.CommandContext(t.Context(), raftcheck.path, "explore", "--runtime", "docker",
		"--jobs", "1", "--nodes", "1", "--faults", "kill", "--time-limit", "2s", "--budget", "1h",
		"--runs-dir", store)
	cmd.Stdout, cmd.Stderr = t.Output(), t.Output()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	isReused := func(path string) bool {
		h, err := history.ReadFile(path)
		return err == nil && h.Header.ReusedContainers
	}
	hasObjects := func() bool {
		runs, err := engine.Runs(ctx)
		return err != nil || slices.ContainsFunc(runs, func(r docker.Run) bool {
			return strings.Contains(r.Owner, fmt.Sprintf(":%d:", cmd.Process.Pid))
		})
	}
	err := wait.Until(ctx, wait.Interval, func() bool {
		found, _ := filepath.Glob(filepath.Join(store, "2*", "history.jsonl"))
		return slices.ContainsFunc(found, isReused)
	})
	if err != nil || !hasObjects() {
		t.Errorf("no run has reused containers: %v", err)
	}
	_, _ = cmd.Process.Kill(), cmd.Wait() // it fails, of course
	if err := wait.Until(ctx, time.Second, func() bool { return !hasObjects() }); err != nil {
		t.Errorf("its containers are still there: %v", err)
	}
}
