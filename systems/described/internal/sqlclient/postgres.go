package sqlclient

import (
	"context"
	"errors"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/linearizability/txn"
)

// Postgres returns the dialect of PostgreSQL.
func Postgres() *Dialect {
	_, _ = postgresDefaults() // before any command can start, which may need the variables
	const insert = "INSERT INTO raftcheck (k, v) VALUES ($1, $2)"
	const upsert = insert + " ON CONFLICT (k) DO UPDATE SET v = "
	return &Dialect{
		Port: 5432, User: "postgres", Database: "postgres", Isolation: serializable,
		Table: "CREATE TABLE IF NOT EXISTS raftcheck (k text PRIMARY KEY, v text NOT NULL)",
		Promises: map[string]txn.Consistency{
			readUncommitted: txn.ReadCommitted,
			readCommitted:   txn.ReadCommitted,
			repeatableRead:  txn.SnapshotIsolation,
			serializable:    txn.Serializable,
		},
		CodePattern: `^[0-9A-Z]{5}$`, CodeExample: `a SQLSTATE such as "40001"`,

		connect: connectPostgres,
		isolationStatements: func(level string) ([]string, string) {
			return nil, "BEGIN ISOLATION LEVEL " + level
		},
		beginOnStandby: []string{"BEGIN ISOLATION LEVEL " + repeatableRead},
		checkHazards:   checkPostgres,
		crowdedQuery: "SELECT 1 FROM pg_stat_activity WHERE datname IS NOT NULL " +
			"HAVING count(*) FILTER (WHERE usename = session_user AND wait_event = 'SyncRep') > " +
			"greatest(0, current_setting('max_connections')::int - count(*) - " +
			"current_setting('superuser_reserved_connections')::int)",
		settings: []string{
			"SET application_name = 'raftcheck'",
			"SET idle_in_transaction_session_timeout = '5s'",
			"SET lock_timeout = '2s'",
			"SET deadlock_timeout = '20ms'",
		},
		readOnlyQuery: "SHOW transaction_read_only",

		insert:    insert,
		put:       upsert + "excluded.v",
		append:    upsert + "raftcheck.v || excluded.v",
		increment: upsert + "(raftcheck.v::bigint + excluded.v::bigint)::text",
		get:       "SELECT v FROM raftcheck WHERE k = $1",
		delete:    "DELETE FROM raftcheck WHERE k = $1",
		list:      "SELECT k, v FROM raftcheck WHERE k LIKE $1",
		swap:      "UPDATE raftcheck SET v = $1 WHERE k = $2 AND v = $3",
	}
}

// boolOID identifies the type boolean.
const boolOID = 16

type postgresConnection struct {
	conn    *pgconn.PgConn
	warning string // of the current statement
}

var postgresDefaults = sync.OnceValues(parsePostgresDefaults)

// parsePostgresDefaults returns pgconn's defaults, without the variables such as PGSERVICE, which
// are meant for psql. pgconn has no option to ignore them, so they are unset for a moment.
func parsePostgresDefaults() (*pgconn.Config, error) {
	for _, variable := range os.Environ() {
		if name, value, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "PG") {
			_ = os.Unsetenv(name) // both calls fail only for an invalid name
			defer func() { _ = os.Setenv(name, value) }()
		}
	}
	return pgconn.ParseConfig("host=unset user=unset password=unset sslmode=disable sslrootcert=''")
}

func connectPostgres(ctx context.Context, socket net.Conn, c *Config) (connection, error) {
	defaults, err := postgresDefaults()
	if err != nil {
		return nil, sut.Hopeless(err)
	}
	config := defaults.Copy()
	config.User, config.Password, config.Database = c.User, c.Password, c.Database
	config.TLSConfig = c.TLSConfig()
	// The socket is already connected, so pgconn needs the address only for its errors.
	config.Host, _, _ = net.SplitHostPort(c.Addr)
	config.LookupFunc = func(context.Context, string) ([]string, error) {
		return []string{c.Addr}, nil
	}
	config.RuntimeParams = nil // PgBouncer would set them in a shared session
	// After a timeout, pgconn dials again to cancel the statement. A cancelled COMMIT stops waiting
	// for its standby, so other clients would see a write that a failover can lose. Refuse every dial
	// after the first to prevent this.
	var dialed atomic.Bool
	config.DialFunc = func(context.Context, string, string) (net.Conn, error) {
		if dialed.Swap(true) {
			return nil, net.ErrClosed
		}
		return socket, nil
	}
	p := &postgresConnection{}
	config.OnNotice = func(_ *pgconn.PgConn, n *pgconn.Notice) {
		if n.SeverityUnlocalized == "WARNING" {
			p.warning = n.Message
		}
	}
	if p.conn, err = pgconn.ConnectConfig(ctx, config); err != nil {
		return nil, postgresError(err)
	}
	return adaptToPooler(ctx, p, c)
}

// prepare does nothing, because unnamed statements also work behind a connection pooler.
func (*postgresConnection) prepare(context.Context, string) error { return nil }

func (p *postgresConnection) query(
	ctx context.Context, statement string, args []string,
) (Result, error) {
	return p.queryBetween(ctx, nil, statement, args, nil)
}

// queryBetween is like query, but sends further statements before and after the statement, in the
// same round trip. The server skips whatever follows an error.
func (p *postgresConnection) queryBetween(
	ctx context.Context, before []string, statement string, args, after []string,
) (Result, error) {
	params := make([][]byte, len(args))
	for i, arg := range args {
		params[i] = []byte(arg)
	}
	var batch pgconn.Batch
	for _, s := range before {
		batch.ExecParams(s, nil, nil, nil, nil)
	}
	batch.ExecParams(statement, params, nil, nil, nil)
	for _, s := range after {
		batch.ExecParams(s, nil, nil, nil, nil)
	}
	p.warning = ""
	results, err := p.conn.ExecBatch(ctx, &batch).ReadAll()
	if err != nil || len(results) <= len(before) { // an empty statement has no result
		return Result{}, postgresError(err)
	}
	got := results[len(before)]
	r := Result{matched: got.CommandTag.RowsAffected(), tag: got.CommandTag.String(),
		warning: p.warning}
	for _, field := range got.FieldDescriptions {
		r.Columns = append(r.Columns, field.Name)
	}
	for _, fields := range got.Rows {
		row, isNull := make([]string, len(fields)), make([]bool, len(fields))
		for i, field := range fields {
			row[i], isNull[i] = string(field), field == nil
			if got.FieldDescriptions[i].DataTypeOID == boolOID { // "f" would be true in a template
				row[i] = strconv.FormatBool(row[i] == "t")
			}
		}
		r.Rows, r.IsNull = append(r.Rows, row), append(r.IsNull, isNull)
	}
	return r, nil
}

func (p *postgresConnection) exec(
	ctx context.Context, statement string, args []string,
) (Result, error) {
	return p.query(ctx, statement, args)
}

func (p *postgresConnection) usable() bool { return !p.conn.IsClosed() }

func (p *postgresConnection) close() { _ = p.conn.Close(context.Background()) }

func postgresError(err error) error {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return &Error{Code: e.Code, Message: e.Message}
	}
	return err
}
