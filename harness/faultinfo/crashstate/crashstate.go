// Package crashstate describes crash states, and chooses which to test. A crash state is the data
// directory that a node would find if it were killed, or if its power failed, after one of its
// calls to the disk.
//
// During a run, the agent of each node captures some of these states. After the run, the harness
// has the agent put each state on the disk, and starts the node alone on it. This package has the
// protocol between the two, and how a history records the results.
package crashstate

import (
	"fmt"
	"strings"
	"time"
)

// Options say which states an agent captures.
type Options struct {
	// Power adds the states that power failures leave to the states that kills leave.
	Power bool `json:"power,omitempty"`
	// Points lists the disk calls whose states are tested first, as package failpoint names them.
	Points []string `json:"points,omitempty"`
	Seed   uint64   `json:"seed"`
	// Tried says what earlier runs have tested.
	Tried Tried `json:"tried,omitempty"`
	// Saved, if it is not empty, has the only states to test.
	Saved []Saved `json:"-"`
}

// Saved is a state on which a node failed in an earlier run.
type Saved struct {
	Node string
	Launch
	State State
	// Files is the archive of the state, and Baseline is the archive of that run's [Baseline].
	Files, Baseline []byte
}

// Launch says how a node was started, if that differs from the beginning of its run.
type Launch struct {
	// Joined is set if the node ran the command of a joining member, and Upgraded if it ran the new
	// build.
	Joined   bool `json:"joined,omitempty"`
	Upgraded bool `json:"upgraded,omitempty"`
}

// Crash is a kind of crash.
type Crash string

// The kinds of crash.
const (
	Kill  Crash = "kill"  // everything that the node wrote stays
	Power Crash = "power" // what it had not synced is lost
	Torn  Crash = "torn"  // the power fails in the middle of a write
)

// State says how a crash state came about.
type State struct {
	Crash Crash `json:"crash"`
	// Call is the last disk call before the crash, with its path. Point is that call with the numbers
	// in the path masked, such as "sync wal/*.log". Both are empty if the node was idle.
	Call  string `json:"call,omitempty"`
	Point string `json:"point,omitempty"`
	// Before has the points of the calls before Call, the latest last.
	Before []string `json:"before,omitempty"`
	// FileSystem is the file system that a power failure simulates, and Lost lists the unsynced
	// changes that it discarded.
	FileSystem string   `json:"fs,omitempty"`
	Lost       []string `json:"lost,omitempty"`
	// SyncfsUnseen is set if the agent could not observe calls of sync and syncfs, so that Lost may
	// include data that they made durable.
	SyncfsUnseen bool      `json:"syncfs_unseen,omitempty"`
	At           time.Time `json:"at"`
	// Earlier is set if this crash interrupted the node's recovery from another crash state, and
	// describes that state. It is nil for a state that was captured during the run.
	Earlier *State `json:"earlier,omitempty"`
}

// First returns the first crash in the series that led to s.
func (s *State) First() *State {
	for s.Earlier != nil {
		s = s.Earlier
	}
	return s
}

// Describe returns sentences that describe the series of crashes that led to s.
func (s *State) Describe(node string) string {
	var text string
	if s.Earlier != nil {
		text = s.Earlier.Describe(node) + " Then " + node + " started on that state. "
	}
	switch {
	case s.Call == "":
		return text + fmt.Sprintf("When it had recovered, %s was killed.", node)
	case s.Crash == Kill:
		text += fmt.Sprintf("%s was killed after the file operation %.200q", node, s.Call)
	case s.Crash == Torn:
		text += fmt.Sprintf("%s lost power during the file operation %.200q", node, s.Call)
	default:
		text += fmt.Sprintf("%s lost power after the file operation %.200q", node, s.Call)
	}
	separator := ", which followed"
	for _, point := range s.Before {
		text, separator = fmt.Sprintf("%s%s %q", text, separator, point), " and"
	}
	if len(s.Lost) == 0 {
		return text + ". Nothing was lost."
	}
	return text + fmt.Sprintf(". On %s, that lost %s.", s.FileSystem, strings.Join(s.Lost, "; "))
}
