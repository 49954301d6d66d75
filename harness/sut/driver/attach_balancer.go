package driver

import (
	"slices"
	"strconv"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// A load balancer is the last node of a running cluster, and the only node that serves. The nodes
// before it vote. They are hidden if they have names but no endpoints.

// validateBalancer checks the key load_balancer.
func (s *spec) validateBalancer(wrong *mistakes) {
	a, from := s.Attach, s.Attach.From.At("load_balancer")
	if !hasKey(a.From, "load_balancer") {
		return
	}
	validateEndpoint(wrong, from, a.LoadBalancer)
	wrong.add(slices.Contains(a.Endpoints, a.LoadBalancer), from,
		"it is also among the endpoints; list only nodes there")
	commands, _ := s.attachCommands()
	wrong.add(len(commands) > 0 && len(a.Names)+len(a.Endpoints) == 0, from,
		`commands act on the nodes behind the load balancer; add "names", such as [db-0, db-1, db-2]`)
	wrong.add(len(a.Names) > config.MaxNodes, a.From.At("names"), "want at most %d nodes",
		config.MaxNodes)
	wrong.add(len(s.Kinds) > 0, s.From.At("kinds"),
		"remove this key: the nodes behind a load balancer must all be voters")
	for _, action := range s.actions() {
		wrong.add(action.Command == nil && a.hidesNodes(), action.From,
			`want a command: a request to a certain node requires "endpoints"`)
	}
}

// addBalancerKinds gives a valid file with a load balancer its kinds of node.
func (s *spec) addBalancerKinds() {
	a := s.Attach
	if a == nil || a.LoadBalancer == "" {
		return
	}
	behind := max(len(a.Endpoints), len(a.Names))
	if behind > 0 {
		s.Kinds = []kindSpec{{From: s.From, Name: "server", Count: behind, Votes: new(true)}}
	}
	balancer := kindSpec{From: s.From, Name: "load-balancer", Count: 1, Votes: new(behind == 0),
		Serves: new(true)}
	if s.Status != nil && s.Status.Port == 0 { // it may not forward another port
		balancer.Status = s.Status
	}
	s.Kinds = append(s.Kinds, balancer)
	if len(a.Endpoints) == 0 { // these requests are meant for a certain node
		s.Status, s.Maintenance, s.Transfer = nil, nil, nil
		if p := s.Program; p != nil {
			p.Maintenance, p.Transfer = nil, false
		}
	}
}

// allEndpoints returns the endpoint of each node, which is "" for a hidden node.
func (a *attachSpec) allEndpoints() []string {
	if a.LoadBalancer == "" {
		return a.Endpoints
	}
	all := make([]string, max(len(a.Endpoints), len(a.Names)))
	copy(all, a.Endpoints)
	return slices.Concat(all, []string{a.LoadBalancer})
}

// balancer returns the ID of the load balancer, or "". A single endpoint may be a load balancer
// too, unless the file has commands that treat it as a node.
func (a *attachSpec) balancer() sut.NodeID {
	if a == nil || a.LoadBalancer == "" && (len(a.Endpoints) != 1 || a.injectsFaults()) {
		return ""
	}
	return sut.NodeID("n" + strconv.Itoa(len(a.allEndpoints())))
}

func (a *attachSpec) injectsFaults() bool {
	return len(slices.Concat(a.Kill, a.Stop, a.Pause, a.CutLink, a.ShiftClock)) > 0
}

// hidesNodes reports whether raftcheck can reach nothing but a load balancer.
func (a *attachSpec) hidesNodes() bool { return a != nil && len(a.Endpoints) == 0 }
