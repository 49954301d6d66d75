package attached

import "github.com/raftcheck/raftcheck/harness/sut"

// Confined is a system whose clients touch only their own data in a running cluster.
type Confined interface {
	sut.System
	// ForRun returns the same system with a new prefix, and without the state of earlier runs.
	ForRun() (Confined, error)
	// Prefix returns the beginning of all keys, or of the name of the table.
	Prefix() string
	// OwnData describes the data of the system's clients, such as "the table raftcheck_x_kv".
	OwnData() string
}
