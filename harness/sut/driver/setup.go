package driver

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// initSpec is a step of the setup of a cluster.
type initSpec struct {
	opSpec
	// For names the nodes that the step is done for, each of which is .Node in turn: "first" (the
	// default), "others" or "all" of the voters, or the name of a kind.
	For string `json:"for"`
	// At is "first" if the requests go to the first node instead of .Node.
	At string `json:"at"`
	// RepeatIf lists the responses after which the step is repeated; see [initSpec.symptoms].
	RepeatIf []symptom `json:"repeat_if"`
}

func (step *initSpec) isForFirst() bool { return step.For == "" || step.For == firstNode }

// keptNames returns the names of the values that the step keeps.
func (step *initSpec) keptNames() (names []string) {
	for _, r := range step.Before {
		names = slices.AppendSeq(names, maps.Keys(r.Keep))
	}
	return slices.AppendSeq(names, maps.Keys(step.Keep))
}

// isStep reports whether op is a step of init.
func (s *spec) isStep(op *opSpec) bool {
	return slices.ContainsFunc(s.Init, func(step *initSpec) bool {
		return step != nil && &step.opSpec == op
	})
}

// The values of the keys "for" and "at".
const firstNode, otherNodes, allNodes = "first", "others", "all"

// setupState is the progress of the steps in init.
type setupState struct {
	running bool // a call of initialise is sending requests
	done    int  // the number of steps that have succeeded, counted once for each of their nodes

	nodes  []sut.Node        // including the nodes that may join later
	kept   map[string]string // the latest values
	byNode map[string]*nodeSetup
}

// nodeSetup is the state of the steps that can be repeated for a node.
type nodeSetup struct {
	kept      map[string]string // overrides [setupState.kept] in requests to the node
	repairs   int               // how often steps have been repeated with success
	repairing chan struct{}     // holds an element while steps are being repeated
}

// of returns the state of the node with the given ID.
func (st *setupState) of(id string) *nodeSetup {
	if st.byNode == nil {
		st.byNode = map[string]*nodeSetup{}
	}
	if st.byNode[id] == nil {
		st.byNode[id] = &nodeSetup{kept: map[string]string{}, repairing: make(chan struct{}, 1)}
	}
	return st.byNode[id]
}

// complete records that a step has succeeded for n, the ith of its nodes.
func (st *setupState) complete(step *initSpec, i int, n sut.Node, values map[string]string) {
	st.done++
	if st.kept == nil {
		st.kept = map[string]string{}
	}
	for _, name := range step.keptNames() {
		st.kept[name] = values[name]
		if i == 0 {
			for _, other := range st.byNode {
				delete(other.kept, name) // the value of an earlier step
			}
		}
		if len(step.symptoms()) > 0 {
			st.of(string(n.ID)).kept[name] = values[name]
		}
	}
}

// nodesFor returns the nodes that a step is done for.
func (s *System) nodesFor(step *initSpec, all []sut.Node) []sut.Node {
	return slices.DeleteFunc(slices.Clone(all), func(n sut.Node) bool {
		switch of := s.nodeOf(n, all); step.For {
		case "", firstNode:
			return n != all[0]
		case otherNodes:
			return n == all[0] || !s.spec.votes(of)
		case allNodes:
			return !s.spec.votes(of)
		default:
			return of.Kind != step.For
		}
	})
}

// initialise continues the setup if n is the first node. A step that has succeeded is not sent
// again: a store may refuse to be initialised twice, and hands out its keys only once.
func (s *System) initialise(ctx context.Context, n sut.Node) error {
	s.mu.Lock()
	nodes, state := s.nodes, s.setup
	if len(nodes) == 0 {
		nodes = []sut.Node{n} // Acquaint was not called
	}
	if s.spec.Attach.hidesNodes() {
		nodes = nodes[len(nodes)-1:] // the load balancer stands in for all nodes
	}
	s.setup.nodes = nodes
	if s.founders > 0 { // the other nodes have no process yet
		nodes = nodes[:min(s.founders, len(nodes))]
	}
	mine := len(s.spec.Init) > 0 && !s.begun && nodes[0] == n
	s.setup.running = state.running || mine
	s.mu.Unlock()
	if !mine {
		return nil
	}
	if state.running {
		return errors.New("the cluster is being initialised")
	}
	err := s.continueSetup(ctx, nodes, state.done)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.setup.running, s.begun = false, err == nil
	return err
}

// continueSetup sends the steps of init, except for the first skip steps.
func (s *System) continueSetup(ctx context.Context, nodes []sut.Node, skip int) error {
	for _, step := range s.spec.Init {
		for i, n := range s.nodesFor(step, nodes) {
			if skip--; skip >= 0 {
				continue
			}
			o := s.sendStep(ctx, step, n, nodes)
			if o.err != nil {
				return fmt.Errorf("initialise the cluster: %s, for %s: %w", step.From.Position(), n.ID, o.err)
			}
			s.mu.Lock()
			s.setup.complete(step, i, n, o.kept)
			s.mu.Unlock()
		}
	}
	return nil
}

// sendStep carries out a step for n.
func (s *System) sendStep(
	ctx context.Context, step *initSpec, n sut.Node, all []sut.Node,
) classifiedAnswer {
	c := s.requestConn(n)
	defer c.Close()
	at := c.at.Node
	if step.At == firstNode {
		at = s.placeOf(all[0]).Node
	}
	return c.doAt(ctx, &step.opSpec, question{}, at)
}

// keptValues returns a copy of the values that init keeps, for a request to n. A value is empty
// until its request has succeeded, so that the headers of all requests can use a token that init
// has yet to fetch.
func (s *System) keptValues(n node) map[string]string {
	kept := map[string]string{}
	for _, name := range s.spec.keptByInit() {
		kept[name] = ""
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.Copy(kept, s.setup.kept)
	maps.Copy(kept, s.setup.of(n.ID).kept)
	return kept
}

// keptByInit returns the names of the values that init keeps.
func (s *spec) keptByInit() (names []string) {
	for _, step := range s.Init {
		names = append(names, step.keptNames()...)
	}
	return names
}

// validateInit checks the steps of init.
func (s *spec) validateInit(wrong *mistakes) {
	for i, step := range s.Init {
		if step == nil {
			wrong.add(true, s.From.At("init").List()[i], "want a request")
			continue
		}
		wrong.add(!slices.Contains(append(s.kindNames(), "", firstNode, otherNodes, allNodes), step.For),
			step.From.At("for"), "%q: want first, others or all, or the name of a kind", step.For)
		wrong.add(step.At != "" && step.At != firstNode, step.From.At("at"), "%q: want first", step.At)
		s.validateStep(wrong, &step.opSpec)
		for _, y := range step.RepeatIf {
			wrong.add(len(y.Status) == 0 && y.When.Template == nil, y.From,
				`want "status" or "when", to match the responses of a node that needs this step again`)
			s.validateTemplates(wrong, answer{}, y.When.text)
		}
	}
}
