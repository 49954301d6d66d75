package history

// IsBalanced reports whether clients used a load balancer. a may be nil, as for Hides.
func (a *Attached) IsBalanced() bool { return a != nil && a.LoadBalancer != "" }

// Hides reports whether a node was behind a load balancer, where raftcheck could not ask it.
func (a *Attached) Hides(node string) bool { return a.IsBalanced() && a.Endpoints[node] == "" }
