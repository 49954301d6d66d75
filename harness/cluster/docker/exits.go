package docker

import (
	"context"
	"time"

	"github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/container"

	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// awaitEnd calls ended when the process of a container that was just started has ended. The
// container is not started again before that, so its state always describes this process, however
// late we read it. The engine's events would have to be matched with processes, and the engine
// forgets them.
func (c *dockerCluster) awaitEnd(id string, ended func(pod.End)) {
	c.waiting.Go(func() {
		for c.watch.Err() == nil {
			end, err := c.engine.end(c.watch, id)
			if err == nil {
				ended(end)
				return
			}
			if c.watch.Err() == nil {
				c.log.Warn("could not wait for a node to exit; trying again", "container", id, "err", err)
				wait.Sleep(c.watch, time.Second)
			}
		}
	})
}

// end waits until a container has stopped, and returns how its process ended.
func (e *Engine) end(ctx context.Context, id string) (pod.End, error) {
	over, failed := e.cli.ContainerWait(ctx, id, container.WaitConditionNotRunning)
	var err error
	select {
	case <-over:
	case err = <-failed:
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
	at, err := time.Parse(time.RFC3339Nano, info.State.FinishedAt)
	return pod.End{At: at, Code: info.State.ExitCode, OOM: info.State.OOMKilled}, err
}
