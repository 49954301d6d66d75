package network

import (
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/op"
)

// Families returns the operations of all network faults.
func Families() []op.Family {
	return []op.Family{(&firewall{}).family(), (&resetter{}).family(), (&shaper{}).family(),
		relayFamily(), (&fence{}).family(),
		{Ops: map[string]op.Handler{wire.OpMove: op.WithArgs(changeAddress)}}}
}
