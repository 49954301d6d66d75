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
}

// The values of the keys "for" and "at".
const firstNode, otherNodes, allNodes = "first", "others", "all"

// setupState is the progress of the steps in init.
type setupState struct {
	running bool // a call of initialise is sending requests
	done    int  // the number of steps that have succeeded, counted once for each of their nodes
	kept    map[string]string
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

// initialise continues the setup if n is the first node. A step that has succeeded is never
// repeated: a store may refuse to be initialised twice, and hands out its keys only once.
func (s *System) initialise(ctx context.Context, n sut.Node) error {
	s.mu.Lock()
	nodes, state := s.nodes, s.setup
	if len(nodes) == 0 {
		nodes = []sut.Node{n} // Acquaint was not called
	}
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
		for _, n := range s.nodesFor(step, nodes) {
			if skip--; skip >= 0 {
				continue
			}
			c := s.requestConn(n)
			at := c.at.Node
			if step.At == firstNode {
				at = s.nodeOf(nodes[0], nodes)
			}
			o := c.doAt(ctx, &step.opSpec, question{}, at)
			_ = c.Close()
			if o.err != nil {
				return fmt.Errorf("initialise the cluster: %s, for %s: %w", step.From.Position(), n.ID, o.err)
			}
			s.mu.Lock()
			s.setup.done++
			s.setup.kept = o.kept
			s.mu.Unlock()
		}
	}
	return nil
}

// keptValues returns a copy of the values that init keeps. A value is empty until its request has
// succeeded, so that the headers of all requests can use a token that init has yet to fetch.
func (s *System) keptValues() map[string]string {
	kept := map[string]string{}
	for _, name := range s.spec.keptByInit() {
		kept[name] = ""
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.Copy(kept, s.setup.kept)
	return kept
}

// keptByInit returns the names of the values that init keeps.
func (s *spec) keptByInit() (names []string) {
	for _, step := range s.Init {
		for _, r := range step.Before {
			names = slices.AppendSeq(names, maps.Keys(r.Keep))
		}
		names = slices.AppendSeq(names, maps.Keys(step.Keep))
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
	}
}
