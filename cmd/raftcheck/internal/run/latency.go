package run

import (
	"context"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// latency is the longest time that a request to a cluster in memory, or its answer, is under way.
const latency = 50 * time.Microsecond

// doWithLatency returns the workload's Do for a cluster in memory, which has no network. Each
// process has a nanosecond of its own in every period of latency, at which its requests and answers
// arrive. In virtual time no two of them then coincide, and the seed alone decides their order.
func (s *Spec) doWithLatency(
	now func() time.Duration,
) func(context.Context, sut.Conn, history.Op) history.Op {
	return func(ctx context.Context, conn sut.Conn, op history.Op) history.Op {
		travel := func() { time.Sleep(latency - (now()+time.Duration(op.Process))%latency) }
		travel()
		defer travel()
		return s.Workload.Do(ctx, conn, op)
	}
}
