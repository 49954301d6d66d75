// Package edn writes histories in Jepsen's formats: EDN, with one map per operation, and the text
// logs of 2014. It also reads them; [importer] reads the formats of other tools as well, and
// reports more detail.
//
//	{:process 0, :type :invoke, :f :cas, :value [1 2], :index 4, :time 3021}
//	INFO  jepsen.util - 0	:invoke	:cas	[1 2]
//
// In these formats a failed operation did not happen, and a refused compare-and-set is also a
// failure. A read of nil means absent, never an arbitrary value. If a workload has many keys, the
// value of each operation is [key value].
package edn

import (
	"errors"
	"fmt"
	"io"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/importer"
)

// ErrNotEDN means that a file is neither an EDN history nor a text log.
var ErrNotEDN = errors.New("this is not a Jepsen history")

// Options control how a history is read.
type Options struct {
	// Refused treats a compare-and-set that failed without an error as refused by the store, which
	// shows that the store held another value. Otherwise such a failure means only that the operation
	// did not happen.
	Refused bool
}

// Read reads a history in EDN or as a text log. A truncated history is marked as incomplete. Read
// rejects a history whose order is ambiguous, and silently makes the guesses that [importer.Read]
// reports.
func Read(in io.Reader, opts Options) (*history.History, error) {
	r, err := importer.Read(in, importer.Options{Refused: opts.Refused})
	switch {
	case errors.Is(err, importer.ErrUnknown):
		return nil, fmt.Errorf("%w: %w", ErrNotEDN, err)
	case err != nil:
		return nil, err
	case r.Conflict != "":
		return nil, errors.New(r.Conflict)
	}
	return r.History, nil
}
