package sqlclient

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/raftcheck/raftcheck/harness/observe/standby"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// startOnPrimary is like [Client.start], but fails on a standby, whose reads may be arbitrarily
// stale. The connection stays open in that case, because a login costs the server far more than a
// statement.
func (c *Client) startOnPrimary(ctx context.Context, operation string) error {
	if err := c.start(ctx, operation); err != nil {
		return err
	}
	writable, err := c.writable(ctx)
	if err == nil && !writable {
		return sut.Failed(standby.ErrReadOnly)
	}
	return err
}

// transact runs statements in a transaction. Every error before COMMIT is definite, because COMMIT
// is then never sent. A read that misses the transaction's own write is reported only if the
// transaction commits, since a database may discard the writes of an aborted transaction before it
// tells the client.
//
// A transaction that only reads also runs on a standby, if ctx comes from [standby.Allow].
func (c *Client) transact(
	ctx context.Context, operation string, onlyReads bool, statements func() error,
) error {
	_, statement := c.config.Dialect.isolationStatements(c.config.Isolation)
	begin := []string{statement}
	err := c.startOnPrimary(ctx, operation)
	onStandby := errors.Is(err, standby.ErrReadOnly)
	standbyAllowed := standby.Record(ctx, onStandby)
	if onStandby && standbyAllowed && onlyReads {
		begin, err = c.config.Dialect.beginOnStandby, nil
	} else if err == nil {
		err = c.prepareAll(ctx)
	}
	if err != nil {
		return err
	}
	c.written, c.wroteNoRow, c.missed = map[string]ownWrite{}, false, nil
	err = c.queryAll(ctx, begin)
	if err == nil {
		err = sut.Failed(statements())
	}
	if err == nil {
		err = sut.Failed(c.readBack(ctx))
	}
	if err == nil {
		err = c.commit(ctx)
	}
	// In MySQL, the next START TRANSACTION would commit what is left of this transaction.
	if err != nil && c.conn != nil {
		if _, err := c.run(ctx, connection.query, "ROLLBACK"); err != nil {
			_ = c.Close()
		}
	}
	if onStandby {
		return standbyError(err)
	}
	return cmp.Or(err, c.missed)
}

// standbyError returns the error of a read on a standby, which is always definite. A conflict with
// replication becomes [standby.ErrReadOnly], since checkers take a conflict as proof that the store
// is available.
func standbyError(err error) error {
	if ruleFor(err, nil).Aborted {
		err = standby.ErrReadOnly
	}
	return sut.Failed(err)
}

// prepareAll prepares the statements before a transaction begins. If Galera aborts a transaction
// while MariaDB 10.11 prepares a statement, no error is sent, and COMMIT succeeds. That bug would
// show in most runs, and hide all other bugs.
func (c *Client) prepareAll(ctx context.Context) error {
	for _, statement := range c.config.Dialect.statements() {
		if err := c.conn.prepare(ctx, statement); err != nil {
			err = sut.Failed(c.closeUnlessRefused(ctx, err))
			c.report(ctx, statement, Result{}, err, "")
			return err
		}
	}
	return nil
}

// commit sends COMMIT. Its error is definite only if a rule or the response says so.
func (c *Client) commit(ctx context.Context) error {
	r, err := c.send(ctx, connection.query, "COMMIT", nil)
	rule := ruleFor(err, c.config.Rules)
	switch {
	case rule.Aborted && (!rule.needsGroup || c.reachesGroup(ctx)):
		err = sut.Failed(err)
	case r.tag == "ROLLBACK":
		err = sut.Failed(errors.New("the transaction was rolled back"))
	case r.warning != "": // PostgreSQL only warns if it has stopped waiting for its standby
		err = fmt.Errorf("warning: %.300s", r.warning)
	}
	c.report(ctx, "COMMIT", r, err, rule.Position)
	if err != nil {
		return fmt.Errorf("COMMIT: %w", err)
	}
	return nil
}

// reachesGroup reports whether a Galera node is still in its group. A node that loses its group
// aborts a transaction with a deadlock error, although the other nodes may already have received
// that transaction. Such a node refuses reads, so reachesGroup tries one. The /*M! prefix, which
// other servers ignore, makes MariaDB ask Galera first, in case it has not noticed the loss yet.
func (c *Client) reachesGroup(ctx context.Context) bool {
	if c.conn == nil {
		return false
	}
	query := "/*M! SET STATEMENT wsrep_sync_wait = 1 FOR */ " + c.config.Dialect.get
	_, err := c.send(ctx, connection.query, query, []string{"ready"})
	return err == nil
}
