package sqlclient

import (
	"regexp"
	"slices"
)

// tableName matches the usual name of the table in a statement.
var tableName = regexp.MustCompile(`\braftcheck\b`)

// WithTable returns a configuration whose statements use another table. name must need no quotes.
func (c Config) WithTable(name string) Config {
	d := *c.Dialect
	c.Dialect, c.Table = &d, slices.Clone(c.Table)
	statements := []*string{&d.Table, &d.insert, &d.put, &d.append, &d.increment, &d.get, &d.delete,
		&d.list, &d.swap}
	for i := range c.Table {
		statements = append(statements, &c.Table[i])
	}
	for _, s := range statements {
		*s = tableName.ReplaceAllLiteralString(*s, name)
	}
	return c
}
