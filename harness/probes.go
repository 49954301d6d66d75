package harness

import (
	"cmp"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/service"
)

const (
	// probesPerLimit is how often each node is asked during an outage that reaches the limit.
	// Checkers require a request in each quarter of the limit.
	probesPerLimit = 6
	// maxProbesPerNode bounds the probes that wait for a response from the same node.
	maxProbesPerNode = 8
	// maxDraws bounds the operations that are generated in search of a certain function. If nearly
	// all operations read, a function may be one in a thousand. maxSkippedWrites bounds the writes
	// among them, which use up keys.
	maxDraws, maxSkippedWrites = 10_000, 200
	// anyFunction is overdue after a fault until some operation begins, and is probed after
	// longestSilence. So even a short fault meets an operation.
	anyFunction    = ""
	longestSilence = 100 * time.Millisecond
)

// prober finds out whether a function that has stopped succeeding is really unavailable. Few or
// slow clients may all be at followers, or wait for answers that never come. So the prober sends
// operations with that function to each member that no client has asked lately, until an operation
// succeeds. These probes are ordinary operations of the workload, but do not count towards its rate
// and have workers of their own.
type prober struct {
	ops      generator.Generator // nil for no probes
	interval time.Duration
	overdue  []*overdue       // the oldest first
	workers  map[string][]int // by node
}

// overdue is a function that has not succeeded since it was called, or since a fault was injected
// or healed.
type overdue struct {
	f     string
	since time.Duration
	asked map[string]time.Duration // by node, when the function was last sent to it
}

// await makes f overdue from now on, unless it already is.
func (p *prober) await(f string, now time.Duration) *overdue {
	for _, o := range p.overdue {
		if o.f == f {
			return o
		}
	}
	o := &overdue{f: f, since: now, asked: map[string]time.Duration{}}
	p.overdue = append(p.overdue, o)
	return o
}

// invoked records the invocation of an operation.
func (p *prober) invoked(op *history.Op) {
	p.settle(anyFunction)
	p.await(op.F, op.Time).asked[op.Node] = op.Time
}

// settle records that f is no longer overdue.
func (p *prober) settle(f string) {
	p.overdue = slices.DeleteFunc(p.overdue, func(o *overdue) bool { return o.f == f })
}

// draw returns the workload's next operation with the function f. It reports the operations that it
// skips as failed, since they never happen.
func (p *prober) draw(f string, now time.Duration, worker int) (history.Op, bool) {
	for i, writes := 0, 0; i < maxDraws && writes < maxSkippedWrites; i++ {
		op, state := p.ops.Next(now, worker)
		if state != generator.Ready {
			break
		}
		if (op.F == f || f == anyFunction) && op.Node == "" {
			return op, true
		}
		if skip(p.ops, op, now); !op.OnlyReads() {
			writes++
		}
	}
	return history.Op{}, false
}

// probe starts the next probe if one is due. The duration is the time at which to ask again.
func (in *interpreter) probe() (generator.State, time.Duration, error) {
	p, now, wake := &in.prober, in.now(), history.Never
	if p.ops == nil || p.interval <= 0 {
		return generator.Wait, wake, nil
	}
	for _, o := range p.overdue {
		if in.readOnly.until > 0 && !(&history.Op{F: o.f}).OnlyReads() {
			continue
		}
		for _, n := range in.asked {
			node := string(n.ID)
			if due := in.probeTime(o, node); due > now {
				wake = min(wake, due)
				continue
			}
			i := in.extraWorker(p.workers, node)
			op, ok := in.chooseProbe(o.f, now, i)
			if !ok { // the workload has no use for the function now
				p.settle(o.f)
				return generator.Ready, 0, nil
			}
			op.Node = node
			return generator.Ready, 0, in.dispatch(i, op, now)
		}
	}
	return generator.Wait, wake, nil
}

// probeTime returns when a node should get the next probe for o. A node that does not answer gets
// one probe in each interval, however many functions are overdue: unanswered writes make a history
// hard to check.
func (in *interpreter) probeTime(o *overdue, node string) time.Duration {
	last, pending := max(o.since, o.asked[node]), 0
	for _, i := range in.prober.workers[node] {
		if w := in.workers[i]; w.busy {
			last = max(last, w.began)
			pending++
		}
	}
	if pending == maxProbesPerNode {
		return history.Never
	}
	if o.f == anyFunction {
		return o.since + longestSilence
	}
	if pending == 0 && in.needsManyAnswers(o, node) {
		return last + in.prober.interval*probesPerLimit/2/service.ManyDeclined
	}
	return last + in.prober.interval
}

// needsManyAnswers reports whether a node should be probed for o in quick succession. The leader
// may answer no to a conditional function, so only many such responses show an outage. They are
// collected from a third of the limit on. Without a leader that serves, the first node stands in.
func (in *interpreter) needsManyAnswers(o *overdue, node string) bool {
	if o.asked[node] < o.since+in.prober.interval*probesPerLimit/3 ||
		service.IsUnconditional(o.f) {
		return false
	}
	return node == string(cmp.Or(in.servingLeader(), in.serving[0].ID))
}

// extraWorker returns an idle worker of a pool for a node, and adds a worker if necessary.
func (in *interpreter) extraWorker(pool map[string][]int, node string) int {
	for _, i := range pool[node] {
		if !in.workers[i].busy {
			return i
		}
	}
	i := in.addWorker(&worker{extra: true})
	pool[node] = append(pool[node], i)
	return i
}
