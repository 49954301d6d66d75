package history

import (
	"errors"
	"fmt"

	"github.com/raftcheck/raftcheck/internal/files/fileformat"
)

// Errors in history files, for errors.Is. All are returned as a [*FormatError].
var (
	// ErrEmpty: the file is empty.
	ErrEmpty = errors.New("the history is empty")
	// ErrNotHistory: the file is not a history.
	ErrNotHistory = errors.New("this is not a raftcheck history")
	// ErrVersion: this version of raftcheck cannot read the file's format.
	ErrVersion = errors.New("unknown version of the history format")
	// ErrCorrupt: the file is a history with a damaged part.
	ErrCorrupt = errors.New("the history is corrupt")
)

// FormatError is an error in a history file, with its position.
type FormatError struct {
	// Kind is one of the errors above.
	Kind error
	// Line is the number of the line, from 1; zero if the error is about the whole file.
	Line int
	// Detail explains the error; it may be empty.
	Detail string
	hint   string
}

func (e *FormatError) Error() string {
	s := e.Kind.Error()
	if e.Line > 0 {
		s += fmt.Sprintf(": line %d", e.Line)
	}
	if e.Detail != "" {
		s += ": " + e.Detail
	}
	return s
}

// Unwrap returns the kind.
func (e *FormatError) Unwrap() error { return e.Kind }

// Hint says what the user should do next.
func (e *FormatError) Hint() string { return e.hint }

func errEmpty() error {
	return &FormatError{Kind: ErrEmpty,
		hint: "the run ended before anything was recorded; run it again"}
}

func errNotHistory(line int, detail string) error {
	return &FormatError{Kind: ErrNotHistory, Line: line, Detail: detail,
		hint: "give a run directory, or its history.jsonl or history.jsonl.zst"}
}

func errVersion(line, version int) error {
	detail := fmt.Sprintf("there is no version %d", version)
	if err := fileformat.Check(version, Version); err != nil {
		detail = err.Error()
	}
	return &FormatError{Kind: ErrVersion, Line: line, Detail: detail,
		hint: "check it with the version of raftcheck that wrote it"}
}

func errCorrupt(line int, format string, args ...any) error {
	return &FormatError{Kind: ErrCorrupt, Line: line, Detail: fmt.Sprintf(format, args...),
		hint: "copy the file from the run directory again; a truncated history can be read, but a " +
			"damaged history cannot"}
}
