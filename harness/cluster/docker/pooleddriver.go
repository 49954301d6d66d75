package docker

import (
	"context"
	"io"
	"os"

	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/internal/launcher"
)

// Driver implements [cluster.DriverHost].
func (c *pooledCluster) Driver(ctx context.Context) (io.ReadWriteCloser, error) {
	return c.addDriver(ctx, func(ctx context.Context, i int) (*driver, error) {
		if i > 0 {
			return c.startDriver(ctx, i)
		}
		stream, err := pooledBackendOf(c.nodes[len(c.all)]).startAttached(ctx)
		return &driver{attachment: stream}, err
	})
}

// startAttached starts the pod's program with pipes as its standard streams.
func (b *pooledBackend) startAttached(ctx context.Context) (*attachment, error) {
	if err := b.clearVolatileState(ctx); err != nil {
		return nil, err
	}
	ours, theirs := map[byte]*os.File{}, map[byte]*os.File{}
	defer closeAll(theirs)
	for fd := range byte(3) {
		r, w, err := os.Pipe()
		if err != nil {
			closeAll(ours)
			return nil, err
		}
		if ours[fd], theirs[fd] = r, w; fd == 0 {
			ours[fd], theirs[fd] = w, r
		}
	}
	if err := b.launch(pod.Start{Ended: func(pod.End) {}}, theirs); err != nil {
		closeAll(ours)
		return nil, err
	}
	a := &attachment{in: ours[0], out: ours[1], done: make(chan struct{}), detach: func() {
		ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
		defer cancel()
		_ = b.node.Agent.Call(ctx, launcher.OpKill, nil, nil) // the end of the run kills it too
		ours[2].Close()
	}}
	go func() {
		defer close(a.done)
		_, _ = io.Copy(&a.errs, ours[2]) // until it ends or is closed
	}()
	return a, nil
}
