package sysfile

import (
	"slices"
	"strconv"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// The load balancer of a running cluster is modelled as an extra node. It comes last, and is the
// only node that serves clients; the real nodes come before it and are voters. A real node is
// called hidden if the file gives its name but no endpoint, so that only commands can reach it.

// validateBalancer checks the key load_balancer.
func (s *Spec) validateBalancer(errs *Errors) {
	a, from := s.Attach, s.Attach.From.At("load_balancer")
	if !hasKey(a.From, "load_balancer") {
		return
	}
	validateEndpoint(errs, from, a.LoadBalancer)
	errs.AddIf(slices.Contains(a.Endpoints, a.LoadBalancer), from,
		"it is also among the endpoints; list only nodes there")
	commands, _ := s.AttachCommands()
	errs.AddIf(len(commands) > 0 && len(a.Names)+len(a.Endpoints) == 0, from,
		`commands act on the nodes behind the load balancer; add "names", such as [db-0, db-1, db-2]`)
	errs.AddIf(len(a.Names) > config.MaxNodes, a.From.At("names"), "want at most %d nodes",
		config.MaxNodes)
	errs.AddIf(len(s.Kinds) > 0, s.From.At("kinds"),
		"remove this key: the nodes behind a load balancer must all be voters")
	for _, action := range s.Actions() {
		errs.AddIf(action.Command == nil && a.HidesNodes(), action.From,
			`want a command: a request to a certain node requires "endpoints"`)
	}
}

// addBalancerKinds adds one kind of node for the load balancer, if there is one, and one kind for
// the servers behind it. The file must have been validated.
func (s *Spec) addBalancerKinds() {
	a := s.Attach
	if a == nil || a.LoadBalancer == "" {
		return
	}
	serverCount := max(len(a.Endpoints), len(a.Names))
	if serverCount > 0 {
		s.Kinds = []KindSpec{{From: s.From, Name: "server", Count: serverCount, Votes: new(true)}}
	}
	balancer := KindSpec{From: s.From, Name: "load-balancer", Count: 1, Votes: new(serverCount == 0),
		Serves: new(true)}
	if s.Status != nil && !s.Status.hasPort() { // a balancer may forward only its own port
		balancer.Status = s.Status
	}
	s.Kinds = append(s.Kinds, balancer)
	if len(a.Endpoints) == 0 { // these requests need a specific node, and all nodes are hidden
		s.Status, s.Maintenance, s.Transfer = nil, nil, nil
		s.Client.voterStatus, s.Client.Maintenance, s.Client.HasTransfer = nil, nil, false
	}
}

// AllEndpoints returns the endpoint of each node, which is "" for a hidden node.
func (a *attachSpec) AllEndpoints() []string {
	if a.LoadBalancer == "" {
		return a.Endpoints
	}
	all := make([]string, max(len(a.Endpoints), len(a.Names)))
	copy(all, a.Endpoints)
	return slices.Concat(all, []string{a.LoadBalancer})
}

// BalancerID returns the ID of the load balancer, or "". A single endpoint may be a load balancer
// too, unless the file has commands that treat it as a node.
func (a *attachSpec) BalancerID() sut.NodeID {
	if a == nil || a.LoadBalancer == "" && (len(a.Endpoints) != 1 || a.injectsFaults()) {
		return ""
	}
	return sut.NodeID("n" + strconv.Itoa(len(a.AllEndpoints())))
}

func (a *attachSpec) injectsFaults() bool {
	return len(slices.Concat(a.Kill, a.Stop, a.Pause, a.CutLink, a.ShiftClock)) > 0
}

// HidesNodes reports whether raftcheck can reach nothing but a load balancer.
func (a *attachSpec) HidesNodes() bool { return a != nil && len(a.Endpoints) == 0 }
