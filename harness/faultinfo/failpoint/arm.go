package failpoint

import "time"

const (
	// TriedChoice is the key under which a plan passes [Trap.Tried] in the recorded choices of a step.
	TriedChoice = "tried"
	// Op is the agent's operation that takes a [Trap] and returns its [Hit].
	Op = "disk-trap"
	// DisruptedOp is the agent's operation that reports whether a failpoint or another disk fault has
	// failed or blocked a call. Its argument says whether to reset that record.
	DisruptedOp = "disk-disrupted"
)

// Action is what a failpoint does to the call that hits it, before the call has any effect.
type Action string

// The actions. A blocked call waits until the failpoint is disarmed or its process ends.
const (
	Halt Action = "halt" // this call and all later calls wait
	Hang Action = "hang" // this call waits
	Fail Action = "fail" // this call fails
)

// Trap is a request to arm a failpoint, which intercepts one disk call of a node. The failpoint
// stays armed across restarts of the node. Another request with the same ID changes only its Point,
// and returns the [Hit] so far.
type Trap struct {
	// ID distinguishes the failpoints that are armed on one disk.
	ID string `json:"id"`
	// Action is empty to disarm the failpoint.
	Action Action `json:"action,omitempty"`
	// NoSpace makes a call that may need space fail with ENOSPC. Other calls fail with EIO.
	NoSpace bool `json:"no_space,omitempty"`
	// Point, if it is set, is the only point at which the failpoint fires. If Point is empty, rare
	// and untried points are eligible at once, and more common points become eligible as Wait passes.
	Point string `json:"point,omitempty"`
	// Wait is the time from arming until Point is eligible. If Point is empty, Wait is the time until
	// all points are eligible.
	Wait time.Duration `json:"wait_ns,omitempty"`
	// Tried says how often earlier runs have tried each point.
	Tried map[string]int `json:"tried,omitempty"`
}

// Hit is the call at which a failpoint fired. It is zero if the failpoint has not fired.
type Hit struct {
	Point string `json:"point"`
	// Wait is the time from arming until the point became eligible.
	Wait time.Duration `json:"wait_ns,omitempty"`
	// Error is "EIO" or "ENOSPC" if the call failed.
	Error string `json:"error,omitempty"`
}
