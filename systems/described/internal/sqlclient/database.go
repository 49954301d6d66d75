package sqlclient

import (
	"context"
	"strings"
)

// unknownDatabase is MySQL's error for a database that does not exist.
const unknownDatabase = "1049"

func quoteMySQL(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }

// useDatabase selects a database of MySQL, and creates it first if it is missing.
func (t *Table) useDatabase(ctx context.Context, c *Client, name string) error {
	use := "USE " + quoteMySQL(name)
	if _, err := c.Query(ctx, use); !hasCode(err, unknownDatabase) {
		return err
	}
	t.ownsDatabase.Store(true)
	return c.queryAll(ctx, []string{"CREATE DATABASE IF NOT EXISTS " + quoteMySQL(name), use})
}

// dropInDatabase drops a table of MySQL. It also drops the database if [Table.useDatabase] created
// it, unless somebody else has begun to use it.
func (t *Table) dropInDatabase(ctx context.Context, c *Client, database, table string) error {
	err := c.queryAll(ctx, []string{"USE " + quoteMySQL(database), "DROP TABLE IF EXISTS " + table})
	if hasCode(err, unknownDatabase) {
		return nil
	}
	if err != nil || !t.ownsDatabase.Load() {
		return err
	}
	r, err := c.run(ctx, connection.query,
		"SELECT 1 FROM information_schema.routines WHERE routine_schema = DATABASE() UNION "+
			"SELECT 1 FROM information_schema.events WHERE event_schema = DATABASE() UNION "+
			"SELECT 1 FROM information_schema.tables WHERE table_schema = DATABASE()")
	if err != nil || len(r.Rows) > 0 {
		return err
	}
	return c.queryAll(ctx, []string{"DROP DATABASE IF EXISTS " + quoteMySQL(database)})
}
