package program

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/exit"
)

// copyCompose copies the repository's Compose file and its example into a new directory, and builds
// the node there. It returns the path of the example, and the directory.
func copyCompose(t *testing.T) (system, dir string) {
	t.Helper()
	dir = t.TempDir()
	for _, name := range []string{"docker-compose.yml", "Dockerfile", "LICENSE",
		"examples/compose.yaml"} {
		text, err := os.ReadFile(filepath.Join("../../..", name))
		if err != nil {
			t.Fatal(err)
		}
		addFile(t, filepath.Join(dir, name), string(text))
	}
	build := exec.CommandContext(t.Context(), "go", "build", "-o", filepath.Join(dir, "bin/raftnode"),
		"../../raftnode")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build: %v\n%s", err, out)
	}
	return filepath.Join(dir, "examples/compose.yaml"), dir
}

func addFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// moreServices makes the nodes another user, orders their start, and adds a job.
const moreServices = `
services:
  n1: {user: "4711:4711", depends_on: {job: {condition: service_completed_successfully}}}
  n2: {user: "4711", depends_on: [n1], configs: [{source: note, target: /etc/note}]}
  n3: {depends_on: {n2: {condition: service_healthy}}}
  job: {build: {context: ., target: prebuilt}, command: [version]}
configs: {note: {content: 172.30.77.11}}
`

// byCompose tests the cluster of the repository's Compose file, which has fixed addresses.
func (c command) byCompose(t *testing.T) {
	system, dir := copyCompose(t)
	text, err := os.ReadFile(system)
	if err != nil {
		t.Fatal(err)
	}
	more := filepath.Join(dir, "examples/more.yaml")
	addFile(t, filepath.Join(dir, "more.yml"), moreServices)
	addFile(t, more, strings.Replace(string(text), "file: ../docker-compose.yml",
		"file: [../docker-compose.yml, ../more.yml]", 1))
	store := t.TempDir()
	for _, system := range []string{system, more} {
		code, _, _ := c.run(t, "test", "--system", system, "--time-limit", "6s", "--store", store,
			"--seed", "1", "--faults", "partition-leader,kill", "--quiet")
		if code != exit.Valid {
			t.Errorf("%s: exit code %d, want %d", filepath.Base(system), code, exit.Valid)
		}
	}
	if code, _, _ := c.run(t, "test", "--system", system, "--time-limit", "6s", "--store",
		t.TempDir(), "--seed", "1", "--faults", "membership-add", "--quiet"); code != exit.Valid {
		t.Errorf("with a new member: exit code %d, want %d", code, exit.Valid)
	}
	if log, err := os.ReadFile(filepath.Join(store, "latest/nodes/job.service.log")); len(log) < 2 {
		t.Errorf("the log of the job is %q: %v", log, err)
	}
}
