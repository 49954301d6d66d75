//go:build linux && amd64

package tracer

import (
	"math/rand/v2"
	"slices"
	"time"
)

const (
	// trapCost is the virtual time that a system call takes. Computing takes none.
	trapCost = 2 * time.Microsecond
	// A thread that has made sliceCalls calls in a row, or used up its readings of the clock, pauses.
	// So a thread that polls in a loop lets time pass. The pause is at least slicePause, and one part
	// in pauseOneIn of the time since the thread last blocked, so that a long loop is cheap.
	sliceCalls, slicePause, pauseOneIn = 200, time.Millisecond, 50
	// longestStall bounds a stall. Most are far shorter.
	longestStall = 20 * time.Millisecond
)

// scheduler chooses among the threads of one machine. Its habits follow from the seed, since
// different races need different ones.
type scheduler struct {
	rng *rand.Rand
	// switchChance is the chance that another thread runs after a call, and stallChance that a thread
	// loses the CPU for a while before one. Without stalls, most races would have no window.
	switchChance, stallChance float64

	runnable []*thread
	// preferred runs next if it is runnable. It may be nil.
	preferred *thread
	isQueued  bool // the machine is in [tracer.ready]
	// No thread runs while the machine is stopped, as by SIGSTOP, or frozen.
	isStopped, isFrozen bool
}

// newScheduler returns the scheduler of a machine. One that isCalm never disturbs a thread.
func newScheduler(rng *rand.Rand, isCalm bool) scheduler {
	if isCalm {
		return scheduler{rng: rng}
	}
	pick := func(values ...float64) float64 { return values[rng.IntN(len(values))] }
	return scheduler{rng: rng, switchChance: pick(0.05, 0.2, 0.5), stallChance: pick(0, 0.001, 0.003)}
}

// enqueue lets the machine have a turn, if it can use one.
func (m *machine) enqueue() {
	if !m.isQueued && len(m.runnable) > 0 {
		m.isQueued, m.ready = true, append(m.ready, m)
	}
}

// runOne lets one thread run until it blocks, ends, or gives way.
func (m *machine) runOne() {
	if m.isStopped || m.isFrozen || len(m.runnable) == 0 {
		return
	}
	i := slices.Index(m.runnable, m.preferred)
	if i < 0 {
		i = m.rng.IntN(len(m.runnable))
	}
	t := m.runnable[i]
	m.runnable, m.preferred = slices.Delete(m.runnable, i, i+1), nil
	t.run()
	m.enqueue()
}

func (t *thread) run() {
	for calls := 1; ; calls++ {
		if t.isInCall {
			mayGiveWay := t.serve()
			if t.isBlocked || t.hasEnded {
				return
			}
			if mayGiveWay && len(t.runnable) > 0 && t.rng.Float64() < t.switchChance {
				t.runnable = append(t.runnable, t)
				return
			}
		}
		t.runToTrap()
		if t.poller.dispatch(); t.hasEnded {
			return
		}
		if calls >= sliceCalls || t.shared.Readings < 0 {
			t.stall(min(max((t.world.Now()-t.busySince)/pauseOneIn, slicePause), longestStall))
			t.hold(longestHandover) // it may need to be preempted
			return
		}
		if t.stallChance > 0 && t.rng.Float64() < t.stallChance {
			f := t.rng.Float64()
			t.stall(time.Duration(f * f * f * float64(longestStall)))
			return
		}
	}
}

// stall keeps a thread from running for some time, whatever happens meanwhile.
func (t *thread) stall(d time.Duration) {
	t.hold(d)
	t.world.After(d, t.makeRunnable)
}

func (t *thread) makeRunnable() {
	if !t.hasEnded {
		t.runnable = append(t.runnable, t)
		t.enqueue()
	}
}

// wake makes a blocked thread try its call again. It may block anew.
func (t *thread) wake() {
	if t.isBlocked {
		t.isBlocked, t.busySince = false, t.world.Now()
		t.makeRunnable()
	}
}

// Go's runtime has a monitor thread that sleeps for microseconds, and would make most of all traps.
// It has work only if another thread is held in a call that the runtime takes for a short one: it
// must then give that thread's processor to another. At other times it may oversleep.
const (
	monitorNap, monitorOversleep = 300 * time.Microsecond, 250 * time.Millisecond
	// Holds up to shortHold are ignored. After longestHandover the monitor has done its work.
	shortHold, longestHandover = time.Millisecond, 20 * time.Millisecond
)

// monitorSleep returns how long the monitor thread sleeps if it asks for d.
func (p *process) monitorSleep(d time.Duration) time.Duration {
	if p.isMonitorLate = p.world.Now() >= p.heldUntil; p.isMonitorLate {
		return max(d, monitorOversleep)
	}
	return max(d, monitorNap)
}

// hold notes that a thread of the process is held for some time.
func (p *process) hold(d time.Duration) {
	if d <= shortHold || p.monitor == nil {
		return
	}
	p.heldUntil = max(p.heldUntil, p.world.Now()+min(d, longestHandover))
	if p.isMonitorLate {
		p.isMonitorLate = false
		p.monitor.setTimeout(0)
		p.monitor.wake()
	}
}
