package survey

import (
	"maps"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// learnForwarderFields adds rules for the fields that followers add to a read, in some or all of
// its forms. Unless they are known to forward the read, such a field could be state that the leader
// lacks, so they must have added it on the empty cluster too, to any read.
func (s *surveyor) learnForwarderFields(empty look, written []look) {
	for _, leader := range s.possibleLeaders() {
		var onEmpty []api.Path
		for _, row := range s.Reads {
			onEmpty = append(onEmpty, s.addedByFollowers(row, []look{empty}, leader)...)
		}
		for _, row := range s.Reads {
			for _, p := range s.addedByFollowers(row, append([]look{empty}, written...), leader) {
				if row.Follower == NeedsLeader || hasField(onEmpty, p) {
					row.ignore(p)
				}
			}
		}
	}
}

// possibleLeaders returns functions of which one gives the leader of a view. If the store does not
// say who leads, it may be any node.
func (s *surveyor) possibleLeaders() (all []func(view) string) {
	if s.hasLeader {
		return append(all, func(v view) string { return v.leader })
	}
	for _, node := range s.nodes {
		all = append(all, func(view) string { return node })
	}
	return all
}

// addedByFollowers returns the paths, with their status, that no response of the leader has. With
// the same arguments, all followers have such a field or none, and it has one value apart from the
// names of nodes.
func (s *surveyor) addedByFollowers(row *Row, looks []look, leaderOf func(view) string) []api.Path {
	values, isRuledOut := map[api.Path]map[string]bool{}, map[api.Path]bool{}
	for _, l := range looks {
		for _, read := range named(row.Name, l.reads) {
			having, followers := map[api.Path]int{}, map[int]int{} // the latter by status
			statusOf := map[api.Path]int{}
			for _, v := range l.views {
				r, ok := v.responses[read.ID()]
				if ok && v.node != leaderOf(v) {
					followers[r.Status]++
				}
				for path, value := range s.plainFields(r, v.node, leaderOf(v)) {
					if values[path] == nil {
						values[path] = map[string]bool{}
					}
					values[path][value], statusOf[path] = true, r.Status
					isRuledOut[path] = isRuledOut[path] || v.node == leaderOf(v)
					having[path]++
				}
			}
			for path, n := range having {
				isRuledOut[path] = isRuledOut[path] || n != followers[statusOf[path]]
			}
		}
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(values)), func(p api.Path) bool {
		return isRuledOut[p] || len(values[p]) > 1 || !hasLeaderResponse(row, looks, leaderOf, p)
	})
}

// hasLeaderResponse reports whether the leader has given a response with the status of a path.
func hasLeaderResponse(row *Row, looks []look, leaderOf func(view) string, p api.Path) bool {
	bare, _ := p.CutStatus()
	for _, l := range looks {
		for _, read := range named(row.Name, l.reads) {
			for _, v := range l.views {
				r, ok := v.responses[read.ID()]
				if ok && v.node == leaderOf(v) && bare.WithStatus(r.Status) == p {
					return true
				}
			}
		}
	}
	return false
}

// plainFields returns the values outside lists, without the names and the addresses of two nodes,
// by their path with its status.
func (s *surveyor) plainFields(r api.Response, node, leader string) map[api.Path]string {
	names := strings.NewReplacer(s.addresses[node], "", s.addresses[leader], "", node, "", leader, "")
	all := map[api.Path]string{}
	for path, values := range s.valuesByPath(r.Body) {
		if isOutsideLists(path, r) {
			all[path.WithStatus(r.Status)] = names.Replace(strings.Join(values, " "))
		}
	}
	return all
}

// isOutsideLists reports whether a path leads through objects alone, to a field of a response.
func isOutsideLists(path api.Path, r api.Response) bool {
	var field api.Field
	for name := range strings.SplitSeq(string(path), ".") {
		field = append(field, name)
	}
	value := field.ValueIn(r)
	return value != api.Missing && value[0] != '['
}

// hasField reports whether one of the rules has the path of another rule, for any status.
func hasField(rules []api.Path, rule api.Path) bool {
	path, _ := rule.CutStatus()
	return slices.ContainsFunc(rules, func(other api.Path) bool {
		bare, _ := other.CutStatus()
		return bare == path
	})
}
