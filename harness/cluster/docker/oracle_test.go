package docker

import (
	"context"
	"crypto/rand"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/rogpeppe/go-internal/txtar"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/internal/system/deploy"
	"github.com/raftcheck/raftcheck/internal/system/deploy/compose"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
)

// composed is a system of which only the containers are known.
type composed struct {
	sut.System
	cluster *deploy.Cluster
}

func (composed) Command(sut.Node, []sut.Node) sut.Command { return sut.Command{} }
func (c composed) Deployment() *deploy.Cluster            { return c.cluster }

// composeIn returns a function that runs Docker Compose in dir, and returns its output.
func composeIn(t *testing.T, dir string) func(args ...string) string {
	t.Helper()
	program := []string{"docker", "compose"}
	if exec.CommandContext(t.Context(), "docker", "compose", "version").Run() != nil {
		program = []string{"docker-compose"}
	}
	if _, err := exec.LookPath(program[0]); err != nil && !testenv.DockerIsRequired() {
		t.Skipf("needs Docker Compose: %v", err)
	}
	return func(args ...string) string {
		ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute) // also in a cleanup
		defer cancel()
		var said strings.Builder
		cmd := exec.CommandContext(ctx, program[0], slices.Concat(program[1:], args)...)
		cmd.Dir, cmd.Stderr = dir, &said
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%v: %v\n%s", cmd, err, &said)
		}
		return string(out)
	}
}

// writeProject writes the project of testdata/oracle.txt to dir.
func writeProject(t *testing.T, dir, name string) {
	t.Helper()
	archive, err := txtar.ParseFile("testdata/oracle.txt")
	must(t, err)
	files := fstest.MapFS{".env": {
		Data: fmt.Appendf(nil, "COMPOSE_PROJECT_NAME=%s\nNET=10.84.%d\n", name, os.Getpid()%256)}}
	for _, f := range archive.Files {
		files[f.Name] = &fstest.MapFile{Data: f.Data}
	}
	must(t, os.CopyFS(dir, files))
	build := exec.CommandContext(t.Context(), "go", "build", "-o", filepath.Join(dir, "image/witness"),
		"./testdata/witness")
	build.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS=linux")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build: %v\n%s", err, out)
	}
	must(t, filepath.WalkDir(dir, func(name string, _ fs.DirEntry, _ error) error {
		return os.Chmod(name, 0o755) // whatever the umask is
	}))
}

// seen waits until a log has as many reports of testdata/witness as it had starts, and returns the
// last report.
func seen(t *testing.T, starts int, log func() string) []string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var reports []string
	if wait.Until(ctx, wait.Interval, func() bool {
		reports = strings.Split(log(), "sees no more")
		return len(reports) > starts
	}) != nil {
		t.Fatalf("the witness did not finish:\n%s", log())
	}
	return regexp.MustCompile(`sees .*`).FindAllString(reports[starts-1], -1)
}

func TestContainersAreAsComposeStartsThem(t *testing.T) {
	testenv.SkipUnlessLong(t)
	t.Parallel()
	e, ctx, dir, logs := testEngine(t), t.Context(), t.TempDir(), t.TempDir()
	oracle, name := composeIn(t, dir), "oracle"+strings.ToLower(rand.Text()[:8])
	writeProject(t, dir, name)
	d, err := compose.Read(ctx, compose.Request{
		Files: []string{dir + "/docker-compose.yml", dir + "/docker-compose.override.yml"},
		Kinds: []compose.Kind{{Services: []string{"store"}}, {Services: []string{"gateway"}}}})
	must(t, err)
	image, err := e.BuildContext(ctx, *d.Nodes[0].Build)
	must(t, err)
	c, err := testRuntime(t, e, testImage(t, e)).Up(ctx, cluster.Spec{Run: name, Image: image,
		System: composed{cluster: d}, Nodes: len(d.Nodes), LogDir: logs})
	must(t, err)
	t.Cleanup(func() { must(t, c.Down(ctx)) })
	if text, _ := os.ReadFile(dir + "/shared/file"); string(text) != "before the job\n" {
		t.Errorf("the run changed a file of the user to %q", text)
	}

	t.Cleanup(func() { oracle("down", "--volumes", "--rmi", "all", "--timeout", "0") })
	oracle("build")
	oracle("up", "--detach")
	ids := strings.Fields(oracle("ps", "-q", "store") + oracle("ps", "-q", "gateway"))
	if len(ids) != len(d.Nodes) {
		t.Fatalf("raftcheck has %d nodes, and Compose %d", len(d.Nodes), len(ids))
	}
	compare := func(i, starts int) {
		got := seen(t, starts, func() string {
			text, _ := os.ReadFile(fmt.Sprintf("%s/n%d.log", logs, i+1))
			return string(text)
		})
		want := seen(t, 1, func() string {
			text, _ := e.lastLines(ctx, ids[i], 1000)
			return text
		})
		if diff := cmp.Diff(got, want); diff != "" {
			t.Errorf("%s, start %d (-raftcheck +Compose):\n%s", d.Nodes[i].Name, starts, diff)
		}
	}
	for i, id := range ids {
		compare(i, 1)
		info, err := e.cli.ContainerInspect(ctx, id)
		must(t, err)
		if !slices.Contains(slices.Concat(d.NodeAliases()...), info.Name[1:]) {
			t.Errorf("no node has the name of the container %s", info.Name)
		}
	}
	// A wiped node gets its copies again, and keeps what the job wrote to the shared directory.
	n := c.(*dockerCluster).nodes[0]
	must(t, c.Host("n1").Signal(ctx, cluster.Kill))
	must(t, n.WithLock(func() error { return n.Wipe(ctx) }))
	must(t, c.Host("n1").Start(ctx))
	compare(0, 2)
}
