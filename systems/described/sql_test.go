package described

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/harness/observe/standby"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/internal/testkit/sqltest"
	"github.com/raftcheck/raftcheck/systems/described/internal/sqlclient"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
)

// sqlServer is a real server, with the key that selects its protocol.
type sqlServer struct {
	*sqltest.Server
	key string
}

// sqlNode is a system whose only node is a [sqlServer] behind a proxy.
type sqlNode struct {
	*System
	node  sut.Node
	proxy *sqltest.Proxy
}

// open returns a system with more keys under s.key, and more lines in its file.
func (s sqlServer) open(t *testing.T, keys, lines string) sqlNode {
	t.Helper()
	system := open(t, fmt.Sprintf("%s: {user: %q, password: %q, %s}\n%s", s.key, s.User, s.Password,
		keys, lines), nil)
	system.requests.sql.Plaintext = true // so that the proxy can read the statements
	proxy := sqltest.NewProxy(t, s.Addr)
	return sqlNode{system, nodeAt(system, net.TCPAddrFromAddrPort(proxy.Addr)), proxy}
}

// client returns a new client of a node that is ready.
func (n sqlNode) client(t *testing.T) *sqlclient.Client {
	t.Helper()
	if _, err := n.Status(t.Context(), n.node); err != nil {
		t.Fatal(err)
	}
	return dial(t, n.System, n.node).(*sqlclient.Client)
}

func execute(t *testing.T, c *sqlclient.Client, statement string) {
	t.Helper()
	if _, err := c.Query(t.Context(), statement); err != nil {
		t.Fatalf("%s: %v", statement, err)
	}
}

func wantStored(t *testing.T, c sut.KV, key, want string) {
	t.Helper()
	if v, err := c.Get(t.Context(), key); err != nil || v.Data != want || v.Present != (want != "") {
		t.Errorf("get %s: got %.80q, %v; want %.80q", key, v.Data, err, want)
	}
}

func wantMeaning(t *testing.T, err error, want sysfile.Meaning) {
	t.Helper()
	if got := sysfile.MeaningOfError(err); got != want {
		t.Errorf("got %s (%v), want %s", got, err, want)
	}
}

// afterRead returns a context in which f runs after the first read of a key.
func afterRead(t *testing.T, f func()) context.Context {
	f = sync.OnceFunc(f)
	return exchange.WithObserver(t.Context(), func(e exchange.Exchange) {
		if strings.HasPrefix(e.Request, "SELECT v") {
			f()
		}
	})
}

func TestSQLOnRealServers(t *testing.T) {
	for key, start := range map[string]func(testing.TB) *sqltest.Server{
		"postgres": sqltest.Postgres, "mysql": sqltest.MySQL,
	} {
		t.Run(key, func(t *testing.T) {
			s := sqlServer{start(t), key}
			t.Run("operations", s.testOperations)
			t.Run("own requests", s.testOwnRequests)
			t.Run("rollback", s.testRollback)
			t.Run("cut connection", s.testCutConnection)
			t.Run("lost update", s.testLostUpdate)
			t.Run("absent key", s.testConditionOnAbsentKey)
			t.Run("status", s.testStatus)
			t.Run("role", s.testRoleFollowsFromAccess)
			t.Run("login", s.testLogin)
			t.Run("TLS", s.testTLSIsPreferred)
			t.Run("TLS with attach", s.testAttachVerifiesCertificates)
			t.Run("standby", s.testStandby)
			t.Run("lost table", s.testLostTable)
			t.Run("configuration errors", s.testConfigErrors) // it needs a database without the table
			t.Run("other protocol", s.testOtherProtocol)
			t.Run("host name", s.testHostName)
		})
	}
}

func (s sqlServer) testOperations(t *testing.T) {
	c, ctx := s.open(t, "", "").client(t), t.Context()
	text := strings.Repeat(`'); -- \ ? $1 é `, 30000)
	wantMeaning(t, c.Put(ctx, "k'", text), sysfile.MeansOK)
	wantStored(t, c, "k'", text)
	for _, old := range []string{strings.TrimSpace(text), text} {
		ctx, origin := exchange.WithOrigin(ctx, "")
		got, err := c.CAS(ctx, "k'", old, text)
		if err != nil || got.Swapped != (old == text) || origin.Read == got.Swapped {
			t.Errorf("cas of %d bytes: got %+v, %v, %+v", len(old), got, err, origin)
		}
	}
	for _, want := range []bool{true, false} {
		if existed, err := c.Delete(ctx, "k'"); err != nil || existed != want {
			t.Errorf("delete: got %v, %v; want %v", existed, err, want)
		}
	}
	for _, want := range []int64{7, 14} {
		if n, err := c.Increment(ctx, "c", 7); err != nil || n != want {
			t.Errorf("increment: got %d, %v; want %d", n, err, want)
		}
	}
	for _, key := range []string{"s_/2", "s_/1", "s_/2", "s1/3"} {
		wantMeaning(t, c.Append(ctx, key, "x "), sysfile.MeansOK)
	}
	want := []sut.Item{{Key: "s_/1", Value: sut.Value{Data: "x ", Present: true}},
		{Key: "s_/2", Value: sut.Value{Data: "x x ", Present: true}}}
	if items, err := c.Range(ctx, "s_/"); err != nil || !reflect.DeepEqual(items, want) {
		t.Errorf("range: got %v, %v; want %v", items, err, want)
	}
}

func (s sqlServer) testRollback(t *testing.T) {
	c := s.open(t, "", "").client(t)
	_, err := c.Txn(t.Context(), sut.Txn{Then: []sut.Step{
		{Do: sut.StepAppend, Key: "aborted", Value: "1 "}, {Do: sut.StepFail, Key: "aborted"}}})
	wantMeaning(t, err, sysfile.MeansFail)
	wantStored(t, c, "aborted", "")
}

func (s sqlServer) testCutConnection(t *testing.T) {
	n := s.open(t, "", "")
	c := n.client(t)
	for i, cut := range []struct {
		arm       func(string)
		statement string
		want      sysfile.Meaning
		stored    string
	}{
		{n.proxy.CutAfter, "cut0", sysfile.MeansFail, ""}, // the key, as a parameter of the INSERT
		{n.proxy.CutBefore, "COMMIT", sysfile.MeansUnknown, ""},
		{n.proxy.CutAfter, "COMMIT", sysfile.MeansUnknown, "1"},
	} {
		key := fmt.Sprint("cut", i)
		wantStored(t, c, key, "")
		before := n.proxy.Connections()
		cut.arm(cut.statement)
		wantMeaning(t, c.Append(t.Context(), key, "1"), cut.want)
		if sent := n.proxy.Occurrences(); sent != 1 {
			t.Errorf("%s was sent %d times, want once", cut.statement, sent)
		}
		wantStored(t, c, key, cut.stored)
		if added := n.proxy.Connections() - before; added != 1 {
			t.Errorf("got %d new connections, want only the connection of the next operation", added)
		}
	}
}

// testLostUpdate checks that a level which promises snapshot isolation prevents a lost update, and
// that READ COMMITTED does not.
func (s sqlServer) testLostUpdate(t *testing.T) {
	for _, level := range []string{"read committed", "repeatable read", "serializable"} {
		n := s.open(t, "isolation: "+level, "")
		first, second := n.client(t), n.client(t)
		wantMeaning(t, first.Put(t.Context(), level, "0"), sysfile.MeansOK)
		var between error
		ctx := afterRead(t, func() { between = second.Put(t.Context(), level, "2") })
		_, err := first.Txn(ctx, sut.Txn{Then: []sut.Step{
			{Do: sut.StepGet, Key: level}, {Do: sut.StepPut, Key: level, Value: "1"}}})
		lost, promise := err == nil && between == nil, n.Promises().Consistency
		if lost && promise != "read-committed" || !lost && level == "read committed" {
			t.Errorf("%s promises %s, and the updates gave %v and %v", level, promise, err, between)
		}
	}
}

func (s sqlServer) testConditionOnAbsentKey(t *testing.T) {
	n := s.open(t, "isolation: read committed", "")
	first, second := n.client(t), n.client(t)
	ctx := afterRead(t, func() {
		wantMeaning(t, second.Put(t.Context(), "new", "2"),
			sysfile.MeansOK)
	})
	_, err := first.Txn(ctx, sut.Txn{If: []sut.Condition{{Key: "new", Exists: new(false)}},
		Then: []sut.Step{{Do: sut.StepPut, Key: "new", Value: "1"}}})
	wantMeaning(t, err, sysfile.MeansFail)
	wantStored(t, first, "new", "2")
}

func (s sqlServer) testStatus(t *testing.T) {
	n := s.open(t, "", `status: {sql: "SELECT 7 AS term, 1 = 2 AS standby", term: "{{.JSON.term}}",
  role: leader, answers: [{when: "{{.JSON.standby}}", is: follower}, {is: ok}]}`)
	n.client(t)
	before := n.proxy.Connections()
	if st, err := n.Status(t.Context(), n.node); err != nil || st.Term != 7 || st.Role != "leader" {
		t.Errorf("got %+v, %v; want the leader of term 7", st, err)
	}
	if n.proxy.Connections() != before {
		t.Error("a status request opened a new connection")
	}
	n = s.open(t, "", "status: {sql: SELEKT}")
	if _, err := n.Status(t.Context(), n.node); !sut.IsOwn(err) {
		t.Errorf("a wrong statement: got %v, want an error that does not blame the node", err)
	}
}

func (s sqlServer) testRoleFollowsFromAccess(t *testing.T) {
	for line, want := range map[string]string{
		"": "leader", "serves: leader": "leader", "serves: all": "",
	} {
		n := s.open(t, "", line)
		st, err := n.Status(t.Context(), n.node)
		finds := capability.Of(n.System).FindsStandbys
		if err != nil || st.Role != want || finds != (line == "") {
			t.Errorf("%q: got %+v, %v and %t, want the role %q", line, st, err, finds, want)
		}
	}
}

func (s sqlServer) testLogin(t *testing.T) {
	wantStored(t, s.open(t, "", "tls: {ca: "+s.CAFile+"}").client(t), "none", "")
	n := s.open(t, "", "tls: {server_name: other, ca: "+s.CAFile+"}")
	if _, err := n.Status(t.Context(), n.node); !sut.IsHopeless(err) {
		t.Errorf("a wrong certificate: got %v, want a permanent error", err)
	}
	t.Setenv("PGPASSWORD", s.Password)
	n = s.open(t, "", "")
	n.requests.sql.Password = ""
	if _, err := n.Status(t.Context(), n.node); !sut.IsOwn(err) {
		t.Errorf("no password: got %v, want an error that does not blame the node", err)
	}
}

func (s sqlServer) testTLSIsPreferred(t *testing.T) {
	versionAt := func(s sqlServer) string {
		n := s.open(t, "", "")
		n.requests.sql.Plaintext = false
		r, err := n.client(t).Query(t.Context(), map[string]string{
			"mysql":    "SHOW STATUS LIKE 'Ssl_version'",
			"postgres": "SELECT version FROM pg_stat_ssl WHERE pid = pg_backend_pid()"}[s.key])
		if err != nil {
			t.Fatal(err)
		}
		return r.String()
	}
	if got := versionAt(s); !strings.Contains(got, "TLSv1") {
		t.Errorf("got %s, want a version of TLS", got)
	}
	if s.key == "postgres" { // this pooler offers no TLS
		versionAt(sqlServer{sqltest.PgBouncer(t, s.Server, "transaction"), s.key})
	}
}

func (s sqlServer) testStandby(t *testing.T) {
	n := s.open(t, "", "")
	c, admin := n.client(t), s.admin(t)
	setting := map[string]string{"mysql": "SET GLOBAL read_only = ",
		"postgres": "ALTER DATABASE postgres SET default_transaction_read_only = "}[s.key]
	wantMeaning(t, n.client(t).Put(t.Context(), "standby", "0"), sysfile.MeansOK)
	execute(t, admin, setting+"on")
	defer execute(t, admin, setting+"off")
	before := n.proxy.Connections()
	wantMeaning(t, c.Put(t.Context(), "standby", "1"), sysfile.MeansFail)
	_, err := c.Get(t.Context(), "standby")
	wantMeaning(t, err, sysfile.MeansFail)
	if added := n.proxy.Connections() - before; added != 1 {
		t.Errorf("two refused operations opened %d connections, want 1", added)
	}
	ctx, used := standby.Allow(t.Context(), &history.Op{F: "txn"})
	_, err = c.Txn(ctx, sut.Txn{Then: []sut.Step{{Do: sut.StepPut, Key: "standby", Value: "2"}}})
	wantMeaning(t, err, sysfile.MeansFail)
	got, err := c.Txn(ctx, sut.Txn{Then: []sut.Step{{Do: sut.StepGet, Key: "standby"}}})
	if err != nil || got.Values[0].Data != "0" || !*used {
		t.Errorf("got %+v, %v, on a standby: %t; want 0 from a standby", got, err, *used)
	}
	// in PostgreSQL, only new connections have the setting
	n.backend.(*sqlBackend).statusClients.put(n.node, c)
	if st, err := n.Status(t.Context(), n.node); err != nil || st.Access != topology.ReadOnly {
		t.Errorf("got %+v, %v; want a read-only node", st, err)
	}
}

func (s sqlServer) testLostTable(t *testing.T) {
	n := s.open(t, "", "")
	execute(t, n.client(t), "DROP TABLE raftcheck")
	if _, err := n.Status(t.Context(), n.node); err == nil || sut.IsOwn(err) {
		t.Errorf("got %v, want an error of the node", err)
	}
}

func (s sqlServer) testConfigErrors(t *testing.T) {
	const columns = "must create the table raftcheck with the columns k and v"
	stranger := s.open(t, "", "")
	stranger.requests.sql.Password = "wrong"
	for _, c := range []struct {
		sqlNode
		want string
	}{
		{stranger, `check "user", "password" and "database" in the system file`},
		{s.open(t, "session: SELEKT", ""), `check "session" in the system file`},
		{s.open(t, "", "status: {sql: SELEKT}"), `check "status" in the system file`},
		{s.open(t, "table: CREATE TABLE kv (k int)", ""), columns},
		{s.open(t, "table: CREATE TABLE raftcheck (k text)", ""), columns},
	} {
		_, err := c.Status(t.Context(), c.node)
		if !sut.IsOwn(err) || sut.IsHopeless(err) != (c.want == columns) ||
			!strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "{") {
			t.Errorf("got %v, want an error that says %s", err, c.want)
		}
	}
}

func (s sqlServer) testOtherProtocol(t *testing.T) {
	other := map[string]string{"postgres": "mysql", "mysql": "postgres"}[s.key]
	n := sqlServer{s.Server, other}.open(t, "", "")
	for _, booted := range []bool{false, true} {
		n.monitor.everReady[n.node.ID] = booted
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second) // both sides may wait
		_, err := n.Status(ctx, n.node)
		cancel()
		if err == nil || sut.IsOwn(err) || strings.Contains(err.Error(), `protocol "`+other) == booted {
			t.Errorf("booted %t: got %v, want the protocol named only during the boot", booted, err)
		}
	}
}

// raisesAtCommit defines a table on which COMMIT fails with the written key as its code, and the
// value as its message. The key 01000 gives a warning.
const raisesAtCommit = `table: [
  "CREATE TABLE raftcheck (k text PRIMARY KEY, v text)",
  "CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
     IF NEW.k = '01000' THEN RAISE WARNING 'not replicated'; RETURN NEW; END IF;
     RAISE USING ERRCODE = NEW.k, MESSAGE = NEW.v || current_setting('test.suffix'); END $$",
  "CREATE CONSTRAINT TRIGGER t AFTER INSERT ON raftcheck INITIALLY DEFERRED
     FOR EACH ROW EXECUTE FUNCTION f()"],
  session: ["SET test.suffix = '!'"],
  errors: [{code: 08006, message: "aborted!", is: fail}, {code: 40P01, is: unknown}]`

func TestErrorsOfCommit(t *testing.T) {
	c := sqlServer{sqltest.Postgres(t), "postgres"}.open(t, raisesAtCommit, "").client(t)
	for response, want := range map[string]sysfile.Meaning{
		"40001 conflict": sysfile.MeansFail, "40001 expired": sysfile.MeansUnknown,
		"40003 ambiguous": sysfile.MeansUnknown,
		"XX000 unlisted":  sysfile.MeansUnknown, "01000 warning": sysfile.MeansUnknown,
		"08006 aborted": sysfile.MeansFail, "08006 other": sysfile.MeansUnknown,
		"40P01 overridden": sysfile.MeansUnknown,
	} {
		t.Run(response, func(t *testing.T) {
			code, message, _ := strings.Cut(response, " ")
			wantMeaning(t, c.Put(t.Context(), code, message), want)
		})
	}
}

// undoesWrites defines a table that undoes each write at once. A transaction that has written the
// key "doomed" cannot commit.
const undoesWrites = `isolation: read committed, table: [
  "CREATE TABLE raftcheck (k text PRIMARY KEY, v text)",
  "INSERT INTO raftcheck VALUES ('k', 'old')",
  "CREATE FUNCTION undo() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
     DELETE FROM raftcheck; INSERT INTO raftcheck VALUES ('k', 'old'); RETURN NULL; END $$",
  "CREATE TRIGGER undo AFTER INSERT OR UPDATE OR DELETE ON raftcheck
     FOR EACH ROW WHEN (pg_trigger_depth() = 0) EXECUTE FUNCTION undo()",
  "CREATE FUNCTION doom() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
     RAISE serialization_failure; END $$",
  "CREATE CONSTRAINT TRIGGER doom AFTER INSERT ON raftcheck INITIALLY DEFERRED
     FOR EACH ROW WHEN (NEW.k = 'doomed') EXECUTE FUNCTION doom()"]`

func TestSQLTransactionsReadTheirOwnWrites(t *testing.T) {
	n := sqlServer{sqltest.Postgres(t), "postgres"}.open(t, undoesWrites, "")
	c, ctx := n.client(t), t.Context()
	errOf := func(_ any, err error) error { return err }
	appends := sut.Txn{Then: []sut.Step{{Do: sut.StepAppend, Key: "k", Value: "1"},
		{Do: sut.StepAppend, Key: "k", Value: "2"}}}
	for want, write := range map[string]func() error{
		`{k 'old' '"put"'}`: func() error { return c.Put(ctx, "k", `"put"`) },
		"{k 'old' 'new'}":   func() error { return errOf(c.CAS(ctx, "k", "old", "new")) },
		"{k 'old' no row}":  func() error { return errOf(c.Delete(ctx, "k")) },
		"{c no row a row}":  func() error { return errOf(c.Increment(ctx, "c", 1)) },

		"{k 'old' a value that ends with 'o'}":  func() error { return c.Append(ctx, "k", "o") },
		"{k 'old' a value that ends with '12'}": func() error { return errOf(c.Txn(ctx, appends)) },
	} {
		err := cmp.Or(write(), write(), write())
		wantMeaning(t, err, sysfile.MeansUnknown)
		m, _ := exchange.ParseMissedOwnWrite(fmt.Sprint(err))
		if fmt.Sprintf("{%s %s %s}", m.Key, m.Read, m.Expected) != want {
			t.Errorf("got %v, want %s", err, want)
		}
	}
	for range 3 {
		wantMeaning(t, errOf(c.CAS(ctx, "k", "other", "new")), sysfile.MeansOK)
		wantMeaning(t, errOf(c.Increment(ctx, "doomed", 1)), sysfile.MeansFail)
	}
}
