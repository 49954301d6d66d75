package docker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/testcontainers/testcontainers-go"

	"github.com/raftcheck/raftcheck/harness/cluster/beside"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/harness/cluster/launcher"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// driver is the connection to a client driver, the program that sends the clients' requests from a
// container on the run's network.
type driver struct {
	*attachment
	engine *Engine
	id     string // the container that Close removes; empty in a pool

	once sync.Once // for Close
	err  error     // the result of Close
}

// driverNode returns the name and the address of a driver, counted from 0.
func (c *dockerCluster) driverNode(i int) sut.Node {
	return sut.Node{ID: sut.NodeID(fmt.Sprintf("driver%d", i+1)),
		Addr: pod.Address(c.subnet, pod.FirstDriver+i)}
}

func (c *dockerCluster) startDriver(ctx context.Context, i int) (*driver, error) {
	createCtx, cancel := uninterruptible(ctx)
	defer cancel()
	self := c.driverNode(i)
	var socket streamSocket
	if c.shared != nil {
		var err error
		if socket, err = c.shared.listen(string(self.ID)); err != nil {
			return nil, err
		}
		defer socket.Close()
	}
	ctr, err := c.provider.CreateContainer(createCtx, testcontainers.ContainerRequest{
		Image:  c.cfg.DriverImage,
		Name:   c.network + "-" + string(self.ID),
		Cmd:    c.cfg.DriverArgs,
		Labels: c.labels("", roleDriver),
		ConfigModifier: func(cfg *container.Config) {
			c.restoreRequest(cfg, c.cfg.DriverImage)
			cfg.Hostname = string(self.ID)
			cfg.OpenStdin, cfg.StdinOnce = true, true // it ends when the harness disconnects
			cfg.AttachStdin, cfg.AttachStdout, cfg.AttachStderr = true, true, true
		},
		HostConfigModifier: func(h *container.HostConfig) {
			restrict(h)
			c.join(h)
			h.Tmpfs = map[string]string{"/tmp": ""}
			h.LogConfig = container.LogConfig{Type: "none"}
			h.Sysctls = c.engine.sysctls()
			if c.shared != nil {
				h.Mounts = append(h.Mounts, socket.mountAt(launcher.StreamsSocket))
			}
		},
		EndpointSettingsModifier: c.endpoint(self.Addr, string(self.ID)),
	})
	if err != nil {
		return nil, err // Down finds the container by its label if it was created nevertheless
	}
	d := &driver{engine: c.engine, id: ctr.GetContainerID()}
	if d.attachment, err = c.engine.attach(ctx, d.id); err != nil {
		return nil, err
	}
	if err = startUninterrupted(ctx, ctr); err == nil && c.shared != nil {
		err = socket.bypassEngine(d.attachment)
	}
	if err != nil {
		d.attachment.Close()
		return nil, err
	}
	return d, nil
}

// Read reads the driver's output. If the driver has ended by itself, the error contains its last
// output.
func (d *driver) Read(p []byte) (int, error) {
	n, err := d.attachment.Read(p)
	if !errors.Is(err, io.EOF) {
		return n, err
	}
	select {
	case <-d.done: // standard error always passes through the engine, and may end later
	case <-time.After(engineLag):
	}
	if d.stderr.String() != "" {
		err = beside.WithLastWords(fmt.Errorf("the client driver exited: %w", io.ErrUnexpectedEOF),
			d.stderr.String())
	}
	return n, err
}

// Close ends the driver. It is idempotent.
func (d *driver) Close() error {
	d.once.Do(func() {
		d.err = d.attachment.Close()
		if d.id == "" {
			return
		}
		ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
		defer cancel()
		d.err = errors.Join(d.err, ignoreGone(d.engine.removeContainer(ctx, d.id)))
	})
	return d.err
}
