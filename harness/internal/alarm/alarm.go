// Package alarm recognizes the lines of a node's log that report a crash or a data race.
package alarm

import "bytes"

// The classes of alarms, which are also those of their findings.
const (
	Panic    = "node panicked"
	Fatal    = "node crashed"
	DataRace = "data race"
)

// RuntimeError begins the panics that Go itself raises. Their text does not say what failed.
const RuntimeError = "panic: runtime error: "

// Kept is a part of the notice that replaces the middle of a large log. It says that all alarms of
// the missing part were kept, right before the notice.
const Kept = `"alarms":"kept"`

// Class returns the class of alarm of a line, or "". Each crash has exactly one such line.
func Class(line []byte) string {
	line = WithoutTime(line)
	switch {
	case bytes.HasPrefix(line, []byte("panic: ")):
		return Panic
	case bytes.HasPrefix(line, []byte("fatal error: ")):
		return Fatal
	case bytes.HasPrefix(line, []byte("WARNING: DATA RACE")):
		return DataRace
	}
	return ""
}

// WithoutTime removes the time stamp that a container engine puts before a line.
func WithoutTime(line []byte) []byte {
	stamp, rest, found := bytes.Cut(line, []byte(" "))
	if found && len(stamp) >= 20 && stamp[0] == '2' && stamp[10] == 'T' {
		return rest
	}
	return line
}
