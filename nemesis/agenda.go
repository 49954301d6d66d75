package nemesis

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/system/topology"
	"github.com/raftcheck/raftcheck/internal/timing"
)

const (
	// maxTries bounds the attempts to inject or heal a step.
	maxTries = 4
	// tryPause is the pause between two attempts to heal.
	tryPause = time.Second
	// minDuration is the shortest duration of a fault, even if it took long to inject.
	minDuration = 500 * time.Millisecond
	// holdPause is the interval between checks of whether a fault may be healed.
	holdPause = 20 * time.Millisecond
	// A cluster that has not recovered after times.Hold/suspectAfter may be stuck. With automatic
	// limits that is about two elections.
	suspectAfter = 6
	// onRequest is the time of steps that are healed only on request.
	onRequest = time.Duration(math.MaxInt64)
)

// agenda decides what is injected or healed next. Its zero value has nothing to do.
type agenda struct {
	mode   mode
	steps  []*planned
	atOnce int // how many steps may be open; 0 for any number
	// times says what happens when the plan is late. HurryAfter and LastStart are on the run's clock.
	times timing.Faults
	// progressed is when a fault that took effect was last injected or healed.
	progressed time.Duration
	// tested has the [planned.coverageKey] of the steps that have been in effect. deposed says that
	// such a step has deposed the leader; deposes reports whether a step deposes the leader.
	tested  map[string]bool
	deposed bool
	deposes func(Step) bool
	// works reports whether the cluster serves clients. Until then, and for at most times.Hold, the
	// only fault in effect is not healed. If works is nil, healing never waits.
	works func() bool
	// recovered reports whether the cluster has recovered from earlier faults. Until then, and for at
	// most times.Hold, some steps do not begin, see [agenda.waitsForRecovery].
	recovered func() bool
	// down says that the cluster did not work within times.Hold. No step begins after that.
	down bool
	// standby says whether a store that needs a standby owes service.
	standby topology.Standby[sut.NodeID]
	// leader is the node that led before the step that was acted on last; "" if that is not known.
	leader sut.NodeID
	// healed is when the latest step was healed.
	healed time.Duration
	// delay is how far the steps of scenarios are behind their planned times, and endingDelay is
	// the same for the liveness phase. windowWaitEnded reports whether a step has stopped waiting for
	// its window.
	delay, endingDelay time.Duration
	windowWaitEnded    func(step int) bool

	// held and upcoming say why [agenda.next] last returned no step: upcoming is the first step whose
	// time had not come, or nil. acted is when the latest injection or heal ended.
	held     hold
	upcoming *planned
	acted    time.Duration
}

// hold is a step whose next action waits for the cluster. The zero value is no such step.
type hold struct {
	step      *planned
	condition string // in words that follow "waiting for"
	limit     time.Duration
}

// planned is a step and the next action for it.
type planned struct {
	step  Step
	fault fault
	heal  bool          // heal next, otherwise inject
	at    time.Duration // time of the next action
	until time.Duration // earliest time to heal it
	busy  bool          // the action is running
	open  bool          // started and not healed yet
	over  bool          // finished
	again bool          // this is another attempt
	tries int
	// injected says that the fault may be in effect: its injection has ended, and was not skipped.
	// installed says that the latest injection was seen to take effect.
	injected, installed bool
	// hit lists the nodes that the fault harms now.
	hit []sut.NodeID
	// deposes: another leader must be elected because of it.
	deposes bool
}

// coverageKey names what p tests: its fault, and the kind of node if it is aimed at a kind. A late
// plan must not leave out the kill of a voter because a gateway was killed, nor the other way
// round.
func (p *planned) coverageKey() string {
	if name := p.step.Target.kindName(); name != "" {
		return p.step.Fault + " " + name
	}
	return p.step.Fault
}

// add plans a step from at to until.
func (a *agenda) add(step Step, f fault, at, until time.Duration) {
	a.steps = append(a.steps, &planned{step: step, fault: f, at: at, until: until,
		deposes: a.deposes(step)})
}

// isDone reports whether all steps are finished.
func (a *agenda) isDone() bool {
	return !slices.ContainsFunc(a.steps, func(p *planned) bool { return !p.over })
}

// next returns the step to act on now. If there is none, wake is when to call next again; 0 means
// after the next operation has ended.
func (a *agenda) next(now time.Duration) (due *planned, wake time.Duration) {
	a.held, a.upcoming = hold{}, nil
	for _, p := range a.steps {
		if !p.open && a.isTooLate(p, now) {
			p.over = true
		}
		switch at := a.timeOf(p); {
		case p.over || p.busy:
		case at > now:
			if at < onRequest && (wake == 0 || at < wake) {
				wake, a.upcoming = at, p
			}
		case !p.heal && a.mustWait(p):
		case a.waitsForTurn(p), a.waitsForPlan(p):
			wake = now + holdPause
		case !p.heal && a.waitsForStandby(p, now):
			wake, a.held = now+holdPause, cmp.Or(a.held, hold{p, "a standby to catch up", a.standby.CatchUp})
		case p.heal && a.waitsForService(p, max(at, a.healed), now),
			!p.heal && a.times.FollowStore && !p.inScenario() && a.waitsForService(p, a.healed, now):
			wake, a.held = now+holdPause, cmp.Or(a.held, hold{p, "the cluster to serve", a.times.Hold})
		case !p.heal && a.waitsForRecovery(p, now):
			wake, a.held = now+holdPause, cmp.Or(a.held, hold{p, "every node to serve", a.times.Hold})
		case due == nil || p.at < due.at:
			due = p
		}
	}
	if due == nil {
		return nil, wake
	}
	due.busy, due.open = true, true
	if !due.heal && a.times.FollowStore && !due.inScenario() {
		due.until = now + due.step.For
	}
	if !due.heal && due.step.On != "" && a.times.HurryAfter > 0 &&
		(a.isHurried(due, now) || due.again) {
		due.step.On = "" // there is no time to wait for an event
		if due.step.Target == Struck {
			due.step.Target = Leader
			due.deposes = a.deposes(due.step)
		}
	}
	return due, 0
}

// waitsForService reports whether p has to wait until the cluster works: no other fault is in
// effect, and the cluster has not had times.Hold since the given time. Once that limit has passed,
// no other step begins: the cluster has shown that it does not serve.
func (a *agenda) waitsForService(p *planned, since, now time.Duration) bool {
	if a.works == nil || !a.isAlone(p) || a.standby.MayBeMissing() || a.works() {
		return false
	}
	if now >= since+a.times.Hold {
		a.works, a.down = nil, true
		return !p.heal
	}
	return true
}

// waitsForRecovery reports whether p has to wait because the cluster has neither recovered from the
// other faults nor had times.Hold to do so. A restart by p would cure a node that is stuck, and so
// hide the failure. That applies to a step with when=last, and to a step of a scenario that comes
// when everything is healed, unless it waits for a window.
//
// In searchMode, other steps may begin during a recovery, and wait only if the recovery is overdue.
// If that wait times out, no further step begins, so the final checks see the stuck node.
func (a *agenda) waitsForRecovery(p *planned, now time.Duration) bool {
	overdue := now >= a.healed+a.times.Hold/suspectAfter && !p.inScenario() && a.mode == searchMode
	// Every node must be available only if the cluster has no fault.
	healed := a.isAlone(p) &&
		!slices.ContainsFunc(a.steps, func(q *planned) bool { return q.open && q.isBackground() })
	waits := p.fault.when == last || (p.inScenario() || overdue) && p.step.During == "" && healed
	if !waits || a.recovered == nil || a.times.Hold == 0 || a.recovered() {
		return false
	}
	if now < a.healed+a.times.Hold {
		return true
	}
	a.down = a.down || p.fault.when != last && a.mode == searchMode
	return a.down
}

// isTooLate reports whether a step that is not open should no longer begin. Faults that could not
// be healed by then are healed at the end of the run. A step with when=last begins however long the
// other steps took.
func (a *agenda) isTooLate(p *planned, now time.Duration) bool {
	switch {
	case a.down:
		return true
	case p.again && !p.heal && len(a.tested) > 0 && a.mode == searchMode:
		return true // other runs have this kind of fault
	case p.fault.when == last:
		return false
	case a.times.LastStart > 0 && now >= a.times.LastStart, a.isStalled(p, now):
		return true
	}
	if p.fault.when == inTurn { // such a step is retried only if the run would lack its fault
		return p.again && a.tested[p.coverageKey()]
	}
	return a.isHurried(p, now) && a.tested[p.coverageKey()] && (a.deposed || !p.deposes)
}

// isStalled reports whether times.Stall applies to p now. While p waits for another
// fault, that fault may still make progress.
func (a *agenda) isStalled(p *planned, now time.Duration) bool {
	return a.times.Stall > 0 && now >= max(a.times.HurryAfter, a.progressed)+a.times.Stall &&
		a.isAlone(p) && !p.step.inEnding()
}

// isHurried reports whether times.HurryAfter applies to p now. It does not apply to the steps of a
// sequence, such as the halves of an upgrade: a later step does not repeat an earlier step.
func (a *agenda) isHurried(p *planned, now time.Duration) bool {
	return a.times.HurryAfter > 0 && now > a.times.HurryAfter && !p.inScenario() && !p.fault.phased
}

// mustWait reports whether p has to wait although its time has come. No more faults are open than
// overlap in the plan, so that each can be healed in time even if others hang. A fault is retried
// when no other fault is open or planned, since another fault may have prevented it. A solitary
// fault waits until no other fault is open, and a fault with when=last until all other faults are
// over.
func (a *agenda) mustWait(p *planned) bool {
	if a.followsUnfinished(p) {
		return true
	}
	open := 0
	for _, q := range a.steps {
		waits := !q.over && !q.open && !q.heal && !q.again // not started yet
		switch {
		case q == p, q.fault.when == last && p.fault.when != last:
		case p.fault.when == last && q.fault.when != last && !q.over,
			p.again && (q.open || waits),
			q.open && (q.excludes(p) || p.excludes(q)),
			!p.again && waits && q.excludes(p) && q.at < p.at:
			return true
		case q.open:
			open++
		}
	}
	// The heal that opens a window may last until the window has closed.
	return a.atOnce > 0 && open >= a.atOnce && p.step.During == ""
}

// excludes reports whether p is solitary, and so must not be in effect together with q.
func (p *planned) excludes(q *planned) bool {
	return p.fault.solitary && (!q.isBackground() || p.fault.custom != nil)
}

// isBackground reports whether p goes on beside all other faults, and at most slows a disk.
func (p *planned) isBackground() bool {
	f := &p.fault
	return f.when == throughout && !f.solitary && !f.changesMembers &&
		(f.harms == history.HarmsNothing || f.harms == history.SlowsDisk)
}

// ended records the result of injecting or healing a step. With retry, a failed action is tried
// again: healing soon, and injecting after all other steps if this kind of fault was never in
// effect. Otherwise the run would test less than requested.
func (a *agenda) ended(v Value, now time.Duration, retry bool) {
	at := slices.IndexFunc(a.steps, func(p *planned) bool { return p.step.ID == v.Step })
	if at < 0 {
		return
	}
	p := a.steps[at]
	a.held, a.upcoming, a.acted = hold{}, nil, now
	p.busy, p.injected = false, v.Action == "inject" && v.Outcome != SkippedFault
	a.updateStandby(p, v, now)
	if p.step.inEnding() {
		a.endingDelay = max(a.endingDelay, now-p.at)
	} else if p.inScenario() {
		a.delay = max(a.delay, now-p.at)
	}
	if v.Action == "inject" {
		if p.heal, p.at = true, p.until; !p.inScenario() {
			p.at = max(p.until, now+min(minDuration, p.step.For/2))
		}
		if p.installed = v.Outcome == Installed; p.installed {
			a.tested[p.coverageKey()], a.progressed = true, now
			a.deposed = a.deposed || p.deposes
		}
		return
	}
	p.open, p.over, a.healed = false, true, now
	if p.installed {
		a.progressed = now
	}
	if !retry || p.tries >= maxTries {
		return
	}
	switch {
	case v.Outcome == Indeterminate:
		p.at = now + tryPause
	case !a.tested[p.coverageKey()]:
		p.heal, p.at, p.until = false, now, now+p.step.For
	default:
		return
	}
	p.over, p.again = false, true
	a.leaveScenario(p)
	p.tries++
}

// keepUntil delays the healing of a step that is being injected until t at least.
func (a *agenda) keepUntil(step int, t time.Duration) {
	for _, p := range a.steps {
		if p.step.ID == step {
			p.until = max(p.until, t)
		}
	}
}

// healAt schedules the healing of a step for now, or for right after its injection if that has not
// finished.
func (a *agenda) healAt(step int, now time.Duration) {
	for _, p := range a.steps {
		if p.step.ID != step {
			continue
		}
		if p.until = now; p.heal || p.over {
			p.heal, p.over, p.at = true, false, now
		}
	}
}
