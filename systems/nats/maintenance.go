package nats

import (
	"context"

	"github.com/nats-io/nats.go"

	"github.com/raftcheck/raftcheck/harness/sut"
)

var _ sut.Maintained = (*System)(nil)

// Maintenance implements [sut.Maintained].
func (*System) Maintenance() []string { return []string{"step-down"} }

// Maintain implements [sut.Maintained]: the leader of the bucket steps down, as before an upgrade.
func (*System) Maintain(ctx context.Context, n sut.Node, _ string) error {
	c := &Conn{url: url(n, clientPort)}
	defer c.Close()
	return c.stepDown(ctx)
}

func (c *Conn) stepDown(ctx context.Context) error {
	subject := apiPrefix + "STREAM.LEADER.STEPDOWN." + bucket(sut.GroupFrom(ctx)).stream()
	return c.call(ctx, &nats.Msg{Subject: subject}, &struct{}{})
}
