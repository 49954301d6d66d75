package harness

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timeline/servicelevel"
	"github.com/raftcheck/raftcheck/harness/timing"
)

const (
	// assessInterval is the time between two assessments of the service.
	assessInterval = 50 * time.Millisecond
	// sampleTime is how long the service is observed after the first recovery of a run. It is long
	// enough to reveal frequent elections. Later recoveries are observed for at most half as long.
	sampleTime = time.Second
	// maxBaselineRequests bounds the requests from before the first fault that are kept in memory.
	maxBaselineRequests = 10_000
)

// recoveryWatch extends a fault-free period while the service is degraded: the cluster serves, but
// worse than before the first fault. During that time the run does not end and the plan is paused,
// since the next fault might clear the problem. This gives the checkers enough evidence, and costs
// a healthy run little time.
type recoveryWatch struct {
	limit        time.Duration // the longest watch of a period; 0 for no watches
	converter    servicelevel.Converter
	beforeFaults servicelevel.Requests
	baselines    map[servicelevel.Access]servicelevel.Baseline // nil until the first fault

	period  watchedPeriod
	leaders map[string]leadership // by group
	// lastAssessed is when [interpreter.assessService] last updated the watch.
	lastAssessed            time.Duration
	starvedUntil, busyUntil time.Duration // until when the machine's load explains bad service
	sampled                 bool          // some period has been watched for sampleTime
	// totalPause is how long the plan has been paused. The clock of the nemesis is behind by that
	// much.
	totalPause time.Duration
	// proved lists the findings that earlier periods have proved, and that need no further watch.
	proved []class.Class
}

// leadership is a leader with its term.
type leadership struct {
	node sut.NodeID
	term uint64
}

// watchedPeriod is the time since a fault was last injected or healed.
type watchedPeriod struct {
	monitor *servicelevel.Monitor
	// recoveredAt is when every node was first seen to serve with no fault active; 0 until then.
	recoveredAt time.Duration
	// electionWatchUntil is set after a leader change that no fault explains. The period is extended
	// until then, to see whether more elections follow.
	electionWatchUntil time.Duration
	// mayPause is false if earlier periods have already paused the plan for the watch's limit.
	mayPause bool
	// hasSample is true once the service has been observed for long enough to assess it.
	hasSample bool
	// degraded is true while the period is being extended.
	degraded bool
	// awaited describes the expected improvement. It completes the text "waiting for ...".
	awaited string
}

func (w *recoveryWatch) window() time.Duration { return w.limit / timing.WatchWindows }

// beginPeriod records that a fault is injected or healed, which begins a new period.
func (w *recoveryWatch) beginPeriod() {
	if w.baselines == nil {
		w.baselines, w.beforeFaults = servicelevel.Baselines(w.beforeFaults), nil
	}
	w.period = watchedPeriod{monitor: servicelevel.NewMonitor(w.baselines, w.window()),
		mayPause: w.totalPause < w.limit}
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

// observe tracks observations of a busy machine. Checkers do not blame the store for bad service at
// such times, so there is no point in extending the period.
func (w *recoveryWatch) observe(op *history.Op) {
	// The observation holds until the next measurement is due, plus a margin.
	until := op.Time + usageInterval*3/2
	switch op.F {
	case history.Starved:
		w.starvedUntil, w.busyUntil = until, until
	case timeline.Busy:
		w.busyUntil = until
	}
}

// recordLeader records the latest known leader of a group.
func (w *recoveryWatch) recordLeader(group string, leader leadership, now time.Duration) {
	if leader.node == "" || leader == w.leaders[group] {
		return
	}
	p := &w.period
	w.leaders[group] = leader
	// Statuses arrive with a delay, so a change that is seen right after the recovery was still caused
	// by the fault.
	if p.recoveredAt > 0 && now-p.recoveredAt > 2*watchInterval {
		p.electionWatchUntil = now + w.window()
	}
}

// pausesPlan reports whether the nemesis has to wait.
func (w *recoveryWatch) pausesPlan() bool { return w.period.degraded && w.period.mayPause }

// needsSample reports whether the cluster has recovered too recently to say how well it serves.
func (in *interpreter) needsSample() bool {
	return in.recovery.limit > 0 && in.recovery.period.monitor != nil && in.isFaultFree() &&
		!in.recovery.period.hasSample
}

func (in *interpreter) isFaultFree() bool {
	return in.healed || len(in.state.Broken) == 0 && in.runningSteps == 0
}

// assessService updates the watch, at most once in assessInterval.
func (in *interpreter) assessService(now time.Duration) {
	w, p := &in.recovery, &in.recovery.period
	if w.limit == 0 || p.monitor == nil || now-w.lastAssessed < assessInterval {
		return
	}
	if w.pausesPlan() {
		w.totalPause += now - w.lastAssessed
	}
	for _, group := range in.system.Groups.Names() {
		leader, term := in.latestLeader(group)
		w.recordLeader(group, leadership{leader, term}, now)
	}
	w.lastAssessed = now
	if p.recoveredAt == 0 {
		if !in.isFaultFree() || !in.worksOnEveryNode() {
			return
		}
		p.recoveredAt = now
	}
	age := now - p.recoveredAt
	w.sampled = w.sampled || age >= sampleTime
	p.hasSample = w.sampled && (age >= sampleTime/2 || p.monitor.HasSample())
	fails, slow := p.monitor.Assess(now)
	// High latency is ignored while nodes are starved of CPU. If they are merely busy, it is watched
	// for one window, which is enough for a note in the report.
	watchesBusyNodes := now >= w.starvedUntil && age < w.window()+sampleTime
	slow = slow && (now >= w.busyUntil || watchesBusyNodes)
	leaderUnstable := now < p.electionWatchUntil && now >= w.busyUntil
	p.awaited = w.describeAwaited(fails, slow, leaderUnstable)
	p.degraded = age < w.limit+sampleTime && p.awaited != ""
}

// describeAwaited returns [watchedPeriod.awaited] for these symptoms; "" if none of them needs a
// watch.
func (w *recoveryWatch) describeAwaited(fails, slow, leaderUnstable bool) string {
	switch {
	case fails && !slices.Contains(w.proved, class.LowSuccessRate):
		return "the success rate to return to normal"
	case slow && !slices.Contains(w.proved, class.HighLatency):
		return "the latency to return to normal"
	case leaderUnstable && !slices.Contains(w.proved, class.RepeatedElections):
		return "the leader to stop changing"
	}
	return ""
}
