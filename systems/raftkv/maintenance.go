package raftkv

import (
	"context"
	"fmt"

	"github.com/raftcheck/raftcheck/harness/sut"
)

var _ sut.Maintained = System{}

// Maintenance implements [sut.Maintained].
func (System) Maintenance() []string { return []string{"snapshot"} }

// Maintain implements [sut.Maintained].
func (s System) Maintain(ctx context.Context, n sut.Node, task string) error {
	c := s.conn(n)
	defer c.Close()
	if err := c.post(ctx, "admin/"+task, struct{}{}, &struct{}{}); err != nil {
		return fmt.Errorf("%s on %s: %w", task, n.ID, err)
	}
	return nil
}
