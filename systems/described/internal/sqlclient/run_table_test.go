package sqlclient

import (
	"reflect"
	"testing"
)

func TestNoStatementKeepsTheUsualTable(t *testing.T) {
	for _, d := range []*Dialect{Postgres(), MySQL()} {
		c := Config{Dialect: d, Table: []string{d.Table}}.WithTable("own")
		for field, v := range reflect.ValueOf(*c.Dialect).Fields() {
			if v.Kind() == reflect.String && field.Name != "Database" && NamesTable(v.String()) {
				t.Errorf("%s is still %q", field.Name, v)
			}
		}
		if NamesTable(c.Table[0]) || !NamesTable(d.Table) {
			t.Errorf("the copy creates its table with %q, and the original with %q", c.Table, d.Table)
		}
	}
}
