package sqltest

import (
	"fmt"
	"os"
	"slices"
	"testing"
)

const installMariaDB = "/usr/bin/mariadb-install-db"

// MySQL starts MariaDB, and returns when it accepts connections.
func MySQL(tb testing.TB) *Server {
	tb.Helper()
	program := NeedMySQL(tb)
	s := newServer(tb, "test")
	common := []string{"--no-defaults", "--datadir=" + s.path("data"), "--skip-name-resolve",
		"--innodb-log-file-size=8M", "--innodb-buffer-pool-size=16M",
		"--innodb-flush-log-at-trx-commit=0", "--debug-no-sync"}
	s.run(tb, installMariaDB, slices.Concat(common, []string{"--skip-test-db", "--force"})...)
	setup := fmt.Sprintf("CREATE DATABASE %s;\n"+
		"GRANT ALL ON *.* TO %s IDENTIFIED BY '%s' WITH GRANT OPTION;\n",
		s.Database, s.User, s.Password)
	cmd := s.command(program, append(common,
		"--bind-address="+s.Addr.Addr().String(), fmt.Sprint("--port=", s.Addr.Port()),
		"--socket=socket", "--init-file="+s.write(tb, "setup.sql", setup),
		"--ssl-cert="+s.CAFile, "--ssl-key="+s.path("key.pem"))...)
	s.serve(tb, cmd, "ready for connections", os.Kill)
	return s
}

// NeedMySQL returns the path of mariadbd. It skips or fails the test if MariaDB is not installed.
func NeedMySQL(tb testing.TB) string {
	tb.Helper()
	program := findInstalled(tb, "/usr/sbin/mariadbd", "mariadb-server-core")
	findInstalled(tb, "/usr/bin/mariadb", "mariadb-client-core")
	return program
}
