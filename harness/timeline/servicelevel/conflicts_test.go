package servicelevel

import (
	"testing"

	"github.com/raftcheck/raftcheck/harness/history"
)

func TestOnlyGroupReplicationHasConflictsWithAnUnknownOutcome(t *testing.T) {
	for text, want := range map[string]bool{
		"COMMIT: error 3101: Plugin instructed the server to rollback": true,
		"COMMIT: error 1213: Deadlock found":                           false,
		"read tcp 127.0.0.1:3101: i/o timeout":                         false,
	} {
		r := new(Converter).Request(&history.Op{Type: history.Info, F: "write", Error: text}, 0)
		if r.Served() != want {
			t.Errorf("%s: served is %t, want %t", text, r.Served(), want)
		}
	}
}
