package harness

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// OwnError reports that raftcheck itself, or the client program that it was given, could not work.
// The error says nothing about the system.
type OwnError struct{ Text string }

func (e *OwnError) Error() string { return e.Text }

// Hint says what to do about it.
func (e *OwnError) Hint() string {
	return "run the system's client program by hand, if it has one; and check that raftcheck may " +
		"open enough files (ulimit -n) and has enough memory"
}

// bootErrorWatch finds nodes that cannot be asked for their status during boot because of an error
// of raftcheck itself or of a client program.
type bootErrorWatch struct {
	run    *run
	began  time.Duration
	logged map[string]bool
}

// check examines why nodes did not answer, and logs each new error of our own once. It returns an
// error if the cause is permanent or a third of the boot limit has passed; before that, a client
// program may only be waiting for its node.
func (o *bootErrorWatch) check(statusErrs map[sut.NodeID]error) error {
	for _, id := range slices.Sorted(maps.Keys(statusErrs)) {
		err := statusErrs[id]
		if !sut.IsOwn(err) {
			continue
		}
		if text := err.Error(); !o.logged[text] {
			o.logged[text] = true
			o.run.Log.Warn("raftcheck cannot ask a node", "node", id, "error", err)
		}
		after := o.run.now() - o.began
		if sut.IsHopeless(err) || after >= o.run.BootLimit/3 {
			return &OwnError{fmt.Sprintf("node %s could not be asked, which is not its doing: %v", id, err)}
		}
	}
	return nil
}

// ownErrorLimit is how long a run goes on while only our own errors keep operations from
// succeeding.
const ownErrorLimit = 5 * time.Second

// watchOwnErrors gives up the run when no operation has succeeded for ownErrorLimit because of
// errors of our own.
func (in *interpreter) watchOwnErrors(op *history.Op) {
	switch {
	case op.Type == history.Ok:
		in.ownErrorsSince = 0
	case !op.IsOwnTrouble():
	case in.ownErrorsSince == 0:
		in.ownErrorsSince = op.Time
	case op.Time-in.ownErrorsSince >= ownErrorLimit && in.abort != nil:
		in.abort(&OwnError{fmt.Sprintf("for %v no operation succeeded, because of %s",
			(op.Time - in.ownErrorsSince).Round(time.Second), op.Error)})
	}
}
