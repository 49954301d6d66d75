package clusters

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/cluster/docker"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// TestDocker tests the compiled program with containers.
func TestDocker(t *testing.T) {
	testenv.NeedDocker(t, docker.Connect)
	t.Parallel()
	c := raftcheck
	t.Run("a clean node is valid and checked the same again", c.clean)
	testenv.SkipUnlessLong(t)
	t.Run("the cluster of a Compose file is valid", c.byCompose)
	t.Run("the lines that doctor prints correct a draft", c.correctDraft)
	t.Run("a planted bug is found and explained", c.planted)
	t.Run("a crash state fails without any fault, and again in a replay", c.crashState)
	t.Run("a store that a file describes is checked like any other", c.byFile)
	t.Run("the coverage of killed nodes is collected", c.coverage)
	t.Run("no node is blamed when one of our containers dies", c.killContainer)
	t.Run("an image that is missing or dies at boot is reported with a hint", c.badImage)
}

func (c command) clean(t *testing.T) {
	store := t.TempDir()
	_, stderr := c.requireValid(t, "test", "--nodes", "3", "--runs-dir", store, "--seed", "1",
		"--faults", "partition-leader,pause,kill", "--quiet", "--time-limit", "14s")
	if stderr != "" {
		t.Errorf("with --quiet it wrote %q to stderr", stderr)
	}
	h, err := history.ReadFile(filepath.Join(store, "latest", "history.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	if !h.Complete || len(h.Header.Images) != 3 {
		t.Errorf("complete %v, images %v", h.Complete, h.Header.Images)
	}
	assertFaults(t, h, "partition-leader", "pause", "kill")
	for _, id := range h.Header.Nodes {
		log, err := os.ReadFile(filepath.Join(store, "latest", "nodes", id+".log"))
		if err != nil || !bytes.Contains(log, []byte(`"ev":"start"`)) {
			t.Errorf("the log of %s has no start of the node: %v", id, err)
		}
	}
	old, err := os.ReadFile(filepath.Join(store, "latest", "verdict.json"))
	if err != nil {
		t.Fatal(err)
	}
	c.env = []string{"DOCKER_HOST=unix:///nowhere/docker.sock"}
	code, again, _ := c.run(t, "check", "latest", "--runs-dir", store, "--json")
	if code != exit.Valid || again != string(old) {
		t.Errorf("checked again, without Docker: exit code %d, another verdict: %v",
			code, again != string(old))
	}
}

// byFile tests raftnode as an unknown system: described by a file, and from a binary.
func (c command) byFile(t *testing.T) {
	store := t.TempDir()
	c.requireValid(t, "test", "--nodes", "3", "--runs-dir", store, "--seed", "1", "--faults", "kill",
		"--quiet", "--system", "testdata/raftkv.yaml", "--binary", raftnode, "--time-limit", "8s")
	h, err := history.ReadFile(filepath.Join(store, "latest", "history.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	assertFaults(t, h, "kill")
	done := map[string]int{}
	for op := range h.Ops.All() {
		if op.Process.IsClient() && op.Type == history.Ok {
			done[op.F]++
		}
	}
	if h.Header.System != "raftkv-by-file" || done["cas"] == 0 {
		t.Errorf("system %q, operations %v", h.Header.System, done)
	}
}

func (c command) coverage(t *testing.T) {
	node := filepath.Join(t.TempDir(), "raftnode")
	must(t, compile("cmd/raftnode", node, static(), "-coverpkg=.,../../node/raft"))
	store := t.TempDir()
	_, stderr := c.requireValid(t, "test", "--nodes", "3", "--runs-dir", store, "--seed", "1",
		"--faults", "kill", "--quiet", "--binary", node, "--time-limit", "8s")
	if !strings.Contains(stderr, "statements ran") {
		t.Fatal("there is no line on coverage")
	}
	out, err := exec.CommandContext(t.Context(), "go", "tool", "cover", "-func",
		filepath.Join(store, "latest", "coverage", "coverage.out")).CombinedOutput()
	if !regexp.MustCompile(`\sbecomeLeader\s+[1-9]`).Match(out) {
		t.Errorf("becomeLeader did not run according to go tool cover: %v\n%s", err, out)
	}
}

// assertFaults requires that each of these faults was injected with evidence and healed.
func assertFaults(t *testing.T, h *history.History, names ...string) {
	t.Helper()
	seen := map[string]bool{}
	for op := range h.Ops.All() {
		if op.Process != history.Nemesis || op.Type != history.Info {
			continue
		}
		var v nemesis.Value
		if err := json.Unmarshal(op.Value, &v); err != nil {
			t.Fatal(err)
		}
		switch v.Outcome {
		case nemesis.Installed:
			seen[op.F] = v.Evidence != nil && len(v.Nodes) > 0
		case nemesis.Healed:
		default:
			t.Errorf("%s of %s: %s, %s", v.Action, op.F, v.Outcome, v.Reason)
		}
	}
	for _, name := range names {
		if !seen[name] {
			t.Errorf("%s was not installed with evidence", name)
		}
	}
}

// buildMutant returns the value of --image for a mutant.
func (c command) buildMutant(t *testing.T, name string) string {
	t.Helper()
	c.path = filepath.Join(t.TempDir(), "dev")
	must(t, compile("dev", c.path, nil))
	code, image, _ := c.run(t, "mutants", "build", name)
	if code != exit.Valid {
		t.Fatalf("build: exit code %d", code)
	}
	return strings.TrimSpace(image)
}

func (c command) planted(t *testing.T) {
	image := c.buildMutant(t, "C06")
	// The run ends at the first anomaly, however long a busy machine takes to show it.
	code, out, _ := c.run(t, "test", "--nodes", "3", "--time-limit", "10m", "--fail-fast",
		"--runs-dir", t.TempDir(), "--workload", "register", "--seed", "1", "--faults", "pause",
		"--quiet", "--image", image)
	if code != exit.Invalid {
		t.Fatalf("exit code %d, want %d", code, exit.Invalid)
	}
	for _, want := range []string{"linearizability", "operations ", "key k"} {
		if !strings.Contains(out, want) {
			t.Errorf("the report does not say %q", want)
		}
	}
}

// crashState tests a node that refuses its lock file if that is empty.
func (c command) crashState(t *testing.T) {
	image := c.buildMutant(t, "U13")
	store := t.TempDir()
	code, out, _ := c.run(t, "test", "--nodes", "1", "--time-limit", "3s", "--runs-dir", store,
		"--workload", "register", "--faults", "none", "--crash-states", "kill",
		"--crash-points", "create LOCK", "--quiet", "--image", image)
	if code != exit.Invalid || !strings.Contains(out, "it is locked by") {
		t.Fatalf("exit code %d, want %d and the node's last words", code, exit.Invalid)
	}
	code, out, _ = c.run(t, "replay", "latest", "--runs-dir", store, "-n", "1")
	if code != exit.Invalid || !strings.Contains(out, "of the saved run: 0 crash states recovered, ") {
		t.Errorf("replay: exit code %d, want %d and a failure on the saved state", code, exit.Invalid)
	}
}

func (c command) badImage(t *testing.T) {
	engine, err := docker.Connect(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer engine.Close()
	tools, err := engine.BuildImage(t.Context(), docker.ImageSpec{
		Name: "raftcheck-tools", Program: "raftcheck", Label: "tools", Binary: c.path,
	})
	if err != nil {
		t.Fatal(err)
	}
	// The image of the tools contains no node, and exits when it is started as one.
	for _, tc := range []struct{ image, want string }{
		{"raftcheck-no-such-image:1", "no image raftcheck-no-such-image:1"},
		{tools, "unknown flag: --id"},
	} {
		code, out, errs := c.run(t, "test", "--nodes", "3", "--runs-dir", t.TempDir(),
			"--image", tc.image)
		if code != exit.Failure || out != "" {
			t.Errorf("%s: exit code %d, on stdout %q", tc.image, code, out)
		}
		if !strings.Contains(errs, tc.want) || !strings.Contains(errs, "hint: ") {
			t.Errorf("%s: it says\n%s", tc.image, errs)
		}
	}
	code, out, _ := c.run(t, "explore", "--nodes", "3", "--faults", "kill", "--runs-dir", t.TempDir(),
		"--image", tools, "--jobs", "1", "--fail-fast", "--replays", "0")
	if code != exit.Invalid || !strings.Contains(out, "does not start") {
		t.Errorf("a search of an image that dies at boot: exit code %d", code)
	}
}
