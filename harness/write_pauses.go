package harness

import (
	"time"

	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
)

// writePauses configures periods in which the clients skip their writes. The pauses reveal bugs
// that steady writes would hide by repairing or flushing state. Probes continue during a pause, so
// outages are still detected.
type writePauses struct {
	length time.Duration // 0 for no write pauses
	// hasRequired is [Test.HasRequired], and may be nil.
	hasRequired func() bool
	// suspended turns the pauses off while the nemesis waits for every node to serve. Probes alone
	// cannot show that every node serves, since they stop at the first success on any node.
	suspended bool
}

// inWritePause reports whether the clients skip their writes now. Periods with and without writes
// alternate, beginning with writes. There is no pause after the time limit, while degraded service
// is being watched, or while the checkers need an operation.
func (in *interpreter) inWritePause(now time.Duration) bool {
	p := &in.writePauses
	mayPause := p.length != 0 && !p.suspended && !in.recovery.period.degraded && now < in.workEnds
	if !mayPause || p.hasRequired != nil && p.hasRequired() {
		return false
	}
	began := in.workEnds - in.state.TimeLimit
	return (now-began)/p.length%2 == 1
}

// chooseProbe is like [interpreter.generateProbe], but during a write pause it prefers a read for
// [anyFunction].
func (in *interpreter) chooseProbe(f function, now time.Duration, worker int) (history.Op, bool) {
	if f == anyFunction && in.inWritePause(now) {
		if op, ok := in.generateProbe(function{name: "read"}, now, worker); ok {
			return op, true
		}
	}
	return in.generateProbe(f, now, worker)
}

// skip discards op without sending it, and tells its generator that it failed.
func skip(gen generator.Generator, op history.Op, now time.Duration) {
	op.Type, op.Time = history.Fail, now
	gen.Update(op)
}
