package run

import (
	"context"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// maxLatency is the longest simulated delay of a request to an in-memory cluster, or of its
// response.
const maxLatency = 50 * time.Microsecond

// doWithLatency wraps the workload's Do with simulated network delays, for an in-memory cluster.
// Time is divided into periods of maxLatency, and the requests and responses of each process arrive
// at that process's own offset within a period. In virtual time no two arrivals then coincide, so
// the seed alone decides their order.
func (s *Spec) doWithLatency(
	now func() time.Duration,
) func(context.Context, sut.Conn, history.Op) history.Op {
	return func(ctx context.Context, conn sut.Conn, op history.Op) history.Op {
		travel := func() { time.Sleep(maxLatency - (now()+time.Duration(op.Process))%maxLatency) }
		travel()
		defer travel()
		return s.Workload.Do(ctx, conn, op)
	}
}
