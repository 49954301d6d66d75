package harness

import (
	"context"
	"fmt"
	"time"

	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timing"
)

// firstRequestsTime is long enough for the clients to send a request to each of their nodes.
const firstRequestsTime = time.Second

// firstService tracks the results of the first operations on a cluster that was already running, to
// find out whether it is healthy before the test.
type firstService struct {
	served      map[string]bool       // by node
	failedReads map[string]history.Op // the latest, by node
	failedWrite history.Op            // the latest
}

// add records an operation that has ended. s may be nil.
func (s *firstService) add(op *history.Op) {
	switch {
	case s == nil:
	case op.Type == history.Ok:
		s.served[op.Node] = true
	case op.OnlyReads():
		s.failedReads[op.Node] = *op
	default:
		s.failedWrite = *op
	}
}

// awaitFirstService lets clients work until a cluster that was already running proves healthy. The
// cluster must accept a write. If the run will inject faults, there must also be no node that fails
// all its requests. After the boot limit, the result is a [BootError]: the cluster was unhealthy
// before the test, and faults would make it worse.
func (r *run) awaitFirstService(ctx context.Context, in *interpreter) error {
	s := &firstService{served: map[string]bool{}, failedReads: map[string]history.Op{}}
	in.service.first = s
	defer func() { in.service.first = nil }()
	// problem describes why the cluster is not healthy yet, with a failed operation as evidence. The
	// text is empty for a healthy cluster.
	problem := func() (string, history.Op) {
		if !in.service.wrote {
			return "the cluster accepted no write", s.failedWrite
		}
		for _, node := range namesOf(in.serving) {
			op, failed := s.failedReads[node]
			if failed && !s.served[node] && r.Nemesis != nil && !r.system.OnlyLeader {
				return "node " + node + " served no request", op
			}
		}
		return "", history.Op{}
	}
	began := r.now()
	r.Stopwatch.Doing(timing.Waiting(r.BootLimit, "the cluster to serve clients"))
	err := in.run(ctx, generator.Unless(func() bool {
		problemText, _ := problem()
		askedAll := len(s.served) == len(in.serving) || r.now() >= began+firstRequestsTime
		return problemText == "" && (askedAll || r.Nemesis == nil) || r.now() >= began+r.BootLimit
	}, r.Operations), true)
	problemText, op := problem()
	if err != nil || ctx.Err() != nil || op.F == "" || r.now() < began+r.BootLimit {
		return err
	}
	return &BootError{Node: sut.NodeID(op.Node), Text: fmt.Sprintf(
		"%s within %v\nThe last %s failed with %.200q", problemText, r.BootLimit, op.F, op.Error)}
}
