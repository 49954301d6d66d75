package attach

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/harness/wire"
)

var (
	_ cluster.Attached    = (*attachedCluster)(nil)
	_ cluster.ClockSkewer = (*host)(nil)
)

// host implements [cluster.Host] and [cluster.ClockSkewer] with the commands of a system file. It
// cannot observe its node, so it infers the node's state from the journal, and methods that would
// measure something return [errors.ErrUnsupported].
type host struct {
	cluster *attachedCluster
	id      sut.NodeID
	stream  *logStream // nil without a log command

	mu     sync.Mutex    // guards offset; held while a command runs for the node
	offset time.Duration // the most recent shift of the wall clock
}

func (h *host) Cut(ctx context.Context, from []sut.NodeID) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, peer := range from {
		if err := h.inject(ctx, attachspec.Call{Action: attachspec.CutLink, Peer: peer}); err != nil {
			return err
		}
	}
	var errs []error
	for _, peer := range h.cluster.description.Nodes {
		if !slices.Contains(from, peer.ID) {
			errs = append(errs, h.heal(attachspec.RestoreLink, peer.ID))
		}
	}
	return errors.Join(errs...)
}

func (*host) Dropped(context.Context) (map[sut.NodeID]uint64, error) {
	return nil, errors.ErrUnsupported
}

func (h *host) Signal(ctx context.Context, sig cluster.Signal) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.state() == cluster.Gone {
		return nil
	}
	if sig == cluster.Stop {
		return h.inject(ctx, attachspec.Call{Action: attachspec.Pause})
	}
	// Resume a paused node for Kill and Term as well as for Cont: the resume command might fail if
	// it ran after the process is gone.
	if err := h.heal(attachspec.Resume, ""); err != nil || sig == cluster.Cont {
		return err
	}
	action, isKill := attachspec.Stop, sig == cluster.Kill
	if isKill {
		action = attachspec.Kill
	}
	if err := h.inject(ctx, attachspec.Call{Action: action}); err != nil {
		return err
	}
	h.cluster.ReportExit(cluster.Exit{Node: h.id, At: time.Now(), Code: -1, Asked: true,
		Terminated: !isKill, Actions: cluster.Actions{Killed: isKill, Terminated: !isKill}})
	return nil
}

func (h *host) State(context.Context) (cluster.State, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.state(), nil
}

func (h *host) Start(context.Context) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.heal(attachspec.Start, "")
}

func (h *host) SkewClocks(ctx context.Context, wall, monotonic *wire.Skew) error {
	if monotonic != nil || wall != nil && wall.Rate != 0 {
		return cluster.Unable{Err: errors.New("commands can only shift the wall clock")}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	// Remove an earlier shift first, since inject does nothing while a shift is active.
	if wall == nil || wall.Offset != h.offset {
		if err := h.heal(attachspec.RestoreClock, ""); err != nil || wall == nil {
			return err
		}
	}
	h.offset = wall.Offset
	return h.inject(ctx, attachspec.Call{Action: attachspec.ShiftClock, Offset: wall.Offset})
}

func (*host) ReadClocks(context.Context) (wall, monotonic time.Duration, err error) {
	return 0, 0, errors.ErrUnsupported
}

// state infers the state of the node from its pending undo commands: a node that still has to be
// started is gone, and a node that still has to be resumed is stopped.
func (h *host) state() cluster.State {
	switch j := h.cluster.journal; {
	case j.find(undoKey{attachspec.Start, h.id, ""}) != nil:
		return cluster.Gone
	case j.find(undoKey{attachspec.Resume, h.id, ""}) != nil:
		return cluster.Stopped
	}
	return cluster.Running
}

// inject injects a fault into the node, unless the fault is active. The caller holds mu.
func (h *host) inject(ctx context.Context, call attachspec.Call) error {
	c := h.cluster
	if !c.description.Can(call.Action) {
		return cluster.Unable{Err: fmt.Errorf("the system file has no command %s", call.Action.Key())}
	}
	call.Node = h.id
	undoCall := call
	undoCall.Action = c.description.Undo[call.Action]
	key := undoKey{undoCall.Action, h.id, call.Peer}
	if c.journal.find(key) != nil {
		return nil
	}
	if ctx.Err() != nil || c.Err() != nil {
		return errors.New("the run is ending")
	}
	command, err := c.description.Commands[call.Action](call)
	undoCommand, undoErr := c.description.Commands[undoCall.Action](undoCall)
	if err = errors.Join(err, undoErr); err == nil {
		err = c.journal.inject(command, undo{undoKey: key, Command: undoCommand})
	}
	return h.failRunOnError(call.Action, err)
}

// heal runs an action that heals a fault of the node, if the fault may be active. The caller holds
// mu.
func (h *host) heal(action attachspec.Action, peer sut.NodeID) error {
	if u := h.cluster.journal.find(undoKey{action, h.id, peer}); u != nil {
		return h.failRunOnError(action, h.cluster.journal.heal(*u))
	}
	return nil
}

// failRunOnError ends the run if err, the result of an action's command, is not nil. It returns err
// wrapped with the action and the node.
func (h *host) failRunOnError(action attachspec.Action, err error) error {
	if err != nil {
		err = fmt.Errorf("%s of %s: %w", action, h.id, err)
		h.cluster.fail(err)
	}
	return err
}
