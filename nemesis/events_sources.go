package nemesis

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/observe/raftevent"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// Not every store writes a trace. Without a trace, events are seen in ordinary logs, by the agents
// beside the nodes, or by polling the status of the nodes. Polling sees only coarse events, and
// sees them later.

// polledEvents returns the events that can be seen by polling. The last three events are never in a
// trace.
func polledEvents() []string {
	return []string{"become_leader", "stepped_down", "leader_changed", "term_changed",
		"members_changed"}
}

// onlyPolled reports whether an event is never in a trace.
func onlyPolled(name string) bool { return slices.Contains(polledEvents()[2:], name) }

// observedEvents returns the events that the agents see from outside, whatever store the nodes run.
func observedEvents() []string {
	return []string{wire.DiskSync, wire.LargeTransfer, wire.NewConnection}
}

// eventSource waits for the next event from one origin, such as the logs or one node's agent; ok is
// false if ctx ended first.
type eventSource func(ctx context.Context) (ev Event, ok bool)

// listen returns a source of the events with the given names, from now until ctx ends. It returns
// an error if any of the events cannot be seen.
func (e *Env) listen(ctx context.Context, names ...string) (eventSource, error) {
	var sources []eventSource
	var traced, polled []string
	for _, name := range names {
		isTraceable := !onlyPolled(name) && name != raftevent.SnapshotSent
		switch why := whyUnobservable(e.System, name); {
		case why != "":
			return nil, Skip("%s: %s", name, why)
		case slices.Contains(observedEvents(), name):
			for _, id := range e.allIDs() {
				sources = append(sources, e.observe(id, name))
			}
		case e.Events != nil && e.Events.hasTrace() && isTraceable:
			traced = append(traced, name)
		case e.Events != nil && logsEvent(e.System, name):
			traced = append(traced, name)
			if slices.Contains(polledEvents(), name) { // the store's log level may hide the message
				polled = append(polled, name)
			}
		case slices.Contains(polledEvents(), name):
			polled = append(polled, name)
		default:
			return nil, Skip("this system writes no trace with the event %s", name)
		}
	}
	if len(traced) > 0 {
		events := e.Events.listen(ctx, traced...)
		sources = append(sources, func(ctx context.Context) (Event, bool) {
			return receiveEvent(ctx, events)
		})
	}
	if len(polled) > 0 {
		p, polledNodes := &poller{env: e, names: polled}, without(e.allIDs(), e.nonVoters())
		if len(sources) == 0 {
			// Fetch the initial views only if there is no other source. A node that hangs blocks this
			// call, which would delay the events of the other sources.
			p.initial, _ = gather(polledNodes, func(id sut.NodeID) (nodeView, error) { // skip silent nodes
				return p.fetchView(ctx, id)
			})
		}
		for _, id := range polledNodes {
			sources = append(sources, func(ctx context.Context) (Event, bool) {
				return p.awaitEvent(ctx, id)
			})
		}
	}
	return firstOf(sources), nil
}

// observe returns a source of an event that the agent of a node sees.
func (e *Env) observe(id sut.NodeID, name string) eventSource {
	return func(ctx context.Context) (Event, bool) {
		host, ok := e.Cluster.Host(id).(cluster.Pod)
		if !ok {
			return Event{}, false
		}
		seen, err := host.Observe(ctx, name)
		return Event{Node: id, Name: name, At: time.Now()}, seen && err == nil
	}
}

// firstOf returns a source that yields the first event of any of the sources. It waits for them
// concurrently, since some nodes may respond late or never.
func firstOf(sources []eventSource) eventSource {
	return func(ctx context.Context) (Event, bool) {
		ctx, cancel := context.WithCancel(ctx)
		seen := make(chan Event, len(sources))
		var waiters sync.WaitGroup
		defer waiters.Wait()
		defer cancel()
		for _, wait := range sources {
			waiters.Go(func() {
				if ev, ok := wait(ctx); ok {
					seen <- ev
				}
			})
		}
		return receiveEvent(ctx, seen)
	}
}

// poller sees events by asking the nodes for their status.
type poller struct {
	env     *Env
	names   []string
	initial map[sut.NodeID]nodeView // the first response of each node that responded
}

// awaitEvent polls a node until it sees one of the events, or ctx ends.
func (p *poller) awaitEvent(ctx context.Context, id sut.NodeID) (ev Event, ok bool) {
	previous, known := p.initial[id]
	err := poll(ctx, func() bool {
		now, err := p.fetchView(ctx, id)
		if err != nil {
			return false
		}
		for _, name := range p.names {
			if where := eventNode(name, id, previous, now); known && where != "" {
				ev = Event{Node: where, Name: name, At: time.Now(), Polled: time.Since(previous.requestedAt)}
				return true
			}
		}
		previous, known = now, true
		return false
	})
	return ev, err == nil
}

// nodeView is the status of a node, and the members according to it.
type nodeView struct {
	sut.Status
	members     string
	requestedAt time.Time
}

func (p *poller) fetchView(ctx context.Context, id sut.NodeID) (nodeView, error) {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	now := nodeView{requestedAt: time.Now()}
	var err error
	now.Status, err = p.env.Admin.Status(ctx, id)
	if err == nil && slices.Contains(p.names, "members_changed") {
		var members []sut.NodeID
		members, err = p.env.Admin.Members(ctx, id)
		slices.Sort(members)
		now.members = fmt.Sprint(members)
	}
	return now, err
}

// eventNode returns the node in which an event happened between two responses of node id, or "" if
// it did not happen.
func eventNode(event string, id sut.NodeID, previous, current nodeView) sut.NodeID {
	led, leads := topology.Leads(previous.Role), topology.Leads(current.Role)
	switch {
	case event == "become_leader" && leads && (!led || current.Term > previous.Term),
		event == "stepped_down" && led && !leads,
		event == "term_changed" && current.Term > previous.Term,
		event == "members_changed" && current.members != previous.members:
		return id
	case event == "leader_changed" && current.Leader != "" && current.Leader != previous.Leader:
		return current.Leader
	}
	return ""
}
