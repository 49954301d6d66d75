package docker

import (
	"context"
	"io"
	"os"

	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/harness/cluster/launcher"
)

// Driver implements [cluster.DriverHost]. The first client driver runs in a pod of the pool, and
// each further driver gets a new container.
func (c *pooledCluster) Driver(ctx context.Context) (io.ReadWriteCloser, error) {
	return c.addDriver(ctx, func(ctx context.Context, i int) (*driver, error) {
		if i > 0 {
			return c.startDriver(ctx, i)
		}
		driverNode := c.allPods[len(c.nodes)]
		stream, err := pooledBackendOf(driverNode).startAttached(ctx)
		return &driver{attachment: stream}, err
	})
}

// startAttached starts the pod's program with pipes as its standard streams.
func (b *pooledBackend) startAttached(ctx context.Context) (*attachment, error) {
	if err := b.clearVolatileState(ctx); err != nil {
		return nil, err
	}
	// The ends of the pipes for the harness and for the program, by the program's file descriptor.
	ours, theirs := map[byte]*os.File{}, map[byte]*os.File{}
	defer closeAll(theirs)
	for fd := range byte(3) {
		r, w, err := os.Pipe()
		if err != nil {
			closeAll(ours)
			return nil, err
		}
		ours[fd], theirs[fd] = r, w
		if fd == 0 { // the program reads its standard input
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
		_, _ = io.Copy(&a.stderr, ours[2]) // until it ends or is closed
	}()
	return a, nil
}
