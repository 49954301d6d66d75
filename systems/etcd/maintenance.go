package etcd

import (
	"context"
	"fmt"

	"github.com/raftcheck/raftcheck/harness/sut"
)

var (
	_ sut.Maintained   = (*System)(nil)
	_ sut.Transferring = (*System)(nil)
)

// Maintenance implements [sut.Maintained].
func (*System) Maintenance() []string { return []string{"compact", "defragment", "alarms"} }

// Maintain implements [sut.Maintained]. The task "compact" removes all history before the newest
// revision that the node knows, and returns when that history is gone from the node's disk. The
// task "alarms" lists the alarms, as every health check of etcd's own tool does. That request adds
// an entry to the Raft log.
func (s *System) Maintain(ctx context.Context, n sut.Node, task string) error {
	c := s.conn(n)
	defer c.Close()
	switch task {
	case "defragment":
		return c.call(ctx, "maintenance/defragment", object{}, &struct{}{})
	case "alarms":
		return c.call(ctx, "maintenance/alarm", object{"action": "GET"}, &struct{}{})
	}
	var status statusResponse
	if err := c.call(ctx, "maintenance/status", object{}, &status); err != nil {
		return fmt.Errorf("ask for the revision: %w", err)
	}
	return c.call(ctx, "kv/compaction",
		object{"revision": fmt.Sprint(uint64(status.Header.Revision)), "physical": true}, &struct{}{})
}
