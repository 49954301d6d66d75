package servicelevel

import (
	"slices"
	"strings"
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

func isConflict(text string) bool {
	text = strings.ToLower(text)
	return slices.ContainsFunc(conflictErrors,
		func(s string) bool { return strings.Contains(text, s) })
}

// LostConflict reports whether the store aborted the request in favour of a concurrent one. In a
// SQL database that happens even to plain reads and writes.
func (r Request) LostConflict() bool { return r.rejection != nil && r.rejection.conflict }
