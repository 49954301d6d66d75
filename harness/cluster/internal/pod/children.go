package pod

import (
	"context"
	"errors"

	"github.com/raftcheck/raftcheck/harness/nodelog/logalarm"
	"github.com/raftcheck/raftcheck/harness/observe/childcrash"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// watchChildren waits for the agent to report crashes of the node's child processes, and passes
// each crash to the harness as if the node had logged it. The line is not saved in the node's log
// file. It does nothing unless the run looks for fatal signals. It returns at the agent's first
// error, at the latest when the connection is closed.
func (p *Pod) watchChildren(agent *wire.Client, log *Log) {
	for log != nil && log.patterns.Named(logalarm.FatalSignal) != nil {
		var crashes []childcrash.Crash
		if err := agent.Call(context.Background(), childcrash.Op, nil, &crashes); err != nil {
			reason := err.Error()
			if e, ok := errors.AsType[*wire.Error](err); ok {
				reason = e.Text
			}
			p.mu.Lock()
			p.unwatchedReason = reason
			p.mu.Unlock()
			return
		}
		for _, c := range crashes {
			log.notifyWithoutSaving(c.String())
		}
	}
}

// WhyChildrenUnwatched implements [cluster.Pod].
func (p *Pod) WhyChildrenUnwatched() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.unwatchedReason
}
