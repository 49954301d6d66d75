package run

import (
	"context"
	"io"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/observe/exchange"
)

// Attendant takes part in a run while its cluster is up. That cannot be put into an [Order], so an
// attended run is always recorded in this process. Any field may be nil.
type Attendant struct {
	// Commands supplies the lines with which another program controls faults; see [ExternalFaults].
	// Responses receives the response to each line.
	Commands  io.Reader
	Responses io.Writer
	// Observe receives the requests to the nodes with their responses, without secrets.
	Observe func(exchange.Exchange)
	// Inspect is [harness.Test.Inspect].
	Inspect func(cluster.Cluster) (last func())
	// InsteadOfWork is called in place of the workload once the cluster serves. The run then ends
	// without a history, and with an error.
	InsteadOfWork func(context.Context, cluster.Cluster, harness.Clients) error
}

// Do is like the function [Do], for a run that a attends.
func (a Attendant) Do(ctx context.Context, q Request) Result { return do(ctx, q, a.record) }
