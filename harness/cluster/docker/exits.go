package docker

import (
	"context"
	"time"

	"github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/container"

	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// watchExit calls ended when the process of a container that was just started has ended. The
// container is not started again before that, so its state always describes this process, however
// late we read it. The engine's event stream would be less reliable: its events would have to be
// matched with processes, and the engine keeps only the latest events.
func (c *dockerCluster) watchExit(id string, onEnd func(pod.End)) {
	c.exitWatchers.Go(func() {
		for c.watchCtx.Err() == nil {
			end, err := c.engine.awaitExit(c.watchCtx, id)
			if err == nil {
				onEnd(end)
				return
			}
			if c.watchCtx.Err() == nil {
				c.log.Warn("could not wait for a node to exit; trying again", "container", id, "err", err)
				wait.Sleep(c.watchCtx, time.Second)
			}
		}
	})
}

// awaitExit waits until a container has stopped, and returns how its process ended.
func (e *Engine) awaitExit(ctx context.Context, id string) (pod.End, error) {
	stopped, waitErr := e.cli.ContainerWait(ctx, id, container.WaitConditionNotRunning)
	var err error
	select {
	case <-stopped:
	case err = <-waitErr:
	}
	var info container.InspectResponse
	if err == nil {
		info, err = e.cli.ContainerInspect(ctx, id)
	}
	switch {
	case errdefs.IsNotFound(err): // the container was removed
		return pod.End{At: time.Now(), Code: -1}, nil
	case err != nil:
		return pod.End{}, err
	}
	finishedAt, err := time.Parse(time.RFC3339Nano, info.State.FinishedAt)
	return pod.End{At: finishedAt, Code: info.State.ExitCode, OOM: info.State.OOMKilled}, err
}
