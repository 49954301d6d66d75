package harness

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/logalarm"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/internal/system/capability"
	"github.com/raftcheck/raftcheck/internal/system/topology"
	"github.com/raftcheck/raftcheck/internal/timing"
)

// watchInterval is the time between two status requests to a node.
const watchInterval = 200 * time.Millisecond

// watcher polls the status of the nodes, and records changes, exits and alarms.
type watcher struct {
	clients      Clients
	system       capability.Set
	now          func() time.Duration
	out          chan history.Op
	lastLogLines func(cluster.Exit) []string // the last lines that the process logged; may be nil
	alarms       <-chan timedAlarm           // may be nil
	// host is set only for a cluster that was already running; see [watcher.awaitsStart].
	host func(sut.NodeID) cluster.Host
	// extraTimeout is added to the timeout of status requests while the cluster boots. The client
	// driver then times out first, and can report why it got no response.
	extraTimeout time.Duration
	stop         func() // stops the goroutine of start, and waits for it

	applied appliedIndexes

	mu         sync.Mutex // guards the fields below
	nodes      []sut.Node // the members
	possible   []sut.Node // see [possibleMembers]
	statuses   map[sut.NodeID]sut.Status
	byChange   []sut.NodeID         // the nodes, beginning with the one whose status changed last
	statusErrs map[sut.NodeID]error // why a node did not respond to the latest request
}

func newWatcher(clients Clients, nodes []sut.Node, now func() time.Duration) *watcher {
	return &watcher{
		clients: clients, nodes: nodes, now: now,
		out:      make(chan history.Op, 256),
		statuses: map[sut.NodeID]sut.Status{}, statusErrs: map[sut.NodeID]error{},
	}
}

// start calls run in the background.
func (w *watcher) start(ctx context.Context, exits <-chan cluster.Exit, began time.Time) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { w.run(ctx, exits, began) })
	w.stop = func() { cancel(); running.Wait() }
}

// run watches until ctx is done. It also records exits of nodes.
func (w *watcher) run(ctx context.Context, exits <-chan cluster.Exit, began time.Time) {
	ticker := time.NewTicker(watchInterval)
	defer ticker.Stop()
	var wg sync.WaitGroup
	defer wg.Wait()
	responses := make(chan statusResponse)
	// inFlight has an entry for each node with a pending request. The entry becomes false if the node
	// exits, since the response may then come from the old process and must be ignored.
	inFlight := map[sut.NodeID]bool{}
	for {
		select {
		case <-ctx.Done():
			return
		case e, ok := <-exits:
			if !ok {
				exits = nil
				continue
			}
			w.send(ctx, observation(e.At.Sub(began), "exit", string(e.Node), exitValue(e)))
			w.forget(e.Node)
			if _, pending := inFlight[e.Node]; pending {
				inFlight[e.Node] = false
			}
			byDisk := e.BadDisk && !e.Actions.Killed && !e.Actions.Terminated
			if (!e.Asked || byDisk) && w.lastLogLines != nil {
				wg.Go(func() { w.recordLastLogLines(ctx, e) })
			}
		case a := <-w.alarms:
			w.send(ctx, observation(max(0, a.at.Sub(began)), logalarm.Observation, string(a.node), a))
		case <-ticker.C:
			for _, n := range w.polledNodes() {
				if _, pending := inFlight[n.ID]; pending {
					continue // one request per node at a time
				}
				inFlight[n.ID] = true
				wg.Go(func() {
					a := statusResponse{from: n.ID, isStale: w.awaitsStart(ctx, n.ID)}
					a.status, a.err = w.poll(ctx, n.ID)
					select {
					case responses <- a:
					case <-ctx.Done():
					}
				})
			}
		case a := <-responses:
			changed := inFlight[a.from] && !a.isStale && a.err == nil && w.updateStatus(a.from, a.status)
			delete(inFlight, a.from)
			if changed {
				w.send(ctx, observation(w.now(), "status", string(a.from), a.status))
			}
		}
	}
}

// statusResponse is the result of a status request.
type statusResponse struct {
	from   sut.NodeID
	status sut.Status
	err    error
	// isStale is true if the response can only come from a process whose exit is already recorded.
	isStale bool
}

// awaitsStart reports whether a node was stopped by a command and has not been started again. The
// command may return before the process has exited. A status from that process must not be taken to
// mean that the node is back.
func (w *watcher) awaitsStart(ctx context.Context, id sut.NodeID) bool {
	w.mu.Lock()
	_, isBack := w.statuses[id]
	w.mu.Unlock()
	if isBack || w.host == nil {
		return false
	}
	state, err := w.host(id).State(ctx)
	return err == nil && state == cluster.Gone
}

// polledNodes returns the members and the possible members.
func (w *watcher) polledNodes() []sut.Node {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Concat(w.nodes, w.possible)
}

// members returns the nodes that must respond and agree.
func (w *watcher) members() []sut.Node {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.nodes
}

// forget drops the last status of a node that exited, so that its next status is recorded as a
// change.
func (w *watcher) forget(id sut.NodeID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.statuses, id)
}

// statusErrors returns for each node the error of its latest status request, which is nil if the
// node responded.
func (w *watcher) statusErrors() map[sut.NodeID]error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return maps.Clone(w.statusErrs)
}

// setNodes replaces the nodes that the watcher asks.
func (w *watcher) setNodes(nodes, possible []sut.Node) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.nodes, w.possible = nodes, possible
	for id := range w.statuses {
		if !hasNode(nodes, id) && (!hasNode(possible, id) || !topology.Leads(w.statuses[id].Role)) {
			delete(w.statuses, id)
		}
	}
}

// exitValue returns an exit as it is written to the history.
func exitValue(e cluster.Exit) any {
	return struct {
		Code       int             `json:"code"`
		Asked      bool            `json:"asked"`
		OOM        bool            `json:"oom"`
		BadDisk    bool            `json:"bad_disk,omitempty"`
		DiskWorked bool            `json:"disk_worked,omitempty"`
		Terminated bool            `json:"terminated,omitempty"`
		Actions    cluster.Actions `json:"actions,omitzero"`
	}{e.Code, e.Asked, e.OOM, e.BadDisk, e.DiskWorked, e.Terminated, e.Actions}
}

// send passes on an observation. It drops the observation only if ctx ends while the channel is
// full.
func (w *watcher) send(ctx context.Context, op history.Op) {
	select {
	case w.out <- op:
	default:
		select {
		case w.out <- op:
		case <-ctx.Done():
		}
	}
}

// updateStatus stores st and reports whether it belongs in the history, because the term, role,
// leader or access mode has changed. An index counts only if it has decreased. A possible member
// is recorded only once it has been the leader, since checkers take a status to mean that the node
// has joined.
func (w *watcher) updateStatus(id sut.NodeID, st sut.Status) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	old, known := w.statuses[id]
	hasLed := hasNode(w.possible, id) && (known || topology.Leads(st.Role))
	if !hasNode(w.nodes, id) && !hasLed {
		return false
	}
	w.statuses[id] = st
	if known && old.Term == st.Term && old.Role == st.Role && old.Leader == st.Leader &&
		old.Access == st.Access {
		return st.Commit < old.Commit || st.Applied < old.Applied
	}
	others := slices.DeleteFunc(w.byChange, func(n sut.NodeID) bool { return n == id })
	w.byChange = slices.Insert(others, 0, id)
	return true
}

// pollAll asks all nodes at once. The result lacks nodes that did not respond in time.
func (w *watcher) pollAll(ctx context.Context) map[sut.NodeID]sut.Status {
	var (
		mu       sync.Mutex
		wg       sync.WaitGroup
		statuses = map[sut.NodeID]sut.Status{}
	)
	for _, n := range w.members() {
		wg.Go(func() {
			st, err := w.poll(ctx, n.ID)
			if err != nil {
				return
			}
			mu.Lock()
			statuses[n.ID] = st
			mu.Unlock()
		})
	}
	wg.Wait()
	return statuses
}

// poll asks a node for its status, and remembers why it did not respond.
func (w *watcher) poll(ctx context.Context, id sut.NodeID) (sut.Status, error) {
	requestCtx, cancel := context.WithTimeout(ctx, timing.StatusTimeout+w.extraTimeout)
	defer cancel()
	st, err := w.clients.Status(requestCtx, id)
	st = w.system.FilterStatus(id, st)
	if err == nil && !w.system.Sharded {
		w.applied.observe(id, st.Applied, w.now())
	}
	if ctx.Err() == nil { // otherwise the request was cancelled by us
		w.mu.Lock()
		w.statusErrs[id] = err
		w.mu.Unlock()
	}
	return st, err
}

// latestLeader returns the latest known leader, without asking the nodes.
func (w *watcher) latestLeader() (sut.NodeID, uint64) {
	if w.system.Sharded {
		return "", 0
	}
	return w.latestClaim(func(st sut.Status) string { return st.Role })
}

// latestPrimary returns the latest known primary, without asking the nodes.
func (w *watcher) latestPrimary() sut.NodeID {
	id, _ := w.latestClaim(func(st sut.Status) string { return topology.RoleByAccess(st.Access) })
	return id
}

// latestClaim returns the most credible of the nodes that claim to lead, and its term. The highest
// term wins. In a system without terms, the newest claim of a node that still responds wins.
func (w *watcher) latestClaim(role func(sut.Status) string) (sut.NodeID, uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	var t topology.Topology[sut.NodeID]
	for _, id := range w.byChange {
		if st := w.statuses[id]; st.Term != 0 || w.statusErrs[id] == nil {
			t.Observe(id, role(st), st.Term)
		}
	}
	return t.Leader(), t.Term()
}

// agreement examines the statuses of a cluster of n nodes. agree reports whether every node
// responded and all voters agree on the leader, if the system names a leader. quiescent reports
// whether, in addition, all voters have applied every committed entry. With several Raft groups it
// is enough that each voter knows a leader.
func agreement(
	statuses map[sut.NodeID]sut.Status, n int, system *capability.Set,
) (agree, quiescent bool) {
	if len(statuses) < n {
		return false, false
	}
	var first *sut.Status
	agree, quiescent = accessProblem(statuses, system) == "", true
	for id, st := range statuses {
		if !system.Kinds.Of(id).Votes {
			continue
		}
		agree = agree && (st.Leader != "" || system.Leaderless)
		if system.Sharded {
			continue
		}
		if first == nil {
			first = &st
		}
		agree = agree && st.Leader == first.Leader && st.Term == first.Term
		hasOneIndex := system.Described && min(st.Applied, st.Commit) == 0
		sameState := st.Applied == first.Applied && st.Commit == first.Commit &&
			(st.Applied == st.Commit || hasOneIndex)
		// A digest such as "4f1b at revision 12" includes its position, so it replaces the indexes.
		if strings.Contains(st.Digest, " at ") {
			sameState = st.Digest == first.Digest
		}
		quiescent = quiescent && sameState
	}
	return agree, agree && quiescent
}

// await asks the nodes until done returns true. It returns the responses of the last complete
// round, and false if ctx was done first.
func (w *watcher) await(
	ctx context.Context, done func(map[sut.NodeID]sut.Status) bool,
) (map[sut.NodeID]sut.Status, bool) {
	var last map[sut.NodeID]sut.Status
	err := wait.Until(ctx, wait.Interval, func() bool {
		statuses := w.pollAll(ctx)
		ok := done(statuses)
		if ok || ctx.Err() == nil { // otherwise the round was cut short
			last = statuses
		}
		return ok
	})
	return last, err == nil
}
