package clusters

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/internal/testkit/sqltest"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// onePostgres describes a PostgreSQL server. It runs in a user namespace, because it refuses to be
// root. Each write takes 5 ms, so that transactions overlap on any machine.
const onePostgres = `
options: {bin: "", isolation: ""}
binary: /bin/sh
node:
  data: /data
  args:
    - -c
    - |
      unshare --user {{.Options.bin}}/initdb -D /data/db -U postgres --no-sync
      echo 'host all all samenet trust' >/data/db/pg_hba.conf
      exec unshare --user {{.Options.bin}}/postgres -D /data/db -h {{.Node.Addr}} -k '' -F
postgres:
  isolation: "{{.Options.isolation}}"
  table: CREATE TABLE raftcheck (k text PRIMARY KEY, v text CHECK (pg_sleep(0.005) IS NOT NULL))
election_timeout: 1s
`

func TestOnePostgresNodeKeepsThePromiseOfItsIsolationLevel(t *testing.T) {
	testenv.SkipUnlessLong(t)
	needLocalRuntime(t)
	t.Parallel()
	bin, dir := sqltest.NeedPostgres(t), t.TempDir()
	system := filepath.Join(dir, "system.yaml")
	addFile(t, system, onePostgres)
	for _, run := range []struct {
		isolation, flags string
		want             int
	}{
		{"serializable", "--workload mixed", exit.Valid},
		{"repeatable read", "--workload bank", exit.Valid},
		{"read committed", "--workload append", exit.Valid},
		{"read committed", "--workload append --consistency serializable", exit.Invalid},
	} {
		code, _, _ := raftcheck.runUntilDecided(t, slices.Concat([]string{"test", "--system", system,
			"--runtime", "local", "--nodes", "1", "--concurrency", "8", "--rate", "400", "--seed", "1",
			"--faults", "none", "--quiet", "--runs-dir", dir, "--system-option", "bin=" + bin,
			"--system-option", "isolation=" + run.isolation},
			strings.Fields(run.flags), []string{"--time-limit", "4s"})...)
		if code != run.want {
			t.Errorf("%s with %s: exit code %d, want %d", run.isolation, run.flags, code, run.want)
		}
	}
}
