package clusters

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// TestAttachWithDockerCommands tests raftnodes that Compose has started, with the commands of
// examples/attach-docker.yaml. It is not parallel, since cleanup would remove what other tests
// leave behind on purpose.
func TestAttachWithDockerCommands(t *testing.T) {
	testenv.SkipUnlessLong(t)
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	a := attachTest{cluster: startComposeCluster(t)}
	a.system = a.cluster.systemFile(t)
	t.Run("a run is valid, and leaves the data as it was", a.validRun)
	t.Run("after kill -9, runs are refused until cleanup heals the faults", a.killedRun)
}

type attachTest struct {
	cluster composeCluster
	system  string
}

// args returns the arguments of a run with a plan. Its limits allow for a busy machine.
func (a attachTest) args(t *testing.T, runs, timeLimit, plan string) []string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "plan.yaml")
	addFile(t, file, plan)
	return []string{"test", "--system", a.system, "--plan", file, "--runs-dir", runs, "--seed", "1",
		"--rate", "100", "--quiet", "--recovery-limit", "2m", "--availability-limit", "0",
		"--time-limit", timeLimit}
}

const consecutiveFaults = `steps:
  - {at: 2s, for: 2s, fault: partition-leader, target: n3}
  - {at: 6s, for: 2s, fault: pause, target: n2}
  - {at: 10s, for: 2s, fault: kill, target: n1}
`

func (a attachTest) validRun(t *testing.T) {
	list := func() []any { // keys, values and versions
		var response struct{ Items []any }
		if err := json.Unmarshal(a.cluster.post(t, "/v1/list", "{}"), &response); err != nil {
			t.Fatal(err)
		}
		return response.Items
	}
	unrelated := []string{"app/config", "k0", "k1", "raftcheck"} // workloads have a k0 and a k1
	for _, key := range unrelated {
		a.cluster.post(t, "/v1/put", fmt.Sprintf(`{"key":%q,"value":"unrelated"}`, key))
	}
	before, runs := list(), t.TempDir()
	if len(before) != len(unrelated) {
		t.Fatalf("the store has %v, want the keys %v", before, unrelated)
	}

	raftcheck.requireValid(t, a.args(t, runs, "14s", consecutiveFaults)...)
	want := []string{"kill", "partition-leader", "pause"}
	got := injectedFaults(t, filepath.Join(runs, "latest/history.jsonl"))
	if !slices.Equal(got, want) {
		t.Errorf("the history has the faults %v, want %v", got, want)
	}
	if diff := cmp.Diff(list(), before); diff != "" {
		t.Errorf("the data has changed (-got +want):\n%s", diff)
	}
	a.expectFaults(t)
	// The log omits the start before the run, and continues after the kill.
	log, err := os.ReadFile(filepath.Join(runs, "latest/nodes/n1.log"))
	if starts := bytes.Count(log, []byte(`"ev":"start"`)); starts != 1 {
		t.Errorf("the log of n1 has %d starts, want 1: %v", starts, err)
	}
}

// lastingFaults cuts the links of a node that is down, and of a node that is paused.
const lastingFaults = `steps:
  - {at: 1s, for: 30m, fault: kill, target: n1}
  - {at: 2s, for: 30m, fault: pause, target: n2}
  - {at: 3s, for: 30m, fault: partition-all}
`

func (a attachTest) killedRun(t *testing.T) {
	active := append(slices.Repeat([]string{"cut"}, 6), "exited", "paused")
	a.killDuring(t, active, a.args(t, t.TempDir(), "1h", lastingFaults))

	code, _, stderr := raftcheck.run(t, a.args(t, t.TempDir(), "14s", consecutiveFaults)...)
	if code != exit.Failure {
		t.Errorf("the next run: exit code %d, want %d", code, exit.Failure)
	}
	start := "docker start " + a.cluster.containers[0]
	if !strings.Contains(stderr, start) || !strings.Contains(stderr, "raftcheck cleanup") {
		t.Errorf("the next run does not name both %q and cleanup", start)
	}
	a.expectFaults(t, active...)

	// With a copy of the journal, the commands run again when there is nothing to undo.
	state, copied := os.Getenv("XDG_STATE_HOME"), filepath.Join(t.TempDir(), "state")
	runTool(t, "cp", "-a", state, copied)
	for _, dir := range []string{state, copied} {
		c := command{path: raftcheck.path, env: []string{"XDG_STATE_HOME=" + dir}}
		if code, out, _ := c.run(t, "cleanup"); code != 0 || !strings.Contains(out, start) {
			t.Errorf("cleanup: exit code %d, want 0 and %q", code, start)
		}
		a.expectFaults(t)
	}
	raftcheck.requireValid(t, "test", "--system", a.system, "--runs-dir", t.TempDir(),
		"--faults", "none", "--workload", "register", "--recovery-limit", "2m",
		"--availability-limit", "0", "--quiet", "--time-limit", "5s")
}

// killDuring starts raftcheck, and sends it SIGKILL as soon as the cluster has the faults.
func (a attachTest) killDuring(t *testing.T, faults, args []string) {
	t.Helper()
	ctx, kill := context.WithTimeout(t.Context(), toolTimeout)
	defer kill()
	output := make(chan []byte, 1)
	go func() {
		out, _ := exec.CommandContext(ctx, raftcheck.path, args...).CombinedOutput() // it is killed
		output <- out
		kill() // ends the wait if raftcheck exits by itself
	}()
	err := wait.Until(ctx, wait.Interval, func() bool {
		return slices.Equal(a.cluster.faults(t), faults) && allFaultsConfirmed()
	})
	kill()
	if out := <-output; err != nil {
		t.Fatalf("the cluster never had the faults %v:\n%s", faults, out)
	}
}

// allFaultsConfirmed reports whether raftcheck has seen all its commands succeed. If it is killed
// earlier, cleanup waits a minute for late faults.
func allFaultsConfirmed() bool {
	journals, _ := filepath.Glob(os.Getenv("XDG_STATE_HOME") + "/raftcheck/undo-*.json")
	return !slices.ContainsFunc(journals, func(path string) bool {
		text, err := os.ReadFile(path)
		return err != nil || bytes.Contains(text, []byte("may_arrive_until"))
	})
}

func (a attachTest) expectFaults(t *testing.T, want ...string) {
	t.Helper()
	if got := a.cluster.faults(t); !slices.Equal(got, want) {
		t.Errorf("the cluster has the faults %v, want %v", got, want)
	}
}

// injectedFaults returns the sorted names of the faults that a history records as injected.
func injectedFaults(t *testing.T, path string) (names []string) {
	t.Helper()
	h, err := history.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for op := range h.Ops.All() {
		var v nemesis.Value
		if op.Process == history.Nemesis && json.Unmarshal(op.Value, &v) == nil &&
			v.Outcome == nemesis.Installed {
			names = append(names, op.F)
		}
	}
	slices.Sort(names)
	return names
}
