package harness

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timeline/servicelevel"
	"github.com/raftcheck/raftcheck/harness/timing"
)

// serviceTracker compares the service of the cluster with a baseline: the functions (types of
// operation, such as "read") that succeeded on each node before the first fault. The cluster has
// recovered when all of them have succeeded again since the latest injection or heal.
type serviceTracker struct {
	observedService // of the whole cluster
	// byGroup has the service of each Raft group that clients use. Each group must recover.
	byGroup           map[string]*observedService
	faultSeen         bool          // a fault has ended the baseline
	triedWrite, wrote bool          // some write has completed; some write has succeeded
	lastFaultChange   time.Duration // when a fault was last injected or healed
	first             *firstService // nil outside of [run.awaitFirstService]
}

// observedService is the service of the cluster, or of one Raft group.
type observedService struct {
	// baseline is the service before the first fault, and sinceFault the service since the latest
	// injection or heal.
	baseline, sinceFault servicelevel.Work
	wholeRun             servicelevel.Work // the service of the whole run
}

// all yields the service of the whole cluster, with the name "", and of each group.
func (s *serviceTracker) all(yield func(group string, service *observedService) bool) {
	more := yield("", &s.observedService)
	for _, group := range slices.Sorted(maps.Keys(s.byGroup)) {
		more = more && yield(group, s.byGroup[group])
	}
}

// everywhere reports whether ok holds for the whole cluster and for each group.
func (s *serviceTracker) everywhere(ok func(*observedService) bool) bool {
	for _, service := range s.all {
		if !ok(service) {
			return false
		}
	}
	return true
}

// recordFaultChange records that a fault is injected or healed, which ends the baseline. If the
// first fault came before a baseline was measured, the service between the first faults becomes the
// baseline.
func (s *serviceTracker) recordFaultChange(now time.Duration) {
	if s.baseline.IsEmpty() {
		return
	}
	s.faultSeen, s.lastFaultChange = true, now
	for _, service := range s.all {
		service.sinceFault = servicelevel.Work{}
	}
}

// add records the outcome of an operation that began at the time began. An operation that began
// before the latest injection or heal does not count as recovery.
func (s *serviceTracker) add(op *history.Op, began time.Duration) {
	s.first.add(op)
	if !op.OnlyReads() {
		s.triedWrite = true
		s.wrote = s.wrote || op.Type == history.Ok
	}
	s.addTo(&s.observedService, op, began)
	if op.Group != "" {
		s.byGroup[op.Group] = cmp.Or(s.byGroup[op.Group], &observedService{})
		s.addTo(s.byGroup[op.Group], op, began)
	}
}

func (s *serviceTracker) addTo(service *observedService, op *history.Op, began time.Duration) {
	service.wholeRun.Add(op.F, op.Node, op.Type)
	switch {
	case !s.faultSeen:
		service.baseline.Add(op.F, op.Node, op.Type)
	case began >= s.lastFaultChange:
		service.sinceFault.Add(op.F, op.Node, op.Type)
	}
}

// expectRecovery records that a fault was injected or healed. From now on the workload's usual
// functions must succeed again, and the prober calls them if no client does so soon.
func (in *interpreter) expectRecovery(now time.Duration) {
	in.service.recordFaultChange(now)
	in.prober.markOverdue(anyFunction, now)
	for group, service := range in.service.all {
		usual := append(service.wholeRun.UsualFunctions(), service.baseline.UsualFunctions()...)
		for _, f := range usual {
			in.prober.markOverdue(function{f, group}, now)
		}
	}
}

// works reports whether each of the workload's usual functions has succeeded on some node since the
// latest injection or heal. Before the first fault, it reports whether they have succeeded at all.
// The usual functions are taken from the whole run, since at a low rate the baseline has too few
// operations. It returns true while writes are held, since the checkpoint then does the waiting.
func (in *interpreter) works() bool {
	if in.requests.HoldsWrites() {
		return true
	}
	if !in.service.faultSeen {
		return !in.service.baseline.IsEmpty() && in.service.baseline.Includes(&in.service.wholeRun, nil)
	}
	return in.service.everywhere(func(s *observedService) bool {
		return s.sinceFault.Includes(&s.wholeRun, nil)
	})
}

// worksOnEveryNode is like [interpreter.works], but a function that succeeded on every node in the
// baseline must have succeeded again on every surviving node.
func (in *interpreter) worksOnEveryNode() bool { return in.works() && in.survivorsServe() }

// hasRecovered implements [Site.Recovered]. As a side effect, it suspends write pauses until the
// cluster has recovered, since only writes can show that.
func (in *interpreter) hasRecovered() bool {
	if !in.service.faultSeen {
		return true
	}
	recovered := in.worksOnEveryNode() && !in.needsSample()
	in.writePauses.suspended = !recovered
	return recovered
}

// survivorsServe reports whether the nodes that have not crashed again serve the functions that
// every node served in the baseline. If the cluster has more members than clients, the last members
// receive only reads, if anything.
func (in *interpreter) survivorsServe() bool {
	withoutClient := namesOf(in.serving)[min(in.coveredNodes, len(in.serving)):]
	withClient := slices.DeleteFunc(in.survivors(in.serving), func(n string) bool {
		return slices.Contains(withoutClient, n)
	})
	return in.service.everywhere(func(s *observedService) bool {
		// Members without an ordinary client must still serve the read-only clients, if there are any.
		expectsReads := in.readers.Rate > 0 && slices.Contains(s.baseline.UsualFunctions(), "read")
		return s.sinceFault.Includes(&s.baseline, withClient) &&
			(!expectsReads || s.sinceFault.Includes(s.baseline.Reads(), in.survivors(in.serving)))
	})
}

// hasBeenDownFor reports whether the cluster or a node has failed to serve for the time d, although
// no fault is active and no node has crashed. It ignores outages of single functions: checkers
// prove those only from requests that follow the final heal.
func (in *interpreter) hasBeenDownFor(d time.Duration) bool {
	s := &in.service
	undisturbed := s.faultSeen && in.isFaultFree() && len(in.crashed) == 0
	hadTime := d > 0 && undisturbed && in.now() >= max(s.lastFaultChange, in.restarts.exemptUntil)+d
	if !hadTime {
		return false
	}
	return s.sinceFault.IsEmpty() || in.works() && !in.survivorsServe()
}

// awaitRecovery keeps the clients working after the final heal, until every node serves as it did
// in the baseline, or for long enough to prove that the cluster does not recover. A [recoveryWatch]
// may extend the wait.
func (r *run) awaitRecovery(ctx context.Context, in *interpreter) error {
	needsWrite := func() bool { return r.MustWrite && in.service.triedWrite && !in.service.wrote }
	if in.nemesis == nil && !needsWrite() {
		return nil
	}
	r.Stopwatch.Begin("recover")
	if r.Degradations != nil && in.recovery.totalPause > in.recovery.limit/2 {
		in.recovery.proved = r.Degradations(ctx)
	}
	began, limit := r.now(), r.times().ServiceWait()
	if in.sawOutage {
		limit = min(limit, timing.ShortWait)
	}
	in.activity = func() string { return in.recoveryActivity(limit) }
	isDecided := func() bool { return in.worksOnEveryNode() && !needsWrite() || in.tooManyCrashed() }
	shouldStop := func() bool {
		// A run that ends early skips the fault-free period at the end of its plan, so the replicas get
		// time to converge here. Otherwise the final reads could not tell a write that was just lost
		// from a stale read.
		if in.endsEarly && r.now() < began+timeline.Convergence {
			return false
		}
		if in.restarts.isWaiting() {
			return false
		}
		if in.tooManyCrashed() {
			return true
		}
		timedOut := r.now() >= max(began, in.restarts.exemptUntil)+limit
		waitedEnough := timedOut || isDecided() && !in.needsSample()
		return waitedEnough && !in.recovery.period.degraded
	}
	err := in.run(ctx, generator.Unless(shouldStop, r.Operations), true)
	in.activity = nil
	in.sawOutage = !isDecided() && limit > 0
	if err != nil || ctx.Err() != nil || !in.sawOutage {
		return err
	}
	return in.recordTimeout(began, "every node to serve the same operations as before the faults",
		timing.RestartKeys)
}
