package beside

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// Freeze calls do, which freezes the node's processes. To read or change the clocks of a process,
// the agent attaches to it with ptrace. Freeze waits until the agent has detached, since the agent
// would block if it tried to detach from a frozen process.
func (h *Host) Freeze(do func() error) error {
	h.clocksMu.Lock()
	defer h.clocksMu.Unlock()
	return do()
}

func (h *Host) isFrozen() bool { return h.Frozen != nil && h.Frozen() }

// SkewClocks implements a method of [cluster.ClockSkewer]. The agent cannot attach to a frozen
// process, so on a frozen node a skew can be removed but not set.
func (h *Host) SkewClocks(ctx context.Context, wall, monotonic *wire.Skew) error {
	args := wire.SkewArgs{Realtime: wall, Monotonic: monotonic}
	h.clocksMu.Lock()
	defer h.clocksMu.Unlock()
	if (wall != nil || monotonic != nil) && h.isFrozen() {
		return cluster.Unable{Later: true,
			Err: fmt.Errorf("cannot skew the clocks of %s: the node is frozen", h.Node.ID)}
	}
	if _, err := h.Agent.Skew(ctx, args); err != nil {
		err = h.wrapError("skew clocks of", err)
		if e, ok := errors.AsType[*wire.Error](err); ok && e.Kind == wire.Refused {
			// The node's program does not support this skew, at least in its current state.
			return cluster.Unable{Err: err, Later: true}
		}
		return err
	}
	h.skew = &args
	if wall == nil && monotonic == nil {
		h.skew = nil
	}
	return nil
}

// Launch calls start to start a node that has no process. If the node's clocks are skewed, Launch
// calls start with skewed set to true, and makes the agent apply the skew to the new process.
// startsStopped says whether start(true) leaves the process stopped before its first instruction.
// After an error the node may still be running, with clocks that are not skewed.
func (h *Host) Launch(
	ctx context.Context, startsStopped bool, start func(skewed bool) error,
) error {
	h.clocksMu.Lock()
	if h.skew == nil {
		h.clocksMu.Unlock()
		return start(false)
	}
	defer h.clocksMu.Unlock()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	bootResult := make(chan error, 1)
	go func() {
		_, err := h.Agent.Boot(ctx, wire.BootArgs{SkewArgs: *h.skew, Held: startsStopped})
		bootResult <- err
	}()
	if err := start(true); err != nil {
		cancel()
		_ = <-bootResult // wait for the cancelled call, whose error is expected
		return err
	}
	return h.wrapError("set the initial clock skew of", <-bootResult)
}

// ReadClocks implements a method of [cluster.ClockSkewer]. It waits while the node is being
// started, since only one request at a time can attach to a process.
func (h *Host) ReadClocks(ctx context.Context) (wall, monotonic time.Duration, err error) {
	h.clocksMu.Lock()
	defer h.clocksMu.Unlock()
	if h.isFrozen() {
		return 0, 0, fmt.Errorf("cannot read the clocks of %s: the node is frozen", h.Node.ID)
	}
	res, err := h.Agent.Clocks(ctx)
	if err == nil && len(res.Processes) == 0 {
		err = errors.New("the node has no process")
	}
	if err != nil {
		return 0, 0, h.wrapError("read clocks of", err)
	}
	first := res.Processes[0]
	return first.Realtime, first.Monotonic, nil
}
