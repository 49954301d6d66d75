package docker

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/docker/docker/api/types/container"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/clustertest"
	"github.com/raftcheck/raftcheck/internal/executable"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
)

// TestDynamicProgramInImage builds images of this machine's shell, from scratch and from other
// images, and runs them.
func TestDynamicProgramInImage(t *testing.T) {
	testenv.SkipUnlessLong(t)
	t.Parallel()
	e := testEngine(t)
	shell, err := exec.LookPath("sh")
	needs, needsErr := executable.Of(shell)
	if err != nil || needsErr != nil || needs.Loader == "" || e.CanRun(shell) != nil {
		t.Skip("needs a shell that is dynamic, and an engine that could run it")
	}
	alone, err := e.BuildNodeImage(t.Context(), shell)
	must(t, err)
	beside, err := e.BuildImage(t.Context(), ImageSpec{Name: "raftcheck-shell", Binary: shell,
		Program: "shell", Label: "shell", From: testImage(t, e)})
	must(t, err)
	for _, ref := range []string{alone, beside} {
		c, err := e.cli.ContainerCreate(t.Context(), &container.Config{Image: ref,
			Cmd: []string{"-c", "echo it runs"}}, nil, nil, nil, "")
		must(t, err)
		defer func() { must(t, e.removeContainer(t.Context(), c.ID)) }()
		ended, failed := e.cli.ContainerWait(t.Context(), c.ID, container.WaitConditionNextExit)
		must(t, e.cli.ContainerStart(t.Context(), c.ID, container.StartOptions{}))
		select {
		case <-ended:
		case err := <-failed:
			t.Fatal(err)
		}
		if said, err := e.lastLines(t.Context(), c.ID, 5); err != nil ||
			strings.TrimSpace(said) != "it runs" {
			t.Errorf("%s: got %q, %v", ref, said, err)
		}
	}
}

// TestDynamicLauncher uses agents that are not static, and a node whose image contains only a
// static program.
func TestDynamicLauncher(t *testing.T) {
	testenv.SkipUnlessLong(t)
	t.Parallel()
	e := testEngine(t)
	tools := testImage(t, e)
	if libs, err := e.librariesIn(t.Context(), tools); err != nil || len(libs) == 0 {
		t.Skipf("needs a C compiler, since the agent is static here: %v", err)
	}
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "main.go"), []byte(
		"package main\n\nimport \"time\"\n\nfunc main() { time.Sleep(time.Hour) }\n"), 0o600))
	static := filepath.Join(dir, "static")
	build := exec.CommandContext(t.Context(), "go", "build", "-o", static, "main.go")
	build.Dir = dir
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	image, err := e.BuildNodeImage(t.Context(), static)
	must(t, err)
	c, err := testRuntime(t, e, tools).Up(t.Context(), cluster.Spec{Run: newRun(t), Nodes: 1,
		System: clustertest.System{}, Image: image, Disk: true})
	must(t, err)
	defer func() { must(t, c.Down(context.Background())) }()
	if !c.(*dockerCluster).nodes[0].hasDisk() {
		t.Error("the node started without passing the launcher")
	}
	if s, err := c.Host("n1").State(t.Context()); err != nil || s != cluster.Running {
		t.Errorf("the node: got %s, %v", s, err)
	}
}
