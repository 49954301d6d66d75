package docker

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/docker/docker/api/types/container"
	mobycontainer "github.com/moby/moby/api/types/container"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// engineLag is how long an engine may take to notice a change of a container. Until then it may
// return an earlier state; Docker 20.10 does so for about 10 ms.
const engineLag = 2 * time.Second

// Freeze implements [pod.Runner] with the freezer of the container's control group; the agent is in
// another group. It waits until the engine confirms the change. If the engine returns a state that
// contradicts wasFrozen, that state may be stale, so Freeze accepts it only after engineLag.
func (n *node) Freeze(ctx context.Context, freeze, wasFrozen bool) (frozen bool, err error) {
	id := n.containerID()
	if id == "" {
		return false, nil // without a container there is no process
	}
	pauseOrUnpause := n.c.engine.cli.ContainerUnpause
	if freeze {
		pauseOrUnpause = n.c.engine.cli.ContainerPause
	}
	startedAt, requested := time.Now(), false
	var firstErr error
	for {
		info, err := n.c.engine.cli.ContainerInspect(ctx, id)
		if err != nil {
			return wasFrozen, err
		}
		state, lagElapsed := info.State, time.Since(startedAt) > engineLag
		isCurrent := requested || wasFrozen == freeze || lagElapsed
		done := state.Paused == freeze && isCurrent
		if !state.Running || done {
			return state.Running && state.Paused, nil
		}
		if lagElapsed {
			return wasFrozen, fmt.Errorf("the engine still reports the container as %s", state.Status)
		}
		if state.Paused != freeze && !requested {
			err := pauseOrUnpause(ctx, id)
			if err == nil {
				requested = true
				continue
			}
			if firstErr != nil {
				return wasFrozen, err
			}
			firstErr = err // retry once: the engine may have just noticed an earlier change
		}
		wait.Sleep(ctx, 5*time.Millisecond)
	}
}

// KillFrozen implements [pod.Runner]. The signal stays pending until the thaw, and then ends the
// processes before they run again.
func (n *node) KillFrozen(ctx context.Context) error {
	if err := n.backend.sendKill(ctx); err != nil {
		return err
	}
	_, err := n.Freeze(ctx, false, true)
	return err
}

const (
	// cpuPeriod is the period in µs for which a node's CPU time is limited: the kernel's default.
	cpuPeriod = 100_000
	// minQuota is the smallest quota that the kernel accepts, in µs.
	minQuota = 1000
	// pageSize is the unit of memory limits, in bytes.
	pageSize = 4096
)

// Limit implements [pod.Runner].
func (n *node) Limit(ctx context.Context, l cluster.Limits) error {
	if n.wiped && n.container == nil && l == (cluster.Limits{}) { // the limits went with the container
		n.limits = mobycontainer.Resources{}
		return nil
	}
	return n.backend.setLimits(ctx, l)
}

// limitContainer sets limits on the control group of the node's container.
func (n *node) limitContainer(ctx context.Context, l cluster.Limits) error {
	id := n.containerID()
	if id == "" {
		return pod.ErrNeverJoined
	}
	current, err := n.c.engine.cli.ContainerInspect(ctx, id)
	if err != nil {
		return err
	}
	want := container.Resources{CPUPeriod: cpuPeriod, CPUQuota: -1}
	if l.CPU > 0 {
		want.CPUQuota = max(minQuota, int64(math.Round(l.CPU*cpuPeriod)))
	}
	if l.Memory > 0 {
		want.Memory, want.MemorySwap = l.Memory, l.Memory // no additional swap
	} else if current.HostConfig.Memory > 0 {
		// The engine cannot remove a memory limit, but accepts a limit as large as the machine's
		// memory.
		info, err := n.c.engine.cli.Info(ctx)
		if err != nil {
			return err
		}
		// The engine does not pass an unlimited swap (-1) to the kernel, which then refuses the new
		// limit. So set a large swap limit instead.
		want.Memory = info.MemTotal &^ (pageSize - 1)
		want.MemorySwap = 2 * want.Memory
	}
	if _, err := n.c.engine.cli.ContainerUpdate(ctx, id,
		container.UpdateConfig{Resources: want}); err != nil {
		// If limits are not supported, Podman returns an error, while Docker ignores them.
		if info, e := n.c.engine.cli.Info(ctx); e == nil && !canLimit(info) {
			return cluster.Unable{Err: err}
		}
		return err
	}
	current, err = n.c.engine.cli.ContainerInspect(ctx, id)
	if err != nil {
		return err
	}
	n.limits = mobycontainer.Resources{}
	if l != (cluster.Limits{}) { // a container that replaces this one gets the limits too
		n.limits = mobycontainer.Resources{CPUPeriod: want.CPUPeriod, CPUQuota: want.CPUQuota,
			Memory: want.Memory, MemorySwap: want.MemorySwap}
	}
	return verifyLimits(want, current.HostConfig.Resources)
}

// verifyLimits returns an error if the engine did not set the limits. An engine without the
// necessary control groups only warns and sets no limits.
func verifyLimits(want, got container.Resources) error {
	if want.CPUQuota > 0 && got.CPUQuota <= 0 || want.Memory > 0 && got.Memory <= 0 {
		return cluster.Unable{Err: errors.New("the engine cannot limit CPU and memory here")}
	}
	if max(0, want.CPUQuota) != max(0, got.CPUQuota) || want.Memory > 0 && got.Memory != want.Memory {
		return fmt.Errorf("the engine reports a CPU quota of %d µs per %d µs, and %d bytes of memory",
			got.CPUQuota, cpuPeriod,
			got.Memory)
	}
	return nil
}
