// Package launcher supports the launcher: the first program in a node's container, which starts the
// node's program. Its hidden subcommand, and some paths and messages, call it "gate".
//
// The launcher gives the node pipes of the harness as its standard streams, so that the node's
// output does not pass through the container engine. For that the harness mounts a socket into the
// container. The launcher connects and receives one message. The control data of the message holds
// the pipes, and each of its bytes is the file descriptor that a pipe replaces.
//
// The launcher has two modes:
//
//   - By default it receives the pipes (see [ReplaceStreams]), waits for the node's disk, and
//     replaces itself with the node's program. The container ends when that program ends.
//   - A resident launcher stays alive, and starts the node's program as its child on each request
//     (see [Serve] and [Client]). Its container can serve many runs, because the agent removes
//     what each run has left (see [OpRestore]). Neither step needs the container engine.
package launcher

// The paths at which the harness mounts its sockets into containers.
const (
	// StreamsSocket is where a process receives its standard streams; see [ReplaceStreams].
	StreamsSocket = "/.raftcheck-streams"
	// ControlSocket is where a resident launcher receives requests; see [Serve].
	ControlSocket = "/.raftcheck-gate"
	// AgentSocket is where the agent of a pod with a resident launcher connects, once for each run.
	AgentSocket = "/.raftcheck-agent"
)

// The flags of the launcher.
const (
	// NoDiskFlag, as the first argument, tells the launcher not to wait for a disk to be mounted.
	NoDiskFlag = "--no-disk"
	// ResidentFlag, as the only argument, makes the launcher resident.
	ResidentFlag = "--stay"
)
