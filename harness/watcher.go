package harness

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/nodelog/logalarm"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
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

	applied map[string]*appliedIndexes // by group

	mu         sync.Mutex // guards the fields below
	nodes      []sut.Node // the members
	possible   []sut.Node // see [possibleMembers]
	statuses   map[replica]sut.Status
	byChange   []replica         // beginning with the replica whose status changed last
	statusErrs map[replica]error // why a replica did not respond to the latest request
}

// replica is the part of a node that belongs to one Raft group; see [topology.Groups].
type replica struct {
	node  sut.NodeID
	group string
}

// observation returns an observation about the replica.
func (r replica) observation(at time.Duration, f string, value any) history.Op {
	op := observation(at, f, string(r.node), value)
	op.Group = r.group
	return op
}

func newWatcher(
	clients Clients, system capability.Set, nodes []sut.Node, now func() time.Duration,
) *watcher {
	w := &watcher{
		clients: clients, system: system, nodes: nodes, now: now,
		out: make(chan history.Op, 256), applied: map[string]*appliedIndexes{},
		statuses: map[replica]sut.Status{}, statusErrs: map[replica]error{},
	}
	for _, group := range system.Groups.Names() {
		w.applied[group] = &appliedIndexes{}
	}
	return w
}

// start calls run and watchVoters in the background.
func (w *watcher) start(ctx context.Context, exits <-chan cluster.Exit, began time.Time) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { w.run(ctx, exits, began) })
	for _, group := range w.system.Groups.Names() {
		running.Go(func() { w.watchVoters(ctx, group) })
	}
	w.stop = func() { cancel(); running.Wait() }
}

// run watches until ctx is done. It also records exits of nodes.
func (w *watcher) run(ctx context.Context, exits <-chan cluster.Exit, began time.Time) {
	ticker := time.NewTicker(watchInterval)
	defer ticker.Stop()
	var wg sync.WaitGroup
	defer wg.Wait()
	responses := make(chan statusResponse)
	// inFlight has an entry for each replica with a pending request. The entry becomes false if the
	// node exits, since the response may then come from the old process and must be ignored.
	inFlight := map[replica]bool{}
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
			for r, isCurrent := range inFlight {
				inFlight[r] = isCurrent && r.node != e.Node
			}
			byDisk := e.BadDisk && !e.Actions.Killed && !e.Actions.Terminated
			exitedByItself := !e.Asked || byDisk
			if exitedByItself && w.lastLogLines != nil {
				wg.Go(func() { w.recordLastLogLines(ctx, e) })
			}
		case a := <-w.alarms:
			w.send(ctx, observation(max(0, a.at.Sub(began)), logalarm.Observation, string(a.node), a))
		case <-ticker.C:
			for _, r := range w.polledReplicas() {
				if _, pending := inFlight[r]; pending {
					continue // one request per replica at a time
				}
				inFlight[r] = true
				wg.Go(func() {
					a := statusResponse{from: r, isStale: w.awaitsStart(ctx, r)}
					a.status, a.err = w.poll(ctx, r)
					select {
					case responses <- a:
					case <-ctx.Done():
					}
				})
			}
		case a := <-responses:
			if inFlight[a.from] && !a.isStale && a.err == nil {
				w.recordStatus(ctx, a.from, a.status)
			}
			delete(inFlight, a.from)
		}
	}
}

// recordStatus records what a status adds to the history: a change, or that the replica has stopped
// applying entries. From these records, checkers know each node's status during an outage.
func (w *watcher) recordStatus(ctx context.Context, r replica, st sut.Status) {
	if w.updateStatus(r, st) {
		w.send(ctx, r.observation(w.now(), "status", st))
	}
	if lag, isStalled := w.applied[r.group].newStall(r.node, w.now()); isStalled {
		w.send(ctx, r.observation(w.now(), timeline.Stalled, lag))
	}
}

type statusResponse struct {
	from   replica
	status sut.Status
	err    error
	// isStale is true if the response can only come from a process whose exit is already recorded.
	isStale bool
}

// awaitsStart reports whether a node was stopped by a command and has not been started again. The
// command may return before the process has exited. A status from that process must not be taken to
// mean that the node is back.
func (w *watcher) awaitsStart(ctx context.Context, r replica) bool {
	w.mu.Lock()
	_, isBack := w.statuses[r]
	w.mu.Unlock()
	if isBack || w.host == nil {
		return false
	}
	state, err := w.host(r.node).State(ctx)
	return err == nil && state == cluster.Gone
}

// polledReplicas returns the replicas of the members and of the possible members.
func (w *watcher) polledReplicas() (all []replica) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, n := range slices.Concat(w.nodes, w.possible) {
		for _, group := range w.system.Groups.Names() {
			all = append(all, replica{n.ID, group})
		}
	}
	return all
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
	maps.DeleteFunc(w.statuses, func(r replica, _ sut.Status) bool { return r.node == id })
}

// statusErrors returns for each node the error of its latest status request for a group, which is
// nil if the node responded.
func (w *watcher) statusErrors(group string) map[sut.NodeID]error {
	w.mu.Lock()
	defer w.mu.Unlock()
	errs := map[sut.NodeID]error{}
	for r, err := range w.statusErrs {
		if r.group == group {
			errs[r.node] = err
		}
	}
	return errs
}

// setNodes replaces the members and the [possibleMembers] that the watcher polls.
func (w *watcher) setNodes(nodes, possible []sut.Node) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.nodes, w.possible = nodes, possible
	maps.DeleteFunc(w.statuses, func(r replica, st sut.Status) bool {
		mayLead := hasNode(possible, r.node) && topology.Leads(st.Role)
		return !hasNode(nodes, r.node) && !mayLead
	})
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

// updateStatus stores st and reports whether it belongs in the history. It does if the term, role,
// leader or access mode has changed, if parse errors have begun or ended, or if an index has
// decreased. One of the [possibleMembers] is recorded only once it has been the leader, since
// checkers take a status to mean that the node has joined.
func (w *watcher) updateStatus(r replica, st sut.Status) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	old, known := w.statuses[r]
	hasLed := hasNode(w.possible, r.node) && (known || topology.Leads(st.Role))
	if !hasNode(w.nodes, r.node) && !hasLed {
		return false
	}
	w.statuses[r] = st
	hasChanged := old.Term != st.Term || old.Role != st.Role || old.Leader != st.Leader ||
		old.Access != st.Access || (old.Unparsed == "") != (st.Unparsed == "")
	if known && !hasChanged {
		return st.Commit < old.Commit || st.Applied < old.Applied
	}
	others := slices.DeleteFunc(w.byChange, func(other replica) bool { return other == r })
	w.byChange = slices.Insert(others, 0, r)
	return true
}

// pollAll asks all nodes about a group. The result lacks nodes that did not respond in time.
func (w *watcher) pollAll(ctx context.Context, group string) map[sut.NodeID]sut.Status {
	var (
		mu       sync.Mutex
		wg       sync.WaitGroup
		statuses = map[sut.NodeID]sut.Status{}
	)
	for _, n := range w.members() {
		wg.Go(func() {
			st, err := w.poll(ctx, replica{n.ID, group})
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
func (w *watcher) poll(ctx context.Context, r replica) (sut.Status, error) {
	requestCtx, cancel := context.WithTimeout(ctx, timing.StatusTimeout+w.extraTimeout)
	defer cancel()
	st, err := w.clients.Status(sut.WithGroup(requestCtx, r.group), r.node)
	st = w.system.FilterStatus(r.node, st)
	if w.system.IsOutside(r.group, r.node) {
		st = sut.Status{ID: r.node, Version: st.Version}
	}
	if err == nil && !w.system.MixesGroups() {
		w.applied[r.group].observe(r.node, st, w.now())
	}
	if ctx.Err() == nil { // otherwise the request was cancelled by us
		w.mu.Lock()
		w.statusErrs[r] = err
		w.mu.Unlock()
	}
	return st, err
}

// latestLeader returns the latest known leader of a group, without asking the nodes.
func (w *watcher) latestLeader(group string) (sut.NodeID, uint64) {
	if w.system.MixesGroups() {
		return "", 0
	}
	return w.latestClaim(group, func(st sut.Status) string { return st.Role })
}

// latestPrimary returns the latest known primary, without asking the nodes.
func (w *watcher) latestPrimary() sut.NodeID {
	id, _ := w.latestClaim("", func(st sut.Status) string { return topology.RoleByAccess(st.Access) })
	return id
}

// latestClaim returns the most credible of the nodes that claim to lead, and its term. The highest
// term wins. In a system without terms, the newest claim of a node that still responds wins.
func (w *watcher) latestClaim(group string, role func(sut.Status) string) (sut.NodeID, uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	var t topology.Topology[sut.NodeID]
	for _, r := range w.byChange {
		st := w.statuses[r]
		isCredible := st.Term != 0 || w.statusErrs[r] == nil
		if r.group == group && isCredible {
			t.Observe(r.node, role(st), st.Term)
		}
	}
	return t.Leader(), t.Term()
}

// await asks the nodes about a group until done returns true. It returns the responses of the last
// complete round, and false if ctx was done first.
func (w *watcher) await(
	ctx context.Context, group string, done func(map[sut.NodeID]sut.Status) bool,
) (map[sut.NodeID]sut.Status, bool) {
	var last map[sut.NodeID]sut.Status
	err := wait.Until(ctx, wait.Interval, func() bool {
		statuses := w.pollAll(ctx, group)
		ok := done(statuses)
		if ok || ctx.Err() == nil { // otherwise the round was cut short
			last = statuses
		}
		return ok
	})
	return last, err == nil
}
