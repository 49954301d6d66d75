package pod

import (
	"context"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/coverage"
)

// This file has the pod's part of package coverage. It ignores errors, since coverage must not
// affect a run, and other calls notice an agent that has ended.

// The time between two polls of a running node. For a node without instrumentation it doubles up to
// the maximum.
const pollInterval, maxPollInterval = 100 * time.Millisecond, 5 * time.Second

// pollTimeout bounds a poll.
const pollTimeout = 2 * time.Second

// pollCoverage polls until an incarnation has ended, or the connection to the agent has closed.
// Polling is necessary because a process that crashes loses what it has counted since the last
// poll.
func (p *Pod) pollCoverage(inc *incarnation) {
	for wait := pollInterval; ; {
		select {
		case <-inc.ended:
			return
		case <-p.Agent.Done():
			return
		case <-time.After(wait):
		}
		wait = min(2*wait, maxPollInterval)
		if instrumented := p.poll(coverage.PollArgs{}); instrumented {
			wait = pollInterval
		}
	}
}

// poll has the agent read the node's counters, and writes the assertions that have failed to the
// node's log. It reports whether the node is instrumented.
func (p *Pod) poll(args coverage.PollArgs) bool {
	p.pollMu.Lock() // so that all lines are in the log when any poll returns
	defer p.pollMu.Unlock()
	ctx, cancel := context.WithTimeout(context.Background(), pollTimeout)
	defer cancel()
	var res coverage.PollResult
	args.Repeat = p.pollFailed
	p.pollFailed = p.Agent.Call(ctx, coverage.OpPoll, args, &res) != nil
	if !p.pollFailed && res.Failed != nil && p.Log != nil {
		_, _ = p.Log.Write(res.Failed)
	}
	return res.Instrumented
}

// LogAssertions writes the assertions that have failed since the last poll to the node's log.
func (p *Pod) LogAssertions() {
	if p.isAlive() {
		p.poll(coverage.PollArgs{})
	}
}
