//go:build linux

package described

import (
	"io"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/program"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
)

// refusingScript refuses all requests. It and its child keep the pipe "alive" open.
const refusingScript = `#!/bin/sh
exec 3>alive
echo "$@" >&3
sleep 60 >/dev/null 2>&1 &
read request
echo '{"id": 1, "error": {"code": 11}}'
wait
`

func TestProgramsOfARunningClusterEndWithTheRun(t *testing.T) {
	for _, keys := range []string{
		"binary: client", "command: [./client, '{{.Node.Addr}}', '{{.Node.Port}}']",
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "client"), []byte(refusingScript), 0o755); err != nil {
			t.Fatal(err)
		}
		alive := openPipe(t, filepath.Join(dir, "alive"))
		s, err := New(sut.Ref{Name: filepath.Join(dir, "s.yaml"),
			Spec: "attach: {endpoints: ['a:1', 'b:2']}\nprogram: {" + keys + "}"})
		if err != nil {
			t.Fatal(err)
		}
		_, err = s.Status(t.Context(), sut.Node{ID: "n1"})
		if !program.HasCode(err, program.CodeUnavailable) {
			t.Errorf("%s: got %v, want a refusal", keys, err)
		}
		client := dial(t, s, sut.Node{ID: "n2"})
		wantMeaning(t, client.Put(t.Context(), "k", "1"), sysfile.MeansFail)
		_ = client.Close() // its program becomes a spare
		s.CloseIdle()
		_ = alive.SetReadDeadline(time.Now().Add(20 * time.Second))
		if got, err := io.ReadAll(alive); err != nil || string(got) != "a 1\nb 2\n" {
			t.Errorf("%s: got %q, %v; want both endpoints, and no process left", keys, got, err)
		}
	}
}

// openPipe creates a named pipe, and opens it for reading.
func openPipe(t *testing.T, path string) *os.File {
	t.Helper()
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	pipe, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = pipe.Close() })
	return pipe
}

func TestVerifyRunsInTheDirectoryOfTheFile(t *testing.T) {
	dir := t.TempDir()
	s, err := New(sut.Ref{Name: filepath.Join(dir, "s.yaml"), Spec: `attach: {endpoints: 'a:1'}
faults: {f: {inject: {command: [x]}, undo: {command: [x]}, verify: {command: [test, -p, here]}}}` +
		redirectedRequests})
	if err != nil {
		t.Fatal(err)
	}
	openPipe(t, filepath.Join(dir, "here"))
	if err := s.Maintain(t.Context(), sut.Node{ID: "n1"}, s.Faults()[0].Verify); err != nil {
		t.Error(err)
	}
}
