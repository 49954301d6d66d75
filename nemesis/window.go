package nemesis

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// window is a short-lived state of one node, such as catching up, during which a step can inject
// its fault; see [Step.During]. The window is open while the node is in that state. Other steps of
// the scenario cause the state and prolong it.
type window struct {
	name string
	// length is how long the window usually stays open in its scenario. The fault is injected after a
	// random delay of at most length.
	length time.Duration
	// watch returns a probe for the window. It is called before the window opens.
	watch func(ctx context.Context, e *Env, subject sut.NodeID) (probe, error)
}

// probe checks a window once, and returns its state and the node that was checked.
type probe func(ctx context.Context) (windowState, sut.NodeID)

// windowState is what a [probe] sees.
type windowState int

const (
	windowUnseen windowState = iota // it has not opened yet, or the node does not respond
	windowOpen
	windowClosed
)

// openIf returns windowOpen if open is set, and otherwise windowClosed.
func openIf(open bool) windowState {
	if open {
		return windowOpen
	}
	return windowClosed
}

const (
	// probeInterval is the pause between two probes.
	probeInterval = 10 * time.Millisecond
	// A fault counts as inside a window if it is active within windowSlack of the last probe that saw
	// the window open. The slack is needed because the fault may kill the node, so that no later probe
	// can confirm the window.
	windowSlack = 50 * time.Millisecond
)

// probeResults holds the results of the probes for a window.
type probeResults struct {
	mu sync.Mutex // guards the fields below
	// firstOpen and lastOpen are the start times of the first and the last probe that saw the window
	// open. closedAt is the start time of the probe that saw it closed. Each is zero if there was no
	// such probe.
	firstOpen, lastOpen, closedAt time.Time
	node                          sut.NodeID // in which the window was seen open
}

// probeUntilClosed probes a window until it closes or ctx ends. It calls markDue when the fault
// should be injected: once the window has been open for lag, and at the latest on return. markDue
// may be called several times.
func (r *probeResults) probeUntilClosed(
	ctx context.Context, runProbe probe, lag time.Duration, markDue func(),
) {
	defer markDue()
	for ctx.Err() == nil {
		probedAt := time.Now()
		state, node := runProbe(ctx)
		if r.add(state, node, probedAt) >= lag {
			markDue()
		}
		if state == windowClosed {
			return
		}
		wait.Sleep(ctx, probeInterval)
	}
}

// add records the result of a probe. It returns for how long the window has been open, or a
// negative time if the probe did not see it open.
func (r *probeResults) add(state windowState, node sut.NodeID, probedAt time.Time) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch state {
	case windowOpen:
		if r.firstOpen.IsZero() {
			r.firstOpen = probedAt
		}
		r.lastOpen, r.node = probedAt, node
		return probedAt.Sub(r.firstOpen)
	case windowClosed:
		r.closedAt = probedAt
	case windowUnseen:
	}
	return -1
}

// openNode returns the node in which the window was seen open, or "".
func (r *probeResults) openNode() sut.NodeID {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.node
}

// windowEvidence is the evidence of a step that waited for a window.
type windowEvidence struct {
	Node sut.NodeID `json:"open_in,omitempty"`
	// Missed says why the fault does not count as inside the window; it is empty if the fault does.
	Missed string `json:"missed,omitempty"`
	// SeenOpen is the time in microseconds from the last probe that saw the window open until the
	// fault was active. It is 0 if the window was still open afterwards.
	SeenOpen *int64 `json:"seen_open_before_us,omitempty"`
	// Fault is the evidence of the injected fault itself.
	Fault any `json:"struck"`
}

// evidenceFor returns the evidence for a fault that began and became active at the given times.
func (r *probeResults) evidenceFor(began, activeAt time.Time, slack time.Duration) windowEvidence {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.firstOpen.IsZero() || r.firstOpen.After(began) {
		return windowEvidence{Missed: "the window was never observed to be open"}
	}
	age := max(activeAt.Sub(r.lastOpen), 0)
	evidence := windowEvidence{Node: r.node, SeenOpen: new(age.Microseconds())}
	switch {
	case !r.closedAt.IsZero() && r.closedAt.Before(activeAt):
		evidence.Missed = "the window closed before the fault was active"
	case age > slack:
		evidence.Missed = fmt.Sprintf("the window was last seen open more than %v before the fault",
			slack.Round(time.Millisecond))
	}
	return evidence
}

// injectDuring waits until the window of step is open, and then calls inject. If the window closes
// first or does not open in time, the fault is injected all the same, since the later steps of its
// scenario still test something. The evidence says whether the fault came inside the window.
func (e *Env) injectDuring(ctx context.Context, t task, inject injector) (Effect, error) {
	step, w := t.step, windowNamed(t.step.During)
	defer e.endedWindowWaits.Store(step.ID, true)
	var watching sync.WaitGroup
	defer watching.Wait()
	watchCtx, stop := context.WithCancel(ctx)
	defer stop()
	runProbe, err := w.watch(watchCtx, e, e.subjects.get())
	if err != nil {
		return Effect{}, err
	}
	lag := choose(e.chooser(step), "lag", func(rng *rand.Rand) time.Duration {
		// A third of the faults come as soon as the window opens.
		return max(randomDuration(rng, -w.length/2, w.length), 0).Round(time.Millisecond)
	})
	dueCtx, markDue := context.WithCancel(watchCtx)
	defer markDue()
	c := &windowCondition{env: e, due: dueCtx.Done(), activeOnRequest: t.fault.changesMembersOrLeader,
		findLeader: func() sut.NodeID { return e.currentLeader(ctx) },
		voters:     func() []sut.NodeID { return e.groupVoters(ctx) }}
	watching.Go(func() { c.probes.probeUntilClosed(watchCtx, runProbe, lag, markDue) })
	during := trigger{name: windowDisplayName(w.name), condition: c, timeout: step.Within,
		evenIfMissed: true}
	return during.fire(ctx, e, step, inject)
}

// windowCondition is the [condition] that a window is open.
type windowCondition struct {
	env        *Env
	probes     probeResults
	due        <-chan struct{} // closed when the window has been open long enough, or has closed
	findLeader func() sut.NodeID
	voters     func() []sut.NodeID // of the Raft group of the step
	leader     sut.NodeID          // that led before the window opened; "" if unknown
	// activeOnRequest says that the fault is active as soon as it sends its request.
	activeOnRequest bool
}

func (c *windowCondition) await(ctx context.Context) bool {
	c.leader = c.findLeader() // there is no time to ask once the window is open
	select {
	case <-c.due:
	case <-ctx.Done():
	}
	return c.probes.openNode() != ""
}

// target implements [condition]. It also makes the node of the open window the scenario's
// [subject], and marks the wait as ended, which unblocks later steps of the scenario.
func (c *windowCondition) target(step Step) (Target, error) {
	e, open, leader := c.env, c.probes.openNode(), c.leader
	defer e.endedWindowWaits.Store(step.ID, true)
	if open != "" {
		e.subjects.set(open)
	}
	switch {
	case step.Target == subject && open != "":
		return Target(open), nil
	case step.Target == Leader && leader != "":
		return Target(leader), nil
	case step.Target == third:
		ids, err := e.pickOne(without(c.voters(), []sut.NodeID{e.subjects.get(), leader}), step.rng(),
			third)
		if err != nil {
			return "", err
		}
		return Target(ids[0]), nil
	}
	return step.Target, nil
}

func (c *windowCondition) evidence(began time.Time, eff Effect) any {
	activeAt := eff.InForce
	if c.activeOnRequest {
		activeAt = began
	} else if activeAt.IsZero() {
		activeAt = time.Now()
	}
	evidence := c.probes.evidenceFor(began, activeAt, windowSlack)
	evidence.Fault = eff.Evidence
	return evidence
}

// windowWaitEnded reports whether the step with this ID has ended its wait for a window.
func (e *Env) windowWaitEnded(step int) bool {
	_, ok := e.endedWindowWaits.Load(step)
	return ok
}
