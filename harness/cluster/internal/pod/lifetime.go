package pod

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/beside"
	"github.com/raftcheck/raftcheck/harness/faultinfo/failpoint"
	"github.com/raftcheck/raftcheck/harness/observe/coverage"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// incarnation is one execution of a node's program, from its start until its first process has
// ended. Pod.mu guards it.
type incarnation struct {
	actions cluster.Actions // what the harness did to the processes
	// killedSoleProcess says that the node had exactly one process when the harness killed it.
	killedSoleProcess bool
	onDamagedFiles    bool          // it started on them
	ended             chan struct{} // closed when its end was reported
	reportedExit      cluster.Exit  // set before ended is closed
	// lastLines is the end of the log when the node restarted, unless the harness killed it.
	lastLines []string
	previous  *incarnation // nil for the first
}

// describeExit returns the exit that ended an incarnation, and whether the harness caused it.
//
// The exit code shows whether SIGKILL ended a process. So if the only process of a node was killed
// but has another exit code, it had exited before. If there were other processes, it may have
// exited because the other processes were killed: a wrapper script does that, with its own exit
// code.
func (inc *incarnation) describeExit(p *Pod, e End, diskWorked bool) cluster.Exit {
	actions := inc.actions
	endedByKill := e.Code == beside.KilledCode || e.Code == -1 // -1: unknown
	if inc.killedSoleProcess && !endedByKill {
		actions.Killed, actions.PowerFailed = false, false
	}
	actions.DiskBroken = !diskWorked && p.DiskExcuses(e.At)
	x := cluster.Exit{Node: p.ID(), At: e.At, Code: e.Code, Actions: actions, DiskWorked: diskWorked,
		BadDisk:    actions.DiskBroken,
		Asked:      actions.Killed || actions.Terminated || actions.DiskBroken,
		Terminated: actions.Terminated && e.Code != beside.KilledCode}
	// Some engines do not report out-of-memory kills. So if the memory was limited, a SIGKILL that
	// the harness did not send counts as such a kill.
	x.OOM = !x.Asked && (e.OOM || e.Code == beside.KilledCode && actions.MemoryLimited)
	x.Actions.MemoryLimited = actions.MemoryLimited && x.OOM // a limit explains only OOM kills
	return x
}

// diskWorked reports whether the incarnation started on intact files, and the agent confirms that
// no fault has failed or blocked any of its calls. A disk that supports no faults confirms nothing.
func (inc *incarnation) diskWorked(p *Pod, hasEnded bool) bool {
	ctx, cancel := context.WithTimeout(context.Background(), exitCallTimeout)
	defer cancel()
	var disrupted bool
	err := p.Agent.Call(ctx, failpoint.DisruptedOp, hasEnded, &disrupted)
	return err == nil && !disrupted && !inc.onDamagedFiles
}

// DiskWorked implements [cluster.Pod].
func (p *Pod) DiskWorked() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.current != nil && p.current.diskWorked(p, false)
}

// exitCallTimeout bounds each call to the agent that delays the report of an exit.
const exitCallTimeout = 5 * time.Second

// reportExit reports the end of an incarnation. It waits for a running kill to finish, so that the
// cause is known. Processes that the node's first process has left behind are killed, as when a
// container ends: a daemon that it started would look like a node that still runs.
func (p *Pod) reportExit(inc *incarnation, e End) {
	p.mu.Lock()
	x := inc.describeExit(p, e, inc.diskWorked(p, true))
	if p.current == inc {
		p.frozen = false
	}
	p.mu.Unlock()
	ctx, cancel := context.WithTimeout(context.Background(), exitCallTimeout)
	defer cancel()
	_, _ = p.Agent.Signal(ctx, string(cluster.Kill)) // it fails if the whole pod has ended
	p.poll(coverage.PollArgs{Ended: true})
	p.readLogFiles()
	p.set.exits.Report(x)
	inc.reportedExit = x
	close(inc.ended)
}

// isAlive reports whether the first process of the node's last start still runs.
func (p *Pod) isAlive() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.current == nil {
		return false
	}
	select {
	case <-p.current.ended:
		return false
	default:
		return true
	}
}

// awaitExit waits until the end of the latest incarnation has been reported.
func (p *Pod) awaitExit(ctx context.Context) error {
	p.mu.Lock()
	inc := p.current
	p.mu.Unlock()
	if inc == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()
	select {
	case <-inc.ended:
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

// Crash implements [cluster.Pod].
func (p *Pod) Crash(ctx context.Context) error {
	return p.change("crash", func() error {
		_, err := p.Agent.Signal(ctx, string(cluster.Kill))
		return err
	})
}

// Terminate implements [cluster.Pod].
func (p *Pod) Terminate(ctx context.Context, gracePeriod time.Duration) error {
	return p.change(string(cluster.Term), func() error { return p.terminate(ctx, gracePeriod) })
}

// kill kills all processes of the node, and waits until its exit has been reported.
func (p *Pod) kill(ctx context.Context) error {
	return p.killWith(ctx, cluster.Actions{Killed: true}, func() (int, error) {
		if p.frozen {
			if err := p.Runner.KillFrozen(ctx); err != nil {
				return 0, err
			}
			p.frozen = false
		}
		status, err := p.Agent.Signal(ctx, string(cluster.Kill))
		return len(status.Processes), err
	})
}

// killWith calls killAll, which kills all processes of the node and returns their number, and waits
// until the exit has been reported. It holds the pod's mutex while killAll runs, so that the exit
// is reported only after its cause is known.
func (p *Pod) killWith(ctx context.Context, how cluster.Actions, killAll func() (int, error),
) error {
	p.mu.Lock()
	wasFrozen := p.frozen
	killedCount, err := killAll()
	if inc := p.current; inc != nil && (killedCount > 0 || wasFrozen || err != nil) {
		inc.actions.Killed, inc.actions.PowerFailed = true, how.PowerFailed
		inc.killedSoleProcess = killedCount == 1 && !wasFrozen && err == nil
	}
	p.mu.Unlock()
	if err != nil {
		return err
	}
	return p.awaitExit(ctx)
}

// terminate sends SIGTERM to all processes, and waits until the exit has been reported. Processes
// that still run after gracePeriod are killed.
func (p *Pod) terminate(ctx context.Context, gracePeriod time.Duration) error {
	if p.isFrozen() { // frozen processes do not handle signals
		return p.kill(ctx)
	}
	status, err := p.Agent.State(ctx)
	if err != nil {
		return err
	}
	if status.State != wire.Gone {
		p.mu.Lock()
		if p.current != nil {
			p.current.actions.Terminated = true
		}
		p.mu.Unlock()
		if _, err := p.Agent.Terminate(ctx, gracePeriod); err != nil {
			return err
		}
	}
	return p.awaitExit(ctx)
}

// FailPower implements [cluster.Pod].
func (p *Pod) FailPower(ctx context.Context, how wire.CrashArgs) (wire.CrashResult, error) {
	var lost wire.CrashResult
	err := p.WithLock(func() error {
		if p.isFrozen() { // frozen processes cannot end
			if err := p.setFrozen(ctx, false); err != nil {
				return fmt.Errorf("cut the power of %s: %w", p.ID(), err)
			}
		}
		actions := cluster.Actions{Killed: true, PowerFailed: true}
		return p.killWith(ctx, actions, func() (_ int, err error) {
			lost, err = p.Host.FailPower(ctx, how)
			return lost.Killed, err
		})
	})
	return lost, err
}

// DamageDisk implements [cluster.Pod].
func (p *Pod) DamageDisk(
	ctx context.Context, kind string, seed uint64,
) (d wire.DamageResult, err error) {
	err = p.WithLock(func() error {
		d, err = p.Host.DamageDisk(ctx, kind, seed)
		return err
	})
	return d, err
}

// ReplaceDisk implements [cluster.Pod].
func (p *Pod) ReplaceDisk(
	ctx context.Context, files wire.DiskCopy,
) (d wire.DamageResult, err error) {
	err = p.WithLock(func() error {
		d, err = p.Host.ReplaceDisk(ctx, files)
		return err
	})
	return d, err
}

// RestoreDisk implements [cluster.Pod].
func (p *Pod) RestoreDisk(ctx context.Context) error {
	return p.WithLock(func() error { return p.Host.RestoreDisk(ctx) })
}

// ErrNeverJoined is returned when a spare is started that has never joined.
var ErrNeverJoined = errors.New("it is a spare that has not joined yet")
