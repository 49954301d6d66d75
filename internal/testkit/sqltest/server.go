// Package sqltest starts real SQL servers for tests, and cuts connections to them.
//
// The servers are PostgreSQL and MariaDB from Debian's packages. A test is skipped if its server is
// not installed; with RAFTCHECK_REQUIRE_SQL=1 it fails instead.
package sqltest

import (
	"context"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
)

const (
	nobody      = 65534 // the user and group of a server that root starts: PostgreSQL refuses root
	bootTimeout = 2 * time.Minute
)

// A Server is a database server that runs until the test ends. It accepts connections with and
// without TLS, and does not sync its data to disk.
type Server struct {
	Addr     netip.AddrPort
	User     string // has all privileges
	Password string // is required
	Database string // is empty at first
	CAFile   string // a PEM file that verifies the server's certificate for the IP address of Addr

	dir string
}

func newServer(tb testing.TB, database string) *Server {
	tb.Helper()
	dir, err := os.MkdirTemp("", "sqltest") //nolint:usetesting // another user must reach it
	must(tb, err)
	tb.Cleanup(func() { must(tb, os.RemoveAll(dir)) })
	chownToServer(tb, dir)
	s := &Server{Addr: testenv.ReservePort(tb), User: "tester", Password: "open-sesame",
		Database: database, dir: dir}
	cert, key := selfSigned(tb, s.Addr.Addr())
	s.CAFile = s.write(tb, "cert.pem", cert)
	s.write(tb, "key.pem", key)
	return s
}

func (s *Server) path(name string) string { return filepath.Join(s.dir, name) }

// write creates a file that belongs to the server's user, and returns its path.
func (s *Server) write(tb testing.TB, name, text string) string {
	tb.Helper()
	path := s.path(name)
	must(tb, os.WriteFile(path, []byte(text), 0o600))
	chownToServer(tb, path)
	return path
}

// command returns a command that ignores the caller's locale and settings, such as PGDATA.
func (s *Server) command(program string, args ...string) *exec.Cmd {
	cmd := exec.Command(program, args...)
	cmd.Dir, cmd.SysProcAttr = s.dir, processAttributes()
	cmd.Env = []string{"PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C", "TZ=UTC",
		"TMPDIR=" + s.dir}
	return cmd
}

// run runs a program that prepares the server's data.
func (s *Server) run(tb testing.TB, program string, args ...string) {
	tb.Helper()
	runtime.LockOSThread() // see processAttributes
	defer runtime.UnlockOSThread()
	if out, err := s.command(program, args...).CombinedOutput(); err != nil {
		tb.Fatalf("%s: %v\n%s", program, err, out)
	}
}

// serve starts cmd and waits until its log contains the text ready. When the test ends, it sends
// the signal stop.
func (s *Server) serve(tb testing.TB, cmd *exec.Cmd, ready string, stop os.Signal) {
	tb.Helper()
	log, err := os.Create(s.path("log"))
	must(tb, err)
	defer log.Close()
	cmd.Stdout, cmd.Stderr = log, log
	started := make(chan error, 1)
	running, exited := context.WithCancel(context.WithoutCancel(tb.Context()))
	go func() {
		defer exited()
		runtime.LockOSThread() // see processAttributes
		defer runtime.UnlockOSThread()
		started <- cmd.Start()
		_ = cmd.Wait() // the log says more than the exit code
	}()
	must(tb, <-started)
	tb.Cleanup(func() {
		_ = cmd.Process.Signal(stop) // it may have exited already
		<-running.Done()
	})

	ctx, cancel := context.WithTimeout(running, bootTimeout)
	defer cancel()
	logged := func() string {
		text, err := os.ReadFile(log.Name())
		must(tb, err)
		return string(text)
	}
	isReady := func() bool { return strings.Contains(logged(), ready) }
	if wait.Until(ctx, wait.Interval, isReady) != nil {
		tb.Fatalf("%s exited, or was not ready within %v:\n%s", cmd.Path, bootTimeout, logged())
	}
}

// findInstalled returns the last file that matches pattern, which the Debian package pkg installs.
func findInstalled(tb testing.TB, pattern, pkg string) string {
	tb.Helper()
	found, err := filepath.Glob(pattern)
	must(tb, err)
	if len(found) == 0 {
		end := tb.Skipf
		if os.Getenv("RAFTCHECK_REQUIRE_SQL") == "1" {
			end = tb.Fatalf
		}
		end("%s is missing; install the package %s", pattern, pkg)
	}
	return found[len(found)-1]
}

func chownToServer(tb testing.TB, path string) {
	tb.Helper()
	if os.Geteuid() == 0 {
		must(tb, os.Chown(path, nobody, nobody))
	}
}

func must(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}
