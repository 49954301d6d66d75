package nemesis

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/raftevent"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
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

// scenarioNames maps the stored name of a window, as in [Step.During] and saved runs, to the names
// of the scenarios that open the window, where these differ. Plan files may use any of the names.
// Output shows the first scenario name.
var scenarioNames = map[string][]string{
	"catch_up":       {"catch-up", "deposed"},
	snapshotWindow:   {"snapshot"},
	"unheard_change": {"unheard-change"},
	"new_leader":     {"new-leader"},
	"recovery":       {"after-crash", "after-torn-write", "after-failed-disk"},
}

// windowDisplayName converts the stored name of a window to the name that users see.
func windowDisplayName(name string) string {
	if names := scenarioNames[name]; names != nil {
		return names[0]
	}
	return name
}

// windowStoredName converts any name of a window to its stored name.
func windowStoredName(name string) string {
	for stored, names := range scenarioNames {
		if slices.Contains(names, name) {
			return stored
		}
	}
	return name
}

// windowNamed returns the window with the given stored name, which must exist.
func windowNamed(name string) window { return windows()[slices.Index(windowNames(), name)] }

// snapshotEvents returns the events by which a system reports that a follower gets a snapshot.
func snapshotEvents(s sut.System) []string {
	return slices.DeleteFunc([]string{"installing", raftevent.SnapshotSent},
		func(name string) bool { return !reportsEvent(s, name) })
}

// status asks a node for its status; ok is false if it does not respond.
func (e *Env) status(ctx context.Context, id sut.NodeID) (st sut.Status, ok bool) {
	if id == "" {
		return st, false
	}
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	st, err := e.Admin.Status(ctx, id)
	return st, err == nil
}

// statuses returns the status of each of the nodes that has a running process and responds.
func (e *Env) statuses(ctx context.Context, ids []sut.NodeID) map[sut.NodeID]sut.Status {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	ids = slices.DeleteFunc(ids, func(id sut.NodeID) bool {
		return e.faults.stateOf(id).process != ""
	})
	all, _ := gather(ids, func(id sut.NodeID) (sut.Status, error) { return e.Admin.Status(ctx, id) })
	return all
}

// highestApplied returns the highest index that a member has applied. It does not ask the nodes in
// except: a node that is starting may respond so late that the caller would miss the window.
func (e *Env) highestApplied(ctx context.Context, except ...sut.NodeID) (index uint64) {
	for _, st := range e.statuses(ctx, without(e.voters(), except)) {
		index = max(index, st.Applied)
	}
	return index
}

// isCutOff reports whether faults drop the packets of all other members to a node.
func (e *Env) isCutOff(id sut.NodeID) bool {
	return subset(without(e.voters(), []sut.NodeID{id}), e.faults.stateOf(id).cutFrom)
}

// watchCatchUp returns a probe whose window opens when the node id is connected and knows a leader
// again. It closes when the node has applied the entries that other nodes had applied when the
// watch began.
func watchCatchUp(ctx context.Context, e *Env, id sut.NodeID) (probe, error) {
	goal, rejoined := e.highestApplied(ctx, id), false
	return func(ctx context.Context) (windowState, sut.NodeID) {
		st, ok := e.status(ctx, id)
		knowsLeader := ok && st.Leader != ""
		rejoined = rejoined || knowsLeader && !e.isCutOff(id)
		if !rejoined || !ok {
			return windowUnseen, id
		}
		return openIf(st.Applied < goal), id
	}, nil
}

// watchSnapshot returns a probe whose window is open while the node id catches up after a snapshot
// was sent to it. Some nodes do not respond until they have caught up. If their log reports the
// installation of the snapshot, the window counts as open until then, even without a response.
func watchSnapshot(ctx context.Context, e *Env, id sut.NodeID) (probe, error) {
	names := snapshotEvents(e.System)
	if len(names) == 0 {
		return nil, Skip("this system does not report when a snapshot is sent")
	}
	logsInstall := logsEvent(e.System, "snapshot")
	if logsInstall {
		names = append(names, "snapshot")
	}
	events, err := e.listen(ctx, names...)
	if err != nil {
		return nil, err
	}
	untilSent, markSent := context.WithCancel(ctx)
	var installed atomic.Bool
	go func() { // ends with ctx
		defer markSent()
		for ctx.Err() == nil {
			if ev, ok := events(ctx); ok && (ev.Node == id || ev.Name == raftevent.SnapshotSent) {
				installed.Store(ev.Name == "snapshot")
				if !installed.Load() {
					markSent()
				}
			}
		}
	}()
	catchUp, err := watchCatchUp(ctx, e, id)
	return func(ctx context.Context) (windowState, sut.NodeID) {
		switch {
		case untilSent.Err() == nil:
			if state, _ := catchUp(untilSent); state == windowClosed {
				return windowClosed, id
			}
			return windowUnseen, id
		case !logsInstall || installed.Load() || e.faults.stateOf(id).process != "" || e.isCutOff(id):
			return catchUp(ctx)
		}
		probeCtx, cancel := context.WithTimeout(ctx, probeInterval)
		defer cancel()
		state, _ := catchUp(probeCtx)
		return openIf(state != windowClosed), id
	}, err
}

// watchJoining returns a probe whose window is open while a joining node responds, and is still
// being added or has not caught up. The second case matters for stores that add a member before its
// process starts.
func watchJoining(ctx context.Context, e *Env, _ sut.NodeID) (probe, error) {
	before := e.voters()
	goal := e.highestApplied(ctx)
	return func(ctx context.Context) (windowState, sut.NodeID) {
		joining := without(slices.Concat(e.members().awaitedVoters()...), before)
		if len(joining) == 0 {
			return windowUnseen, ""
		}
		st, ok := e.status(ctx, joining[0])
		if !ok {
			return windowUnseen, ""
		}
		return openIf(!slices.Contains(e.voters(), joining[0]) || st.Applied < goal), joining[0]
	}, nil
}

// watchLeaving returns a probe whose window is open from the request to remove a member until the
// removal is known to be done.
func watchLeaving(_ context.Context, e *Env, _ sut.NodeID) (probe, error) {
	before := e.voters()
	return func(context.Context) (windowState, sut.NodeID) {
		for i, members := range e.members().awaitedVoters() {
			if gone := without(before, members); len(gone) > 0 {
				return openIf(i > 0), gone[0] // the first configuration is the current one
			}
		}
		return windowUnseen, ""
	}, nil
}

// watchUnheardChange returns a probe whose window opens when the members change while the node id
// is cut off. It closes when the node is reconnected.
func watchUnheardChange(_ context.Context, e *Env, id sut.NodeID) (probe, error) {
	before := e.voters()
	return func(context.Context) (windowState, sut.NodeID) {
		if id != "" && e.isCutOff(id) && slices.Equal(before, e.voters()) {
			return windowUnseen, id
		}
		return openIf(id != "" && e.isCutOff(id)), id
	}, nil
}

// watchNewLeader returns a probe whose window is open from the election of a leader until its
// commit index grows.
func watchNewLeader(_ context.Context, e *Env, _ sut.NodeID) (probe, error) {
	commits := map[sut.NodeID]uint64{} // of each node, when it last said that it does not lead
	var leader sut.NodeID
	return func(ctx context.Context) (windowState, sut.NodeID) {
		ids := e.voters()
		if leader != "" {
			ids = []sut.NodeID{leader}
		}
		for id, st := range e.statuses(ctx, ids) {
			commit, wasFollower := commits[id]
			switch leads := topology.Leads(st.Role); {
			case id == leader || leads && wasFollower:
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

// watchRecovery returns a probe whose window is open while the node id responds and was restarted
// recently; see recoveryTime.
func watchRecovery(_ context.Context, e *Env, id sut.NodeID) (probe, error) {
	return func(ctx context.Context) (windowState, sut.NodeID) {
		if _, ok := e.status(ctx, id); !ok {
			return windowUnseen, id
		}
		return openIf(time.Since(e.activity.startOf(id)) < recoveryTime+time.Duration(e.Pace)), id
	}, nil
}

// watchRequest returns a [window.watch] function. Its window is open while a request of the given
// kind is in flight for the node.
func watchRequest(kind string) func(context.Context, *Env, sut.NodeID) (probe, error) {
	return func(_ context.Context, e *Env, id sut.NodeID) (probe, error) {
		hasOpened := false // until the window opens, windowClosed stems from an earlier request
		return func(context.Context) (windowState, sut.NodeID) {
			state := e.activity.stateOf(request{kind, id})
			hasOpened = hasOpened || state == windowOpen
			if !hasOpened {
				return windowUnseen, id
			}
			return state, id
		}, nil
	}
}

// request identifies an administrative request by its kind and the node that it affects.
type request struct {
	kind string
	node sut.NodeID
}

// The kinds of request, which are also the names of their windows.
const (
	transferRequest    = "transfer"    // to make the node the leader
	maintenanceRequest = "maintenance" // to do maintenance work on the node
)

// activity records the restarts and requests of the nemesis, so that probes can see them.
type activity struct {
	mu        sync.Mutex // guards the fields below
	startedAt map[sut.NodeID]time.Time
	requests  map[request]windowState
}

// recordRestart records that the process of a node was started again.
func (a *activity) recordRestart(id sut.NodeID) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.startedAt == nil {
		a.startedAt = map[sut.NodeID]time.Time{}
	}
	a.startedAt[id] = time.Now()
}

// startOf returns when a node was last started again; zero if it never was.
func (a *activity) startOf(id sut.NodeID) time.Time {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.startedAt[id]
}

// send calls do, which makes the request r. The window of r is open meanwhile, and closed after a
// success. After an error its state is unknown, since the injected fault may have caused the error.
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
