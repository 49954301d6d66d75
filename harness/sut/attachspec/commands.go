package attachspec

import (
	"path/filepath"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// Action is the key of a command in a system file.
type Action string

// The built-in actions. The custom faults of a system file have actions of their own.
const (
	Kill         Action = "kill"
	Stop         Action = "stop" // a graceful shutdown
	Start        Action = "start"
	Pause        Action = "pause"
	Resume       Action = "resume"
	CutLink      Action = "cut_link" // the node drops the packets that it receives from a peer
	RestoreLink  Action = "restore_link"
	ShiftClock   Action = "shift_clock"
	RestoreClock Action = "restore_clock"
	Log          Action = "log"
)

// BuiltInUndo maps each built-in action that injects a fault to the action that heals it. The
// caller owns the map.
func BuiltInUndo() map[Action]Action {
	return map[Action]Action{Kill: Start, Stop: Start, Pause: Resume, CutLink: RestoreLink,
		ShiftClock: RestoreClock}
}

// Key returns the path of the action's command in a system file.
func (a Action) Key() string {
	if strings.Contains(string(a), ".") { // of a custom fault
		return string(a) + ".command"
	}
	return "attach." + string(a)
}

// Call is an action with its arguments.
type Call struct {
	Action     Action
	Node, Peer sut.NodeID
	Offset     time.Duration // of the clock
	Since      time.Time     // of the log
}

// Executable returns the program of a command that runs in dir, as this process can look it up.
func Executable(dir, program string) string {
	if filepath.Base(program) != program && !filepath.IsAbs(program) {
		if abs, err := filepath.Abs(filepath.Join(dir, program)); err == nil {
			return abs
		}
	}
	return program
}
