package pod

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/beside"
	"github.com/raftcheck/raftcheck/harness/faultinfo/action"
	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/harness/observe/coverage"
	"github.com/raftcheck/raftcheck/harness/observe/footprint"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// Start implements [cluster.Host].
func (p *Pod) Start(ctx context.Context) error { return p.startIfGone(ctx, p.start) }

// StartFirst is like [Pod.Start] for a node that has never served.
func (p *Pod) StartFirst(ctx context.Context) error { return p.startIfGone(ctx, p.startFirst) }

func (p *Pod) startIfGone(ctx context.Context, start func(context.Context) error) error {
	return p.change("start", func() error {
		n, err := p.Agent.State(ctx)
		if err != nil || n.State != wire.Gone {
			return err
		}
		return start(ctx)
	})
}

// Boot starts the node for the first time, as a member of the cluster. If the node has to wait for
// other nodes, the harness calls [Pod.StartFirst] later, since it can tell when they are ready.
func (p *Pod) Boot(ctx context.Context) error {
	return p.WithLock(func() error {
		p.command = new(p.set.command(p.Node))
		if len(p.command.After) > 0 {
			return nil
		}
		return p.Explain(p.startFirst(ctx))
	})
}

// startFirst is [Pod.start] with the arguments of the first start.
func (p *Pod) startFirst(ctx context.Context) error {
	return p.startFor(ctx, action.Action{ExtraArgs: p.command.FirstArgs})
}

// dependencyWait limits how long the restart of a node waits for the nodes that it needs. Without a
// limit it could wait forever: a fault may keep them down until this restart is done.
const dependencyWait = 15 * time.Second

// awaitDependencies waits until the nodes of [sut.Command.After] listen on a port, since a heal may
// be restarting them at the same time.
func (p *Pod) awaitDependencies(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, dependencyWait)
	defer cancel()
	for _, id := range p.command.After {
		_ = wait.Until(ctx, wait.Interval, func() bool { // the node starts in any case
			used, err := p.set.pods[id].Footprint(ctx, footprint.Args{})
			return err != nil || slices.ContainsFunc(used.Listens, func(l netip.AddrPort) bool {
				return !l.Addr().IsLoopback()
			})
		})
	}
}

// start starts the node, which has no process. A clock skew that is in effect applies to the new
// process from its first instruction on.
func (p *Pod) start(ctx context.Context) error { return p.startFor(ctx, action.Action{}) }

// startFor is [Pod.start] with the arguments that a asks for.
func (p *Pod) startFor(ctx context.Context, a action.Action) error {
	if p.command == nil {
		return ErrNeverJoined
	}
	if err := p.awaitExit(ctx); err != nil { // it may have just exited by itself
		return err
	}
	if err := p.prepareAgent(ctx); err != nil {
		return err
	}
	p.awaitDependencies(ctx)
	if err := p.Agent.Call(ctx, wire.OpSkipLogs, nil, nil); err != nil {
		return err
	}
	s := Start{Command: *p.command, Action: a, Next: p.upgrade != originalBuild}
	if p.upgrade == upgradePending {
		s.Preface = beside.UpgradeLine(p.ID(), p.set.spec.Next)
	}
	damaged := p.HasDamagedDisk()
	if damaged != p.startedOnDamagedDisk {
		s.Preface += beside.DamageLine(p.ID(), damaged)
	}
	previous, next := p.beginIncarnation()
	s.Ended = func(e End) { p.reportExit(next, e) }
	started := false
	err := p.Launch(ctx, p.CanStartStopped, func(skewed bool) (err error) {
		s.Stopped = skewed && p.CanStartStopped
		started, err = p.Runner.Start(ctx, s)
		return err
	})
	if !started {
		p.mu.Lock()
		p.current = previous
		p.mu.Unlock()
		return err
	}
	go p.pollCoverage(next)
	go p.followLogFiles(next)
	p.startedOnDamagedDisk = damaged
	if p.upgrade == upgradePending {
		p.upgrade = upgraded
	}
	return err
}

// prepareAgent tells the agent what to record, before the first start of the node.
func (p *Pod) prepareAgent(ctx context.Context) error {
	p.mu.Lock()
	isFirst := p.current == nil
	p.mu.Unlock()
	if !isFirst {
		return nil
	}
	go p.watchChildren(p.Agent, p.Log)
	_ = p.Agent.Call(ctx, coverage.OpPrepare, nil, nil) // coverage must not affect a run
	if p.set.spec.CrashStates == nil {
		return nil
	}
	options := *p.set.spec.CrashStates
	options.Seed += uint64(crashstate.KeyOf(string(p.ID()))) // each node samples differently
	return p.Agent.Call(ctx, crashstate.OpRecord, options, nil)
}

// beginIncarnation begins a new [incarnation], one execution of the node's program. It also returns
// the previous incarnation, which the caller puts back if the start fails.
func (p *Pod) beginIncarnation() (previous, next *incarnation) {
	p.mu.Lock()
	defer p.mu.Unlock()
	previous = p.current
	if previous != nil && !previous.reportedExit.Actions.Killed {
		previous.lastLines = p.Log.LastLines()
	}
	p.current = &incarnation{actions: cluster.Actions{MemoryLimited: p.memoryLimited},
		ended: make(chan struct{}), previous: previous, onDamagedFiles: p.HasDamagedDisk()}
	return previous, p.current
}

// LinesBeforeRestart implements [cluster.Pod].
func (p *Pod) LinesBeforeRestart(exitedAt time.Time) (lines []string, restarted bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for inc := p.current; inc != nil && inc.previous != nil; inc = inc.previous {
		if inc.previous.reportedExit.At.Equal(exitedAt) {
			return inc.previous.lastLines, true
		}
	}
	return nil, false
}

// Join implements [cluster.ManagedHost]. The agent keeps running, so network faults stay in effect.
func (p *Pod) Join(ctx context.Context, cmd sut.Command) error {
	return p.change("wipe and start", func() error {
		if err := p.wipe(ctx); err != nil {
			return err
		}
		p.command, p.joined = &cmd, true
		return p.startFirst(ctx)
	})
}

// Wipe implements [cluster.ManagedHost].
func (p *Pod) Wipe(ctx context.Context) error {
	return p.change("wipe the disk of", func() error { return p.wipe(ctx) })
}

func (p *Pod) wipe(ctx context.Context) error {
	if err := p.kill(ctx); err != nil {
		return err
	}
	p.command = nil
	return p.Runner.Wipe(ctx)
}

// Upgrade implements [cluster.ManagedHost].
func (p *Pod) Upgrade() (willUpgrade bool) {
	if p.hasOwnBuild {
		return false
	}
	_ = p.WithLock(func() error {
		next := p.set.spec.Next
		willUpgrade = p.upgrade == originalBuild && next != "" && next != p.set.spec.Image
		if willUpgrade {
			p.upgrade = upgradePending
		}
		return nil
	})
	return willUpgrade
}
