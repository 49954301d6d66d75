package clusters

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/e2e"
	"github.com/raftcheck/raftcheck/harness/cluster/docker"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// ownStore is the program of examples/ownstore, a module that extends raftcheck.
type ownStore struct{ command }

// TestOwnStore uses the example's system, workload, checker and fault in each command.
func TestOwnStore(t *testing.T) {
	testenv.SkipUnlessLong(t)
	t.Parallel()
	dir := t.TempDir()
	o := ownStore{command{path: filepath.Join(dir, "raftcheck"), dir: dir}}
	must(t, compile("examples/ownstore", o.path, nil))
	t.Run("it is short", o.isShort)
	t.Run("without a cluster", o.withoutCluster)
	t.Run("a run in namespaces", o.inNamespaces)
	t.Run("a run and its replay in containers", o.inContainers)
	t.Run("a suite", o.suite)
	t.Run("a search", o.search)
}

func (ownStore) isShort(t *testing.T) {
	files, err := filepath.Glob(filepath.Join(checkout, "examples/ownstore/*.go"))
	must(t, err)
	lines := 0
	for _, file := range files {
		lines += strings.Count(readFile(t, file), "\n")
	}
	if lines == 0 || lines > 200 {
		t.Errorf("the example has %d lines, want at most 200", lines)
	}
}

// expect requires an exit code, and a line of the output that matches a pattern. It returns the
// output.
func (o ownStore) expect(t *testing.T, want int, pattern string, args ...string) string {
	t.Helper()
	code, stdout, stderr := o.run(t, args...)
	if code != want {
		t.Fatalf("exit code %d, want %d", code, want)
	}
	mustMatch(t, pattern, stdout+stderr)
	return stdout + stderr
}

func mustMatch(t *testing.T, pattern, text string) {
	t.Helper()
	if !regexp.MustCompile("(?m)" + pattern).MatchString(text) {
		t.Errorf("no line matches %q", pattern)
	}
}

const ticketTakenTwice = `{"format":"raftcheck-history","version":1,"workload":"tickets","checker":"unique-tickets","seed":0}
{"index":0,"time_ns":1,"process":0,"type":"invoke","f":"take"}
{"index":1,"time_ns":2,"process":0,"type":"ok","f":"take","value":"7"}
{"index":2,"time_ns":3,"process":1,"type":"invoke","f":"take"}
{"index":3,"time_ns":4,"process":1,"type":"ok","f":"take","value":"7"}
`

func (o ownStore) withoutCluster(t *testing.T) {
	o.expect(t, exit.Valid, `^ +deaf$`, "list")
	o.expect(t, exit.Valid, `^ +deaf `, "list", "faults")
	out := o.expect(t, exit.Valid, `^  tickets$`, "list", "--system", "ownstore")
	if strings.Contains(out, "warning") {
		t.Error("the adapter has a misspelt method")
	}
	o.expect(t, exit.Valid, `^tickets`, "__complete", "test", "--workload", "ti")
	addFile(t, filepath.Join(o.dir, "twice.jsonl"), ticketTakenTwice)
	o.expect(t, exit.Invalid, `Ticket "7" was handed out twice`, "check", "twice.jsonl")
	o.expect(t, exit.Valid, `2 of 2 operations prove it`, "shrink", "twice.jsonl")
}

// ownStoreArgs returns a command with the flags that select the example's parts.
func ownStoreArgs(command, runtime string, more ...string) []string {
	return append([]string{command, "--system", "ownstore", "--workload", "tickets", "--faults",
		"deaf", "--binary", raftnode, "--nodes", "3", "--runtime", runtime}, more...)
}

func (o ownStore) testOn(t *testing.T, runtime string, timeLimit time.Duration) {
	const promise = "no ticket is handed out twice"
	stdout, stderr := o.requireValid(t,
		ownStoreArgs("test", runtime, "--time-limit", timeLimit.String())...)
	mustMatch(t, `faults +deaf`, stdout+stderr)
	mustMatch(t, promise, readFile(t, o.dir, "store/latest/report.html"))
	mustMatch(t, `"harms":\["cuts_links"\]`, readFile(t, o.dir, "store/latest/history.jsonl"))
	o.expect(t, exit.Valid, promise, "check", "latest")
}

func (o ownStore) replayOn(t *testing.T, runtime string) {
	var stdout string
	// A replay has the time limit of its run, so more time needs a new run.
	if code := e2e.UntilDecided(6*time.Second, func(limit time.Duration) (code int) {
		o.testOn(t, runtime, limit)
		code, stdout, _ = o.run(t, "replay", "latest", "--runs", "1")
		return code
	}); code != exit.Valid {
		t.Fatalf("exit code %d, want %d", code, exit.Valid)
	}
	mustMatch(t, `valid`, stdout)
}

func (o ownStore) inContainers(t *testing.T) {
	testenv.NeedDocker(t, docker.Connect)
	o.replayOn(t, "docker")
}

func (o ownStore) inNamespaces(t *testing.T) {
	needLocalRuntime(t)
	o.testOn(t, "local", 6*time.Second)
}

func (o ownStore) suite(t *testing.T) {
	needLocalRuntime(t)
	addFile(t, filepath.Join(o.dir, "suite.yaml"), fmt.Sprintf("{nodes: 3, workloads: [tickets], "+
		"faults: [deaf], seeds: [1], systems: [{system: ownstore, binary: %q}]}", raftnode))
	stdout, _ := o.requireValid(t, "suite", "suite.yaml", "--runtime", "local", "--time-limit", "6s")
	mustMatch(t, `1 valid`, stdout)
}

func (o ownStore) search(t *testing.T) {
	needLocalRuntime(t)
	stdout, stderr := o.requireValid(t, ownStoreArgs("explore", "local", "--jobs", "1", "--seed", "1",
		"--time-limit", "4s", "--budget", "30s")...)
	mustMatch(t, ` valid`, stdout+stderr)
}
