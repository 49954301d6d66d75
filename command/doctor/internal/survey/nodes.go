package survey

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// view is what one node responded under one leader.
type view struct {
	node, leader string
	responses    map[string]api.Response // by the ID of the read
}

// look has the views of all nodes before a leader change, and then their views after it.
type look struct {
	reads []api.Request
	views []view
}

func (s *surveyor) lookAroundLeaderChange(
	ctx context.Context, c cluster.Cluster, reads []api.Request,
) (look, error) {
	views := s.viewsOf(ctx, reads, s.nodes)
	if err := s.changeLeader(ctx, c); err != nil {
		return look{}, err
	}
	// The new leader is asked twice, so that even its own reads show the fields that hold a time.
	views = append(views, s.viewsOf(ctx, reads, s.nodes[:1])...)
	wait.Sleep(ctx, readRounds*readPause)
	return look{reads, append(views, s.viewsOf(ctx, reads, s.nodes)...)}, nil
}

// slowKind is the time after which a view has enough responses to one kind of read, except in
// a new [form]. A store may wait a while for an object that does not exist.
const slowKind = 200 * time.Millisecond

func (s *surveyor) viewsOf(ctx context.Context, reads []api.Request, nodes []string) (all []view) {
	var running sync.WaitGroup
	for i, node := range nodes {
		v := view{node: node, leader: s.nodes[0], responses: map[string]api.Response{}}
		all = append(all, v)
		running.Go(func() {
			took, seen := map[string]time.Duration{}, forms{}
			for _, read := range reads {
				isNew := s.addForms(seen, read, s.statuses[read.ID()])
				if i > 0 && s.generator.IsLeaderOnly(read.Name) || took[read.Name] > slowKind && !isNew {
					continue
				}
				began := time.Now()
				if r, ok := s.ask(ctx, read, node); ok {
					v.responses[read.ID()] = r
				}
				took[read.Name] += time.Since(began)
			}
		})
	}
	running.Wait()
	return all
}

func responsesIn(views []view, read api.Request) (all []api.Response) {
	for _, v := range views {
		if r, ok := v.responses[read.ID()]; ok {
			all = append(all, r)
		}
	}
	return all
}

// on returns the responses of one node to each read of one kind.
func (l look) on(node string, row *Row) (byRead [][]api.Response) {
	views := slices.DeleteFunc(slices.Clone(l.views), func(v view) bool { return v.node != node })
	for _, read := range named(row.Name, l.reads) {
		byRead = append(byRead, responsesIn(views, read))
	}
	return byRead
}

// compareNodes compares the nodes after writes. It adds rules only for the fields that describe the
// answering node. onEmpty has the rules that the empty cluster needed.
func (s *surveyor) compareNodes(empty, written look, onEmpty []api.Path) {
	// A read that varies may change the state, and so have made the nodes differ.
	varies := slices.ContainsFunc(s.Reads, func(row *Row) bool { return row.Varies })
	looks := []look{written}
	for _, g := range s.missedBy(written) {
		looks = append(looks, g.look)
		for _, p := range g.restless {
			if !varies {
				s.rows[g.reads[0].Name].ignore(p)
			}
		}
	}
	s.learnForwarderFields(empty, looks)
	for _, l := range looks {
		s.learnNodeFields(l, onEmpty)
	}
	writer := written.views[0].node
	for _, row := range s.Reads {
		var after [][]api.Response
		for _, l := range looks {
			after = append(after, l.on(writer, row)...)
		}
		before := empty.on(writer, row)
		s.keepOddNodesVisible(row, written, onEmpty, s.changedByWrites(before, after))
		s.dropWideRules(row, before, after)
		if !varies {
			s.noteDifferences(row, empty, written)
		}
	}
	for _, row := range s.Reads {
		row.NamesNode = slices.DeleteFunc(row.NamesNode,
			func(p api.Path) bool { return slices.Contains(row.TooWide, p) })
		row.Rules.Ignore = slices.DeleteFunc(row.Rules.Ignore,
			func(p api.Path) bool { return slices.Contains(row.NamesNode, p) })
	}
}

// learnNodeFields adds rules for the fields that name the answering node, or that repeat a field
// with the same path that another read ignores, such as the term. Those that no empty node has
// shown also go to NamesNode.
func (s *surveyor) learnNodeFields(l look, onEmpty []api.Path) {
	names := []func(view) string{
		func(v view) string { return v.node }, func(v view) string { return s.addresses[v.node] },
		// The leader answers forwarded reads.
		func(v view) string { return v.leader }, func(v view) string { return s.addresses[v.leader] },
	}
	for _, read := range l.reads {
		row := s.rows[read.Name]
		for _, p := range s.learn(row.Rules, responsesIn(l.views, read)).Ignore {
			differsOnlyBy := func(textOf func(view) string) bool {
				return s.differsOnlyBy(l, read, p, textOf)
			}
			namesNode := slices.ContainsFunc(names, differsOnlyBy)
			if namesNode || slices.ContainsFunc(s.ignoredElsewhere(l, p), differsOnlyBy) {
				row.ignore(p)
			}
			if namesNode && !hasField(onEmpty, p) {
				row.NamesNode = append(row.NamesNode, p)
			}
		}
	}
}

// ignoredElsewhere returns a function for each read that ignores the path of a rule. It gives the
// value of that field in a view.
func (s *surveyor) ignoredElsewhere(l look, rule api.Path) (all []func(view) string) {
	path, _ := rule.CutStatus()
	for _, other := range l.reads {
		row, p := s.rows[other.Name], path.WithStatus(l.views[0].responses[other.ID()].Status)
		if slices.Contains(row.Rules.Ignore, p) && !slices.Contains(row.NamesNode, p) {
			all = append(all, func(v view) string { return s.valueIn(v, other, path) })
		}
	}
	return all
}

// differsOnlyBy reports whether the field of a rule is the same in all views, apart from a text.
func (s *surveyor) differsOnlyBy(
	l look, read api.Request, rule api.Path, textOf func(view) string,
) bool {
	path, _ := rule.CutStatus()
	rests := map[string]bool{} // what is left of the values without the text
	for _, v := range l.views {
		if r, ok := v.responses[read.ID()]; ok && path.WithStatus(r.Status) == rule {
			rests[strings.ReplaceAll(s.valueIn(v, read, path), textOf(v), "\x00")] = true
		}
	}
	return len(rests) == 1
}

func (s *surveyor) valueIn(v view, read api.Request, path api.Path) string {
	return strings.Join(s.valuesByPath(v.responses[read.ID()].Body)[path], " ")
}

// dropWideRules moves to row.TooWide the rules that would hide other fields than their own, or
// everything that the writes have changed. empty and written are the responses of one node.
func (s *surveyor) dropWideRules(row *Row, empty, written [][]api.Response) {
	changed := s.changedByWrites(empty, written)
	hidesAll := !slices.ContainsFunc(changed,
		func(p api.Path) bool { return !slices.Contains(row.Rules.Ignore, p) })
	row.Rules.Ignore = slices.DeleteFunc(row.Rules.Ignore, func(p api.Path) bool {
		isTooWide := hidesAll && slices.Contains(changed, p) ||
			slices.ContainsFunc(slices.Concat(written...),
				func(r api.Response) bool { return s.hidesOtherField(p, r) })
		if isTooWide {
			row.TooWide = append(row.TooWide, p)
		}
		return isTooWide
	})
}

// word matches a word, a number, a time or a random token.
var word = regexp.MustCompile(`[\w.:+/=-]+`)

// changedByWrites returns the paths, with their status, at which accepted reads have a value that
// the empty node did not show. If a field changed on the empty node too, as a clock does, only a
// value of another form counts.
func (s *surveyor) changedByWrites(empty, written [][]api.Response) (changed []api.Path) {
	var restless api.Rules
	for _, responses := range empty {
		restless = restless.With(s.learn(restless, responses))
	}
	type leaf struct {
		path  api.Path
		value string
	}
	leavesOf := func(byRead [][]api.Response) map[leaf]bool {
		all := map[leaf]bool{}
		for _, r := range slices.Concat(byRead...) {
			for path, values := range s.valuesByPath(r.Body) {
				path = path.WithStatus(r.Status)
				for _, value := range values {
					if slices.Contains(restless.Ignore, path) {
						value = word.ReplaceAllString(value, "")
					}
					all[leaf{path, value}] = !r.Refused
				}
			}
		}
		return all
	}
	old := leavesOf(empty)
	for l, isAccepted := range leavesOf(written) {
		if isAccepted && !old[l] {
			changed = append(changed, l.path)
		}
	}
	return changed
}

// hidesOtherField reports whether a rule removes more from a response than the values at its path:
// the siblings of an ID, or the fields of an object that was a single value in another response.
func (s *surveyor) hidesOtherField(rule api.Path, r api.Response) bool {
	path, _ := rule.CutStatus()
	left := s.valuesByPath(normalize(api.Rules{Ignore: []api.Path{rule}}, r).Body)
	return slices.ContainsFunc(slices.Collect(maps.Keys(s.valuesByPath(r.Body))),
		func(p api.Path) bool { return p != path && p != empties && left[p] == nil })
}
