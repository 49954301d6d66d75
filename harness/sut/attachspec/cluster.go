// Package attachspec describes a cluster that is already running: where its nodes serve, and the
// commands that inject faults. A system file supplies the description, and the runtime in
// harness/cluster/attach runs the commands.
package attachspec

import (
	"context"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// Runtime is the name of the runtime of such clusters.
const Runtime = "attach"

// Cluster is a cluster that raftcheck did not start.
type Cluster struct {
	Nodes []Node
	// Balancer is the load balancer that gets all requests of clients; its ID is "" if there is none.
	// It is among Nodes only if the nodes behind it are unknown, and then stands in for them.
	Balancer Node
	// Commands has a function for each action that the user has given a command for. The function
	// returns the program and its arguments, which contain no secret.
	Commands map[Action]func(Call) ([]string, error)
	// Undo maps each action that injects a fault to the action that heals it. Both have commands.
	Undo map[Action]Action
	// Dir is the working directory of the commands, and Timeout is their time limit.
	Dir     string
	Timeout time.Duration

	// Prefix is the beginning of all keys that the system's clients use, or of the name of the table.
	Prefix string
	// OwnData describes the data of these clients, such as "the table raftcheck_x_kv".
	OwnData string
	// RemoveData removes that data, after all clients have ended. An error says why some may remain.
	RemoveData func(context.Context) error
	// ForRun returns the same system with a new prefix, and without the state of earlier runs. Its
	// clients call abort if they find that they could touch other data.
	ForRun func(abort func(error)) (sut.System, error)
	// AllowMaintenance lets a system from ForRun send maintenance requests, which affect all data.
	// Without it, such a request aborts the run. Call it before the run begins.
	AllowMaintenance func()
}

// Node is a node of a [Cluster].
type Node struct {
	ID sut.NodeID
	// Name is the user's name for the node, and Endpoint is its host and port. Endpoint is "" if a
	// load balancer hides the node.
	Name, Endpoint string
	// OnlyPort says that the node's status shows only that its port accepts connections.
	OnlyPort bool
}

// Of returns the running cluster that a system describes, or nil if raftcheck starts its nodes.
func Of(s sut.System) *Cluster {
	if described, ok := s.(interface{ Attached() *Cluster }); ok {
		return described.Attached()
	}
	return nil
}

// Can reports whether the cluster has a command for an action.
func (c *Cluster) Can(a Action) bool { return c.Commands[a] != nil }

// HidesNodes reports whether only the load balancer can be reached.
func (c *Cluster) HidesNodes() bool {
	return slices.ContainsFunc(c.Nodes, func(n Node) bool { return n.Endpoint == "" })
}

// WithBalancer returns the nodes, followed by the load balancer in front of them.
func (c *Cluster) WithBalancer() []Node {
	if c.Balancer.ID == "" || slices.Contains(c.Nodes, c.Balancer) {
		return c.Nodes
	}
	return append(slices.Clip(c.Nodes), c.Balancer)
}

// StepTime returns the longest time that injecting or healing one fault may take; 0 if c is nil. A
// rolling restart takes three timeouts for each node: to stop it, await its shutdown, and start it.
func (c *Cluster) StepTime() time.Duration {
	if c == nil {
		return 0
	}
	return 3 * time.Duration(len(c.Nodes)) * c.Timeout
}
