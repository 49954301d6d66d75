package harness

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/service"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/timing"
)

const (
	// assessInterval is the time between two assessments of the service.
	assessInterval = 50 * time.Millisecond
	// sampleTime is the length of a run's first sample of the service after a recovery, in which
	// frequent elections can show. Later samples take at most half as long.
	sampleTime = time.Second
	// maxBaselineRequests bounds the requests from before the first fault that are kept in memory.
	maxBaselineRequests = 10_000
)

// recoveryWatch prolongs a period without faults while the cluster serves, but worse than before
// the first fault. Meanwhile the plan is paused, since the next fault might cure the cluster, and
// the run does not end. That gives the checkers the evidence that they need, and costs a healthy
// run little.
type recoveryWatch struct {
	limit        time.Duration // the longest watch of a period; 0 for no watches
	converter    service.Converter
	beforeFaults service.Requests
	baselines    map[service.Access]service.Baseline // nil until the first fault

	period                  watchedPeriod
	leader                  sut.NodeID
	term                    uint64
	assessed                time.Duration
	starvedUntil, busyUntil time.Duration // until when the machine's load explains bad service
	sampled                 bool          // some period has been watched for sampleTime
	// paused is how long the plan has been paused. The clock of the nemesis is behind by that much.
	paused time.Duration
	// proved lists the findings that earlier periods have proved, and that need no further watch.
	proved []class.Class
}

// watchedPeriod is the time since a fault was last injected or healed.
type watchedPeriod struct {
	monitor *service.Monitor
	// recovered is when the cluster was first seen to serve everywhere without a fault; 0 if it was
	// not.
	recovered      time.Duration
	unsettledUntil time.Duration // until when another election is looked for
	mayPause       bool          // earlier periods have not used up the pauses of the run
	hasSample      bool
	suspicious     bool
	awaited        string // what would end the suspicion, in words that follow "waiting for"
}

func (w *recoveryWatch) window() time.Duration { return w.limit / timing.WatchWindows }

// noteFaultChange records that a fault is injected or healed, which begins a new period.
func (w *recoveryWatch) noteFaultChange() {
	if w.baselines == nil {
		w.baselines, w.beforeFaults = service.Baselines(w.beforeFaults), nil
	}
	w.period = watchedPeriod{monitor: service.NewMonitor(w.baselines, w.window()),
		mayPause: w.paused < w.limit}
}

// add records an operation that began at the time began, and has just ended.
func (w *recoveryWatch) add(done *history.Op, began time.Duration) {
	switch {
	case w.period.monitor != nil:
		w.period.monitor.Add(w.converter.Request(done, began))
	case len(w.beforeFaults) < maxBaselineRequests:
		w.beforeFaults = append(w.beforeFaults, w.converter.Request(done, began))
	}
}

// observe notes the observations under which checkers would not blame the store anyway.
func (w *recoveryWatch) observe(op *history.Op) {
	until := op.Time + usageInterval*3/2
	switch op.F {
	case history.Starved:
		w.starvedUntil, w.busyUntil = until, until
	case timeline.Busy:
		w.busyUntil = until
	}
}

// noteLeader records the latest known leader.
func (w *recoveryWatch) noteLeader(leader sut.NodeID, term uint64, now time.Duration) {
	if leader == "" || leader == w.leader && term == w.term {
		return
	}
	p := &w.period
	w.leader, w.term = leader, term
	if p.recovered > 0 && now-p.recovered > 2*watchInterval { // otherwise the fault caused it
		p.unsettledUntil = now + w.window()
	}
}

// pausesPlan reports whether the nemesis has to wait.
func (w *recoveryWatch) pausesPlan() bool { return w.period.suspicious && w.period.mayPause }

// needsSample reports whether the cluster has recovered too recently to say how well it serves.
func (in *interpreter) needsSample() bool {
	return in.watch.limit > 0 && in.watch.period.monitor != nil && in.isFaultFree() &&
		!in.watch.period.hasSample
}

func (in *interpreter) isFaultFree() bool {
	return in.healed || len(in.counts.Broken) == 0 && in.nemesisBusy == 0
}

// assessService updates the watch, at most once in assessInterval.
func (in *interpreter) assessService(now time.Duration) {
	w, p := &in.watch, &in.watch.period
	if w.limit == 0 || p.monitor == nil || now-w.assessed < assessInterval {
		return
	}
	if w.pausesPlan() {
		w.paused += now - w.assessed
	}
	leader, term := in.latestLeader()
	w.noteLeader(leader, term, now)
	if w.assessed = now; p.recovered == 0 {
		if !in.isFaultFree() || !in.worksOnEveryNode() {
			return
		}
		p.recovered = now
	}
	age := now - p.recovered
	w.sampled = w.sampled || age >= sampleTime
	p.hasSample = w.sampled && (age >= sampleTime/2 || p.monitor.HasSample())
	fails, slow := p.monitor.Assess(now)
	// If nodes are busy, one window is watched all the same, for a note in the report.
	slow = slow && (now >= w.busyUntil || now >= w.starvedUntil && age < w.window()+sampleTime)
	unsettled := now < p.unsettledUntil && now >= w.busyUntil
	p.awaited = w.awaited(fails, slow, unsettled)
	p.suspicious = age < w.limit+sampleTime && p.awaited != ""
}

// awaited returns [watchedPeriod.awaited] for these symptoms; "" if none of them needs a watch.
func (w *recoveryWatch) awaited(fails, slow, unsettled bool) string {
	switch {
	case fails && !slices.Contains(w.proved, class.LowSuccessRate):
		return "the success rate to return to normal"
	case slow && !slices.Contains(w.proved, class.HighLatency):
		return "the latency to return to normal"
	case unsettled && !slices.Contains(w.proved, class.RepeatedElections):
		return "the leader to stop changing"
	}
	return ""
}
