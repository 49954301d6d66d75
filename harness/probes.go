package harness

import (
	"cmp"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline/servicelevel"
)

const (
	// probesPerLimit is how often each node is asked during an outage that reaches the limit.
	// Checkers require a request in each quarter of the limit.
	probesPerLimit = 6
	// maxProbesPerNode bounds the probes that wait for a response from the same node.
	maxProbesPerNode = 8
	// maxGenerated bounds the operations that are generated to find one with a given function. It is
	// large, since in a read-heavy workload a function may occur once in a thousand operations.
	// maxSkippedWrites bounds the discarded writes, since each may use up a key.
	maxGenerated, maxSkippedWrites = 10_000, 200
	// If no operation begins within maxIdleAfterFault of an injection or a heal, a probe is sent, so
	// that even a short fault overlaps with an operation.
	maxIdleAfterFault = 100 * time.Millisecond
)

// function is a function of the workload, applied to the keys of one Raft group. An empty field
// matches any operation.
type function struct{ name, group string }

// on returns the name of the workers that probe a node for f. Each group has its own workers, so
// that a group that hangs does not keep the others from being probed.
func (f function) on(node string) string { return node + "/" + f.group }

// anyFunction stands for any operation.
var anyFunction = function{}

// prober finds out whether a function that has stopped succeeding is really unavailable. The
// clients alone may not show that: if they are few or slow, they may all be connected to followers,
// or blocked in requests. So the prober calls the function on each member that has had no recent
// request for it, until a call succeeds. Probes are ordinary operations of the workload, but have
// their own workers and do not count towards the rate.
type prober struct {
	ops generator.Generator // nil for no probes
	// interval is the time between two probes of a node.
	interval time.Duration
	overdue  []*overdueFunction // the oldest first
	workers  map[string][]int   // by the result of [function.on]
}

// overdueFunction is a function that has not succeeded since it was called, or since a fault was
// injected or healed.
type overdueFunction struct {
	f        function
	since    time.Duration
	lastSent map[string]time.Duration // by node, when the function was last sent to it
}

// markOverdue makes f overdue from now on, unless it already is.
func (p *prober) markOverdue(f function, now time.Duration) *overdueFunction {
	for _, o := range p.overdue {
		if o.f == f {
			return o
		}
	}
	o := &overdueFunction{f: f, since: now, lastSent: map[string]time.Duration{}}
	p.overdue = append(p.overdue, o)
	return o
}

// recordInvocation records the invocation of an operation.
func (p *prober) recordInvocation(op *history.Op) {
	p.clearOverdue(anyFunction)
	p.markOverdue(function{op.F, op.Group}, op.Time).lastSent[op.Node] = op.Time
}

// clearOverdue records that f is no longer overdue, in its group and in the cluster as a whole.
func (p *prober) clearOverdue(f function) {
	p.overdue = slices.DeleteFunc(p.overdue, func(o *overdueFunction) bool {
		return o.f == f || o.f == function{name: f.name}
	})
}

// generateProbe returns the workload's next operation with the function f. It reports the
// operations that it skips as failed, since they never happen.
func (in *interpreter) generateProbe(f function, now time.Duration, worker int) (history.Op, bool) {
	p := &in.prober
	for i, writes := 0, 0; i < maxGenerated && writes < maxSkippedWrites; i++ {
		op, state := p.ops.Next(now, worker)
		if state != generator.Ready {
			break
		}
		hasName := f.name == "" || f.name == op.F
		if hasName && op.Node == "" && (f.group == "" || f.group == in.system.GroupOf(op.Key)) {
			return op, true
		}
		skip(p.ops, op, now)
		if !op.OnlyReads() {
			writes++
		}
	}
	return history.Op{}, false
}

// startProbe starts the next probe if one is due. The duration is the time at which to ask again.
func (in *interpreter) startProbe() (generator.State, time.Duration, error) {
	p, now, wake := &in.prober, in.now(), history.Never
	if p.ops == nil || p.interval <= 0 {
		return generator.Wait, wake, nil
	}
	for _, o := range p.overdue {
		if in.readOnly.until > 0 && !(&history.Op{F: o.f.name}).OnlyReads() {
			continue
		}
		for _, n := range in.targets {
			node := string(n.ID)
			if due := in.probeTime(o, node); due > now {
				wake = min(wake, due)
				continue
			}
			i := in.extraWorker(p.workers, o.f.on(node))
			op, ok := in.chooseProbe(o.f, now, i)
			if !ok { // the workload has no use for the function now
				p.clearOverdue(o.f)
				delete(in.service.byGroup, o.f.group) // so the run must not wait for it
				return generator.Ready, 0, nil
			}
			op.Node, o.lastSent[node] = node, now
			return generator.Ready, 0, in.dispatch(i, op, now)
		}
	}
	return generator.Wait, wake, nil
}

// probeTime returns when a node should get the next probe for o. An unresponsive node gets one
// probe per interval, however many functions are overdue, since writes with unknown outcomes make a
// history hard to check.
func (in *interpreter) probeTime(o *overdueFunction, node string) time.Duration {
	last, pending := max(o.since, o.lastSent[node]), 0
	for _, i := range in.prober.workers[o.f.on(node)] {
		if w := in.workers[i]; w.busy {
			last = max(last, w.began)
			pending++
		}
	}
	if pending == maxProbesPerNode {
		return history.Never
	}
	if o.f == anyFunction {
		return o.since + maxIdleAfterFault
	}
	if pending == 0 && in.needsRapidProbes(o, node) {
		// interval*probesPerLimit is the outage limit. Send ManyDeclined probes within half of the outage
		// limit.
		return last + in.prober.interval*probesPerLimit/2/servicelevel.ManyDeclined
	}
	return last + in.prober.interval
}

// needsRapidProbes reports whether a node should be probed for o in quick succession. A healthy
// leader may decline a conditional function such as compare-and-set, so only many declined requests
// prove an outage. Rapid probes begin when o has been overdue for a third of the outage limit. They
// go to the leader or, if no serving leader is known, to the first node.
func (in *interpreter) needsRapidProbes(o *overdueFunction, node string) bool {
	if o.lastSent[node] < o.since+in.prober.interval*probesPerLimit/3 ||
		servicelevel.IsUnconditional(o.f.name) {
		return false
	}
	return node == string(cmp.Or(in.servingLeader(o.f.group), in.serving[0].ID))
}

// extraWorker returns an idle worker of a pool for a node, and adds a worker if necessary.
func (in *interpreter) extraWorker(pool map[string][]int, node string) int {
	for _, i := range pool[node] {
		if !in.workers[i].busy {
			return i
		}
	}
	i := in.addWorker(&worker{dedicated: true})
	pool[node] = append(pool[node], i)
	return i
}
