package sqltest

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// A client returns a command that sends the statements on its standard input to s, one by one.
type client func(s Server, tls bool) *exec.Cmd

func TestPostgres(t *testing.T) {
	psql := filepath.Join(NeedPostgres(t), "psql")
	testServer(t, *Postgres(t), func(s Server, tls bool) *exec.Cmd {
		mode := "disable"
		if tls {
			mode = "verify-full&sslrootcert=" + s.CAFile
		}
		return s.command(psql, "-XAtqw", "-vON_ERROR_STOP=1", fmt.Sprintf(
			"postgres://%s:%s@%s/%s?sslmode=%s", s.User, s.Password, s.Addr, s.Database, mode))
	})
}

func TestMySQL(t *testing.T) {
	testServer(t, *MySQL(t), func(s Server, tls bool) *exec.Cmd {
		args := []string{"--no-defaults", "-N", "-h" + s.Addr.Addr().String(),
			fmt.Sprint("-P", s.Addr.Port()), "-u" + s.User, "-p" + s.Password, "-D" + s.Database}
		if tls {
			args = append(args, "--ssl-verify-server-cert", "--ssl-ca="+s.CAFile)
		} else {
			args = append(args, "--skip-ssl")
		}
		return s.command("/usr/bin/mariadb", args...)
	})
}

func testServer(t *testing.T, direct Server, connect client) {
	send := func(s Server, tls, succeeds bool, statements string) string {
		t.Helper()
		cmd := connect(s, tls)
		cmd.Stdin = strings.NewReader(statements)
		out, err := cmd.CombinedOutput()
		if (err == nil) != succeeds {
			t.Fatalf("%s: got error %v, want success %v\n%s", statements, err, succeeds, out)
		}
		return string(out)
	}
	send(direct, true, true, "CREATE TABLE t (n int);")
	wrong := direct
	wrong.Password = "wrong"
	send(wrong, false, false, "SELECT 1;")

	proxy := NewProxy(t, direct.Addr)
	proxied := direct
	proxied.Addr = proxy.Addr
	const insert = "BEGIN; SELECT 'READ COMMITTED'; INSERT INTO t VALUES (%d); COMMIT;"
	proxy.CutBefore("COMMIT")
	send(proxied, false, false, fmt.Sprintf(insert, 1))
	proxy.CutAfter("COMMIT")
	send(proxied, false, false, fmt.Sprintf(insert, 2))
	send(proxied, false, true, fmt.Sprintf(insert, 3))
	if got := send(direct, false, true, "SELECT n FROM t ORDER BY n;"); got != "2\n3\n" {
		t.Errorf("got the rows %q, want 2 and 3", got)
	}
	if c, o := proxy.Connections(), proxy.Occurrences(); c != 3 || o != 2 {
		t.Errorf("got %d connections and %d occurrences, want 3 and 2", c, o)
	}
}
