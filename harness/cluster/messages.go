package cluster

import (
	"context"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// MessageFaults describes the faults of the messages from one node to another.
type MessageFaults = wire.MessageFaults

// MessageCount counts the messages to one node and their faults.
type MessageCount = wire.MessageCount

// MessageBreaker is a [Host] that can delay, duplicate and drop single messages between nodes.
type MessageBreaker interface {
	// Mail replaces the faults of the messages that the node sends. The map is keyed by receiver:
	// messages to other nodes are not changed, so an empty map heals all faults. Affected messages
	// pass through a relay, so adding or removing a receiver resets the connections to that
	// receiver. The seed decides which messages are affected.
	Mail(ctx context.Context, f sut.Framing, to map[sut.NodeID]MessageFaults, seed uint64) error
	// Mailed returns the message counts by receiver.
	Mailed(ctx context.Context) (map[sut.NodeID]MessageCount, error)
}
