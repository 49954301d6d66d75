package run

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/raftcheck/raftcheck/run/catalog"
)

func TestSQLReadsFollowTheConsistencyOfTheFlag(t *testing.T) {
	system := filepath.Join(t.TempDir(), "db.yaml")
	if err := os.WriteFile(system, []byte("image: db\npostgres: {}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for level, stale := range map[string]bool{"serializable": true, "strict-serializable": false} {
		s, err := Resolve(catalog.Catalog{}, derived(t, "--system", system, "--consistency", level))
		if err != nil || s.Promises.Reads.MayBeStale() != stale {
			t.Errorf("%s: got reads %q and %v, want stale reads: %t", level, s.Promises.Reads, err, stale)
		}
	}
}
