package runreport

import (
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/report/render"
)

// attachedFacts describes a run against a cluster that was already running: the cluster's
// endpoints, and the promises that raftcheck could not check there. It returns nil if raftcheck
// started the nodes itself.
func attachedFacts(r *Report) []render.Fact {
	a := r.Run.Attached
	if a == nil {
		return nil
	}
	var endpoints, unchecked []string
	for _, node := range r.Run.Nodes {
		if endpoint := a.Endpoints[node]; endpoint != "" {
			endpoints = collect.AppendUnique(endpoints, endpoint)
		}
	}
	for _, row := range r.Properties {
		switch {
		case strings.HasPrefix(row.Checker, "trace-") || row.Checker == "re-execution":
			unchecked = collect.AppendUnique(unchecked, "Raft's internal rules")
		case row.Validity == check.NotObservable && row.Waived == "":
			unchecked = collect.AppendUnique(unchecked, promiseName(row))
		case row.Checker == check.NodeHealth{}.Name():
			unchecked = append(unchecked, "exits of nodes")
		}
	}
	return []render.Fact{
		{"cluster", "already running" + render.Prefixed(" at ", render.List(endpoints))},
		{"unchecked", render.List(unchecked)},
	}
}
