package history

import "time"

// Attached describes a cluster that raftcheck did not start. It is only for checkers and reports:
// raftcheck never contacts an endpoint that a history names.
type Attached struct {
	// Endpoints has the host and port of each node.
	Endpoints map[string]string `json:"endpoints"`
	// Prefix was prepended to each key, or to the table name, in requests to the store. The keys in
	// the history do not include it.
	Prefix string `json:"prefix,omitempty"`
	// LoadBalancer names the endpoint that is, or may be, a load balancer. It is listed like a node,
	// but forwards each request to an unknown node. It is empty if there is none.
	LoadBalancer string `json:"load_balancer,omitempty"`
	// Logs says that the logs of the nodes were read during the run.
	Logs bool `json:"logs,omitempty"`
	// Passive says that the run has no faults of its own. Something else may have disturbed the
	// cluster at any time.
	Passive bool `json:"passive,omitempty"`
	// BootLimit is how long a restarted node may take to get ready.
	BootLimit time.Duration `json:"boot_limit_ns,omitempty"`
}

// IsPassive returns a.Passive, or false if a is nil.
func (a *Attached) IsPassive() bool { return a != nil && a.Passive }

// IsBalanced reports whether clients used a load balancer. a may be nil.
func (a *Attached) IsBalanced() bool { return a != nil && a.LoadBalancer != "" }

// Hides reports whether node was behind a load balancer and had no endpoint of its own, so that
// raftcheck could not contact it directly. a may be nil.
func (a *Attached) Hides(node string) bool { return a.IsBalanced() && a.Endpoints[node] == "" }
