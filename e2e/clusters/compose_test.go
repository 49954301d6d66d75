package clusters

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// copyCompose copies the repository's Compose file, its example and the node into a new directory.
// It returns the path of the example, and the directory.
func copyCompose(t *testing.T) (system, dir string) {
	t.Helper()
	dir = t.TempDir()
	for _, name := range []string{"docker-compose.yml", "Dockerfile", "LICENSE",
		"examples/compose.yaml"} {
		addFile(t, filepath.Join(dir, name), readFile(t, checkout, name))
	}
	addFile(t, filepath.Join(dir, "bin/raftnode"), readFile(t, raftnode))
	return filepath.Join(dir, "examples/compose.yaml"), dir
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
		c.requireValid(t, "test", "--system", system, "--runs-dir", store, "--seed", "1",
			"--faults", "partition-leader,kill", "--quiet", "--time-limit", "6s")
	}
	c.requireValid(t, "test", "--system", system, "--runs-dir", t.TempDir(), "--seed", "1",
		"--faults", "membership-add", "--quiet", "--time-limit", "6s")
	if log, err := os.ReadFile(filepath.Join(store, "latest/nodes/job.service.log")); len(log) < 2 {
		t.Errorf("the log of the job is %q: %v", log, err)
	}
}
