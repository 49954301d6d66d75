package sandbox

import (
	"net/netip"
	"time"
)

// TracerSocket is the Unix socket on which the first process of a simulation reaches the tracer.
// Each connection stands for the agent of one sandbox, and speaks the protocol of package wire. The
// sandbox is removed when the connection ends.
const TracerSocket = Dir + "/tracer.sock"

// The ops that the tracer has besides those of an agent.
const (
	OpCreate = "create" // [CreateArgs]; it comes first
	OpStart  = "start"  // [StartArgs] -> the ID of the process
	OpWait   = "wait"   // the ID of a process -> [End], when it has ended
	OpFreeze = "freeze" // whether all processes are suspended
	OpWipe   = "wipe"   // empties the data directory
)

// CreateArgs describe a new sandbox. The tracer chooses its directories.
type CreateArgs struct {
	Spec
	Addr netip.Addr `json:"addr"`
}

// StartArgs describe a new process.
type StartArgs struct {
	Process
	// Texts has the contents of Files.
	Texts map[string]string `json:"texts,omitempty"`
	// IsCommand says that it runs beside the node's program, and that its files and crashes are not
	// the node's.
	IsCommand bool `json:"command,omitempty"`
	// Stdout and Stderr are descriptors of the caller.
	Stdout int `json:"stdout"`
	Stderr int `json:"stderr"`
}

// End says how a process has ended. Code is its exit code, or 128 plus the number of a signal.
type End struct {
	At   time.Time `json:"at"`
	Code int       `json:"code"`
}
