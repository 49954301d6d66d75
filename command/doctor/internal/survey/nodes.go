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

// slowKind is the time after which a view has enough responses to one kind of read. A store may
// wait a while for an object that does not exist.
const slowKind = 200 * time.Millisecond

func (s *surveyor) viewsOf(ctx context.Context, reads []api.Request, nodes []string) (all []view) {
	var running sync.WaitGroup
	for i, node := range nodes {
		v := view{node: node, leader: s.nodes[0], responses: map[string]api.Response{}}
		all = append(all, v)
		running.Go(func() {
			took := map[string]time.Duration{}
			for _, read := range reads {
				if i > 0 && s.generator.IsLeaderOnly(read.Name) || took[read.Name] > slowKind {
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
	for _, read := range l.reads {
		if read.Name == row.Name {
			byRead = append(byRead, responsesIn(views, read))
		}
	}
	return byRead
}

// compareNodes compares the nodes after writes. It adds rules only for the fields that describe the
// answering node. Whatever else differs under the first leader goes to AfterWrites.
func (s *surveyor) compareNodes(l look) {
	for _, read := range l.reads {
		row := s.rows[read.Name]
		for _, p := range s.learn(row.Rules, responsesIn(l.views, read)).Ignore {
			if s.describesNode(l, read, p) {
				row.Rules.Ignore = append(row.Rules.Ignore, p)
			}
		}
	}
	if slices.ContainsFunc(s.Reads, func(row *Row) bool { return row.Varies }) {
		return // the reads themselves may have made the nodes differ
	}
	for _, read := range l.reads {
		row, responses := s.rows[read.Name], responsesIn(l.views[:len(s.nodes)], read)
		row.AfterWrites = row.AfterWrites.With(s.learn(row.Rules.With(row.AfterWrites), responses))
	}
}

// describesNode reports whether the field of a rule differs between the views only by the name or
// the address of the node, or of the leader, which answers forwarded reads. It may also repeat a
// field with the same path that another read already ignores, such as the term.
func (s *surveyor) describesNode(l look, read api.Request, rule api.Path) bool {
	path, _ := rule.CutStatus()
	valuesIn := func(v view, r api.Request) []string {
		return s.valuesByPath(v.responses[r.ID()].Body)[path]
	}
	names := []func(view) string{
		func(v view) string { return v.node }, func(v view) string { return s.addresses[v.node] },
		func(v view) string { return v.leader }, func(v view) string { return s.addresses[v.leader] },
	}
	for _, other := range l.reads {
		status := l.views[0].responses[other.ID()].Status
		if slices.Contains(s.rows[other.Name].Rules.Ignore, path.WithStatus(status)) {
			names = append(names, func(v view) string { return strings.Join(valuesIn(v, other), " ") })
		}
	}
	return slices.ContainsFunc(names, func(nameIn func(view) string) bool {
		rests := map[string]bool{} // what is left of the values without the name
		for _, v := range l.views {
			if r, ok := v.responses[read.ID()]; ok && path.WithStatus(r.Status) == rule {
				rests[strings.ReplaceAll(strings.Join(valuesIn(v, read), " "), nameIn(v), "\x00")] = true
			}
		}
		return len(rests) == 1
	})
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
