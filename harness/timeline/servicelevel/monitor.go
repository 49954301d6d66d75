package servicelevel

import (
	"slices"
	"time"
)

// Monitor measures a fault-free period of a run in progress, and reports whether the service looks
// worse than the baseline. The harness uses it only to decide whether to extend the period. The
// verdict comes from the checkers.
type Monitor struct {
	baselines map[Access]Baseline
	window    time.Duration
	nodes     map[Scope]*nodeService
	// failures holds the latest consecutive failures, by key and kind of access.
	failures map[Scope]Requests
	writes   int
}

// nodeService tracks either the reads or the writes of one node, from their first success on.
// Earlier failures are not degraded service: the node was unavailable, or refused as a follower.
type nodeService struct {
	firstSuccess, lastSuccess time.Duration
	recent                    Requests
}

// NewMonitor returns a monitor that compares the last window with the baselines.
func NewMonitor(baselines map[Access]Baseline, window time.Duration) *Monitor {
	return &Monitor{baselines: baselines, window: window, nodes: map[Scope]*nodeService{},
		failures: map[Scope]Requests{}}
}

// Add adds a request that has just ended.
func (m *Monitor) Add(r Request) {
	scope, key := Scope{Node: r.Node, Access: r.Access}, Scope{Key: r.Key, Access: r.Access}
	node := m.nodes[scope]
	if r.Succeeded {
		if node == nil {
			node = &nodeService{firstSuccess: r.To}
			m.nodes[scope] = node
		}
		node.lastSuccess = r.To
		delete(m.failures, key)
	}
	if node == nil || r.From < node.firstSuccess {
		return
	}
	node.recent = appendRecent(node.recent, r)
	if r.Access == Writes {
		m.writes++
	}
	if !r.Served() && r.Key != "" && m.baselines[r.Access].servesEveryKey() {
		m.failures[key] = appendRecent(m.failures[key], r)
	}
}

// appendRecent appends r, and keeps only as many requests as it takes to see the current service.
func appendRecent(rs Requests, r Request) Requests {
	const most = 40
	return append(rs[max(len(rs)+1-most, 0):], r)
}

// HasSample reports whether the monitor has seen enough writes for a first impression.
func (m *Monitor) HasSample() bool { return m.writes >= 2*MinSample }

// Assess reports whether the nodes that serve fail many requests or the same key repeatedly, and
// whether any of them is slow.
func (m *Monitor) Assess(now time.Duration) (fails, slow bool) {
	isRecent := func(r Request) bool { return now-r.To < m.window }
	for access, baseline := range m.baselines {
		nodes := map[string]Quality{}
		for scope, node := range m.nodes {
			if scope.Access == access && now-node.lastSuccess < 2*m.window {
				q := node.recent.Where(isRecent).Quality()
				q.Successes = max(q.Successes, 1) // the last success may precede the recent requests
				nodes[scope.Node] = q
			}
		}
		serving := baseline.Serving(nodes)
		for _, node := range serving {
			if q := nodes[node]; q.Requests > 1 {
				fails = fails || SuccessRate.IsSuspicious(q, baseline.Quality)
				slow = slow || Latency.IsSuspicious(q, baseline.Quality)
			}
		}
		for _, failures := range m.failures {
			failures = failures.Where(func(r Request) bool {
				return r.Access == access && slices.Contains(serving, r.Node)
			})
			fails = fails || len(failures) > 1 && slices.ContainsFunc(failures, isRecent)
		}
	}
	return fails, slow
}
