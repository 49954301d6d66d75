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
	"github.com/raftcheck/raftcheck/harness/deploy"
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

// newDriverNode returns the pod of a driver, counted from 0, without containers.
func (c *dockerCluster) newDriverNode(i int) *node {
	id := fmt.Sprintf("driver%d", i+1)
	n := c.newNode(c.AddDriver(
		sut.Node{ID: sut.NodeID(id), Addr: pod.Address(c.subnet, pod.FirstDriver+i)}))
	n.service = deploy.Service{
		Name:     "client driver", // no service of a Compose file has such a name
		Hostname: id, Aliases: []string{id},
		ReadOnly: true, CapDrop: []string{"ALL"}, Tmpfs: map[string]string{"/tmp": ""}}
	return n
}

// startDriver starts a driver in the network namespace of a new agent. The caller holds c.mu.
func (c *dockerCluster) startDriver(ctx context.Context, i int) (*driver, error) {
	n := c.newDriverNode(i)
	c.driverPods = append(c.driverPods, n)
	agent, err := n.createAgent(ctx)
	if err != nil {
		return nil, fmt.Errorf("create the agent: %w", err)
	}
	n.agentID = agent.GetContainerID()
	if err := n.startDedicatedAgent(ctx, agent); err != nil {
		return nil, err
	}
	return n.startDriverContainer(ctx)
}

// removeDriverPods removes the agents that startDriver has created. They must not outlive the run,
// even if its network does.
func (c *dockerCluster) removeDriverPods(ctx context.Context) (err error) {
	for _, n := range c.driverPods {
		if n.agentStream != nil {
			n.agentStream.Close()
		}
		err = errors.Join(err, ignoreGone(c.engine.removeContainer(ctx, n.name("-agent"))))
	}
	return err
}

func (n *node) startDriverContainer(ctx context.Context) (*driver, error) {
	createCtx, cancel := uninterruptible(ctx)
	defer cancel()
	c := n.c
	var socket streamSocket
	if c.shared != nil {
		var err error
		if socket, err = c.shared.listen(string(n.ID())); err != nil {
			return nil, err
		}
		defer socket.Close()
	}
	ctr, err := c.provider.CreateContainer(createCtx, testcontainers.ContainerRequest{
		Image:  c.cfg.DriverImage,
		Name:   n.name(""),
		Cmd:    c.cfg.DriverArgs,
		Labels: c.labels("", roleDriver),
		ConfigModifier: func(cfg *container.Config) {
			c.restoreRequest(cfg, c.cfg.DriverImage)
			cfg.OpenStdin, cfg.StdinOnce = true, true // it ends when the harness disconnects
			cfg.AttachStdin, cfg.AttachStdout, cfg.AttachStderr = true, true, true
		},
		HostConfigModifier: func(h *container.HostConfig) {
			restrict(h)
			h.NetworkMode = container.NetworkMode("container:" + n.agentID)
			h.Tmpfs = map[string]string{"/tmp": ""}
			h.LogConfig = container.LogConfig{Type: "none"}
			if c.shared != nil {
				h.Mounts = append(h.Mounts, socket.mountAt(launcher.StreamsSocket))
			}
		},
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
