package clusters

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// TestNoNodeIsBlamedForAKilledHelper kills one of raftcheck's own processes during a run: the one
// that holds the run, the agent of a node, or the client driver.
func TestNoNodeIsBlamedForAKilledHelper(t *testing.T) {
	needLocalRuntime(t) // the processes of the run are not ours to kill otherwise
	t.Parallel()
	for _, helper := range []string{"fabric", "pod", "driver"} {
		t.Run(helper, func(t *testing.T) {
			t.Parallel()
			killHelper(t, helper)
		})
	}
}

func killHelper(t *testing.T, helper string) {
	loseHelper(t, exec.CommandContext(t.Context(), raftcheck.path, "test", "--runtime",
		"local", "--image", raftnode), func(pid int, _ string) {
		victims := slices.DeleteFunc(descendants(pid), func(pid int) bool {
			line, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid)) // the process may be gone
			return !strings.HasPrefix(string(line), "raftcheck\x00"+helper+"\x00")
		})
		if len(victims) == 0 {
			t.Fatalf("there is no %s", helper)
		}
		victim, err := os.FindProcess(victims[0])
		if err == nil {
			err = victim.Kill()
		}
		if err != nil {
			t.Fatal(err)
		}
	})
}

// killContainer does the same with containers.
func (c command) killContainer(t *testing.T) {
	if _, err := exec.LookPath("docker"); err != nil {
		t.Skip("needs the command docker to kill a container")
	}
	for _, role := range []string{"n2-agent", "driver1"} {
		cmd := exec.CommandContext(t.Context(), c.path, "test", "--runtime", "docker")
		loseHelper(t, cmd, func(pid int, run string) {
			id, err := exec.CommandContext(t.Context(), "docker", "ps", "-q", "--filter", "name="+role+"$",
				"--filter", fmt.Sprintf("label=io.raftcheck.run=%s-%d", run, pid)).Output()
			if err != nil {
				t.Fatal(err)
			}
			kill := exec.CommandContext(t.Context(), "docker", "kill", strings.TrimSpace(string(id)))
			if out, err := kill.CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
		})
	}
}

// loseHelper starts a long run without faults, calls kill once clients work, and requires that the
// run ends and blames no node.
func loseHelper(t *testing.T, cmd *exec.Cmd, kill func(pid int, run string)) {
	t.Helper()
	store := t.TempDir()
	cmd.Args = append(cmd.Args, "--nodes", "3", "--time-limit", "24h", "--faults", "none", "--quiet",
		"--runs-dir", store)
	var said bytes.Buffer
	cmd.Stdout, cmd.Stderr = &said, &said
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = cmd.Wait() // the exit code is checked below
	}()
	run := awaitWork(store, ended)
	if run == "" {
		t.Fatalf("it ended before clients had begun:\n%s", &said)
	}
	kill(cmd.Process.Pid, run)
	<-ended // without the kill it would go on until the test times out
	if code := cmd.ProcessState.ExitCode(); code != exit.Failure {
		t.Errorf("exit code %d, want %d\n%s", code, exit.Failure, &said)
	}
	if !strings.Contains(said.String(), "one of raftcheck's own processes") {
		t.Errorf("it does not say what happened:\n%s", &said)
	}
	if strings.Contains(said.String(), "INVALID") {
		t.Errorf("a node is blamed:\n%s", &said)
	}
}

// awaitWork waits until clients of the only run in store have recorded operations, and returns the
// name of the run, or "" if it ends before that.
func awaitWork(store string, ended <-chan struct{}) string {
	for {
		found, _ := filepath.Glob(filepath.Join(store, "2*", "history.jsonl"))
		if len(found) > 0 {
			if h, err := history.ReadFile(found[0]); err == nil && h.Ops.Len() > 100 {
				return filepath.Base(filepath.Dir(found[0]))
			}
		}
		select {
		case <-ended:
			return ""
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// descendants returns the processes that a process has started, directly or indirectly.
func descendants(pid int) (all []int) {
	var raw []byte
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", pid))
	for _, path := range threads {
		more, _ := os.ReadFile(path) // the thread may be gone
		raw = append(append(raw, ' '), more...)
	}
	for word := range strings.FieldsSeq(string(raw)) {
		child, err := strconv.Atoi(word)
		if err == nil && !slices.Contains(all, child) {
			all = append(append(all, child), descendants(child)...)
		}
	}
	return all
}
