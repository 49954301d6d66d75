// Package action describes the steps of a fault that a system file defines. The file's adapter
// produces them, and the nemesis has the client driver or the node's runtime carry them out.
package action

import "slices"

// Kind says what an [Action] does.
type Kind string

// The kinds of action.
const (
	Task   Kind = "task"   // the client driver sends a request, or runs a command beside the clients
	Exec   Kind = "exec"   // a command runs inside the node
	Signal Kind = "signal" // the node's first process gets a signal
	Stop   Kind = "stop"   // the node's processes end
	Start  Kind = "start"  // a stopped node starts, and gets time to respond
	Revive Kind = "revive" // the node starts as usual, unless it runs or another fault holds it
)

// Action is one step of a fault on one node.
type Action struct {
	Kind Kind
	// Name is the action's place in the file, and the name of a Task.
	Name string
	// Signal is a name such as "HUP". For Stop it is "TERM" or "KILL".
	Signal string
	// For Exec, Args is the command; the program name "self" stands for the node's own program. For
	// Start, Args replaces the node's arguments unless it is empty, and ExtraArgs follow them.
	Args, ExtraArgs []string
	// Offline says that an earlier action has stopped the node.
	Offline bool
}

// CommandLine returns what a runs in a node whose usual command is entrypoint followed by args.
func (a Action) CommandLine(entrypoint, args []string) []string {
	switch {
	case a.Kind == Exec && a.Args[0] != "self":
		return a.Args
	case a.Kind == Exec && len(entrypoint) == 0:
		return slices.Concat(args[:min(1, len(args))], a.Args[1:])
	case a.Kind == Exec:
		args = a.Args[1:]
	case len(a.Args) > 0:
		args = a.Args
	}
	return slices.Concat(entrypoint, args, a.ExtraArgs)
}

// DataInDoubt is the observation that a command failed on a stopped node, and may have left its
// data partly changed. The store is not to blame if it cannot start on that data.
const DataInDoubt = "data_in_doubt"

// The operations with which a node's agent carries out actions.
const (
	// OpSignal takes [Action.Signal], and sends it to the node's first process.
	OpSignal = "signal-first"
	// OpKillMarked takes NAME=VALUE, and kills the processes that have it in their environment.
	OpKillMarked = "kill-marked"
	// OpOverride takes a command line, which the launcher of a dedicated container runs instead of its
	// own from now on. An empty command line ends that.
	OpOverride = "override-command"
)
