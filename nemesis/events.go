package nemesis

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/raftevent"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// Event is something that has just happened in a node, according to the node.
type Event struct {
	Node sut.NodeID
	// Name is the name in the node's trace, such as "become_leader", "vote_granted" or "commit", or a
	// name derived from several lines: "stepped_down", "first_commit", "installing".
	Name string
	// At is when the harness read the line, or saw the event by polling the node.
	At time.Time
	// Polled is how long before At the event may have happened if it was seen by polling; else zero.
	Polled time.Duration
}

// eventNames returns the events that a fault can wait for.
func eventNames() []string {
	return slices.Concat(raftevent.Names(),
		[]string{"leader_changed", "term_changed", "members_changed"}, observedEvents())
}

// Events receives the output of nodes, for faults that wait for an event. Its methods may be called
// concurrently. The zero value is ready to use.
type Events struct {
	numListeners atomic.Int32 // number of listeners; without any, most lines are skipped cheaply
	// logPatterns has the patterns for ordinary logs; it is nil if the system has none.
	logPatterns atomic.Pointer[raftevent.Patterns]

	mu           sync.Mutex              // guards the fields below
	listeners    map[chan Event][]string // the events that each listener waits for
	leaderTerm   map[sut.NodeID]uint64   // the term in which a node leads, 0 if it does not
	awaitsCommit map[sut.NodeID]bool     // the leaders that have committed nothing in their term
}

// Feed processes a line of a node's trace or log.
func (e *Events) Feed(id sut.NodeID, line []byte) {
	e.feedLogged(id, line)
	changesRole := bytes.Contains(line, []byte(`"ev":"become_`)) ||
		bytes.Contains(line, []byte(`"ev":"start"`))
	if !changesRole && (e.numListeners.Load() == 0 || !bytes.Contains(line, []byte(`"ev":`))) {
		return
	}
	at := time.Now()
	var parsed traceLine
	start := bytes.IndexByte(line, '{')
	if start < 0 || json.Unmarshal(line[start:], &parsed) != nil {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.notify(id, e.eventsOf(id, parsed), at)
}

// notify passes events of a node to the listeners that wait for them. The caller holds mu.
func (e *Events) notify(id sut.NodeID, names []string, at time.Time) {
	for ch, wanted := range e.listeners {
		i := slices.IndexFunc(wanted, func(name string) bool { return slices.Contains(names, name) })
		if i < 0 {
			continue
		}
		select {
		case ch <- Event{Node: id, Name: wanted[i], At: at}:
		default: // the listener wants only the first event
		}
	}
}

// traceLine is a line of a node's trace.
type traceLine struct {
	Ev     string `json:"ev"`
	Term   uint64 `json:"term"`
	Detail string `json:"detail"`
}

// eventsOf returns the events that a line reports. The caller holds mu.
func (e *Events) eventsOf(id sut.NodeID, line traceLine) []string {
	if line.Ev == "upgraded" || line.Ev == "damaged" || line.Ev == "repaired" {
		return nil // written by raftcheck, also if the node has no trace
	}
	if e.leaderTerm == nil {
		e.leaderTerm, e.awaitsCommit = map[sut.NodeID]uint64{}, map[sut.NodeID]bool{}
	}
	names := []string{line.Ev}
	switch line.Ev {
	case "become_leader":
		e.leaderTerm[id], e.awaitsCommit[id] = line.Term, true
	case "become_follower":
		if e.leaderTerm[id] > 0 {
			names = append(names, "stepped_down")
		}
		e.leaderTerm[id], e.awaitsCommit[id] = 0, false
	case "start":
		e.leaderTerm[id], e.awaitsCommit[id] = 0, false
	case "commit":
		if e.awaitsCommit[id] && line.Term == e.leaderTerm[id] {
			names = append(names, "first_commit")
			e.awaitsCommit[id] = false
		}
	case "config":
		if strings.Contains(line.Detail, "(old ") {
			names = append(names, "joint")
		}
	case "recv":
		if line.Detail == "snapshot" {
			names = append(names, "installing")
		}
	}
	return names
}

// hasTrace reports whether any node has written a trace.
func (e *Events) hasTrace() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.leaderTerm != nil
}

// listen returns a channel that receives the next event with one of the names, until ctx ends.
func (e *Events) listen(ctx context.Context, names ...string) <-chan Event {
	ch := make(chan Event, 1)
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.listeners == nil {
		e.listeners = map[chan Event][]string{}
	}
	e.listeners[ch] = names
	e.numListeners.Add(1)
	context.AfterFunc(ctx, func() {
		e.mu.Lock()
		defer e.mu.Unlock()
		delete(e.listeners, ch)
		e.numListeners.Add(-1)
	})
	return ch
}

// receiveEvent waits for the next event on the channel; ok is false if ctx ended first.
func receiveEvent(ctx context.Context, events <-chan Event) (ev Event, ok bool) {
	select {
	case ev = <-events:
		return ev, true
	case <-ctx.Done():
		return ev, false
	}
}

// Struck is the target of a step that waits for an event: the node in which the event happened.
const Struck Target = "event"

// injectOn waits for one of the events of step, and then calls inject.
func (e *Env) injectOn(ctx context.Context, inject injector, step Step) (Effect, error) {
	t, err := e.eventTrigger(ctx, step.On, step.Within)
	if err != nil {
		return Effect{}, err
	}
	return t.fire(ctx, e, step, inject)
}

// eventTrigger returns a trigger for the first event from now on that has one of the names, which
// are joined by "+".
func (e *Env) eventTrigger(
	ctx context.Context, names string, limit time.Duration,
) (trigger, error) {
	events, err := e.listen(ctx, strings.Split(names, "+")...)
	return trigger{name: names, condition: &eventCondition{next: events}, timeout: limit}, err
}

// eventCondition is the [condition] that an event has happened. await stores the event for the
// other methods.
type eventCondition struct {
	next  eventSource
	event Event
}

func (c *eventCondition) await(ctx context.Context) (met bool) {
	c.event, met = c.next(ctx)
	return met
}

func (c *eventCondition) target(step Step) (Target, error) {
	if step.Target == Struck {
		return Target(c.event.Node), nil
	}
	return step.Target, nil
}

// evidence says how soon after the event the fault began and was in effect. For an event seen by
// polling it adds how long before that the event may have happened.
func (c *eventCondition) evidence(began time.Time, eff Effect) any {
	ev := c.event
	all := map[string]any{
		"event": ev.Name, "said_by": ev.Node, "struck": eff.Evidence,
		"begun_after_us": began.Sub(ev.At).Microseconds(),
		"seen_after_us":  time.Since(ev.At).Microseconds(),
	}
	if ev.Polled > 0 {
		all["polled_within_us"] = ev.Polled.Microseconds()
	}
	return all
}
