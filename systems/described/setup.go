package described

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/presetup"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// setup runs the steps of init, and repeats them for the nodes that need them again.
type setup struct {
	spec     *sysfile.Spec
	layout   *layout
	requests *requestBackend
	// initialNodes is the number of nodes with which the cluster starts; 0 for all nodes.
	initialNodes int

	mu          sync.Mutex // guards the fields below
	initialised bool       // all steps have succeeded
	attempt     *attempt   // the attempt whose result initialise has yet to return, or nil
	waitsFor    string     // the step that the attempt has reached, and its node
	// the number of steps that have succeeded, counted once for each of their nodes
	stepsDone int

	nodes  []sut.Node        // including the nodes that may join later
	kept   map[string]string // the latest values saved by "keep", by name
	byNode map[string]*nodeSetup
}

// attempt sends the remaining steps of init. It outlives the status request that starts it, since a
// step may take as long as the boot, and a store may send its response only once.
type attempt struct {
	cancel context.CancelFunc
	done   chan struct{} // closed when the fields below are final

	err       error
	exchanges []exchange.Exchange
}

// nodeSetup is the state of init for one node. It differs between nodes because steps, such as a
// login, can be repeated for a single node; see [setup.repair].
type nodeSetup struct {
	kept      map[string]string // overrides [setup.kept] in requests to the node
	repairs   int               // how often steps have been repeated with success
	repairing chan struct{}     // a lock that is held while steps are being repeated
}

// forNode returns the state of the node with the given ID. The caller holds s.mu.
func (s *setup) forNode(id string) *nodeSetup {
	if s.byNode[id] == nil {
		s.byNode[id] = &nodeSetup{kept: map[string]string{}, repairing: make(chan struct{}, 1)}
	}
	return s.byNode[id]
}

// recordSuccess records that a step has succeeded for n, and saves its values. i is the index of n
// among the nodes for which the step runs. The caller holds s.mu.
func (s *setup) recordSuccess(
	step *sysfile.InitSpec, i int, n sut.Node, values map[string]string,
) {
	s.stepsDone++
	for _, name := range step.KeptNames() {
		s.kept[name] = values[name]
		// When a new step saves this name, the values that nodes have from earlier steps are obsolete.
		if i == 0 {
			for _, other := range s.byNode {
				delete(other.kept, name)
			}
		}
		// A repeatable step, such as a login, may give each node a different value.
		if len(step.Symptoms()) > 0 {
			s.forNode(string(n.ID)).kept[name] = values[name]
		}
	}
}

// nodesFor returns the nodes that a step is done for.
func (s *setup) nodesFor(step *sysfile.InitSpec, all []sut.Node) []sut.Node {
	return slices.DeleteFunc(slices.Clone(all), func(n sut.Node) bool {
		switch data := s.layout.nodeOf(n, all); step.For {
		case "", sysfile.FirstNode:
			return n != all[0]
		case sysfile.OtherNodes:
			return n == all[0] || !s.spec.Votes(data)
		case sysfile.AllNodes:
			return !s.spec.Votes(data)
		default:
			return data.Kind != step.For
		}
	})
}

// initialise runs the remaining steps of init if n is the first node. A step that has succeeded is
// not sent again: a store may refuse to be initialised twice, or return its credentials only once.
// If ctx ends first, the steps go on, and the next call waits for them again.
func (s *setup) initialise(ctx context.Context, n sut.Node) error {
	nodes := s.layout.knownNodes()
	if len(nodes) == 0 {
		nodes = []sut.Node{n} // Acquaint was not called
	}
	if s.spec.Attach.HidesNodes() {
		nodes = nodes[len(nodes)-1:] // the load balancer stands in for all nodes
	}
	s.mu.Lock()
	s.nodes = nodes
	if s.initialNodes > 0 { // the other nodes have no process yet
		nodes = nodes[:min(s.initialNodes, len(nodes))]
	}
	shouldRun := len(s.spec.Init) > 0 && !s.initialised && nodes[0] == n && !presetup.Is(ctx)
	if shouldRun && s.attempt == nil {
		s.attempt = s.startAttempt(ctx, nodes, s.stepsDone)
	}
	a := s.attempt
	s.mu.Unlock()
	if !shouldRun {
		return nil
	}
	select {
	case <-a.done:
	case <-ctx.Done():
		s.mu.Lock()
		defer s.mu.Unlock()
		return fmt.Errorf("initialise the cluster: %s: no response yet: %w", s.waitsFor, ctx.Err())
	}
	if observe := exchange.Observer(ctx); observe != nil {
		for _, e := range a.exchanges {
			observe(e)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.attempt == a {
		s.attempt, s.initialised = nil, a.err == nil
	}
	return a.err
}

// startAttempt runs [setup.continueSetup] until it returns, or until [setup.stop] is called.
func (s *setup) startAttempt(ctx context.Context, nodes []sut.Node, skip int) *attempt {
	a := &attempt{done: make(chan struct{})}
	ctx, a.cancel = context.WithCancel(exchange.WithObserver(context.WithoutCancel(ctx),
		func(e exchange.Exchange) { a.exchanges = append(a.exchanges, e) }))
	go func() {
		defer close(a.done)
		defer a.cancel()
		a.err = s.continueSetup(ctx, nodes, skip)
	}()
	return a
}

// stop ends the current attempt, if there is one.
func (s *setup) stop() {
	s.mu.Lock()
	a := s.attempt
	s.mu.Unlock()
	if a != nil {
		a.cancel()
		<-a.done
	}
}

// continueSetup sends the steps of init, except for the first skip steps.
func (s *setup) continueSetup(ctx context.Context, nodes []sut.Node, skip int) error {
	for _, step := range s.spec.Init {
		for i, n := range s.nodesFor(step, nodes) {
			if skip--; skip >= 0 {
				continue
			}
			name := fmt.Sprintf("%s, for %s", step.From.Position(), n.ID)
			s.mu.Lock()
			s.waitsFor = name
			s.mu.Unlock()
			resp := s.sendStep(ctx, step, n, nodes)
			if resp.err != nil {
				return fmt.Errorf("initialise the cluster: %s: %w", name, resp.err)
			}
			s.mu.Lock()
			s.recordSuccess(step, i, n, resp.kept)
			s.mu.Unlock()
		}
	}
	return nil
}

// sendStep carries out a step for n.
func (s *setup) sendStep(
	ctx context.Context, step *sysfile.InitSpec, n sut.Node, all []sut.Node,
) classifiedResponse {
	c := s.requests.connect(n)
	defer c.Close()
	target := c.nodeData.Node
	if step.At == sysfile.FirstNode {
		target = s.layout.nodeDataOf(all[0]).Node
	}
	return c.doAt(ctx, &step.OpSpec, tmpl.RequestData{}, target)
}

// keptValues returns a copy of the values that init keeps, for a request to n. A value is empty
// until its request has succeeded, so that the headers of all requests can use a token that init
// has yet to fetch.
func (s *setup) keptValues(n tmpl.Node) map[string]string {
	kept := map[string]string{}
	for _, name := range s.spec.KeptByInit() {
		kept[name] = ""
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.Copy(kept, s.kept)
	maps.Copy(kept, s.forNode(n.ID).kept)
	return kept
}
