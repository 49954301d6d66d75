package sqltest

import (
	"fmt"
	"path/filepath"
	"syscall"
	"testing"
)

// Postgres starts PostgreSQL, and returns when it accepts connections.
func Postgres(tb testing.TB) *Server {
	tb.Helper()
	bin := NeedPostgres(tb)
	s := newServer(tb, "postgres")
	s.run(tb, filepath.Join(bin, "initdb"), "-D", "data", "--no-sync", "--encoding=UTF8",
		"--wal-segsize=1", "--auth=scram-sha-256", "--username="+s.User,
		"--pwfile="+s.write(tb, "password", s.Password))
	cmd := s.command(filepath.Join(bin, "postgres"), "-D", "data",
		"--listen_addresses="+s.Addr.Addr().String(), fmt.Sprint("--port=", s.Addr.Port()),
		"--unix_socket_directories=", "--fsync=off", "--shared_buffers=16MB",
		"--ssl=on", "--ssl_cert_file="+s.CAFile, "--ssl_key_file="+s.path("key.pem"))
	// Unlike SIGKILL, SIGQUIT lets it wait for its children and remove its shared memory.
	s.serve(tb, cmd, "ready to accept connections", syscall.SIGQUIT)
	return s
}

// NeedPostgres returns the directory of initdb and postgres. It skips or fails the test if
// PostgreSQL is not installed.
func NeedPostgres(tb testing.TB) string {
	tb.Helper()
	return filepath.Dir(findInstalled(tb, "/usr/lib/postgresql/*/bin/postgres", "postgresql"))
}
