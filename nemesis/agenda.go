package nemesis

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/timing"
)

const (
	// maxRetries bounds how often a failed injection or heal of a step is tried again.
	maxRetries = 4
	// healRetryInterval is the pause between two attempts to heal.
	healRetryInterval = time.Second
	// minDuration is the shortest duration of a fault, even if it took long to inject.
	minDuration = 500 * time.Millisecond
	// recheckInterval is how often the agenda checks whether a waiting step may proceed.
	recheckInterval = 20 * time.Millisecond
	// A recovery is overdue after times.Hold/overdueDivisor, which suggests that the cluster is stuck.
	// With automatic limits that is about two elections.
	overdueDivisor = 6
	// onRequest is the heal time of steps that an external program heals; it never comes.
	onRequest = time.Duration(math.MaxInt64)
)

// agenda is the scheduler of a [Nemesis]: it decides which step is injected or healed next, and
// when a step of the client is due. An injection or a heal is called an action, and a step is open
// from the start of its injection to the end of its heal. All durations are on the run's clock.
// The zero value has nothing to do.
type agenda struct {
	steps []*stepState // of the faults
	// clientSteps are the steps of the client that have not ended, and lastWrite is when one of the
	// others last wrote. The pause after it goes on while the clock of the plan stops.
	clientSteps []Step
	lastWrite   time.Time
	maxOpen     int // how many steps may be open; 0 for any number
	// times holds the limits that apply when the run falls behind its plan. In particular, times.Hold
	// is the longest that a step waits for the cluster.
	times timing.Faults
	// lastProgress is when a fault that took effect was last injected or healed.
	lastProgress time.Duration
	// tested holds the [stepState.coverageKey] of each step that has taken effect.
	tested map[string]bool
	// leaderDeposed is set once a step that forces an election has taken effect.
	leaderDeposed bool
	// deposesLeader reports whether a step forces an election.
	deposesLeader func(Step) bool
	// isServing reports whether the cluster serves clients; see [agenda.waitsForService]. If it is
	// nil, no step waits for service.
	isServing func() bool
	// hasRecovered reports whether every node has recovered from earlier faults; see
	// [agenda.waitsForRecovery].
	hasRecovered func() bool
	// gaveUp is set when the cluster did not serve or recover within times.Hold. No step begins after
	// that.
	gaveUp bool
	// standby tracks whether a standby has had time to catch up, for stores that can fail over only to
	// such a node.
	standby topology.Standby[sut.NodeID]
	// leader is the node that led before the step of the latest action was injected; "" if unknown.
	leader sut.NodeID
	// lastHeal is when the latest step was healed.
	lastHeal time.Duration
	// scenarioDelay is how far the steps of scenarios are behind their planned times, and
	// livenessDelay is the same for the steps of the liveness phase.
	scenarioDelay, livenessDelay time.Duration
	// windowWaitEnded reports whether a step has stopped waiting for its window, see [Step.During].
	windowWaitEnded func(step int) bool

	// The fields below are for progress messages; see [Nemesis.Activity].
	blocked    blockedStep
	upcoming   *stepState    // the earliest step that is not due yet, or nil
	lastAction time.Duration // when the latest action ended
}

// blockedStep is a step whose next action is due, but waits for the cluster. The zero value means
// that no step is blocked.
type blockedStep struct {
	step      *stepState
	condition string // completes the phrase "waiting for"
	limit     time.Duration
}

// add schedules a step to be injected at the time at, and healed at the time until.
func (a *agenda) add(step Step, f fault, at, until time.Duration) {
	a.steps = append(a.steps, &stepState{step: step, fault: f, at: at, healTime: until,
		deposesLeader: a.deposesLeader(step)})
}

// isDone reports whether all steps are finished.
func (a *agenda) isDone() bool {
	return !a.waitsForClient() &&
		!slices.ContainsFunc(a.steps, func(s *stepState) bool { return s.stage != finished })
}

// next returns the step to act on now. If there is none, wake is when to call next again; 0 means
// after the next operation has ended.
func (a *agenda) next(now time.Duration) (due *stepState, wake time.Duration) {
	a.blocked, a.upcoming = blockedStep{}, nil
	if a.waitsForClient() {
		return nil, 0
	}
	for _, s := range a.steps {
		if !s.isOpen() && a.isTooLate(s, now) {
			s.stage = finished
		}
		block := func(condition string, limit time.Duration) {
			wake, a.blocked = now+recheckInterval, cmp.Or(a.blocked, blockedStep{s, condition, limit})
		}
		switch at := a.timeOf(s); {
		case s.stage == finished || s.inFlight():
		case at > now:
			if at < onRequest && (wake == 0 || at < wake) {
				wake, a.upcoming = at, s
			}
		case s.injects() && a.waitsForOtherSteps(s):
		case a.waitsForScenario(s), a.waitsForMainPlan(s):
			wake = now + recheckInterval
		case s.injects() && a.waitsForStandby(s, now):
			block("a standby to catch up", a.standby.ReadyAt()-a.lastHeal)
		case !s.injects() && a.waitsForService(s, max(at, a.lastHeal), now),
			s.injects() && a.followsStore(s) && a.waitsForService(s, a.lastHeal, now):
			block("the cluster to serve", a.times.Hold)
		case s.injects() && a.waitsForRecovery(s, now):
			block("every node to serve", a.times.Hold)
		case due == nil || s.at < due.at:
			due = s
		}
	}
	if due == nil {
		return nil, wake
	}
	switch due.stage {
	case toInject:
		a.beginInjection(due, now)
	case toHeal:
		due.stage = healing
	case toHealAgain:
		due.stage = healingAgain
	}
	return due, 0
}

// beginInjection records that s is being injected, and adapts it to a run that is behind its plan.
func (a *agenda) beginInjection(s *stepState, now time.Duration) {
	s.stage = injecting
	if a.followsStore(s) {
		s.healTime = now + s.step.For
	}
	noTimeForEvent := a.isHurried(s, now) || s.isRetry() && a.times.HurryAfter > 0
	if s.step.On != "" && noTimeForEvent {
		s.step.On = ""
		if s.step.Target == Struck {
			s.step.Target = Leader
			s.deposesLeader = a.deposesLeader(s.step)
		}
	}
}

// stopsIfDown reports whether the run is one of many. Its steps then wait for an overdue recovery,
// and the plan stops if the cluster does not recover, since a restart could hide the failure. A
// fault is retried only if no fault has taken effect. Any other run must test every fault of its
// plan, so it retries them, and its steps begin even if the cluster has not recovered in time.
func (a *agenda) stopsIfDown() bool {
	return slices.ContainsFunc(a.steps, func(s *stepState) bool { return s.step.Policy().StopsIfDown })
}

// followsStore reports whether [timing.Faults.FollowStore] applies to s.
func (a *agenda) followsStore(s *stepState) bool { return a.times.FollowStore && !s.inScenario() }

// waitsForService reports whether s has to wait until the cluster serves clients. It waits only if
// no other fault is in effect, and at most until since+times.Hold. If that time has passed, the
// outage is proven: waitsForService sets a.gaveUp, and lets s proceed only if it is a heal.
func (a *agenda) waitsForService(s *stepState, since, now time.Duration) bool {
	if a.isServing == nil || !a.isAlone(s) || a.standby.MayBeMissing() || a.isServing() {
		return false
	}
	if now >= since+a.times.Hold {
		a.isServing, a.gaveUp = nil, true
		return s.injects()
	}
	return true
}

// waitsForRecovery reports whether s has to wait, for at most times.Hold after the last heal, until
// every node has recovered. Otherwise s might restart a stuck node, and so hide the failure. These
// steps wait:
//   - a step with when=last;
//   - a step of a scenario, if all other faults are healed;
//   - if the plan [agenda.stopsIfDown], any other step once all are healed and recovery is overdue.
//
// The last two cases exclude steps that wait for a window. In such a plan a timeout sets a.gaveUp,
// so that the final checks see the stuck node. A step with when=last does not give up, and begins
// after the timeout.
func (a *agenda) waitsForRecovery(s *stepState, now time.Duration) bool {
	overdue := now >= a.lastHeal+a.times.Hold/overdueDivisor && a.stopsIfDown()
	// Even a background fault may keep a node from serving, so wait only if no fault is in effect.
	allHealed := a.isAlone(s) && !slices.ContainsFunc(a.steps, func(other *stepState) bool {
		return other.isOpen() && other.isMildBackground()
	})
	waitsIfHealed := (s.inScenario() || overdue) && s.step.During == ""
	waits := s.comesLast() || waitsIfHealed && allHealed
	canWait := a.hasRecovered != nil && a.times.Hold != 0
	if !waits || !canWait || a.hasRecovered() {
		return false
	}
	if now < a.lastHeal+a.times.Hold {
		return true
	}
	if a.stopsIfDown() && !s.comesLast() {
		a.gaveUp = true
	}
	return a.gaveUp
}

// isTooLate reports whether a step that is not open should no longer begin. That includes the retry
// of a failed heal, which is then left to the end of the run. A step with when=last begins however
// long the other steps took.
func (a *agenda) isTooLate(s *stepState, now time.Duration) bool {
	switch injectsAgain := s.isRetry() && s.injects(); {
	case a.gaveUp:
		return true
	case injectsAgain && len(a.tested) > 0 && a.stopsIfDown():
		return true // other runs of the search will test this fault
	case s.comesLast():
		return false
	case a.times.LastStart > 0 && now >= a.times.LastStart, a.isStalled(s, now):
		return true
	}
	if s.fault.when == whenInTurn { // such a step is retried only if the run would lack its fault
		return s.isRetry() && a.tested[s.coverageKey()]
	}
	firstToDepose := s.deposesLeader && !a.leaderDeposed
	return a.isHurried(s, now) && a.tested[s.coverageKey()] && !firstToDepose
}

// isStalled reports whether s should be dropped because the run is behind its plan and no fault has
// made progress for times.Stall. It is false while another fault is open, since that fault may
// still make progress.
func (a *agenda) isStalled(s *stepState, now time.Duration) bool {
	deadline := max(a.times.HurryAfter, a.lastProgress) + a.times.Stall
	return a.times.Stall > 0 && now >= deadline && a.isAlone(s) && !s.step.inLivenessPhase()
}

// isHurried reports whether the run is so far behind its plan that s should run only if it tests
// something new. That never applies to scenarios and upgrades, whose later steps continue the
// earlier steps instead of repeating them.
func (a *agenda) isHurried(s *stepState, now time.Duration) bool {
	isBehind := a.times.HurryAfter > 0 && now > a.times.HurryAfter
	return isBehind && !s.inScenario() && !s.fault.twoPhase
}

// waitsForOtherSteps reports whether other steps keep s from being injected although it is due:
//   - No more steps are open than overlap in the plan, so that each can be healed in time even if
//     others hang.
//   - A retry waits until no other step is open or yet to start, since another fault may have made
//     the first attempt fail.
//   - An exclusive fault overlaps no other fault.
//   - A step with when=last waits until all other steps are finished.
func (a *agenda) waitsForOtherSteps(s *stepState) bool {
	if a.followsUnfinished(s) {
		return true
	}
	open := 0
	for _, other := range a.steps {
		unstarted := other.stage == toInject && !other.isRetry()
		switch {
		case other == s, other.comesLast() && !s.comesLast():
		case s.comesLast() && !other.comesLast() && other.stage != finished,
			s.isRetry() && (other.isOpen() || unstarted),
			other.isOpen() && (other.excludes(s) || s.excludes(other)),
			unstarted && other.excludes(s) && other.at < s.at:
			return true
		case other.isOpen():
			open++
		}
	}
	// A step that waits for a window is exempt from maxOpen. A heal may open the window, and the
	// healed step may stay open until the window has closed.
	return a.maxOpen > 0 && open >= a.maxOpen && s.step.During == ""
}

// followsUnfinished reports whether s has when=in-turn, and an earlier step with that parameter has
// not finished its first attempt.
func (a *agenda) followsUnfinished(s *stepState) bool {
	return s.step.takesTurns() && slices.ContainsFunc(a.steps, func(other *stepState) bool {
		earlier := other.step.At < s.step.At || other.step.At == s.step.At && other.step.ID < s.step.ID
		return other.step.takesTurns() && earlier && other.stage != finished && !other.isRetry()
	})
}

// recordResult records the result of injecting or healing a step. If retry is set, a failed heal is
// repeated soon, and a fault that has never taken effect is injected again after all other steps.
// Otherwise the run would test less than requested.
func (a *agenda) recordResult(v Value, now time.Duration, retry bool) {
	i := slices.IndexFunc(a.steps, func(s *stepState) bool { return s.step.ID == v.Step })
	if i < 0 {
		return
	}
	s := a.steps[i]
	a.blocked, a.upcoming, a.lastAction = blockedStep{}, nil, now
	if s.step.inLivenessPhase() {
		a.livenessDelay = max(a.livenessDelay, now-s.at)
	} else if s.inScenario() {
		a.scenarioDelay = max(a.scenarioDelay, now-s.at)
	}
	if v.Action == "inject" {
		a.endInjection(s, v.Outcome, now)
	} else {
		a.endHeal(s, v.Outcome, now, retry)
	}
	a.updateStandby(s, v, now)
}

func (a *agenda) endInjection(s *stepState, outcome Outcome, now time.Duration) {
	s.stage, s.outcome, s.at = toHeal, outcome, s.healTime
	if !s.inScenario() {
		s.at = max(s.healTime, now+min(minDuration, s.step.For/2))
	}
	if outcome == Installed {
		a.tested[s.coverageKey()], a.lastProgress = true, now
		a.leaderDeposed = a.leaderDeposed || s.deposesLeader
	}
}

func (a *agenda) endHeal(s *stepState, outcome Outcome, now time.Duration, retry bool) {
	s.stage, a.lastHeal = finished, now
	if s.outcome == Installed {
		a.lastProgress = now
	}
	if !retry || s.retries >= maxRetries {
		return
	}
	switch {
	case outcome == Indeterminate:
		s.stage, s.at = toHealAgain, now+healRetryInterval
	case !a.tested[s.coverageKey()]:
		s.stage, s.at, s.healTime = toInject, now, now+s.step.For
	default:
		return
	}
	a.leaveScenario(s)
	s.retries++
}

// keepUntil delays the healing of a step that is being injected until t at least.
func (a *agenda) keepUntil(step int, t time.Duration) {
	for _, s := range a.steps {
		if s.step.ID == step {
			s.healTime = max(s.healTime, t)
		}
	}
}

// healAt schedules the healing of a step for now, or for right after its injection if that has not
// finished.
func (a *agenda) healAt(step int, now time.Duration) {
	for _, s := range a.steps {
		if s.step.ID != step {
			continue
		}
		s.healTime = now
		if s.stage == finished {
			s.stage = toHealAgain
		}
		if !s.injects() {
			s.at = now
		}
	}
}
