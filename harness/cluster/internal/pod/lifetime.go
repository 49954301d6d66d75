package pod

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/beside"
	"github.com/raftcheck/raftcheck/internal/observe/coverage"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// life is the time from a start of a node until its first process has ended. The mutex of the pod
// guards it.
type life struct {
	did cluster.Actions // what the harness did to the processes
	// alone says that there was only one process when they were killed.
	alone bool
	ended chan struct{} // closed when its end was reported
	last  cluster.Exit  // set before ended is closed
}

// exit returns the exit that ended a life, and whether the harness caused it.
//
// The exit code shows whether SIGKILL ended a process. So if the only process of a node was killed
// but has another exit code, it had exited before. If there were other processes, it may have
// exited because the other processes were killed: a launcher does that, with its own exit code.
func (l *life) exit(p *Pod, e End) cluster.Exit {
	did := l.did
	byKill := e.Code == beside.KilledCode || e.Code == -1 // -1: unknown
	if l.alone && !byKill {
		did.Killed, did.PowerFailed = false, false
	}
	did.DiskBroken = p.DiskExcuses(e.At)
	x := cluster.Exit{Node: p.ID(), At: e.At, Code: e.Code, Actions: did, BadDisk: did.DiskBroken,
		Asked:      did.Killed || did.Terminated || did.DiskBroken,
		Terminated: did.Terminated && e.Code != beside.KilledCode}
	// Some engines do not report out-of-memory kills. If the memory was limited, the kernel did it.
	x.OOM = !x.Asked && (e.OOM || e.Code == beside.KilledCode && did.MemoryLimited)
	x.Actions.MemoryLimited = did.MemoryLimited && x.OOM // a crash under a limit is a crash
	return x
}

// leftoverLimit bounds the time to kill what a node has left behind.
const leftoverLimit = 5 * time.Second

// end reports the end of a life. It waits for a running kill to finish, so that the cause is known.
// Processes that the node's first process has left behind are killed, as when a container ends: a
// daemon that it started would look like a node that still runs.
func (p *Pod) end(l *life, e End) {
	p.mu.Lock()
	x := l.exit(p, e)
	if p.life == l {
		p.frozen = false
	}
	p.mu.Unlock()
	ctx, cancel := context.WithTimeout(context.Background(), leftoverLimit)
	defer cancel()
	_, _ = p.Agent.Signal(ctx, string(cluster.Kill)) // it fails if the whole pod has ended
	p.poll(coverage.PollArgs{Ended: true})
	p.set.exits.Report(x)
	l.last = x
	close(l.ended)
}

// lives reports whether the first process of the node's last start still runs.
func (p *Pod) lives() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.life == nil {
		return false
	}
	select {
	case <-p.life.ended:
		return false
	default:
		return true
	}
}

// await waits until the end of the last life has been reported.
func (p *Pod) await(ctx context.Context) error {
	p.mu.Lock()
	l := p.life
	p.mu.Unlock()
	if l == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()
	select {
	case <-l.ended:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("wait for its exit: %w", context.Cause(ctx))
	}
}

// Signal implements [cluster.Host].
func (p *Pod) Signal(ctx context.Context, sig cluster.Signal) error {
	if sig == cluster.Term {
		return p.Terminate(ctx, cluster.UsualPatience)
	}
	return p.change(string(sig), func() error {
		if sig == cluster.Kill {
			return p.kill(ctx)
		}
		_, err := p.Agent.Signal(ctx, string(sig))
		return err
	})
}

// Crash kills the node's processes without a record of that, so that its exit is reported like the
// exit of a node that died by itself.
func (p *Pod) Crash(ctx context.Context) error {
	return p.change("crash", func() error {
		_, err := p.Agent.Signal(ctx, string(cluster.Kill))
		return err
	})
}

// Terminate implements [cluster.Terminator].
func (p *Pod) Terminate(ctx context.Context, patience time.Duration) error {
	return p.change(string(cluster.Term), func() error { return p.terminate(ctx, patience) })
}

// kill kills all processes of the node, and waits until its exit has been reported.
func (p *Pod) kill(ctx context.Context) error {
	return p.killBy(ctx, cluster.Actions{Killed: true}, func() (int, error) {
		if p.frozen {
			if err := p.Runner.KillFrozen(ctx); err != nil {
				return 0, err
			}
			p.frozen = false
		}
		n, err := p.Agent.Signal(ctx, string(cluster.Kill))
		return len(n.Processes), err
	})
}

// killBy calls do, which kills all processes of the node and returns their number, and waits until
// the exit has been reported. It holds the pod's mutex while do runs, so that the exit is reported
// only after its cause is known.
func (p *Pod) killBy(ctx context.Context, how cluster.Actions, do func() (int, error)) error {
	p.mu.Lock()
	wasFrozen := p.frozen
	killed, err := do()
	if l := p.life; l != nil && (killed > 0 || wasFrozen || err != nil) {
		l.did.Killed, l.did.PowerFailed = true, how.PowerFailed
		l.alone = killed == 1 && !wasFrozen && err == nil
	}
	p.mu.Unlock()
	if err != nil {
		return err
	}
	return p.await(ctx)
}

// terminate sends SIGTERM to all processes, and waits like kill.
func (p *Pod) terminate(ctx context.Context, patience time.Duration) error {
	if p.isFrozen() { // frozen processes do not handle signals
		return p.kill(ctx)
	}
	n, err := p.Agent.State(ctx)
	if err != nil {
		return err
	}
	if n.State != wire.Gone {
		p.mu.Lock()
		if p.life != nil {
			p.life.did.Terminated = true
		}
		p.mu.Unlock()
		if _, err := p.Agent.Terminate(ctx, patience); err != nil {
			return err
		}
	}
	return p.await(ctx)
}

// FailPower implements [cluster.DiskBreaker].
func (p *Pod) FailPower(ctx context.Context, how cluster.PowerFailure) (cluster.PowerLost, error) {
	var lost cluster.PowerLost
	err := p.Hold(func() error {
		if p.isFrozen() { // frozen processes cannot end
			if err := p.setFrozen(ctx, false); err != nil {
				return fmt.Errorf("cut the power of %s: %w", p.ID(), err)
			}
		}
		return p.killBy(ctx, cluster.Actions{Killed: true, PowerFailed: true}, func() (_ int, err error) {
			lost, err = p.Host.FailPower(ctx, how)
			return lost.Killed, err
		})
	})
	return lost, err
}

// DamageDisk implements [cluster.DiskBreaker].
func (p *Pod) DamageDisk(
	ctx context.Context, kind string, seed uint64,
) (d cluster.Damage, err error) {
	err = p.Hold(func() error {
		d, err = p.Host.DamageDisk(ctx, kind, seed)
		return err
	})
	return d, err
}

// ReplaceDisk implements [cluster.DiskCopier].
func (p *Pod) ReplaceDisk(
	ctx context.Context, files cluster.DiskCopy,
) (d cluster.Damage, err error) {
	err = p.Hold(func() error {
		d, err = p.Host.ReplaceDisk(ctx, files)
		return err
	})
	return d, err
}

// RestoreDisk implements [cluster.DiskBreaker].
func (p *Pod) RestoreDisk(ctx context.Context) error {
	return p.Hold(func() error { return p.Host.RestoreDisk(ctx) })
}

// ErrNeverJoined is returned when a spare is started that has never joined.
var ErrNeverJoined = errors.New("it is a spare that has not joined yet")
