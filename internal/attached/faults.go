package attached

import (
	"strings"
	"time"
)

// Undo returns the action that heals the fault of a built-in action, or "".
func (a Action) Undo() Action {
	return map[Action]Action{Kill: Start, Stop: Start, Pause: Resume, CutLink: RestoreLink,
		ShiftClock: RestoreClock}[a]
}

// Key returns the path of the action's command in a system file.
func (a Action) Key() string {
	if strings.Contains(string(a), ".") { // of a custom fault
		return string(a) + ".command"
	}
	return "attach." + string(a)
}

// StepTime returns how long the commands may take that inject or heal one fault; 0 if c is nil. A
// rolling restart takes longest: each node in turn is stopped, shuts down, and is started.
func (c *Cluster) StepTime() time.Duration {
	if c == nil {
		return 0
	}
	return 3 * time.Duration(len(c.Nodes)) * c.Timeout
}
