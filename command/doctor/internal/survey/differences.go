package survey

import (
	"maps"
	"slices"

	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// variations returns how the nodes differ in a read despite some rules, before and after the leader
// change of a look.
func (s *surveyor) variations(row *Row, l look, rules api.Rules) (before, after api.Variation) {
	among := func(views []view) api.Variation {
		all := api.Variation{}
		for _, read := range named(row.Name, l.reads) {
			var reading api.Reading
			for _, v := range views {
				if r, ok := v.responses[read.ID()]; ok {
					reading.Add(api.Reply{Nodes: []string{v.node}, Response: normalize(rules, r)})
				}
			}
			s.comparer.AddVariation(all, nil, &reading, views[0].leader)
		}
		return all
	}
	return among(l.views[:len(s.nodes)]), among(l.views[len(l.views)-len(s.nodes):])
}

// keepOddNodesVisible removes a rule of the empty cluster if writes change its field, and the same
// nodes differ there before and after the leader change. An empty replica may be wrong already.
func (s *surveyor) keepOddNodesVisible(row *Row, l look, onEmpty, changed []api.Path) {
	before, after := s.variations(row, l, api.Rules{Unordered: row.Rules.Unordered})
	row.Rules.Ignore = slices.DeleteFunc(row.Rules.Ignore, func(p api.Path) bool {
		path, _ := p.CutStatus()
		first, second := before[string(path)], after[string(path)]
		isSame := len(s.nodes) > 2 && s.hasLeader && first.OffLeader &&
			slices.Equal(first.Odd, second.Odd)
		return isSame && slices.Contains(changed, p) && hasField(onEmpty, p)
	})
}

// noteDifferences sets row.AfterWrites if the nodes differ under the first leader. A difference
// only under the second one may be the lag of the node that was paused.
func (s *surveyor) noteDifferences(row *Row, empty, written look) {
	rules := row.Rules.With(api.Rules{Ignore: row.TooWide})
	before, after := s.variations(row, written, rules)
	if len(before) == 0 {
		return
	}
	maps.DeleteFunc(after, func(path string, _ api.Difference) bool {
		_, differedBefore := before[path]
		return !differedBefore
	})
	before.Merge(after)
	responsesOf := func(l look) (all []api.Response) {
		for _, read := range named(row.Name, l.reads) {
			for _, r := range responsesIn(l.views, read) {
				all = append(all, normalize(rules, r))
			}
		}
		return all
	}
	row.AfterWrites, row.Advice = before, before.Advice(responsesOf(empty), responsesOf(written))
}
