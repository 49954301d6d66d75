package sandbox

import (
	"net/netip"
	"time"

	"github.com/raftcheck/raftcheck/harness/deploy"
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
	// OpRedirect takes [RedirectArgs]. The first process can have sockets in the network of a sandbox:
	// it binds them to [CreateArgs.Addr]. Their connections are never redirected.
	OpRedirect = "redirect"
)

// OpHosts takes the text of /etc/hosts for the first process. It needs no sandbox.
const OpHosts = "hosts"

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
	// Container is nil for a program of this machine. Otherwise the process sees only the container,
	// and Process has neither files nor a data directory. A command joins that of the last program.
	Container *Container `json:"container,omitempty"`
}

// Container gives the processes of a sandbox the files, the user and the limits that a service has
// on Docker.
type Container struct {
	// Service has the ID of its image, and lists its data among its volumes.
	deploy.Service
	// HostsFile is the text of /etc/hosts.
	HostsFile string
	// IsNew drops what earlier processes have written outside the volumes.
	IsNew bool
}

// RedirectArgs replace the TCP connections that go to a listener in the sandbox, and not to the
// address that was dialed.
type RedirectArgs struct {
	Peers []netip.Addr `json:"peers"`
	// Port is the port of the peers, or 0 for all.
	Port         uint16 `json:"port"`
	ListenerPort uint16 `json:"listener_port"`
	// Reset has the peers whose present connections to Port are reset.
	Reset []netip.Addr `json:"reset"`
}

// End says how a process has ended. Code is its exit code, or 128 plus the number of a signal.
type End struct {
	At   time.Time `json:"at"`
	Code int       `json:"code"`
}
