package pod

import (
	"context"
	"errors"

	"github.com/raftcheck/raftcheck/harness/internal/logalarm"
	"github.com/raftcheck/raftcheck/internal/observe/childcrash"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// watchChildren waits for the agent to report crashes of the node's child processes, and passes
// each crash as a line to the log's line callback. It does nothing unless the run looks for fatal
// signals. It returns at the agent's first error, at the latest when the connection is closed.
func (p *Pod) watchChildren(agent *wire.Client, log *Log) {
	for log != nil && log.patterns.Named(logalarm.FatalSignal) != nil {
		var crashes []childcrash.Crash
		if err := agent.Call(context.Background(), childcrash.Op, nil, &crashes); err != nil {
			why := err.Error()
			if e, ok := errors.AsType[*wire.Error](err); ok {
				why = e.Text
			}
			p.mu.Lock()
			p.unwatchedReason = why
			p.mu.Unlock()
			return
		}
		for _, c := range crashes {
			log.dispatchOnly(c.String())
		}
	}
}

// WhyChildrenUnwatched returns why the agent cannot watch the node's child processes, or "".
func (p *Pod) WhyChildrenUnwatched() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.unwatchedReason
}
