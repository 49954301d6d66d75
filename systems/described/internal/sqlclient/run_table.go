package sqlclient

import (
	"context"
	"regexp"
	"slices"
	"strings"
)

// tableName matches the usual name of the table in a statement. Its group is a schema of the same
// name.
var tableName = regexp.MustCompile(`\b(raftcheck\.)?raftcheck\b`)

// WithTable returns a configuration for a running cluster, whose statements use another table. name
// must need no quotes.
func (c Config) WithTable(name string) Config {
	d := *c.Dialect
	c.Dialect, c.Table, c.hasOtherUsers = &d, slices.Clone(c.Table), true
	statements := []*string{&d.Table, &d.insert, &d.put, &d.append, &d.increment, &d.get, &d.delete,
		&d.list, &d.swap}
	for i := range c.Table {
		statements = append(statements, &c.Table[i])
	}
	for _, s := range statements {
		*s = tableName.ReplaceAllString(*s, "${1}"+name)
	}
	return c
}

// NamesTable reports whether [Config.WithTable] would change a statement.
func NamesTable(statement string) bool { return tableName.MatchString(statement) }

// MayExist reports whether the table or its database may have been created, or may still be.
func (t *Table) MayExist() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.attempt != nil || t.sentCreate.Load() || t.ownsDatabase.Load()
}

// Drop drops the table with the given name, after waiting for any attempt to create it. It also
// drops a database that was created for the table. It fails on a node that does not accept writes.
func (t *Table) Drop(ctx context.Context, config Config, name string) error {
	t.mu.Lock()
	a := t.attempt
	t.mu.Unlock()
	if a != nil {
		select {
		case <-ctx.Done():
			return errCreating
		case <-a.done:
		}
	}
	if !t.sentCreate.Load() && !t.ownsDatabase.Load() {
		return nil
	}
	// The user's statements may have put the table into a schema in which clients do not look.
	qualified := regexp.MustCompile("(\\w+|\"[^\"]+\"|`[^`]+`)\\.[\"`]?" + name + `\b`)
	if m := qualified.FindStringSubmatch(strings.Join(config.Table, "\n")); m != nil {
		name = m[1] + "." + name
	}
	c := New(config.ForSetup())
	defer c.Close()
	if err := c.startOnPrimary(ctx, "table"); err != nil {
		return err
	}
	if config.Dialect.createsDatabase {
		return t.dropInDatabase(ctx, c, config.Database, name)
	}
	return c.queryAll(ctx, []string{"DROP TABLE IF EXISTS " + name})
}
