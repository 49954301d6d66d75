// Package sqlclient is a client of one node of a PostgreSQL or MySQL database. It keeps keys and
// values in a table, and carries out each operation as one transaction.
//
// It uses the connections of the drivers directly, because pools and database/sql repeat
// statements. No operation is ever sent twice, or to another node.
package sqlclient

import (
	"context"
	"net"

	"github.com/raftcheck/raftcheck/linearizability/txn"
)

// The isolation levels, as they are written in statements.
const (
	readUncommitted = "READ UNCOMMITTED"
	readCommitted   = "READ COMMITTED"
	repeatableRead  = "REPEATABLE READ"
	serializable    = "SERIALIZABLE"
)

// Dialect describes a family of databases.
type Dialect struct {
	// Port, User, Database and Isolation are the defaults for [Config]. Table is the default CREATE
	// TABLE statement.
	Port                             uint16
	User, Database, Isolation, Table string
	// Promises maps each supported isolation level to what the family promises at that level.
	Promises map[string]txn.Consistency
	// CodePattern is a regular expression for an error code, and CodeExample describes such a code.
	CodePattern, CodeExample string

	// connect logs in over a socket.
	connect func(context.Context, net.Conn, *Config) (connection, error)
	// isolationStatements returns the statements that set an isolation level for a session, and the
	// statement that begins a transaction.
	isolationStatements func(level string) (session []string, begin string)
	// beginOnStandby begins a transaction that reads a snapshot. On a standby, PostgreSQL refuses
	// SERIALIZABLE, and MySQL would take locks that block the replication.
	beginOnStandby []string
	// createsDatabase says that a missing database is created; see [Table.useDatabase].
	createsDatabase bool
	// checkHazards returns a [RefusalError] if a run would harm a running cluster, or cannot work
	// there. It changes nothing. c is connected to a writable node, and nodes lists all serving nodes.
	checkHazards func(ctx context.Context, c *Client, nodes []Config) error
	// checkUser returns a [RefusalError] if the session of c could write to a read-only node. It is
	// nil if no user can.
	checkUser func(ctx context.Context, c *Client) error
	// crowdedQuery returns a row if the user's sessions that wait in COMMIT outnumber the server's
	// free connections; see [Client.checkFreeConnections].
	crowdedQuery string
	// settings are session statements that a server may refuse. They release the locks of a client
	// that was cut off, and end deadlocks quickly.
	settings []string
	// readOnlyQuery is a query that gives "off" or "0" on a node that accepts writes.
	readOnlyQuery string

	// These statements take a key and a value.
	insert, put, append, increment string
	// get and delete take a key, list takes a pattern of keys, and swap takes the new value, the key
	// and the old value.
	get, delete, list, swap string
}

// forUpdate makes a query lock its rows.
const forUpdate = " FOR UPDATE"

// statements returns the statements that transactions consist of.
func (d *Dialect) statements() []string {
	return []string{d.insert, d.put, d.append, d.increment, d.get, d.get + forUpdate, d.delete, d.list,
		d.swap}
}

// connection is a connection of a driver. An error of the server is an [*Error].
type connection interface {
	// prepare makes a statement ready for later calls, if the driver needs that.
	prepare(ctx context.Context, statement string) error
	// query executes a statement, and returns its rows.
	query(ctx context.Context, statement string, args []string) (Result, error)
	// exec executes a statement, and returns the number of rows that it matched.
	exec(ctx context.Context, statement string, args []string) (Result, error)
	// usable reports whether the connection can take another statement.
	usable() bool
	close()
}
