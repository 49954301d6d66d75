// Package clusters tests the compiled program on real clusters, in containers and in namespaces.
// These tests run in real time, so they must allow for a busy machine. What does not need a real
// cluster is tested in package program, in virtual time.
package clusters

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/e2e"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// checkout is the root of the repository.
const checkout = "../.."

// TestMain compiles these programs once for all tests. The node is static, so that it also runs in
// an empty image.
var (
	raftcheck command
	raftnode  string
)

func TestMain(m *testing.M) {
	if testenv.SkipsClusters() {
		return
	}
	if err := runWithPrograms(m); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func runWithPrograms(m *testing.M) error {
	dir, err := os.MkdirTemp("", "raftcheck-programs")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	raftcheck.path, raftnode = filepath.Join(dir, "raftcheck"), filepath.Join(dir, "raftnode")
	// The tests mostly wait for their clusters. A flag of go test takes precedence.
	err = errors.Join(flag.Set("test.parallel", strconv.Itoa(2*runtime.GOMAXPROCS(0))),
		compile("cmd/raftcheck", raftcheck.path, nil), compile("cmd/raftnode", raftnode, static()))
	if err == nil {
		m.Run()
	}
	return err
}

// static returns the environment in which [compile] makes a static program.
func static() []string { return []string{"CGO_ENABLED=0"} }

// compile builds the main package in a directory of the checkout, as the program at path.
func compile(dir, path string, env []string, flags ...string) error {
	cmd := exec.Command("go", append([]string{"build", "-ldflags=-s", "-o", path}, flags...)...)
	cmd.Dir, cmd.Env = filepath.Join(checkout, dir), append(os.Environ(), env...)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("build %s: %w\n%s", dir, err, out)
	}
	return nil
}

// command is a compiled raftcheck.
type command struct {
	path string
	dir  string   // empty for the directory of this package
	env  []string // in addition to the environment
}

// run runs the program and returns its exit code and output.
func (c command) run(t testing.TB, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	var out, errs bytes.Buffer
	cmd := exec.CommandContext(t.Context(), c.path, args...)
	cmd.Dir, cmd.Env = c.dir, append(os.Environ(), c.env...)
	cmd.Stdout, cmd.Stderr = &out, &errs
	err := cmd.Run()
	if e, ok := errors.AsType[*exec.ExitError](err); ok {
		code = e.ExitCode()
	} else {
		must(t, err)
	}
	t.Logf("raftcheck %s: exit code %d\n%s%s", strings.Join(args, " "), code, &errs, &out)
	return code, out.String(), errs.String()
}

// runUntilDecided is like [command.run] for arguments that end with a duration, such as the value
// of --time-limit. After UNKNOWN, it tries again with more time; see [e2e.UntilDecided].
func (c command) runUntilDecided(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	last := len(args) - 1
	first, err := time.ParseDuration(args[last])
	must(t, err)
	code = e2e.UntilDecided(first, func(limit time.Duration) int {
		code, stdout, stderr = c.run(t, append(args[:last:last], limit.String())...)
		return code
	})
	return code, stdout, stderr
}

// requireValid calls [command.runUntilDecided], and ends the test unless the verdict is valid.
func (c command) requireValid(t *testing.T, args ...string) (stdout, stderr string) {
	t.Helper()
	code, stdout, stderr := c.runUntilDecided(t, args...)
	if code != exit.Valid {
		t.Fatalf("exit code %d, want %d", code, exit.Valid)
	}
	return stdout, stderr
}

// needLocalRuntime skips the test unless it can use all features of the runtime local.
func needLocalRuntime(t testing.TB) {
	t.Helper()
	if runtime.GOOS != "linux" || os.Geteuid() != 0 {
		t.Skip("needs Linux and root, for the runtime local")
	}
}

func addFile(t *testing.T, path, text string) {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(path), 0o755))
	must(t, os.WriteFile(path, []byte(text), 0o755))
}

func readFile(t testing.TB, path ...string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(path...))
	must(t, err)
	return string(content)
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
