package pod

import (
	"context"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
)

// This file has what the harness needs to start a node alone on its crash states, which are the
// contents that its disk could have after a power failure.

// CallAgent sends an op to the agent, and decodes the result into out unless that is nil.
func (p *Pod) CallAgent(ctx context.Context, op string, args, out any) error {
	return p.Explain(p.Agent.Call(ctx, op, args, out))
}

// Divert stops writing the node's output to its log. All later lines go to onLine, which must not
// keep a line, and must not block.
func (p *Pod) Divert(ctx context.Context, onLine func(line []byte)) error {
	return p.change("stop recording the log of", func() error {
		err := p.Runner.DrainLog(ctx)
		if err == nil {
			p.Log.divert(onLine)
		}
		return err
	})
}

// Finish kills the node, unless it has exited, and waits for its last output. It returns the exit
// of its last process, which is zero if the node never ran.
func (p *Pod) Finish(ctx context.Context) (exit cluster.Exit, _ error) {
	err := p.change("kill", func() error {
		if err := p.kill(ctx); err != nil {
			return err
		}
		p.mu.Lock()
		if p.current != nil {
			exit = p.current.reportedExit
		}
		p.mu.Unlock()
		return p.Runner.DrainLog(ctx)
	})
	return exit, err
}

// Launched reports whether the node's next start uses the command of a joining node, and whether it
// uses the upgraded build.
func (p *Pod) Launched() (launch crashstate.Launch) {
	_ = p.WithLock(func() error {
		launch = crashstate.Launch{Joined: p.joined, Upgraded: p.upgrade != originalBuild}
		return nil
	})
	return launch
}

// IsWiped reports whether the node has no data, and so cannot start until it joins the cluster.
func (p *Pod) IsWiped() (isWiped bool) {
	_ = p.WithLock(func() error {
		isWiped = p.command == nil
		return nil
	})
	return isWiped
}
