package described

import (
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/internal/testkit/sqltest"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
)

func TestSQLCannotCommitOnADemotedPrimary(t *testing.T) {
	s := sqlServer{sqltest.MySQL(t), "mysql"}
	admin := s.admin(t)
	c := s.open(t, "", "").client(t)
	ctx := exchange.WithObserver(t.Context(), func(e exchange.Exchange) {
		if strings.HasPrefix(e.Request, "INSERT") {
			execute(t, admin, "SET GLOBAL read_only = on")
		}
	})
	if err := c.Put(ctx, "k", "1"); err == nil {
		t.Error("a read-only node acknowledged a write")
	}
	wantRows(t, admin, "SELECT v FROM raftcheck.raftcheck", "[]")

	// A node that wrongly stays writable must still get writes, or no checker could find it.
	execute(t, admin, "SET GLOBAL read_only = off")
	wantMeaning(t, c.Put(t.Context(), "k", "2"), sysfile.MeansOK)
	wantRows(t, admin, "SELECT v FROM raftcheck.raftcheck", "[[2]]")
}

func TestSQLUserOfWorkloads(t *testing.T) {
	s := sqlServer{sqltest.MySQL(t), "mysql"}
	admin := s.admin(t)
	wantUser := func(n sqlNode, want string) {
		t.Helper()
		c := n.client(t)
		wantMeaning(t, c.Put(t.Context(), "k", "v"), sysfile.MeansOK)
		wantRows(t, c, "SELECT current_user()", "[["+want+"@%]]")
	}
	wantUser(s.ordinary(t).open(t, "", ""), "ordinary")
	wantUser(s.ordinary(t).attach(t, ""), "ordinary")
	s.attach(t, "").wantRefusal(t, "can write to a read-only node")
	wantRows(t, admin, "SELECT user FROM mysql.user WHERE user LIKE 'raftcheck%'", "[]")

	wantUser(s.withUser(t, "cannot_grant", "ALL ON *.*").open(t, "", ""), "cannot_grant")
	wantUser(s.open(t, "session: SET GLOBAL wait_timeout = 999", ""), s.User)
	n := s.open(t, "", `status: {sql: "SELECT count(*) FROM mysql.user"}`)
	wantUser(n, "raftcheck_client")
	execute(t, admin, "DROP USER raftcheck_client") // like a node to which users are not replicated
	wantUser(n, s.User)
}
