package run

import (
	"context"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// latency is the longest time that a request to a cluster in memory, or its answer, is under way.
const latency = 50 * time.Microsecond

// doWithLatency returns the workload's Do for a cluster in memory, which has no network. The
// requests and answers of a process arrive at an offset within each period of latency that no other
// process uses. In virtual time no two arrivals then coincide,
// and the seed alone decides their order.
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
