package outage

import (
	"regexp"
	"slices"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline/servicelevel"
)

// loadBalancer exempts the gaps that a load balancer's routing may explain. If it routes requests
// to followers that refuse them, the requests of one function or key may miss the leader many times
// in a row. It may also route requests to an unhealthy node.
func loadBalancer(c *candidate) Exemption {
	if !c.promises.Attached.IsBalanced() || c.scope.F == Status {
		return Exemption{}
	}
	if c.scope.F+c.scope.Key != "" && c.refusedBeforeFaults() {
		c.parts = nil
		return Exemption{Reason: "the load balancer sends a share of the requests to nodes that refuse"}
	}
	span := c.remove(c.misrouted(c.gap.Interval))
	return Exemption{Nodes: c.timeline.Affected(span), Interval: span,
		Reason: "the load balancer may have chosen a node that had a fault or was booting"}
}

// misrouted returns the parts of p in which a load balancer could choose a node that was not
// healthy.
func (r *Run) misrouted(p interval) []interval {
	if a := r.promises.Attached; a.IsBalanced() {
		return p.Without(r.Healthy(a.LoadBalancer))
	}
	return nil
}

// refusedBeforeFaults reports whether requests were refused even before the first fault.
func (r *Run) refusedBeforeFaults() bool {
	return slices.ContainsFunc(r.BeforeFaults(), func(req servicelevel.Request) bool {
		return !req.Served() && r.Completion(req).Type == history.Fail
	})
}

// notLeader matches the errors with which followers and standbys refuse or redirect a request.
var notLeader = regexp.MustCompile(
	`(?i)not[ _-]?(the |a )?(leader|primary|master)|read[ _-]?only|not followed`)

// leaderNotAsked withholds the verdict if a load balancer may have chosen only followers.
func leaderNotAsked(c *candidate) Exemption {
	if !c.promises.Attached.IsBalanced() {
		return Exemption{}
	}
	c.ignore(func(r servicelevel.Request) bool { return notLeader.MatchString(c.Completion(r).Error) })
	return Exemption{Reason: "the load balancer chose nodes that refused as followers; make it " +
		"follow the leader, or test the nodes directly"}
}
