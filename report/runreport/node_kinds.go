package runreport

import (
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/report/render"
)

// nodesByKind returns "server: n1, n2, n3; proxy: n4", or "" if all nodes are alike.
func nodesByKind(kinds history.Kinds) string {
	var parts []string
	for _, k := range kinds {
		parts = append(parts, k.Name+": "+render.List(k.Nodes))
	}
	return strings.Join(parts, "; ")
}

// groupByKind orders lanes by the kinds of their nodes, and gives each group a heading.
func groupByKind(lanes []nodeLane, kinds history.Kinds) (grouped []nodeLane) {
	if len(kinds) == 0 {
		return lanes
	}
	for _, k := range kinds {
		group := slices.DeleteFunc(slices.Clone(lanes), func(l nodeLane) bool {
			return kinds.Of(l.Node).Name != k.Name
		})
		if len(group) > 0 {
			group[0].Kind, group[0].Duties = k.Name, duties(k)
		}
		grouped = append(grouped, group...)
	}
	return grouped
}

// duties says what the nodes of a kind do.
func duties(k topology.Kind[string]) string {
	var all []string
	if k.Votes {
		all = append(all, "votes")
	}
	if k.Serves {
		all = append(all, "serves clients")
	}
	if k.Needed > 0 {
		all = append(all, fmt.Sprintf("%d needed", k.Needed))
	}
	return render.List(all)
}
