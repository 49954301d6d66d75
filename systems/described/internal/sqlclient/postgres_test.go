package sqlclient

import (
	"os"
	"testing"
)

func TestVariablesForPsqlAreIgnoredAndKept(t *testing.T) {
	t.Setenv("PGSERVICE", "production")
	t.Setenv("PGREQUIREAUTH", "scram-sha-256")
	config, err := parsePostgresDefaults()
	if err != nil || config.RequireAuth != "" || os.Getenv("PGSERVICE") != "production" {
		t.Errorf("got %+v, %v, and PGSERVICE=%s", config, err, os.Getenv("PGSERVICE"))
	}
}
