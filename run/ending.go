package run

import (
	"context"
	"errors"
	"slices"
	"syscall"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/observe/coverage"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// Ending says how a recording went. The evidence about the store is in the run's directory. The
// ending is sent and not written there, since it must also be able to say that the disk is full.
type Ending struct {
	// Err is an error of the harness, or nil. Unhealed is the [UnhealedNotice], or "".
	Err      *savedError
	Unhealed string
	// Boot and EndedBy are as in a [Result].
	Boot    *harness.BootError
	EndedBy cause.ID
	// Lines is the length of the history.
	Lines int64
	// Times has the limits of the run, and the phases of the recording.
	Times timing.Saved
	// Lag is for [api.Proofs.AddLag].
	Lag time.Duration
	// Coverage is nil if there is none. RawProfiles are those of Coverage, whose JSON lacks them.
	Coverage    *coverage.Set
	RawProfiles map[string][]byte
	// IsRemoved says that no node is left that could write to the directory.
	IsRemoved bool
}

// savedError is an error as data. It keeps all that commands ask of a [Result.Failure].
type savedError struct {
	Text, Advice string
	IsUsage      bool     // it has the code [exit.Usage]
	Causes       []string // the texts of the sentinels that it wraps
}

// saveError returns err as data, or nil if err is nil.
func saveError(err error) *savedError {
	if err == nil {
		return nil
	}
	code, _ := exit.CodeOf(err)
	saved := &savedError{Text: err.Error(), Advice: exit.HintOf(err), IsUsage: code == exit.Usage}
	for _, sentinel := range []error{
		context.Canceled, timing.ErrBudget, harness.ErrNodesExited, syscall.ENOSPC, syscall.EDQUOT,
	} {
		if errors.Is(err, sentinel) {
			saved.Causes = append(saved.Causes, sentinel.Error())
		}
	}
	return saved
}

func (e *savedError) Error() string        { return e.Text }
func (e *savedError) Is(target error) bool { return slices.Contains(e.Causes, target.Error()) }

// restore returns the error that was saved, or nil if e is nil.
func (e *savedError) restore() error {
	if e == nil {
		return nil
	}
	var err error = e
	if e.Advice != "" {
		err = exit.WithHint(err, e.Advice)
	}
	if e.IsUsage {
		err = exit.With(exit.Usage, err)
	}
	return err
}
