package sqlclient

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// pooledConnection is a connection to PostgreSQL through a pooler, which may give each transaction
// another session, and share that session with other clients. It never changes a session: it
// remembers each SET, and repeats it as SET LOCAL at the start of every transaction.
type pooledConnection struct {
	*postgresConnection
	settings []string // the SET LOCAL statements that the server has accepted
}

// adaptToPooler returns p itself if p has a session of its own, and otherwise a
// [pooledConnection]. A pooler that shares sessions has to make up the process ID that it announces
// at the login, so that ID differs from the ID of the server's process.
func adaptToPooler(ctx context.Context, p *postgresConnection, c *Config) (connection, error) {
	r, err := p.query(ctx, "SELECT pg_backend_pid()", nil)
	switch {
	case err != nil && !p.usable():
		return nil, err
	case r.first() == fmt.Sprint(p.conn.PID()), err != nil && !c.hasOtherUsers:
		return p, nil
	}
	i := slices.IndexFunc(c.Session, func(s string) bool { return asSetLocal(s) == "" })
	switch {
	case i < 0:
		return &pooledConnection{postgresConnection: p}, nil
	case !c.hasOtherUsers:
		return p, nil
	}
	p.close()
	return nil, refuse(`%s seems to be a connection pooler, whose other clients would inherit the `+
		`effect of %.100q; remove that statement from "session", or connect to the server directly`,
		c.Addr, c.Session[i])
}

// setStatement matches a SET for the session. Its group is what follows SET or SET SESSION.
var setStatement = regexp.MustCompile(`(?is)^\s*SET\s+(?:SESSION\s+)?` +
	`((?:[\w."]+(?:\s*=|\s+TO\b)|(?:ROLE|SCHEMA|TIME\s+ZONE|SESSION\s+AUTHORIZATION)\b).*)`)

// asSetLocal returns a statement that has the same effect within one transaction, or "".
func asSetLocal(statement string) string {
	m := setStatement.FindStringSubmatch(statement)
	// The defaults for transactions do not affect a transaction that has already begun.
	if m == nil || strings.HasPrefix(strings.ToLower(m[1]), "default_transaction_") {
		return ""
	}
	return "SET LOCAL " + m[1]
}

func (p *pooledConnection) query(
	ctx context.Context, statement string, args []string,
) (Result, error) {
	switch setting := asSetLocal(statement); {
	case setting != "":
		r, err := p.queryInOwnTransaction(ctx, setting, nil)
		if err == nil {
			isSame := func(s string) bool { return s == setting }
			p.settings = append(slices.DeleteFunc(p.settings, isSame), setting)
		}
		return r, err
	case p.conn.TxStatus() != 'I': // a transaction is open
		return p.postgresConnection.query(ctx, statement, args)
	case strings.HasPrefix(statement, "BEGIN"):
		return p.queryBetween(ctx, nil, statement, args, p.settings)
	}
	r, err := p.queryInOwnTransaction(ctx, statement, args)
	if hasCode(err, "25001", "2D000") { // like VACUUM, it cannot run in a transaction
		return p.postgresConnection.query(ctx, statement, args)
	}
	return r, err
}

// queryInOwnTransaction wraps a statement in a transaction, so that the settings apply to it.
func (p *pooledConnection) queryInOwnTransaction(
	ctx context.Context, statement string, args []string,
) (Result, error) {
	begin := append([]string{"BEGIN"}, p.settings...)
	r, err := p.queryBetween(ctx, begin, statement, args, []string{"COMMIT"})
	if err != nil && p.usable() {
		if _, err := p.postgresConnection.query(ctx, "ROLLBACK", nil); err != nil {
			p.close()
		}
	}
	return r, err
}
