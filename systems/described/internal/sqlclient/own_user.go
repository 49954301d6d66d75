package sqlclient

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
)

// asOwnUser returns c with the login of the user that [Table.createOwnUser] creates. Its password
// is as hard to guess as that of c, needs no escapes, and satisfies the usual policies.
func (c Config) asOwnUser() Config {
	sum := sha256.Sum256([]byte(c.Password))
	c.User, c.Password = "raftcheck_client", fmt.Sprintf("Rc-1%x", sum[:12])
	return c
}

// createOwnUser creates an ordinary user of MySQL if the user of c can write to a read-only node.
// No check by a client can replace that: a node may be demoted just before COMMIT, and would then
// keep a write that the new primary lacks. It creates no user in a running cluster.
func (t *Table) createOwnUser(ctx context.Context, c *Client, config Config) error {
	if config.hasOtherUsers || config.Dialect.checkUser == nil {
		return nil
	}
	err := config.Dialect.checkUser(ctx, c)
	if c.conn == nil { // the connection was lost
		return err
	}
	if _, privileged := errors.AsType[RefusalError](err); !privileged {
		return nil
	}
	own := config.asOwnUser()
	for _, statement := range []string{
		fmt.Sprintf("CREATE USER IF NOT EXISTS %s IDENTIFIED BY '%s'", own.User, own.Password),
		fmt.Sprintf("GRANT ALL ON %s.* TO %s", quoteMySQL(config.Database), own.User),
	} {
		if _, err := c.send(ctx, connection.query, statement, nil); err != nil {
			if e, ok := errors.AsType[*Error](err); ok && e.IsAboutStatement() && c.conn != nil {
				return nil // the server does not allow it, so another attempt would not help
			}
			return err
		}
	}
	t.hasOwnUser.Store(true)
	return nil
}

// ForWorkload returns the configuration of a client of a workload, which logs in as the user of
// [Table.createOwnUser] if it can.
func (t *Table) ForWorkload(c Config) Config {
	c.prefersOwnUser = t.hasOwnUser.Load()
	return c
}
