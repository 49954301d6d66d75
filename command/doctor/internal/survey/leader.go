package survey

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// failoverLimit bounds each wait during a leader change. The survey continues after a timeout,
// since doctor's next run reports a failover that does not happen.
const failoverLimit = time.Minute

func (s *surveyor) status(ctx context.Context, node string) (sut.Status, error) {
	ctx, cancel := context.WithTimeout(ctx, timing.StatusTimeout)
	defer cancel()
	return s.clients.Status(ctx, sut.NodeID(node))
}

func (s *surveyor) leaderResponds(ctx context.Context) bool {
	_, err := s.status(ctx, s.nodes[0])
	return err == nil
}

// findLeader reports whether one of the candidates leads, and moves it to the front of s.nodes.
func (s *surveyor) findLeader(ctx context.Context, candidates []string) bool {
	for _, node := range candidates {
		if status, err := s.status(ctx, node); err == nil && topology.Leads(status.Role) {
			i := slices.Index(s.nodes, node)
			s.nodes[0], s.nodes[i] = s.nodes[i], s.nodes[0]
			return true
		}
	}
	return false
}

// changeLeader pauses the leader until another node leads, and then waits until it steps down. It
// does nothing unless the cluster has exactly one known leader, and a majority without it.
func (s *surveyor) changeLeader(ctx context.Context, c cluster.Cluster) error {
	if !s.hasLeader || len(s.nodes) < 3 {
		return nil
	}
	former, others := s.nodes[0], slices.Clone(s.nodes[1:])
	if s.findLeader(ctx, others) {
		return nil
	}
	host := c.Host(sut.NodeID(former))
	if err := host.Signal(ctx, cluster.Stop); err != nil {
		return fmt.Errorf("pause %s: %w", former, err)
	}
	hasChanged := await(ctx, func() bool { return s.findLeader(ctx, others) })
	if err := host.Signal(ctx, cluster.Cont); err != nil {
		return fmt.Errorf("resume %s: %w", former, err)
	}
	if hasChanged {
		await(ctx, func() bool {
			status, err := s.status(ctx, former)
			return err == nil && !topology.Leads(status.Role)
		})
	}
	s.hasLeader = await(ctx, func() bool { return s.findLeader(ctx, s.nodes) })
	return nil
}

// await reports whether a condition comes true within failoverLimit.
func await(ctx context.Context, condition func() bool) bool {
	ctx, cancel := context.WithTimeout(ctx, failoverLimit)
	defer cancel()
	return wait.Until(ctx, wait.Interval, condition) == nil
}
