package beside

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// Freeze calls do, which freezes the node's processes, but never while the agent holds a process to
// change its clocks: the agent could not release a frozen process, and would wait for it.
func (h *Host) Freeze(do func() error) error {
	h.clocksMu.Lock()
	defer h.clocksMu.Unlock()
	return do()
}

func (h *Host) frozen() bool { return h.Frozen != nil && h.Frozen() }

// SkewClocks is for [cluster.ClockSkewer]. A frozen process cannot be held, so its skew can only be
// removed.
func (h *Host) SkewClocks(ctx context.Context, wall, monotonic *cluster.Skew) error {
	args := wire.SkewArgs{Realtime: wall, Monotonic: monotonic}
	h.clocksMu.Lock()
	defer h.clocksMu.Unlock()
	if (wall != nil || monotonic != nil) && h.frozen() {
		return cluster.Unable{Later: true,
			Err: fmt.Errorf("cannot skew the clocks of %s: the node is frozen", h.Node.ID)}
	}
	if _, err := h.Agent.Skew(ctx, args); err != nil {
		err = h.failed("skew clocks of", err)
		if e, ok := errors.AsType[*wire.Error](err); ok && e.Kind == wire.Refused {
			// This program does not support the skew, or not at the moment.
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

// Launch starts a node that is gone by calling start. If its clocks were skewed, they are skewed
// again from its first instruction on: Launch then calls start with skewed set. held says that
// start then leaves the process stopped before its first instruction. After an error the node may
// be running nevertheless, with clocks that are not skewed.
func (h *Host) Launch(ctx context.Context, held bool, start func(skewed bool) error) error {
	h.clocksMu.Lock()
	if h.skew == nil {
		h.clocksMu.Unlock()
		return start(false)
	}
	defer h.clocksMu.Unlock()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	booted := make(chan error, 1)
	go func() {
		_, err := h.Agent.Boot(ctx, wire.BootArgs{SkewArgs: *h.skew, Held: held})
		booted <- err
	}()
	if err := start(true); err != nil {
		cancel()
		_ = <-booted // the error of the cancelled call
		return err
	}
	return h.failed("set the initial clock skew of", <-booted)
}

// ReadClocks is for [cluster.ClockSkewer]. It waits while the node is being started: only one
// caller can hold a process.
func (h *Host) ReadClocks(ctx context.Context) (wall, monotonic time.Duration, err error) {
	h.clocksMu.Lock()
	defer h.clocksMu.Unlock()
	if h.frozen() {
		return 0, 0, fmt.Errorf("cannot read the clocks of %s: the node is frozen", h.Node.ID)
	}
	res, err := h.Agent.Clocks(ctx)
	if err == nil && len(res.Processes) == 0 {
		err = errors.New("the node has no process")
	}
	if err != nil {
		return 0, 0, h.failed("read clocks of", err)
	}
	first := res.Processes[0]
	return first.Realtime, first.Monotonic, nil
}
