package docker

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	endpoint "github.com/docker/cli/cli/context/docker"
	"github.com/docker/cli/cli/context/store"

	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
)

// dockerDir creates a settings directory for the docker command, with a context "far".
func dockerDir(t *testing.T, host, settings string) {
	t.Helper()
	dir := t.TempDir()
	t.Setenv("DOCKER_CONFIG", dir)
	t.Setenv("DOCKER_HOST", "")
	t.Setenv("DOCKER_CONTEXT", "")
	must(t, os.WriteFile(filepath.Join(dir, "config.json"), []byte(settings), 0o600))
	contexts := store.New(filepath.Join(dir, "contexts"), store.NewConfig(
		func() any { return &map[string]any{} },
		store.EndpointTypeGetter(endpoint.DockerEndpoint,
			func() any { return &endpoint.EndpointMeta{} })))
	must(t, contexts.CreateOrUpdate(store.Metadata{Name: "far", Endpoints: map[string]any{
		endpoint.DockerEndpoint: endpoint.EndpointMeta{Host: host}}}))
}

func TestConnectUsesTheEngineOfTheDockerCommand(t *testing.T) {
	fakeEngine(t, "1.47", "linux")
	far := os.Getenv("DOCKER_HOST")
	for _, c := range []struct{ name, settings, context, host, want, problem string }{
		{"the current context", `{"currentContext": "far"}`, "", "", far, ""},
		{"that of the environment", `{"currentContext": "gone"}`, "far", "", far, ""},
		{"DOCKER_HOST comes first", `{"currentContext": "gone"}`, "gone", far, far, ""},
		{"a missing context", `{"currentContext": "gone"}`, "", "", "",
			`read the Docker context "gone"`},
	} {
		t.Run(c.name, func(t *testing.T) {
			dockerDir(t, far, c.settings)
			t.Setenv("DOCKER_CONTEXT", c.context)
			t.Setenv("DOCKER_HOST", c.host)
			e, err := Connect(t.Context(), nil)
			if c.problem != "" {
				wantHint(t, err, c.problem, "docker context ls")
				return
			}
			must(t, err)
			defer e.Close()
			if e.Host != c.want || (e.Context == "far") != (c.host == "") {
				t.Errorf("got %s by context %q, want %s", e.Host, e.Context, c.want)
			}
		})
	}
	t.Run("no engine answers", func(t *testing.T) {
		dockerDir(t, "tcp://127.0.0.1:1", `{"currentContext": "far"}`)
		_, err := Connect(t.Context(), nil)
		wantHint(t, err, `127.0.0.1:1, the address of the context "far"`, "docker context use")
	})
}

// dialStdio does the same as `docker system dial-stdio` at the other end of ssh: it copies data
// between its standard streams and the engine's socket.
func dialStdio(socket string) error {
	conn, err := net.Dial("unix", socket)
	if err != nil {
		return err
	}
	go func() {
		_, _ = io.Copy(conn, os.Stdin)
		_ = conn.(*net.UnixConn).CloseWrite()
	}()
	_, err = io.Copy(os.Stdout, conn)
	return err
}

// TestThroughSSH starts a cluster on an engine that can be reached only through a program named
// ssh, and kills the harness. The reaper must use the same connection.
func TestThroughSSH(t *testing.T) {
	testenv.SkipUnlessLong(t)
	e := testEngine(t)
	socket, ok := strings.CutPrefix(e.Host, "unix://")
	if !ok {
		t.Skip("the engine has no socket on this machine")
	}
	image := testImage(t, e)
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "ssh"), []byte("#!/bin/sh\ncase \"$*\" in\n"+
		"*somebody*engine.test*'docker system dial-stdio') exec '"+os.Args[0]+"' dial '"+socket+
		"' stdio;;\nesac\necho \"unexpected: $*\" >&2; exit 1\n"), 0o755))
	t.Setenv("PATH", dir+string(filepath.ListSeparator)+os.Getenv("PATH"))
	for _, how := range []string{"by DOCKER_HOST", "by the current context"} {
		t.Run(how, func(t *testing.T) {
			dockerDir(t, "ssh://somebody@engine.test", `{"currentContext": "far"}`)
			if how == "by DOCKER_HOST" {
				t.Setenv("DOCKER_HOST", "ssh://somebody@engine.test")
			}
			run := newRun(t)
			t.Cleanup(func() { _, _ = e.Reap(context.Background(), run) })
			harness, _ := startVictim(t, image, image, run, "remove")
			mustBeLeft(t, e, run, itemsOfTwo)
			must(t, harness.Process.Kill())
			ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
			defer cancel()
			for left := []string{""}; len(left) > 0; wait.Sleep(ctx, 10*time.Millisecond) {
				var err error
				if left, err = e.left(ctx, run); err != nil {
					t.Fatalf("the reaper left %v: %v", left, errors.Join(err, context.Cause(ctx)))
				}
			}
		})
	}
}
