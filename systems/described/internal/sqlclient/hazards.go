package sqlclient

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// RefusalError says why a run on a running cluster must not begin, and what the user can do.
type RefusalError struct{ error }

func refuse(format string, args ...any) error {
	return sut.Hopeless(RefusalError{fmt.Errorf(format, args...)})
}

// outlastsSession matches the usual statements whose effect remains after the connection has ended.
var outlastsSession = regexp.MustCompile(
	`(?is)^\s*((ALTER|CREATE|DROP|GRANT|REVOKE)\s|SET\s(.*,)?\s*(@@)?(GLOBAL|PERSIST\w*)[\s.])`)

// checkSession refuses session statements that would change a running cluster permanently.
func (c Config) checkSession() error {
	if i := slices.IndexFunc(c.Session, outlastsSession.MatchString); c.hasOtherUsers && i >= 0 {
		return refuse(`the effect of %.100q would stay in the running cluster; remove that statement `+
			`from "session", and run it by hand if you want it`, c.Session[i])
	}
	return nil
}

// checkFreeConnections closes a new connection to a running cluster if the run is about to fill the
// server. A COMMIT that waits for a standby keeps its session after the client has given up, so
// clients that reconnect would soon lock out all other users.
func (c *Client) checkFreeConnections(ctx context.Context) error {
	if !c.config.hasOtherUsers {
		return nil
	}
	switch r, err := c.send(ctx, connection.query, c.config.Dialect.crowdedQuery, nil); {
	case c.conn == nil: // the connection was lost
		return err
	case len(r.Rows) == 0: // a compatible database may also refuse the query
		return nil
	}
	_ = c.Close()
	return errors.New("earlier commits still hang, and the server's remaining connections are " +
		"left to its other users")
}

// checkPostgres implements [Dialect.checkHazards]. Logical replication does not create tables, so a
// subscriber stops at the first row of a new table, and stays stopped after that table is dropped.
func checkPostgres(ctx context.Context, c *Client, _ []Config) error {
	const otherDatabase = `create a separate database for raftcheck, and name it in "database"`
	for _, h := range []struct{ object, query, advice string }{
		{"publication", "SELECT pubname FROM pg_publication WHERE puballtables", otherDatabase},
		{"publication", "SELECT pubname FROM pg_publication p " +
			"JOIN pg_publication_namespace ON pnpubid = p.oid JOIN pg_namespace n ON pnnspid = n.oid " +
			"WHERE nspname = ANY (current_schemas(false))",
			`select only an unpublished schema with SET search_path in "session", or ` + otherDatabase},
		{"event trigger", "SELECT evtname FROM pg_event_trigger JOIN pg_proc p ON evtfoid = p.oid " +
			"WHERE evtenabled <> 'D' AND prosrc ~* 'alter +publication|replication_set_add_'",
			otherDatabase},
	} {
		r, err := c.Query(ctx, h.query)
		// Older versions and compatible databases lack some of these features.
		lacksFeature := lacksTableOrColumn(err) || hasCode(err, "0A000", "42883")
		switch {
		case c.conn == nil, err != nil && !lacksFeature:
			return withKeysToCheck(fmt.Errorf("list the %ss: %w", h.object, err), `"user"`)
		case len(r.Rows) > 0:
			return refuse("the %s %q in the database %s would publish the table of this run, and "+
				"logical replication would stop, since subscribers lack that table; %s",
				h.object, r.first(), c.config.Database, h.advice)
		}
	}
	err := c.queryAll(exchange.WithObserver(ctx, nil), []string{"BEGIN", "ROLLBACK"})
	if err != nil && strings.Contains(err.Error(), "statement pooling") {
		return refuse("the connection pooler at %s allows no transactions; use a pool in transaction "+
			"or session mode, or connect to the server directly", c.config.Addr)
	}
	return err
}

// checkMySQL implements [Dialect.checkHazards]. Clients write the same keys on all writable nodes,
// and an asynchronous replica stops at the first row that conflicts with one of its own.
func checkMySQL(ctx context.Context, _ *Client, nodes []Config) error {
	writable := map[string]bool{} // by server ID, since a node may be a load balancer
	var replica string
	for _, n := range nodes {
		id, isReplica := inspectMySQL(ctx, n)
		if id != "" {
			writable[id] = true
		}
		if isReplica {
			replica = n.Node
		}
	}
	if replica != "" && len(writable) > 1 {
		return refuse("%s is a replica but accepts writes, as another node does, and conflicting "+
			"writes would stop its replication; set read_only on all nodes but the primary", replica)
	}
	return nil
}

// ignoresReadOnly matches a line of SHOW GRANTS with a privilege that overrides read_only in some
// version of MySQL or MariaDB. The submatch is that privilege.
var ignoresReadOnly = regexp.MustCompile(
	`^GRANT .*?\b(ALL PRIVILEGES|SUPER|READ_ONLY ADMIN|CONNECTION_ADMIN)\b.* ON \*\.\* `)

// checkMySQLUser implements [Dialect.checkUser]. A node can become read-only after a client has
// checked it, and a commit on a demoted primary stops the replication of that node.
func checkMySQLUser(ctx context.Context, c *Client) error {
	r, err := c.send(ctx, connection.query, "SHOW GRANTS", nil) // includes those of active roles
	if err != nil {
		return fmt.Errorf("check that the user %s cannot write to a read-only node: SHOW GRANTS: %w",
			c.config.User, err)
	}
	for _, row := range r.Rows {
		if m := ignoresReadOnly.FindStringSubmatch(row[0]); m != nil {
			return refuse(`the user %s has %s on *.*, so it can write to a read-only node, which would `+
				`stop replication at a switchover; set "user" to a user that has privileges only on the `+
				"test's database, as after GRANT ALL ON raftcheck.* TO tester", c.config.User, m[1])
		}
	}
	return nil
}

// inspectTimeout limits the time that an unreachable node delays the creation of the table.
const inspectTimeout = 5 * time.Second

// inspectMySQL returns the server ID of a node, and whether the node is an asynchronous replica. It
// returns zero values if the node is read-only or unreachable.
func inspectMySQL(ctx context.Context, node Config) (id string, isReplica bool) {
	ctx, cancel := context.WithTimeout(ctx, inspectTimeout)
	defer cancel()
	c := New(node.ForSetup())
	defer c.Close()
	value := func(query string) string {
		r, _ := c.Query(ctx, query) // the server may lack the feature, or the user the privilege
		return r.first()
	}
	id = value("SELECT @@server_id FROM DUAL WHERE NOT @@global.read_only")
	const mariaDB = "SHOW GLOBAL STATUS WHERE Variable_name = 'Slaves_running' AND Value > 0"
	const mySQL = "SELECT 1 FROM performance_schema.replication_connection_configuration " +
		"WHERE channel_name NOT LIKE 'group_replication%'"
	return id, id != "" && (value(mariaDB) != "" || value(mySQL) != "")
}
