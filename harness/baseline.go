package harness

import (
	"context"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/service"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/internal/timing"
)

// serviceTracker compares the service of the cluster with a baseline: the functions that succeeded
// on each node before the first fault. The cluster has recovered when everything in the baseline
// has succeeded again since the latest fault was injected or healed.
type serviceTracker struct {
	baseline, sinceFault service.Work
	whole                service.Work  // the service of the whole run
	faultSeen            bool          // a fault has ended the baseline
	triedWrite, wrote    bool          // a write has ended, and a write has succeeded
	lastFaultChange      time.Duration // when a fault was last injected or healed
	first                *firstService // nil outside of [run.awaitFirstService]
}

// noteFaultChange records that a fault is injected or healed, which ends the baseline. If the first
// fault came before a baseline was measured, the service between the first faults becomes the
// baseline.
func (s *serviceTracker) noteFaultChange(now time.Duration) {
	if s.baseline.IsEmpty() {
		return
	}
	s.faultSeen, s.lastFaultChange, s.sinceFault = true, now, service.Work{}
}

// add records the outcome of an operation that began at the time began. An operation that began
// before the latest injection or heal does not count as recovery.
func (s *serviceTracker) add(op *history.Op, began time.Duration) {
	s.first.add(op)
	s.whole.Add(op.F, op.Node, op.Type)
	if !op.OnlyReads() {
		s.triedWrite, s.wrote = true, s.wrote || op.Type == history.Ok
	}
	switch {
	case !s.faultSeen:
		s.baseline.Add(op.F, op.Node, op.Type)
	case began >= s.lastFaultChange:
		s.sinceFault.Add(op.F, op.Node, op.Type)
	}
}

// awaitService records that a fault was injected or healed. The usual functions must succeed again,
// and are probed if no client calls them soon.
func (in *interpreter) awaitService(now time.Duration) {
	in.service.noteFaultChange(now)
	in.prober.await(anyFunction, now)
	for _, f := range append(in.service.whole.UsualFunctions(), in.service.baseline.UsualFunctions()...) {
		in.prober.await(f, now)
	}
}

// works reports whether every usual function has succeeded again, on any node. The whole run shows
// what is usual, since at a low rate the baseline has only a few operations. While the baseline is
// still being measured, works reports whether the functions have succeeded at all.
func (in *interpreter) works() bool {
	if !in.service.faultSeen {
		return !in.service.baseline.IsEmpty() && in.service.baseline.Includes(&in.service.whole, nil)
	}
	return in.service.sinceFault.Includes(&in.service.whole, nil)
}

// worksOnEveryNode is like [interpreter.works], but a function that succeeded on every node in the
// baseline must have succeeded again on every surviving node.
func (in *interpreter) worksOnEveryNode() bool { return in.works() && in.survivorsServe() }

// hasRecovered implements [Site.Recovered]. Until it returns true, it suspends write pauses.
func (in *interpreter) hasRecovered() bool {
	if !in.service.faultSeen {
		return true
	}
	recovered := in.worksOnEveryNode() && !in.needsSample()
	in.lulls.suspended = !recovered
	return recovered
}

// survivorsServe reports whether the surviving nodes again serve the functions that every node
// served in the baseline. If the cluster has more members than clients, the last members receive
// only reads, if anything.
func (in *interpreter) survivorsServe() bool {
	since, before := &in.service.sinceFault, &in.service.baseline
	unseated := namesOf(in.serving)[min(in.seats, len(in.serving)):]
	seated := slices.DeleteFunc(in.survivors(in.serving), func(n string) bool {
		return slices.Contains(unseated, n)
	})
	reads := in.readers.Rate > 0 && slices.Contains(before.UsualFunctions(), "read")
	return since.Includes(before, seated) &&
		(!reads || since.Includes(before.Reads(), in.survivors(in.serving)))
}

// hasBeenDownFor reports whether the cluster or a node has not served for the time d, although the
// final heal has nothing to heal or to restart. It ignores the loss of single functions, which
// checkers prove only from the requests after the final heal.
func (in *interpreter) hasBeenDownFor(d time.Duration) bool {
	s := &in.service
	undisturbed := s.faultSeen && in.isFaultFree() && len(in.crashed) == 0
	return d > 0 && undisturbed && in.now() >= max(s.lastFaultChange, in.restarts.excused)+d &&
		(s.sinceFault.IsEmpty() || in.works() && !in.survivorsServe())
}

// awaitRecovery lets clients go on after all faults are healed, until the cluster is back at its
// baseline on every node, or for long enough to show that the cluster does not recover. A
// [recoveryWatch] may prolong that.
func (r *run) awaitRecovery(ctx context.Context, in *interpreter) error {
	needsWrite := func() bool { return r.MustWrite && in.service.triedWrite && !in.service.wrote }
	if in.nemesis == nil && !needsWrite() {
		return nil
	}
	r.Stopwatch.Begin("recover")
	if r.Degradations != nil && in.watch.paused > in.watch.limit/2 {
		in.watch.proved = r.Degradations(ctx)
	}
	began, limit := r.now(), r.times().ServiceWait()
	if in.sawOutage {
		limit = min(limit, timing.ShortWait)
	}
	in.activity = func() string { return in.recoveryActivity(limit) }
	over := func() bool { return in.worksOnEveryNode() && !needsWrite() || in.tooManyCrashed() }
	enough := func() bool {
		// An early end skips the plan's last time without faults. If the final reads came at once, a
		// write that was just lost would look like a stale read.
		if in.endsEarly && r.now() < began+timeline.Convergence {
			return false
		}
		if in.restarts.isWaiting() {
			return false
		}
		waited := r.now() >= max(began, in.restarts.excused)+limit
		return in.tooManyCrashed() ||
			(waited || over() && !in.needsSample()) && !in.watch.period.suspicious
	}
	err := in.run(ctx, generator.Unless(enough, r.Operations), true)
	in.activity, in.sawOutage = nil, !over() && limit > 0
	if err != nil || ctx.Err() != nil || !in.sawOutage {
		return err
	}
	return in.gaveUp(began, "every node to serve the same operations as before the faults")
}
