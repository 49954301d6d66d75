package docker

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/docker/docker/client"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/clustertest"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
)

// testEngine connects to the engine, and skips the test if there is none.
func testEngine(t testing.TB) *Engine {
	t.Helper()
	return testenv.NeedDocker(t, Connect)
}

// testImage returns the image of testnode, which is node, driver and agent in one program.
func testImage(t testing.TB, e *Engine) string {
	t.Helper()
	return testImageAs(t, e, "")
}

// testImageAs is testImage with another name for the program.
func testImageAs(t testing.TB, e *Engine, name string) string {
	t.Helper()
	checkout, err := FindCheckout(".")
	if err != nil {
		t.Fatal(err)
	}
	ref, err := e.BuildGoImage(t.Context(), GoBuild{Checkout: checkout,
		Package: "./e2e/testnode"}, ImageSpec{Program: name})
	if err != nil {
		t.Fatal(err)
	}
	return ref
}

func testRuntime(t testing.TB, e *Engine, image string) *Runtime {
	return New(e, Config{ToolImage: image, Log: e.log})
}

// left returns the objects that are left of a run.
func (e *Engine) left(ctx context.Context, run string) ([]string, error) {
	found, err := e.list(ctx, run)
	var names []string
	for _, f := range found {
		names = append(names, f.String())
	}
	return names, err
}

// TestRuntime passes all streams through the engine, as a remote engine requires. It leaves to
// [TestSharingRuntime] the tests of what an agent does to a running node's network or disk, since
// agents are reached in the same way in both.
func TestRuntime(t *testing.T) {
	testConformance(t, func(e *Engine) (*Runtime, string) {
		image := testImage(t, e)
		return testRuntime(t, e, image), image
	}, "CutData", "CutClients", "Reset", "Shape", "MessageFaults", "DiskErrors", "DamagedDisk",
		"StalledDisk")
}

// testConformance runs the suite of all runtimes, except the tests in skip. open returns a runtime
// and the nodes' image.
func testConformance(t *testing.T, open func(*Engine) (*Runtime, string), skip ...string) {
	testenv.SkipUnlessLong(t)
	e := testEngine(t)
	rt, image := open(e)
	var parallel sync.Map // tests that have called Parallel; a test may ask for several runtimes
	clustertest.Run(t, clustertest.Config{
		New: func(t *testing.T) cluster.Runtime {
			if slices.Contains(skip, strings.Split(t.Name(), "/")[1]) {
				t.Skip("TestSharingRuntime runs it")
			}
			if _, called := parallel.LoadOrStore(t, true); !called {
				t.Parallel() // most of the time a test waits for the engine
			}
			return rt
		},
		Image: image,
		Next:  testImageAs(t, e, "nextnode"),
		Left:  e.left,
	})
}

// unconnected returns the engine of DOCKER_HOST without connecting to it.
func unconnected(t *testing.T) *Engine {
	t.Helper()
	return engineAt(t, os.Getenv("DOCKER_HOST"))
}

// engineAt returns an Engine for host without reading the engine's version.
func engineAt(t *testing.T, host string) *Engine {
	t.Helper()
	cli, err := client.NewClientWithOpts(client.WithHost(host), client.WithVersion(MinAPI))
	if err != nil {
		t.Fatal(err)
	}
	e := &Engine{cli: cli, Host: host, log: slog.New(slog.DiscardHandler)}
	if e.moby, err = newMobyClient(cli); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { e.Close() })
	return e
}

func asError(err error) (*Error, bool) { return errors.AsType[*Error](err) }

// TestAgentDies kills an agent, which also ends the node. The exit must not be attributed to the
// harness.
func TestAgentDies(t *testing.T) {
	testenv.SkipUnlessLong(t)
	e := testEngine(t)
	image := testImage(t, e)
	c, err := testRuntime(t, e, image).Up(t.Context(), cluster.Spec{Run: newRun(t),
		System: clustertest.System{}, Image: image, Nodes: 2})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { must(t, c.Down(context.Background())) }()
	p := c.(*dockerCluster).nodes[0]
	must(t, e.cli.ContainerKill(t.Context(), p.name("-agent"), "KILL"))
	select {
	case x := <-c.Exits():
		if x.Node != "n1" || x.Asked {
			t.Errorf("got %+v, want the exit of n1, not asked for", x)
		}
	case <-time.After(30 * time.Second):
		t.Error("no exit was reported")
	}
	<-p.Agent.Done()
	if _, err := p.State(t.Context()); !errors.Is(err, wire.ErrClosed) {
		t.Errorf("state: got %v, want %v", err, wire.ErrClosed)
	}
	if s, err := c.Host("n2").State(t.Context()); err != nil || s != cluster.Running {
		t.Errorf("the other node: got %s, %v", s, err)
	}
}
