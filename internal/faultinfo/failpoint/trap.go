package failpoint

import "time"

const (
	// TriedChoice is the name under which the choices of a step hold [Trap.Tried].
	TriedChoice = "tried"
	// Op is the agent's operation that takes a [Trap] and returns its [Hit].
	Op = "disk-trap"
)

// Action is what a trap does to the call that it catches, before the call has any effect.
type Action string

// The actions. A call that waits continues when the trap is removed, and ends with its process.
const (
	Halt Action = "halt" // this call and all later calls wait
	Hang Action = "hang" // this call waits
	Fail Action = "fail" // this call fails
)

// Trap catches one call of a node. It outlasts restarts of the node. Setting a trap again changes
// only its Point, and returns what it has caught so far.
type Trap struct {
	// ID distinguishes the traps of a disk.
	ID string `json:"id"`
	// Action is empty to remove the trap.
	Action Action `json:"action,omitempty"`
	// NoSpace makes a call that may need space fail with ENOSPC. Other calls fail with EIO.
	NoSpace bool `json:"no_space,omitempty"`
	// Point is the only point that the trap accepts. If it is empty, the trap accepts rare and untried
	// points at once, and more and more points as Wait passes.
	Point string `json:"point,omitempty"`
	// Wait is the time after which the trap accepts Point, or all points.
	Wait time.Duration `json:"wait_ns,omitempty"`
	// Tried says how often earlier runs have tried each point.
	Tried map[string]int `json:"tried,omitempty"`
}

// Hit is the call that a trap has caught. It is zero if there was none.
type Hit struct {
	Point string `json:"point"`
	// Wait is the time after which the trap accepted the point.
	Wait time.Duration `json:"wait_ns,omitempty"`
	// Error is "EIO" or "ENOSPC" if the call failed.
	Error string `json:"error,omitempty"`
}
