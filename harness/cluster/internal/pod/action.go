package pod

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/faultinfo/action"
	"github.com/raftcheck/raftcheck/harness/observe/antithesis"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/internal/text/tail"
)

// markVariable identifies the processes of a command among those of the node.
const markVariable = "RAFTCHECK_ACTION"

// Act implements [cluster.Pod]. The output and the exit of a command are kept apart from those of
// the node, so the checkers see neither.
func (p *Pod) Act(ctx context.Context, a action.Action) error {
	finish := func() error { return nil }
	err := p.WithLock(func() (err error) {
		want := cluster.Running
		if a.Offline {
			want = cluster.Gone
		}
		switch state, err := p.State(ctx); {
		case err != nil:
			return sut.Failed(err)
		case p.command == nil:
			return sut.Failed(ErrNeverJoined)
		case state != want:
			return sut.Failed(fmt.Errorf("the process of %s is %s, not %s", p.ID(), state, want))
		}
		s := Start{Command: *p.command, Next: p.upgrade == upgraded, Action: a}
		switch {
		case a.Kind == action.Signal:
			return p.signalFirst(ctx, a.Signal)
		case a.Kind == action.Start:
			return p.startFor(ctx, a)
		case a.Offline:
			return p.execOffline(ctx, s)
		}
		finish, err = p.beginExec(ctx, s)
		return err
	})
	if err != nil {
		return err
	}
	return finish() // without the lock, so that other faults can hit the node meanwhile
}

// signalFirst sends a signal to the node's first process. If the agent refuses, the error says that
// the signal was certainly not sent.
func (p *Pod) signalFirst(ctx context.Context, signal string) error {
	err := p.CallAgent(ctx, action.OpSignal, signal, nil)
	if e, ok := errors.AsType[*wire.Error](err); ok && e.Kind == wire.Refused {
		return sut.Failed(err)
	}
	return err
}

// beginExec starts a command beside the node's processes. finish waits for its end.
func (p *Pod) beginExec(ctx context.Context, s Start) (finish func() error, err error) {
	c := p.newCommand(&s)
	mark := rand.Text()
	// Some Antithesis SDKs would truncate the node's file of assertions.
	env := map[string]string{markVariable: mark, antithesis.OutputVariable: "/dev/null"}
	startCtx, cancel := detach(ctx)
	defer cancel()
	kill := func(ctx context.Context) error {
		return p.CallAgent(ctx, action.OpKillMarked, markVariable+"="+mark, nil)
	}
	err = p.Runner.Exec(startCtx, s, env, &c.output)
	return func() error { return c.await(ctx, kill) }, err
}

// execOffline runs a command in place of the node's program, and so with the same files and disk.
func (p *Pod) execOffline(ctx context.Context, s Start) error {
	if err := errors.Join(p.awaitExit(ctx), p.Runner.DrainLog(ctx)); err != nil {
		return err
	}
	c := p.newCommand(&s)
	p.Log.divert(func(line []byte) { fmt.Fprintf(&c.output, "%s\n", line) })
	defer p.Log.divert(nil)
	startCtx, cancel := detach(ctx)
	defer cancel()
	if started, err := p.Runner.Start(startCtx, s); !started { // if it started, ignore err
		return err
	}
	return c.await(ctx, func(ctx context.Context) error {
		_, err := p.Agent.Signal(ctx, string(cluster.Kill)) // leftovers would look like the node
		return errors.Join(err, p.Runner.DrainLog(ctx))
	})
}

// detach returns a context that ignores the cancellation of ctx. It is for calls that could leave a
// process behind if they were interrupted.
func detach(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), CallTimeout)
}

// command is the process of an [action.Exec].
type command struct {
	action.Action
	hideSecrets func([]byte) []byte // may be nil
	ended       chan struct{}
	code        int // set before ended is closed
	output      tail.Buffer
}

// newCommand returns the command of s, and sets s.Ended.
func (p *Pod) newCommand(s *Start) *command {
	c := &command{Action: s.Action, hideSecrets: p.set.spec.Hide, ended: make(chan struct{})}
	s.Ended = func(e End) {
		c.code = e.Code
		close(c.ended)
	}
	return c
}

// await waits for the command, and returns nil if it exits with code 0. It calls kill if ctx ends
// first. It also calls kill after an offline command, to end any processes that the command left.
func (c *command) await(ctx context.Context, kill func(context.Context) error) (err error) {
	select {
	case <-c.ended:
	case <-ctx.Done():
		err = fmt.Errorf("it did not finish in time: %w", context.Cause(ctx))
	}
	if err != nil || c.Offline {
		ctx, cancel := detach(ctx)
		defer cancel()
		var killErr error
		waitErr := wait.Until(ctx, wait.Interval, func() bool { // repeat, as it may start late
			killErr = kill(ctx)
			select {
			case <-c.ended:
				return true
			default:
				return killErr != nil
			}
		})
		err = errors.Join(err, killErr, waitErr)
	}
	if err == nil && c.code == 0 {
		return nil
	}
	if err == nil {
		err = fmt.Errorf("exit status %d", c.code)
	}
	output := []byte(c.output.String())
	if c.hideSecrets != nil { // before truncating, which could cut a secret in two
		output = c.hideSecrets(output)
	}
	return fmt.Errorf("run %s: %w: %q", c.Args[0], err, output[max(0, len(output)-200):])
}
