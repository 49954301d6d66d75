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
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/wait"
)

const (
	// watchInterval is the time between two status requests to a node.
	watchInterval = 200 * time.Millisecond
	// askLimit bounds each request; a paused node does not answer. A busy node, or a client program
	// that has just started, may need a second.
	askLimit = 2 * time.Second
)

// watcher asks the nodes for their status again and again, and records what changed.
type watcher struct {
	clients Clients
	now     func() time.Duration
	out     chan history.Op
	words   func(sut.NodeID) []string // the last lines of a node's log; may be nil
	stop    func()                    // ends what start began, and waits for its last observations

	mu    sync.Mutex // guards the fields below
	nodes []sut.Node // the members
	last  map[sut.NodeID]sut.Status
	mute  map[sut.NodeID]error // why a node did not answer the latest request
}

func newWatcher(clients Clients, nodes []sut.Node, now func() time.Duration) *watcher {
	return &watcher{
		clients: clients, nodes: nodes, now: now,
		out:  make(chan history.Op, 256),
		last: map[sut.NodeID]sut.Status{}, mute: map[sut.NodeID]error{},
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
	var others sync.WaitGroup
	defer others.Wait()
	answers := make(chan answer)
	asked := map[sut.NodeID]bool{} // pending requests; false if the node exited in the meantime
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
			if _, owes := asked[e.Node]; owes {
				asked[e.Node] = false
			}
			if !e.Asked && w.words != nil {
				others.Go(func() { w.noteLastWords(ctx, e.Node) })
			}
		case <-ticker.C:
			for _, n := range w.members() {
				if _, owes := asked[n.ID]; owes {
					continue // the others do not wait for it
				}
				asked[n.ID] = true
				others.Go(func() {
					st, err := w.askOne(ctx, n.ID)
					select {
					case answers <- answer{n.ID, st, err}:
					case <-ctx.Done():
					}
				})
			}
		case a := <-answers:
			news := asked[a.from] && a.err == nil && w.changed(a.from, a.status)
			delete(asked, a.from)
			if news {
				w.send(ctx, observation(w.now(), "status", string(a.from), a.status))
			}
		}
	}
}

// answer is the result of a status request.
type answer struct {
	from   sut.NodeID
	status sut.Status
	err    error
}

// members returns the nodes that the watcher asks.
func (w *watcher) members() []sut.Node {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.nodes
}

// forget makes the next answer of a node count as news, since the node was restarted.
func (w *watcher) forget(id sut.NodeID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.last, id)
}

// silent returns why nodes did not answer the latest request.
func (w *watcher) silent() map[sut.NodeID]error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return maps.Clone(w.mute)
}

// follow replaces the nodes that the watcher asks.
func (w *watcher) follow(nodes []sut.Node) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.nodes = nodes
	for id := range w.last {
		if !slices.ContainsFunc(nodes, func(n sut.Node) bool { return n.ID == id }) {
			delete(w.last, id)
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
		Terminated bool            `json:"terminated,omitempty"`
		Actions    cluster.Actions `json:"actions,omitzero"`
	}{e.Code, e.Asked, e.OOM, e.BadDisk, e.Terminated, e.Actions}
}

// send passes on an observation. It drops it only if ctx ends while there is no room for it.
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

// changed remembers st and reports whether it is worth recording. A new commit index is not: it
// changes all the time.
func (w *watcher) changed(id sut.NodeID, st sut.Status) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !slices.ContainsFunc(w.nodes, func(n sut.Node) bool { return n.ID == id }) {
		return false // the node has left since the request
	}
	old, known := w.last[id]
	w.last[id] = st
	return !known || old.Term != st.Term || old.Role != st.Role || old.Leader != st.Leader
}

// ask asks all nodes at once. The result lacks nodes that did not answer in time.
func (w *watcher) ask(ctx context.Context) map[sut.NodeID]sut.Status {
	var (
		mu  sync.Mutex
		wg  sync.WaitGroup
		all = map[sut.NodeID]sut.Status{}
	)
	for _, n := range w.members() {
		wg.Go(func() {
			st, err := w.askOne(ctx, n.ID)
			if err != nil {
				return
			}
			mu.Lock()
			all[n.ID] = st
			mu.Unlock()
		})
	}
	wg.Wait()
	return all
}

// askOne asks a node for its status, and remembers why it did not answer.
func (w *watcher) askOne(ctx context.Context, id sut.NodeID) (sut.Status, error) {
	asking, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	st, err := w.clients.Status(asking, id)
	if ctx.Err() == nil { // otherwise the request was cancelled by us
		w.mu.Lock()
		w.mute[id] = err
		w.mu.Unlock()
	}
	return st, err
}

// seen returns the latest known leader, without asking the nodes.
func (w *watcher) seen() (sut.NodeID, uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	var id sut.NodeID
	var term uint64
	for n, st := range w.last {
		if st.Role == "leader" && (id == "" || st.Term > term) {
			id, term = n, st.Term
		}
	}
	return id, term
}

// settled reports whether every node serves and all agree on the leader, if the system names one;
// quiescent, whether all have also applied every committed entry.
func settled(
	all map[sut.NodeID]sut.Status, n int, leaderless bool,
) (agree, quiescent bool) {
	if len(all) < n {
		return false, false
	}
	var first *sut.Status
	agree, quiescent = true, true
	for _, st := range all {
		if first == nil {
			first = &st
		}
		agree = agree && st.Leader == first.Leader && st.Term == first.Term &&
			(st.Leader != "" || leaderless)
		same := st.Applied == first.Applied && st.Applied == st.Commit
		if strings.Contains(st.Digest, " at ") { // the digest names its index
			same = st.Digest == first.Digest
		}
		quiescent = quiescent && same
	}
	return agree, agree && quiescent
}

// await asks the nodes until done returns true. It returns the latest answers, and false when ctx
// was done first; then they are those of the last complete round.
func (w *watcher) await(
	ctx context.Context, done func(map[sut.NodeID]sut.Status) bool,
) (map[sut.NodeID]sut.Status, bool) {
	var last map[sut.NodeID]sut.Status
	err := wait.Until(ctx, wait.Usual, func() bool {
		all := w.ask(ctx)
		ok := done(all)
		if ok || ctx.Err() == nil { // otherwise the round was cut short
			last = all
		}
		return ok
	})
	return last, err == nil
}
