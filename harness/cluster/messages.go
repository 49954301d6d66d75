package cluster

import (
	"context"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// MessageFaults describes the faults of the messages from one node to another.
type MessageFaults = wire.MessageFaults

// MessageCount counts the messages to one node and their faults.
type MessageCount = wire.MessageCount

// MessageBreaker is a [Host] that can delay, duplicate and drop single messages between nodes.
type MessageBreaker interface {
	// Mail replaces the faults of the node's messages; messages to nodes that are not in to are not
	// changed, and an empty map heals all. Connections to nodes that are new in to, or no longer in
	// it, are reset, since new connections take another path. The seed decides which messages are
	// affected.
	Mail(ctx context.Context, f sut.Framing, to map[sut.NodeID]MessageFaults, seed uint64) error
	// Mailed returns the message counts by receiver.
	Mailed(ctx context.Context) (map[sut.NodeID]MessageCount, error)
}
