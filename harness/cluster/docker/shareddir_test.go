package docker

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/clustertest"
	"github.com/raftcheck/raftcheck/harness/cluster/launcher"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
)

// sharingRuntime returns a runtime whose streams bypass the engine, and the image of testnode.
func sharingRuntime(t testing.TB, e *Engine) (*Runtime, string) {
	t.Helper()
	checkout, err := FindCheckout(".")
	must(t, err)
	image, binary := testImage(t, e), filepath.Join(t.TempDir(), "testnode")
	build := GoBuild{Checkout: checkout, Package: "./e2e/testnode"}
	must(t, build.Run(t.Context(), e.Arch, func(built string) error {
		return launcher.CopyProgram(binary, built)
	}))
	if err := e.CanShare(t.Context(), image, binary); err != nil {
		if testenv.DockerIsRequired() && e.isLocal() && !e.podman {
			t.Fatal(err)
		}
		t.Skipf("needs an engine that sees the files of this machine: %v", err)
	}
	return New(e, Config{ToolImage: image, ToolBinary: binary, Log: e.log}), image
}

// TestSharingRuntime is [TestRuntime] with streams that bypass the engine.
func TestSharingRuntime(t *testing.T) {
	testConformance(t, func(e *Engine) (*Runtime, string) { return sharingRuntime(t, e) })
}

func TestOutputBypassesTheEngineUnlessKept(t *testing.T) {
	testenv.SkipUnlessLong(t)
	t.Parallel()
	e := testEngine(t)
	rt, image := sharingRuntime(t, e)
	for _, keep := range []bool{false, true} {
		wrote, cancel := context.WithTimeout(t.Context(), callTimeout)
		defer cancel()
		run := newRun(t)
		up, err := rt.Up(t.Context(), cluster.Spec{Run: run, System: clustertest.System{},
			Image: image, Nodes: 1, Keep: keep, Lines: func(sut.NodeID, []byte) { cancel() }})
		must(t, err)
		c := up.(*dockerCluster)
		if <-wrote.Done(); errors.Is(wrote.Err(), context.DeadlineExceeded) {
			t.Errorf("keep %v: no line arrived", keep)
		}
		lines, err := e.lastLines(t.Context(), c.nodes[0].containerID(), 1)
		if err != nil || (lines != "") != keep {
			t.Errorf("keep %v: the engine's log has %q, %v", keep, lines, err)
		}
		dir := c.shared
		must(t, c.Down(t.Context()))
		_, err = e.Reap(t.Context(), run)
		must(t, err)
		if dir != nil {
			if _, err := os.Stat(dir.path); !errors.Is(err, fs.ErrNotExist) {
				t.Errorf("%s is left behind: %v", dir.path, err)
			}
		}
	}
}

func TestCanShareFails(t *testing.T) {
	e := testEngine(t)
	rt, image := sharingRuntime(t, e)
	text := filepath.Join(t.TempDir(), "text")
	must(t, os.WriteFile(text, []byte("no program"), 0o600))
	for _, c := range []struct{ name, binary, tmp string }{
		{"the launcher cannot be executed", text, os.TempDir()},
		{"the path is too long for a socket", rt.cfg.ToolBinary,
			filepath.Join(t.TempDir(), strings.Repeat("x", 100))},
		// This path means something else to each process, as paths in a container do.
		{"the engine sees other files", rt.cfg.ToolBinary, "/proc/self/cwd"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			must(t, os.MkdirAll(c.tmp, 0o700))
			t.Setenv("TMPDIR", c.tmp)
			if err := e.CanShare(t.Context(), image, c.binary); err == nil {
				t.Error("got no error")
			}
		})
	}
}

func TestLastLinesAreWhole(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs Linux")
	}
	o := newPipedOutput(streamSocket{}, io.Discard)
	defer o.stop()
	for _, c := range []struct{ text, want string }{
		{"one\n", "one"},
		{"two\nkilled in the mid", "two\nkilled in the mid"},
		{strings.Repeat("secret", 1000) + "\nlast\n", "last"},
	} {
		w, err := o.pipes.Open()
		must(t, err)
		_, err = w.WriteString(c.text)
		must(t, errors.Join(err, w.Close()))
		if got := o.lastLines(2); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestPreloadOfTheServiceOverridesTheImage(t *testing.T) {
	image := []string{"A=b", "LD_PRELOAD=image.so"}
	for want, service := range map[string]map[string]string{
		"image.so": nil, "own.so": {"LD_PRELOAD": "own.so"}, "": {"LD_PRELOAD": ""},
	} {
		if got := preloadOf(deploy.Service{Env: service}, image); got != want {
			t.Errorf("%v: got %q, want %q", service, got, want)
		}
	}
}
