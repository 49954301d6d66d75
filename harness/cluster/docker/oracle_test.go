package docker

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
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

	"github.com/docker/docker/api/types/container"
	"github.com/google/go-cmp/cmp"
	"github.com/rogpeppe/go-internal/txtar"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/harness/cluster/simulated"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
	"github.com/raftcheck/raftcheck/simulation"
	"github.com/raftcheck/raftcheck/simulation/simtest"
	"github.com/raftcheck/raftcheck/systems/compose"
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

// plainServiceName is the service of testdata/oracle.txt that has the defaults of docker run.
const plainServiceName = "a-service-with-a-name-of-forty-characters"

// reports is what testdata/witness sees at its first start, and after SIGTERM and a restart.
type reports [2][]string

// reportsOf restarts the containers of a Compose service in turn, and returns their reports.
func reportsOf(t *testing.T, e *Engine, ids []string) []reports {
	t.Helper()
	all := make([]reports, len(ids))
	for start := range 2 {
		for i, id := range ids {
			if start > 0 {
				must(t, e.cli.ContainerRestart(t.Context(), id, container.StopOptions{}))
			}
			all[i][start] = seen(t, start+1, func() string {
				text, _ := e.lastLines(t.Context(), id, 1000)
				return text
			})
		}
	}
	return all
}

// mustReport starts a cluster of witnesses, and compares their reports with want.
func mustReport(t *testing.T, rt cluster.Runtime, spec cluster.Spec, want []reports) {
	t.Helper()
	ctx := t.Context()
	spec.Run, spec.Nodes, spec.LogDir = newRun(t)+strings.Repeat("-long", 10), len(want), t.TempDir()
	c, err := rt.Up(ctx, spec)
	must(t, err)
	defer func() { must(t, c.Down(ctx)) }()
	compare := func(id sut.NodeID, starts int, want []string) {
		got := seen(t, starts, func() string {
			text, _ := os.ReadFile(fmt.Sprintf("%s/%s.log", spec.LogDir, id))
			return string(text)
		})
		if diff := cmp.Diff(got, want); diff != "" {
			t.Errorf("%s of %d, start %d (-raftcheck +Compose):\n%s", id, spec.Nodes, starts, diff)
		}
	}
	for start := range 2 {
		for i, n := range c.Nodes() {
			if start > 0 {
				must(t, errors.Join(c.Host(n.ID).Signal(ctx, cluster.Term), c.Host(n.ID).Start(ctx)))
			}
			compare(n.ID, start+1, want[i][start])
		}
	}
	for _, service := range deploy.OtherIDs[sut.NodeID](deploy.Of(spec.System)) {
		if strings.HasSuffix(string(service), plainServiceName) {
			mustCutOff(t, c.Host("n1"), service)
		}
	}
	// A wiped node gets its copies again, and keeps what the job wrote to the shared directory.
	n := c.Host("n1").(*pod.Pod)
	must(t, n.Signal(ctx, cluster.Kill))
	must(t, n.WithLock(func() error { return n.Runner.Wipe(ctx) }))
	must(t, n.Start(ctx))
	compare("n1", 3, want[0][0])
}

// mustCutOff checks that a partition drops the packets of a service that is not a node.
func mustCutOff(t *testing.T, h cluster.Host, service sut.NodeID) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	must(t, h.Cut(ctx, []sut.NodeID{service}))
	must(t, wait.Until(ctx, wait.Interval, func() bool {
		dropped, _ := h.Dropped(ctx)
		return dropped[service] > 0
	}))
	must(t, h.Cut(ctx, nil))
}

// oracle has what the witnesses have seen under Compose.
type oracle struct {
	Image           string
	Images          *simulated.Images
	Cluster         *deploy.Cluster
	Composed, Plain []reports
}

func (o oracle) compare(t *testing.T, rt cluster.Runtime, withDisk bool) {
	spec := cluster.Spec{Image: o.Image, System: composed{cluster: o.Cluster}, Disk: withDisk}
	mustReport(t, rt, spec, o.Composed)
	spec.System = litterer{command: sut.Command{Args: []string{"plain"}, DataDir: "/m/data"}}
	mustReport(t, rt, spec, o.Plain)
}

// compareInSimulation runs the test again, as the first process of a simulation in a [Simulator].
func (o oracle) compareInSimulation(t *testing.T, e *Engine) {
	if err := simulation.Check(); err != nil {
		t.Skip(err)
	}
	ctx, cfg := t.Context(), simtest.ConfigFor(t, filepath.Join(t.TempDir(), "tools"), 1)
	// This program may have the race detector, which is useless in a simulation.
	build := exec.CommandContext(ctx, "go", "test", "-c", "-vet=off", "-o", cfg.Main.Program)
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build: %v\n%s", err, out)
	}
	tools, err := e.BuildImage(ctx, ImageSpec{Name: "raftcheck-test-tools", Binary: cfg.Main.Program,
		Program: "tools", Label: "test-tools"})
	must(t, err)
	s, err := New(e, Config{ToolImage: tools}).StartSimulator(ctx, "simulator")
	must(t, err)
	defer func() {
		must(t, s.Close(ctx))
		mustBeLeft(t, e, s.run, 0)
	}()
	image, err := e.Inspect(ctx, o.Image)
	must(t, errors.Join(err, s.Load(ctx, image.ID)))
	o.Images = &simulated.Images{Build: image}
	for _, all := range [][]reports{o.Composed, o.Plain} {
		for i := range all {
			for start, lines := range all[i] {
				all[i][start] = slices.DeleteFunc(lines,
					func(line string) bool { return strings.HasPrefix(line, "sees in /proc") })
			}
		}
	}
	cfg.ImagesDir, cfg.Main.Program = SimulatorDir, "/tools"
	cfg.Main.Input, err = json.Marshal(o)
	must(t, err)
	var output strings.Builder
	if err := s.Serve(ctx, func(host io.ReadWriter) error {
		_, err := simulation.RunOn(host, cfg, &output, nil)
		return err
	}); err != nil {
		t.Errorf("%v\n%s", err, strings.ReplaceAll(output.String(), "--- ", ""))
	}
}

// TestContainersAreAsComposeStartsThem compares what a program sees under Compose and as a node.
// docs/reference/RUNTIMES.md lists the differences, which testdata/witness does not look at.
func TestContainersAreAsComposeStartsThem(t *testing.T) {
	if simtest.IsInside() {
		var o oracle
		must(t, json.NewDecoder(os.Stdin).Decode(&o))
		o.compare(t, simulated.Runtime{Images: o.Images}, false)
		return
	}
	testenv.SkipUnlessLong(t)
	t.Parallel()
	e, ctx, dir, ownDir := testEngine(t), t.Context(), t.TempDir(), t.TempDir()
	runCompose, name := composeIn(t, dir), "oracle"+strings.ToLower(rand.Text()[:8])
	writeProject(t, dir, name)
	writeProject(t, ownDir, name)
	d, err := compose.Read(ctx, compose.Request{
		Files: []string{ownDir + "/docker-compose.yml", ownDir + "/docker-compose.override.yml"},
		Kinds: []compose.Kind{{Services: []string{"store"}}, {Services: []string{"gateway"}}}})
	must(t, err)
	image, err := e.BuildContext(ctx, *d.Nodes[0].Build)
	must(t, err)

	t.Cleanup(func() { runCompose("down", "--volumes", "--rmi", "all", "--timeout", "0") })
	runCompose("build")
	runCompose("up", "--detach")
	ids := strings.Fields(runCompose("ps", "-q", "store") + runCompose("ps", "-q", "gateway"))
	for _, id := range ids {
		info, err := e.cli.ContainerInspect(ctx, id)
		must(t, err)
		if !slices.Contains(slices.Concat(d.NodeAliases()...), info.Name[1:]) {
			t.Errorf("no node has the name of the container %s", info.Name)
		}
	}
	o := oracle{Image: image, Cluster: d, Composed: reportsOf(t, e, ids),
		Plain: reportsOf(t, e, strings.Fields(runCompose("ps", "-q", plainServiceName)))}
	o.compare(t, testRuntime(t, e, testImage(t, e)), false)
	t.Run("pooled", func(t *testing.T) {
		rt, _ := pooledRuntime(t, e)
		rt.cfg.Pool.notify = func(text string) { t.Log(text) } // it cannot undo the job's write
		o.compare(t, rt, false)
		o.compare(t, rt, true)
	})
	t.Run("simulated", func(t *testing.T) { o.compareInSimulation(t, e) })
	if text, _ := os.ReadFile(ownDir + "/shared/file"); string(text) != "before the job\n" {
		t.Errorf("a run changed a file of the user to %q", text)
	}
}
