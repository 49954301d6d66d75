package harness

import (
	"time"

	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
)

// lulls are write pauses: periods in which the clients skip their writes. They reveal bugs that
// steady writes would hide by repairing or flushing state. Probes continue, so an outage is proved
// in the same way as at a low rate.
type lulls struct {
	length      time.Duration // 0 for no write pauses
	hasRequired func() bool   // may be nil
	// suspended says that the next step of the nemesis waits for service on every node, which probes
	// do not show.
	suspended bool
}

// isLull reports whether the clients skip their writes now. The work begins with writes, and has no
// write pause after its time limit or while the checkers need an operation.
func (in *interpreter) isLull(now time.Duration) bool {
	l := &in.lulls
	if l.length == 0 || l.suspended || in.watch.period.suspicious || now >= in.workEnds ||
		l.hasRequired != nil && l.hasRequired() {
		return false
	}
	began := in.workEnds - in.counts.TimeLimit
	return (now-began)/l.length%2 == 1
}

// chooseProbe is [prober.draw], but prefers a read in a write pause if any function will do.
func (in *interpreter) chooseProbe(f string, now time.Duration, worker int) (history.Op, bool) {
	if f == anyFunction && in.isLull(now) {
		if op, ok := in.prober.draw("read", now, worker); ok {
			return op, true
		}
	}
	return in.prober.draw(f, now, worker)
}

// skip reports an operation that is not sent to its generator as failed, since it never happens.
func skip(gen generator.Generator, op history.Op, now time.Duration) {
	op.Type, op.Time = history.Fail, now
	gen.Update(op)
}
