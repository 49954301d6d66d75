package sqlclient

import (
	"context"
	"database/sql/driver"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"

	"github.com/go-sql-driver/mysql"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/linearizability/txn"
)

// MySQL returns the dialect of MySQL and MariaDB.
func MySQL() *Dialect {
	const insert = "INSERT INTO raftcheck (k, v) VALUES (?, ?)"
	const upsert = insert + " ON DUPLICATE KEY UPDATE v = "
	return &Dialect{
		// Most clusters of this family refuse SERIALIZABLE, or provide it only within one node.
		Port: 3306, User: "root", Database: "raftcheck", Isolation: repeatableRead,
		Table: "CREATE TABLE IF NOT EXISTS raftcheck (k varbinary(255) PRIMARY KEY, v longblob NOT NULL)",
		// READ UNCOMMITTED is left out, because most checkers allow no reads of aborted writes.
		Promises: map[string]txn.Consistency{
			readCommitted:  txn.ReadCommitted,
			repeatableRead: txn.ReadCommitted, // writes ignore the snapshot, so updates can be lost
			serializable:   txn.Serializable,
		},
		CodePattern: `^[1-9][0-9]{0,4}$`, CodeExample: "an error number such as 1213",

		connect: connectMySQL,
		isolationStatements: func(level string) ([]string, string) {
			return []string{"SET SESSION TRANSACTION ISOLATION LEVEL " + level}, "START TRANSACTION"
		},
		beginOnStandby:  []string{"SET TRANSACTION ISOLATION LEVEL " + repeatableRead, "BEGIN"},
		createsDatabase: true,
		checkHazards:    checkMySQL,
		checkUser:       checkMySQLUser,
		crowdedQuery: "SHOW GLOBAL STATUS WHERE Variable_name = 'Threads_connected' AND " +
			"(SELECT count(*) FROM information_schema.processlist WHERE info = 'COMMIT') > " +
			"greatest(0, @@max_connections - Value)",
		// MySQL has no SET LOCAL, so these last for the session. A proxy must not share it among clients.
		settings: []string{
			"SET SESSION idle_transaction_timeout = 5",
			"SET SESSION innodb_lock_wait_timeout = 2",
		},
		readOnlyQuery: "SELECT @@global.read_only",

		insert:    insert,
		put:       upsert + "VALUES(v)",
		append:    upsert + "CONCAT(v, VALUES(v))",
		increment: upsert + "CAST(v AS SIGNED) + CAST(VALUES(v) AS SIGNED)",
		get:       "SELECT v FROM raftcheck WHERE k = ?",
		delete:    "DELETE FROM raftcheck WHERE k = ?",
		list:      "SELECT k, v FROM raftcheck WHERE k LIKE ?",
		swap:      "UPDATE raftcheck SET v = ? WHERE k = ? AND v = ?",
	}
}

// driverConn and driverStatement list the methods of the MySQL driver that are used.
type (
	driverConn interface {
		driver.ConnPrepareContext
		driver.QueryerContext
		driver.Validator
		io.Closer
	}
	driverStatement interface {
		driver.StmtQueryContext
		driver.StmtExecContext
	}
)

type mysqlConnection struct {
	conn     driverConn
	prepared map[string]driverStatement
}

func connectMySQL(ctx context.Context, socket net.Conn, c *Config) (connection, error) {
	config := mysql.NewConfig()
	config.User, config.Passwd, config.DBName = c.User, c.Password, c.Database
	config.Addr, config.TLS = c.Addr, c.TLSConfig()
	// Fall back within the same login, since a server blocks hosts that keep aborting logins.
	config.AllowFallbackToPlaintext = c.tlsIsOptional
	config.ClientFoundRows = true // a swap counts even if the value stays the same
	config.Logger = &mysql.NopLogger{}
	config.DialFunc = func(context.Context, string, string) (net.Conn, error) { return socket, nil }
	connector, err := mysql.NewConnector(config)
	if err != nil {
		return nil, sut.Hopeless(err)
	}
	conn, err := connector.Connect(ctx)
	if err != nil {
		return nil, mysqlError(err)
	}
	return &mysqlConnection{conn.(driverConn), map[string]driverStatement{}}, nil
}

func (m *mysqlConnection) prepare(ctx context.Context, statement string) error {
	if m.prepared[statement] == nil {
		prepared, err := m.conn.PrepareContext(ctx, statement)
		if err != nil {
			return mysqlError(err)
		}
		m.prepared[statement] = prepared.(driverStatement)
	}
	return nil
}

func (m *mysqlConnection) query(
	ctx context.Context, statement string, args []string,
) (Result, error) {
	if len(args) == 0 { // not every statement can be prepared
		return readRows(m.conn.QueryContext(ctx, statement, nil))
	}
	if err := m.prepare(ctx, statement); err != nil {
		return Result{}, err
	}
	return readRows(m.prepared[statement].QueryContext(ctx, namedValues(args)))
}

func (m *mysqlConnection) exec(
	ctx context.Context, statement string, args []string,
) (Result, error) {
	if err := m.prepare(ctx, statement); err != nil {
		return Result{}, err
	}
	got, err := m.prepared[statement].ExecContext(ctx, namedValues(args))
	if err != nil {
		return Result{}, mysqlError(err)
	}
	matched, err := got.RowsAffected()
	return Result{matched: matched, tag: fmt.Sprintf("OK, affected rows: %d", matched)}, err
}

func (m *mysqlConnection) usable() bool { return m.conn.IsValid() }

func (m *mysqlConnection) close() { _ = m.conn.Close() }

func namedValues(args []string) []driver.NamedValue {
	values := make([]driver.NamedValue, len(args))
	for i, arg := range args {
		values[i] = driver.NamedValue{Ordinal: i + 1, Value: arg}
	}
	return values
}

// readRows converts the results of a query.
func readRows(rows driver.Rows, err error) (Result, error) {
	if err != nil {
		return Result{}, mysqlError(err)
	}
	defer rows.Close()
	r := Result{Columns: rows.Columns(), tag: "OK"}
	if len(r.Columns) > 0 {
		r.tag = "no rows"
	}
	fields := make([]driver.Value, len(r.Columns))
	for {
		if err := rows.Next(fields); errors.Is(err, io.EOF) {
			return r, nil
		} else if err != nil {
			return Result{}, mysqlError(err)
		}
		row, isNull := make([]string, len(fields)), make([]bool, len(fields))
		for i, field := range fields {
			isNull[i] = field == nil
			if text, ok := field.([]byte); ok {
				row[i] = string(text)
			} else if field != nil {
				row[i] = fmt.Sprint(field)
			}
		}
		r.Rows, r.IsNull = append(r.Rows, row), append(r.IsNull, isNull)
	}
}

func mysqlError(err error) error {
	if e, ok := errors.AsType[*mysql.MySQLError](err); ok {
		return &Error{Code: strconv.Itoa(int(e.Number)), Message: e.Message}
	}
	return err
}
