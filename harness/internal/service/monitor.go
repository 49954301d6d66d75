package service

import (
	"slices"
	"time"
)

// Monitor follows a period without faults while it happens, and says whether the service looks
// worse than normal. It only decides whether to go on watching; checkers decide the rest from the
// history.
type Monitor struct {
	baselines map[Access]Baseline
	window    time.Duration
	nodes     map[Scope]*nodeService
	// failures has, for the reads and the writes of each key, the latest failures in a row.
	failures map[Scope]Requests
	writes   int
}

// nodeService is the reads or the writes of a node, from their first success on. Failures before
// that belong to an outage, or to a follower.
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
	if node.recent = appendRecent(node.recent, r); r.Access == Writes {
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
