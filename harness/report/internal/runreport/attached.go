package runreport

import (
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// attachedFacts says where a cluster was already running, and which promises were not observable.
// It returns nil if raftcheck started the nodes.
func attachedFacts(r *Report) []render.Fact {
	a := r.Run.Attached
	if a == nil {
		return nil
	}
	var endpoints, hidden []string
	for _, node := range r.Run.Nodes {
		if endpoint := a.Endpoints[node]; endpoint != "" {
			endpoints = collect.AppendUnique(endpoints, endpoint)
		}
	}
	for _, row := range r.Properties {
		switch {
		case strings.HasPrefix(row.Checker, "trace-") || row.Checker == "re-execution":
			hidden = collect.AppendUnique(hidden, "Raft's internal rules")
		case row.Validity == check.NotObservable && row.Waived == "":
			hidden = collect.AppendUnique(hidden, name(row))
		case row.Checker == check.NodeHealth{}.Name():
			hidden = append(hidden, "exits of nodes")
		}
	}
	return []render.Fact{
		{"cluster", "already running" + render.Prefixed(" at ", render.List(endpoints))},
		{"unchecked", render.List(hidden)},
	}
}
