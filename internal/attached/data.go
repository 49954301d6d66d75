package attached

import (
	"context"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// Confined is a system whose clients touch only their own data in a running cluster.
type Confined interface {
	sut.System
	// ForRun returns the same system with a new prefix, and without the state of earlier runs.
	// Its clients call abort if they find that they are not confined.
	ForRun(abort func(error)) (Confined, error)
	// Prefix returns the beginning of all keys, or of the name of the table.
	Prefix() string
	// OwnData describes the data of the system's clients, such as "the table raftcheck_x_kv".
	OwnData() string
	// RemoveData removes that data, after all clients have ended. An error says why some may remain.
	RemoveData(ctx context.Context) error
}
