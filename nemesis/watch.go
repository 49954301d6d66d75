package nemesis

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// Not every store writes a trace. For the others, events are seen by polling the status of the
// nodes, later and only the coarse ones, or by the agents beside the nodes.

// polledEvents returns the events that can be seen by polling. The last three can be seen only that
// way.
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

// listen returns a function that waits for the next event with the given name, from now until ctx
// ends; ok is false if there was none. It returns an error if that event cannot be seen.
func (e *Env) listen(
	ctx context.Context, name string,
) (wait func(context.Context) (ev Event, ok bool), err error) {
	if slices.Contains(observedEvents(), name) {
		return func(ctx context.Context) (Event, bool) { return e.observe(ctx, name) }, nil
	}
	if e.Events != nil && e.Events.hasTrace() && !onlyPolled(name) {
		heard := e.Events.listen(ctx, name)
		return func(ctx context.Context) (Event, bool) { return next(ctx, heard) }, nil
	}
	if !slices.Contains(polledEvents(), name) {
		return nil, Skip("this system writes no trace with the event %s", name)
	}
	r := &poller{env: e, name: name}
	r.before, _ = gather(e.all(), func(id sut.NodeID) (nodeView, error) { // skip silent nodes
		return r.ask(ctx, id)
	})
	return func(ctx context.Context) (Event, bool) { return e.firstOf(ctx, r.follow) }, nil
}

// observe waits for an event that the agents see.
func (e *Env) observe(ctx context.Context, name string) (Event, bool) {
	return e.firstOf(ctx, func(ctx context.Context, id sut.NodeID) (Event, bool) {
		host, ok := e.Cluster.Host(id).(cluster.Observer)
		if !ok {
			return Event{}, false
		}
		seen, err := host.Observe(ctx, name)
		return Event{Node: id, Name: name, At: time.Now()}, seen && err == nil
	})
}

// firstOf follows all nodes concurrently, since some may answer late or never, and returns the
// first event. ok is false if there was none before ctx ended.
func (e *Env) firstOf(
	ctx context.Context, follow func(ctx context.Context, id sut.NodeID) (Event, bool),
) (ev Event, ok bool) {
	ctx, cancel := context.WithCancel(ctx)
	seen := make(chan Event, len(e.all()))
	var following sync.WaitGroup
	defer following.Wait()
	defer cancel()
	for _, id := range e.all() {
		following.Go(func() {
			if ev, ok := follow(ctx, id); ok {
				seen <- ev
			}
		})
	}
	return next(ctx, seen)
}

// poller sees events by asking the nodes for their status.
type poller struct {
	env    *Env
	name   string
	before map[sut.NodeID]nodeView // the first answer of each node that answered
}

// follow polls a node until it sees the event, or ctx ends.
func (r *poller) follow(ctx context.Context, id sut.NodeID) (ev Event, ok bool) {
	was, known := r.before[id]
	err := poll(ctx, func() bool {
		now, err := r.ask(ctx, id)
		if err != nil {
			return false
		}
		where := sut.NodeID("")
		if known {
			where = happened(r.name, id, was, now)
		}
		ev = Event{Node: where, Name: r.name, At: time.Now(), Polled: time.Since(was.asked)}
		was, known = now, true
		return where != ""
	})
	return ev, err == nil
}

// nodeView is the status of a node, and the members according to it.
type nodeView struct {
	sut.Status
	members string
	asked   time.Time
}

func (r *poller) ask(ctx context.Context, id sut.NodeID) (nodeView, error) {
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	now := nodeView{asked: time.Now()}
	var err error
	now.Status, err = r.env.Admin.Status(ctx, id)
	if err == nil && r.name == "members_changed" {
		var members []sut.NodeID
		members, err = r.env.Admin.Members(ctx, id)
		slices.Sort(members)
		now.members = fmt.Sprint(members)
	}
	return now, err
}

// happened returns the node in which an event happened between two answers of node id, or "" if it
// did not happen.
func happened(event string, id sut.NodeID, was, is nodeView) sut.NodeID {
	led, leads := was.Role == "leader", is.Role == "leader"
	switch {
	case event == "become_leader" && leads && (!led || is.Term > was.Term),
		event == "stepped_down" && led && !leads,
		event == "term_changed" && is.Term > was.Term,
		event == "members_changed" && is.members != was.members:
		return id
	case event == "leader_changed" && is.Leader != "" && is.Leader != was.Leader:
		return is.Leader
	}
	return ""
}
