package nemesis

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/observe/logevent"
	"github.com/raftcheck/raftcheck/internal/system/topology"
)

// Probes use what any store can offer: the status of its nodes, events in its logs, and what the
// nemesis itself has requested.

// snapshotWindow is the only window that needs events.
const snapshotWindow = "snapshot_transfer"

// windows returns the windows that a step can wait for.
func windows() []window {
	const ms = time.Millisecond
	return []window{
		{"catch_up", 150 * ms, watchCatchUp},
		{snapshotWindow, 300 * ms, watchSnapshot},
		{"joining", 150 * ms, watchJoining},
		{"leaving", 40 * ms, watchLeaving},
		{"unheard_change", 100 * ms, watchUnheardChange},
		{"new_leader", 10 * ms, watchNewLeader},
		{transferRequest, 30 * ms, watchRequest(transferRequest)},
		{"recovery", 200 * ms, watchRecovery},
		{maintenanceRequest, 150 * ms, watchRequest(maintenanceRequest)},
	}
}

func windowNames() (names []string) {
	for _, w := range windows() {
		names = append(names, w.name)
	}
	return names
}

// scenarioNames maps the name that [Step.During] and saved runs have for a window to the names of
// the scenarios that open it, where they differ. Plan files accept all names, and show the first
// name of a scenario.
var scenarioNames = map[string][]string{
	"catch_up":       {"catch-up", "deposed"},
	snapshotWindow:   {"snapshot"},
	"unheard_change": {"unheard-change"},
	"new_leader":     {"new-leader"},
	"recovery":       {"after-crash", "after-torn-write", "after-failed-disk"},
}

// shownWindow returns the name that users see for a name of windowNames.
func shownWindow(name string) string {
	if names := scenarioNames[name]; names != nil {
		return names[0]
	}
	return name
}

// savedWindow returns the name of windowNames for any name of a window.
func savedWindow(name string) string {
	for saved, names := range scenarioNames {
		if slices.Contains(names, name) {
			return saved
		}
	}
	return name
}

// windowNamed returns the window with a name of windowNames.
func windowNamed(name string) window { return windows()[slices.Index(windowNames(), name)] }

// snapshotEvents returns the events by which a system reports that a follower gets a snapshot.
func snapshotEvents(s sut.System) []string {
	return slices.DeleteFunc([]string{"installing", logevent.SnapshotSent},
		func(name string) bool { return !reportsEvent(s, name) })
}

// status asks a node for its status; ok is false if it does not respond.
func (e *Env) status(ctx context.Context, id sut.NodeID) (st sut.Status, ok bool) {
	if id == "" {
		return st, false
	}
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	st, err := e.Admin.Status(ctx, id)
	return st, err == nil
}

// statuses returns the status of each of the nodes that has a running process and responds.
func (e *Env) statuses(ctx context.Context, ids []sut.NodeID) map[sut.NodeID]sut.Status {
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	ids = slices.DeleteFunc(ids, func(id sut.NodeID) bool { return e.ledger.of(id).process != "" })
	all, _ := gather(ids, func(id sut.NodeID) (sut.Status, error) { return e.Admin.Status(ctx, id) })
	return all
}

// highestApplied returns the highest index that a member has applied. It does not ask the nodes in
// except: a node that is starting may hold a request until its window has closed.
func (e *Env) highestApplied(ctx context.Context, except ...sut.NodeID) (index uint64) {
	for _, st := range e.statuses(ctx, without(e.ids(), except)) {
		index = max(index, st.Applied)
	}
	return index
}

// isCutOff reports whether faults drop the packets of all other members to a node.
func (e *Env) isCutOff(id sut.NodeID) bool {
	return subset(without(e.ids(), []sut.NodeID{id}), e.ledger.of(id).cut)
}

// watchCatchUp sees a node that is connected and knows a leader again, and has not yet applied what
// other nodes had applied when the watch began.
func watchCatchUp(ctx context.Context, e *Env, id sut.NodeID) (probe, error) {
	goal, back := e.highestApplied(ctx, id), false
	return func(ctx context.Context) (windowState, sut.NodeID) {
		st, ok := e.status(ctx, id)
		if back = back || ok && st.Leader != "" && !e.isCutOff(id); !back || !ok {
			return windowUnseen, id
		}
		return openIf(st.Applied < goal), id
	}, nil
}

// watchSnapshot sees a node that catches up after a snapshot was sent to it. Some nodes do not
// respond until they have caught up. If their log says when the snapshot is installed, the window
// is open until then without a response.
func watchSnapshot(ctx context.Context, e *Env, id sut.NodeID) (probe, error) {
	names := snapshotEvents(e.System)
	if len(names) == 0 {
		return nil, Skip("this system does not report when a snapshot is sent")
	}
	logsEnd := logsEvent(e.System, "snapshot")
	if logsEnd {
		names = append(names, "snapshot")
	}
	events, err := e.listen(ctx, names...)
	if err != nil {
		return nil, err
	}
	unsent, markSent := context.WithCancel(ctx)
	var installed atomic.Bool
	go func() { // ends with ctx
		defer markSent()
		for ctx.Err() == nil {
			if ev, ok := events(ctx); ok && (ev.Node == id || ev.Name == logevent.SnapshotSent) {
				if installed.Store(ev.Name == "snapshot"); !installed.Load() {
					markSent()
				}
			}
		}
	}()
	catchUp, err := watchCatchUp(ctx, e, id)
	return func(ctx context.Context) (windowState, sut.NodeID) {
		switch {
		case unsent.Err() == nil:
			if state, _ := catchUp(unsent); state == windowClosed {
				return windowClosed, id
			}
			return windowUnseen, id
		case !logsEnd || installed.Load() || e.ledger.of(id).process != "" || e.isCutOff(id):
			return catchUp(ctx)
		}
		brief, cancel := context.WithTimeout(ctx, probePause)
		defer cancel()
		state, _ := catchUp(brief)
		return openIf(state != windowClosed), id
	}, err
}

// watchJoining sees a newcomer that runs, and that is still being added or has not caught up yet.
// Some stores add a member before its process starts.
func watchJoining(ctx context.Context, e *Env, _ sut.NodeID) (probe, error) {
	before := e.ids()
	goal := e.highestApplied(ctx)
	return func(ctx context.Context) (windowState, sut.NodeID) {
		newcomers := without(slices.Concat(e.awaitedVoters()...), before)
		if len(newcomers) == 0 {
			return windowUnseen, ""
		}
		st, ok := e.status(ctx, newcomers[0])
		if !ok {
			return windowUnseen, ""
		}
		return openIf(!slices.Contains(e.ids(), newcomers[0]) || st.Applied < goal), newcomers[0]
	}, nil
}

// watchLeaving sees a member whose removal was requested and is not known to be done.
func watchLeaving(_ context.Context, e *Env, _ sut.NodeID) (probe, error) {
	before := e.ids()
	return func(context.Context) (windowState, sut.NodeID) {
		for i, members := range e.awaitedVoters() {
			if gone := without(before, members); len(gone) > 0 {
				return openIf(i > 0), gone[0] // the first configuration is the current one
			}
		}
		return windowUnseen, ""
	}, nil
}

// watchUnheardChange sees a node that has been cut off since before the members changed.
func watchUnheardChange(_ context.Context, e *Env, id sut.NodeID) (probe, error) {
	before := e.ids()
	return func(context.Context) (windowState, sut.NodeID) {
		if id != "" && e.isCutOff(id) && slices.Equal(before, e.ids()) {
			return windowUnseen, id
		}
		return openIf(id != "" && e.isCutOff(id)), id
	}, nil
}

// watchNewLeader sees a node that has become the leader, and whose commit index has not grown
// since.
func watchNewLeader(_ context.Context, e *Env, _ sut.NodeID) (probe, error) {
	commits := map[sut.NodeID]uint64{} // of each node, when it last said that it does not lead
	var leader sut.NodeID
	return func(ctx context.Context) (windowState, sut.NodeID) {
		ids := e.ids()
		if leader != "" {
			ids = []sut.NodeID{leader}
		}
		for id, st := range e.statuses(ctx, ids) {
			commit, followed := commits[id]
			switch leads := topology.Leads(st.Role); {
			case id == leader || leads && followed:
				leader = id
				return openIf(leads && commit > 0 && st.Commit == commit), id
			case !leads:
				commits[id] = st.Commit
			}
		}
		return windowUnseen, ""
	}, nil
}

// recoveryTime is how long after its start a node counts as just recovered, in addition to the time
// that the cluster took to boot.
const recoveryTime = 500 * time.Millisecond

// watchRecovery sees a node that responds, and whose process was started again a moment ago.
func watchRecovery(_ context.Context, e *Env, id sut.NodeID) (probe, error) {
	return func(ctx context.Context) (windowState, sut.NodeID) {
		if _, ok := e.status(ctx, id); !ok {
			return windowUnseen, id
		}
		return openIf(time.Since(e.activity.startOf(id)) < recoveryTime+time.Duration(e.Pace)), id
	}, nil
}

// watchRequest sees a node that a request of the given kind is about, while the request waits for
// its response.
func watchRequest(kind string) func(context.Context, *Env, sut.NodeID) (probe, error) {
	return func(_ context.Context, e *Env, id sut.NodeID) (probe, error) {
		seen := false // earlier requests have closed the window, too
		return func(context.Context) (windowState, sut.NodeID) {
			state := e.activity.stateOf(request{kind, id})
			if seen = seen || state == windowOpen; !seen {
				return windowUnseen, id
			}
			return state, id
		}, nil
	}
}

// request is a kind of request, and the node that it is about.
type request struct {
	kind string
	node sut.NodeID
}

// The kinds of request, which are also the names of their windows.
const (
	transferRequest    = "transfer"    // to make the node the leader
	maintenanceRequest = "maintenance" // to do maintenance work on the node
)

// activity records what the nemesis has asked of nodes, for probes.
type activity struct {
	mu       sync.Mutex // guards the fields below
	started  map[sut.NodeID]time.Time
	requests map[request]windowState
}

// restarted records that the process of a node was started again.
func (a *activity) restarted(id sut.NodeID) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.started == nil {
		a.started = map[sut.NodeID]time.Time{}
	}
	a.started[id] = time.Now()
}

// startOf returns when a node was last started again; zero if it never was.
func (a *activity) startOf(id sut.NodeID) time.Time {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.started[id]
}

// send calls do, which makes the request r. The window of r is open meanwhile, and closed after a
// success. An error shows nothing, since the injected fault may have caused it.
func (a *activity) send(r request, do func() error) error {
	a.set(r, windowOpen)
	err := do()
	if err == nil {
		a.set(r, windowClosed)
	} else {
		a.set(r, windowUnseen)
	}
	return err
}

func (a *activity) set(r request, state windowState) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.requests == nil {
		a.requests = map[request]windowState{}
	}
	a.requests[r] = state
}

func (a *activity) stateOf(r request) windowState {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.requests[r]
}
