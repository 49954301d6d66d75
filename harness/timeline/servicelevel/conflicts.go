package servicelevel

import (
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/history"
)

// conflictErrors are parts of the errors, in lower case, with which a store aborts a transaction in
// favour of a concurrent one. Error codes are listed with their surrounding text, since a bare
// 40001 could be a port number.
var conflictErrors = []string{
	"error 40001:", "error 40p01:", "error 1213:", "error 1020:", // of the built-in SQL client
	"sqlstate 40001", "(40001)", "could not serialize access", "restart transaction",
	"sqlstate 40p01", "deadlock detected", "deadlock found",
	"record has changed since last read", "write conflict", "transaction conflict",
}

// groupRollback is the error of a conflict in MySQL's Group Replication. Its outcome is unknown,
// since a node that leaves its group gives it to pending transactions too. That hides no outage:
// such a node refuses later requests with other errors.
const groupRollback = "error 3101:"

func isConflict(done *history.Op) bool {
	text := strings.ToLower(done.Error)
	if strings.Contains(text, groupRollback) {
		return true
	}
	return done.Type == history.Fail && slices.ContainsFunc(conflictErrors,
		func(s string) bool { return strings.Contains(text, s) })
}

// LostConflict reports whether the store aborted the request in favour of a concurrent one. In a
// SQL database that happens even to plain reads and writes.
func (r Request) LostConflict() bool { return r.rejection != nil && r.rejection.conflict }
