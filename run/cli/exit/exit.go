// Package exit defines the exit codes of raftcheck, and errors that carry an exit code or a hint.
package exit

import (
	"errors"
	"fmt"

	"github.com/raftcheck/raftcheck/triage/failure"
)

// The exit codes; [Help] says what they mean.
const (
	Valid       = 0
	Invalid     = 1
	Unknown     = 2
	Interrupted = 130
	Usage       = 254
	Failure     = 255
)

// Help explains the exit codes to users.
const Help = `Exit codes:
  0    valid: every observable promise was kept, except for waivers and known issues
  1    invalid: a promise was broken, and there is proof
  2    unknown: a check was inconclusive, or the run did not test everything it should
  130  interrupted
  254  invalid arguments
  255  raftcheck itself failed; this says nothing about the system`

// Error is an error with an exit code. Any other error is a failure of raftcheck itself. If Err is
// nil, nothing is printed.
type Error struct {
	Code int
	Err  error
}

func (e Error) Error() string {
	if e.Err == nil {
		return fmt.Sprintf("exit code %d", e.Code)
	}
	return e.Err.Error()
}

func (e Error) Unwrap() error { return e.Err }

// With returns an [Error].
func With(code int, err error) error { return Error{code, err} }

// Usagef returns an error about the arguments, with advice on how to correct them.
func Usagef(advice, format string, args ...any) error {
	return With(Usage, WithHint(fmt.Errorf(format, args...), advice))
}

// CodeOf returns the exit code for an error, and the error to print, if any.
func CodeOf(err error) (code int, why error) {
	if e, ok := errors.AsType[Error](err); ok {
		return e.Code, e.Err
	}
	return Failure, err
}

// CodeFor returns the exit code for the outcome of a run, or for the worst outcome of several runs.
func CodeFor(o failure.Outcome) int {
	switch o {
	case failure.Valid, failure.Known:
		return Valid
	case failure.Invalid:
		return Invalid
	case failure.Unknown:
		return Unknown
	case failure.NotRun:
		return Interrupted
	}
	return Failure
}
