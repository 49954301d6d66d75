package described

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/internal/testkit/sqltest"
	"github.com/raftcheck/raftcheck/systems/described/internal/sqlclient"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
)

// attach returns the first node of a running cluster that consists of s and others.
func (s sqlServer) attach(t *testing.T, keys string, others ...sqlServer) sqlNode {
	t.Helper()
	endpoints, nodes := fmt.Sprintf("%q", s.Addr), []sut.Node{{ID: "n1"}}
	for i, other := range others {
		endpoints += fmt.Sprintf(", %q", other.Addr)
		nodes = append(nodes, sut.Node{ID: sut.NodeID(fmt.Sprint("n", i+2))})
	}
	system := open(t, fmt.Sprintf("attach: {endpoints: [%s]}\n%s: {user: %q, password: %q, %s}",
		endpoints, s.key, s.User, s.Password, keys), nil)
	system.requests.sql.Plaintext = true // no authority has signed the certificates
	system.Acquaint(nodes)
	return sqlNode{System: system, node: nodes[0]}
}

// withUser returns s with a new user, who has the given privileges.
func (s sqlServer) withUser(t *testing.T, name, privileges string) sqlServer {
	t.Helper()
	execute(t, s.admin(t),
		fmt.Sprintf("GRANT %s TO %s IDENTIFIED BY '%s'", privileges, name, s.Password))
	server := *s.Server
	server.User = name
	return sqlServer{&server, s.key}
}

// ordinary returns s with a user who may use all databases, but cannot write to a read-only node.
func (s sqlServer) ordinary(t *testing.T) sqlServer {
	t.Helper()
	if s.key != "mysql" {
		return s
	}
	return s.withUser(t, "ordinary", "ALL ON `%`.*")
}

// admin returns a client that has created nothing.
func (s sqlServer) admin(t *testing.T) *sqlclient.Client {
	t.Helper()
	n := s.open(t, "database: "+s.Database, "")
	return dial(t, n.System, n.node).(*sqlclient.Client)
}

func (n sqlNode) wantRefusal(t *testing.T, want string) {
	t.Helper()
	var aborted error
	n.scope.abort = func(err error) { aborted = err }
	_, err := n.Status(t.Context(), n.node)
	if _, ok := errors.AsType[sqlclient.RefusalError](aborted); !ok || !sut.IsHopeless(err) ||
		!strings.Contains(err.Error(), want) || n.backend.(*sqlBackend).table.MayExist() {
		t.Errorf("got %v, want a refusal that says %q before anything is created", err, want)
	}
}

func wantRows(t *testing.T, c *sqlclient.Client, query, want string) {
	t.Helper()
	if got, err := c.Query(t.Context(), query); err != nil || fmt.Sprint(got.Rows) != want {
		t.Errorf("%s: got %v, %v; want %s", query, got.Rows, err, want)
	}
}

func (s sqlServer) testAttachVerifiesCertificates(t *testing.T) {
	status := func(s sqlServer, tls string) error {
		system := open(t, fmt.Sprintf("attach: {endpoints: [%q]}\n%s: {user: %q, password: %q}\n%s",
			s.Addr, s.key, s.User, s.Password, tls), nil)
		system.Acquaint([]sut.Node{{ID: "n1"}})
		defer system.backend.closeIdle()
		_, err := system.Status(t.Context(), sut.Node{ID: "n1"})
		return err
	}
	s = s.ordinary(t)
	for tls, trusted := range map[string]bool{
		"": false, "tls: {}": false, "tls: {server_name: other, ca: " + s.CAFile + "}": false,
		"tls: {ca: " + s.CAFile + "}": true, "tls: {skip_verify: true}": true,
	} {
		err := status(s, tls)
		rejected := sut.IsHopeless(err) && strings.Contains(err.Error(), "skip_verify")
		if trusted && err != nil || !trusted && !rejected {
			t.Errorf("%q: got %v, want the certificate to be trusted: %t", tls, err, trusted)
		}
	}
	if s.key == "postgres" { // this pooler offers no TLS
		pool := sqlServer{sqltest.PgBouncer(t, s.Server, "transaction"), s.key}
		wantMeaning(t, status(pool, ""), sysfile.MeansOK)
	}
}

func TestSQLRefusesToPublishItsTable(t *testing.T) {
	s := sqlServer{sqltest.Postgres(t), "postgres"}
	admin := s.admin(t)
	execute(t, admin, "CREATE SCHEMA private")
	execute(t, admin, "CREATE FUNCTION f() RETURNS event_trigger LANGUAGE plpgsql AS "+
		"$$ BEGIN ALTER PUBLICATION p ADD TABLE t; END $$")
	for object, definition := range map[string]string{
		"publication a":   "FOR ALL TABLES",
		"publication b":   "FOR TABLES IN SCHEMA public",
		"event trigger c": "ON ddl_command_end EXECUTE FUNCTION f()",
	} {
		execute(t, admin, "CREATE "+object+" "+definition)
		s.attach(t, "").wantRefusal(t, fmt.Sprintf("%q in the database", object[len(object)-1:]))
		execute(t, admin, "DROP "+object)
	}
	wantRows(t, admin, "SELECT tablename FROM pg_tables WHERE schemaname = 'public'", "[]")
	execute(t, admin, "CREATE PUBLICATION p FOR TABLES IN SCHEMA public")
	s.attach(t, "session: SET search_path = private").client(t)
	s.open(t, "", "").client(t) // raftcheck's own cluster may publish what it likes
}

func TestSQLLeavesNothingInAPool(t *testing.T) {
	server := sqlServer{sqltest.Postgres(t), "postgres"}
	admin := server.admin(t)
	execute(t, admin, "CREATE ROLE limited")
	execute(t, admin, "CREATE SCHEMA private AUTHORIZATION limited")
	pool := sqlServer{sqltest.PgBouncer(t, server.Server, "transaction"), "postgres"}
	other, err := pgconn.Connect(t.Context(), fmt.Sprintf("postgres://%s:%s@%s/postgres?%s",
		pool.User, pool.Password, pool.Addr, "sslmode=disable"))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = other.Close(t.Context()) }()
	session := func() string {
		r := other.ExecParams(t.Context(), "SELECT current_user, name, setting FROM pg_settings "+
			"WHERE source = 'session' AND setting <> ''", nil, nil, nil, nil).Read()
		return fmt.Sprintf("%s, %v", r.Rows, r.Err)
	}
	before := session()

	n := pool.attach(t, `session: [set session search_path to private, SET ROLE limited], table:
  "CREATE TABLE raftcheck (k text PRIMARY KEY, v text, t text DEFAULT current_setting('lock_timeout'))"`)
	c := n.client(t)
	wantMeaning(t, c.Put(t.Context(), "k", "1"), sysfile.MeansOK)
	if _, err := c.Query(t.Context(), "SET unknown = 1"); err == nil {
		t.Error("an unknown setting was accepted")
	}
	execute(t, c, "VACUUM pg_am")
	wantRows(t, c, "SELECT current_user, t FROM private."+n.scope.table(), "[[limited 2s]]")
	wantMeaning(t, n.backend.removeData(t.Context()), sysfile.MeansOK)
	wantRows(t, admin, "SELECT tablename FROM pg_tables WHERE schemaname = 'private'", "[]")

	const setConfig = `session: "SELECT set_config('work_mem', '1MB', false)"`
	pool.attach(t, setConfig).wantRefusal(t, "other clients would inherit")
	wantRows(t, server.attach(t, setConfig).client(t), "SHOW work_mem", "[[1MB]]")
	if after := session(); after != before {
		t.Errorf("another client has %s, want %s", after, before)
	}
	pool.Server = sqltest.PgBouncer(t, server.Server, "statement")
	pool.attach(t, "").wantRefusal(t, "allows no transactions")
}

func TestSQLDropsOnlyItsOwnDatabase(t *testing.T) {
	s := sqlServer{sqltest.MySQL(t), "mysql"}
	admin := s.admin(t)
	s = s.ordinary(t)
	for _, c := range []struct{ database, meanwhile, want string }{
		{"missing", "DO 0", "[]"},
		{"gone", "DROP DATABASE gone", "[]"},
		{s.Database, "DO 0", "[[test]]"},
		{"used", "CREATE TABLE used.orders (id int)", "[[used]]"},
		{"called", "CREATE PROCEDURE called.p() DO 0", "[[called]]"},
	} {
		n := s.attach(t, "database: "+c.database)
		n.client(t)
		execute(t, admin, c.meanwhile)
		wantMeaning(t, n.backend.removeData(t.Context()), sysfile.MeansOK)
		wantRows(t, admin, "SHOW DATABASES LIKE '"+c.database+"'", c.want)
	}
	wantRows(t, admin, "SELECT 1 FROM information_schema.tables WHERE table_name LIKE 'raft%'", "[]")
	s.attach(t, `session: "SET @a = 1, GLOBAL wait_timeout = 9"`).wantRefusal(t, "would stay")
	s.attach(t, `session: "SET wait_timeout = @@global.wait_timeout"`).client(t)
}

func TestSQLRefusesAWritableReplica(t *testing.T) {
	primary, replica := sqlServer{sqltest.MySQL(t), "mysql"}, sqlServer{sqltest.MySQL(t), "mysql"}
	admin := replica.admin(t)
	primary, replica = primary.ordinary(t), replica.ordinary(t)
	execute(t, admin, "SET GLOBAL server_id = 2")
	primary.attach(t, "", replica).client(t) // like two nodes of Galera
	execute(t, admin, fmt.Sprintf("CHANGE MASTER TO master_host = '%s', master_port = %d",
		primary.Addr.Addr(), primary.Addr.Port()))
	execute(t, admin, "START SLAVE SQL_THREAD")
	_ = wait.Until(t.Context(), wait.Interval, func() bool {
		r, err := admin.Query(t.Context(), "SHOW STATUS LIKE 'Slaves_running'")
		return err != nil || r.Rows[0][1] != "0"
	})
	primary.attach(t, "", replica).wantRefusal(t, "n2 is a replica")
	replica.attach(t, "").client(t) // like the active node of a pair that replicates both ways
	execute(t, admin, "SET GLOBAL read_only = on")
	primary.attach(t, "", replica).client(t)
}

// TestSQLRefusesAUserThatIgnoresReadOnly asks the server which users can write to a read-only node.
func TestSQLRefusesAUserThatIgnoresReadOnly(t *testing.T) {
	s := sqlServer{sqltest.MySQL(t), "mysql"}
	admin := s.admin(t)
	execute(t, admin, "CREATE TABLE test.t (id int)")
	execute(t, admin, "CREATE ROLE operator")
	execute(t, admin, "GRANT READ_ONLY ADMIN ON *.* TO operator")
	for i, c := range []struct{ privileges, session string }{
		{"USAGE", "DO 0"}, {"ALL", "DO 0"}, {"RELOAD, READ_ONLY ADMIN, SLAVE MONITOR", "DO 0"},
		{"PROCESS, CONNECTION ADMIN", "DO 0"}, {"USAGE", "SET ROLE operator"},
	} {
		user := s.withUser(t, fmt.Sprint("u", i), c.privileges+" ON *.*")
		execute(t, admin, "GRANT ALL ON test.* TO "+user.User)
		execute(t, admin, "GRANT operator TO "+user.User)
		own := user.admin(t) // as in a cluster that raftcheck has started
		execute(t, own, c.session)
		execute(t, admin, "SET GLOBAL read_only = on")
		_, writeErr := own.Query(t.Context(), "INSERT INTO test.t VALUES (1)")
		execute(t, admin, "SET GLOBAL read_only = off")

		n := user.attach(t, "database: test, session: "+c.session)
		if writeErr != nil {
			n.client(t)
			continue
		}
		n.wantRefusal(t, "can write to a read-only node")
		err := dial(t, n.System, n.node).(*sqlclient.Client).Put(t.Context(), "k", "v")
		if _, refused := errors.AsType[sqlclient.RefusalError](err); !refused || !sut.Definite(err) {
			t.Errorf("%+v: a client that skips the status got %v, want a refusal", c, err)
		}
	}
}

func TestSQLDropsATableInAnotherSchema(t *testing.T) {
	s := sqlServer{sqltest.Postgres(t), "postgres"}
	admin := s.admin(t)
	const schemas = "SELECT schemaname FROM pg_tables WHERE tablename LIKE 'raftcheck_%'"
	for _, schema := range []string{"scratch", "raftcheck"} {
		execute(t, admin, "CREATE SCHEMA "+schema)
		n := s.attach(t, "table: 'CREATE TABLE "+schema+".raftcheck (k text PRIMARY KEY, v text)'")
		_, _ = n.Status(t.Context(), n.node) // clients may not find the table
		wantRows(t, admin, schemas, "[["+schema+"]]")
		wantMeaning(t, n.backend.removeData(t.Context()), sysfile.MeansOK)
		wantRows(t, admin, schemas, "[]")
	}
}

func TestSQLCommitsThatHangLeaveConnectionsToOthers(t *testing.T) {
	for _, c := range []struct {
		server  sqlServer
		block   []string
		waiting string
	}{
		{sqlServer{sqltest.Postgres(t), "postgres"},
			[]string{"ALTER SYSTEM SET synchronous_standby_names = 'gone'", "SELECT pg_reload_conf()"},
			"SELECT 1 FROM pg_stat_activity WHERE wait_event = 'SyncRep'"},
		{sqlServer{sqltest.MySQL(t), "mysql"},
			[]string{"SET GLOBAL max_connections = 20", "BACKUP STAGE START", "BACKUP STAGE BLOCK_COMMIT"},
			"SELECT 1 FROM information_schema.processlist WHERE info = 'COMMIT'"},
	} {
		admin, n := c.server.admin(t), c.server.ordinary(t).attach(t, "")
		n.client(t)
		for _, statement := range c.block {
			execute(t, admin, statement)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		var writers sync.WaitGroup
		var err error
		for key, hanging := 0, 0; err == nil; key++ {
			client, done := dial(t, n.System, n.node).(*sqlclient.Client), make(chan error, 1)
			writers.Go(func() { done <- errors.Join(client.Put(ctx, fmt.Sprint(key), "v"), client.Close()) })
			before := hanging
			err = wait.Until(ctx, time.Millisecond, func() bool {
				r, _ := admin.Query(ctx, c.waiting) // the wait fails instead
				hanging = len(r.Rows)
				return hanging > before || len(done) > 0
			})
			if len(done) > 0 {
				err = <-done
			}
		}
		if !sut.Definite(err) || !strings.Contains(err.Error(), "left to its other users") {
			t.Errorf("%s: got %v, want the client to hold back", c.server.key, err)
		}
		execute(t, c.server.admin(t), "SELECT 1")
		cancel()
		writers.Wait()
	}
}
