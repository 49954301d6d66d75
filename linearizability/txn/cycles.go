package txn

import (
	"math"
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/finding/limit"
)

// kinds is a set of kinds of edges.
type kinds uint8

func kindsOf(all ...EdgeKind) (s kinds) {
	for _, k := range all {
		s |= 1 << k
	}
	return s
}

func (s kinds) has(k EdgeKind) bool { return s&(1<<k) != 0 }

// stages are the anomalies, the most severe first, each with the kinds of edges in its cycles. A
// cycle with at most one rw edge gets the class name, and a cycle with several gets the class many.
// A model that allows many still excludes nonadjacent, in which no rw edge follows another.
var stages = [...]struct {
	name, many, nonadjacent class.Class
	kinds                   kinds
}{
	{class.G0, class.G0, "", kindsOf(WW)},
	{class.G1c, class.G1c, "", kindsOf(WW, WR)},
	{class.GSingle, class.G2Item, class.GNonadjacent, kindsOf(WW, WR, RW)},
	{class.G0Process, class.G0Process, "", kindsOf(WW, SO)},
	{class.G1cProcess, class.G1cProcess, "", kindsOf(WW, WR, SO)},
	{class.GSingleProcess, class.G2ItemProcess, class.GNonadjacentProcess, kindsOf(WW, WR, RW, SO)},
	{class.G0Realtime, class.G0Realtime, "", kindsOf(WW, RT)},
	{class.G1cRealtime, class.G1cRealtime, "", kindsOf(WW, WR, RT)},
	{class.GSingleRealtime, class.G2ItemRealtime, "", kindsOf(WW, WR, RW, RT)},
}

// checkCycles looks for cycles, in which transactions would have to come before themselves.
func (a *analysis) checkCycles() {
	everywhere := make([]int, len(a.graph.out)) // start with all nodes in one component
	cyclic := a.graph.components(kindsOf(WW, WR, RW, RT, SO), everywhere)
	if len(cyclic.members) == 0 {
		return
	}
	for _, s := range stages {
		if !a.consistency.excludes(s.name) {
			continue
		}
		parts := a.graph.components(s.kinds, cyclic.of)
		many, componentOf := s.many, []int(nil)
		if !a.consistency.excludes(many) {
			many, componentOf = s.nonadjacent, a.graph.positionComponents(s.kinds, parts.of)
		}
		for _, members := range parts.members {
			c := search{g: &a.graph, kinds: s.kinds, within: parts.of, comp: parts.of[members[0]]}
			if x, ok := c.shortest(members, componentOf); ok {
				x.Name = string(s.name)
				if countRW(x.Edges) > 1 {
					x.Name = string(many)
				}
				x.Shown = a.orderWitnesses(&x)
				a.report(x)
			}
		}
		if len(a.anomalies) > 0 {
			return
		}
	}
}

func countRW(edges []Edge) (n int) {
	for _, e := range edges {
		if e.Kind == RW {
			n++
		}
	}
	return n
}

// orderWitnesses returns the transactions whose reads of whole lists prove the order of writes in a
// cycle.
func (a *analysis) orderWitnesses(x *Anomaly) (all []int) {
	for _, e := range x.Edges {
		if o := a.objects[e.Key]; e.Kind == WW && o.isList && len(o.longest.values) > 0 &&
			!slices.Contains(x.Txns, o.longest.txn) && !slices.Contains(all, o.longest.txn) {
			all = append(all, o.longest.txn)
		}
	}
	return all
}

// search looks for a short cycle in a strongly connected component.
type search struct {
	g      *graph
	kinds  kinds
	within []int // by node, its component
	comp   int   // the component that is searched
	work   int   // the number of edges visited
	// noAdjacentRW says that a cycle must not have two adjacent rw edges.
	noAdjacentRW bool
}

// shortest returns a short cycle, if possible with a single rw edge. If componentOf is not nil, it
// is the result of [graph.positionComponents], and the cycle has no adjacent rw edges.
//
// Only the search for a single rw edge and the search for a shorter cycle are bounded by
// [limit.CycleWork], so a cycle is never missed.
func (s *search) shortest(members, componentOf []int) (Anomaly, bool) {
	canStart := func(int, *link) bool { return true }
	if componentOf != nil {
		canStart = func(from int, l *link) bool {
			component := componentOf[position{from, false}.id()]
			return l.Kind == RW && component >= 0 && component == componentOf[position{l.to, true}.id()]
		}
	}
	if s.kinds.has(RW) {
		x, ok := s.shortestFrom(members, s.kinds&^kindsOf(RW), func(from int, l *link) bool {
			return l.Kind == RW && canStart(from, l) && s.work <= limit.CycleWork.Value()
		})
		if ok {
			return x, true
		}
	}
	if componentOf != nil {
		s.noAdjacentRW, s.work = true, 0
	}
	return s.shortestFrom(members, s.kinds, canStart)
}

// shortestFrom returns a short cycle that begins with an edge for which canStart returns true, and
// continues over edges of the given kinds.
func (s *search) shortestFrom(
	members []int, ks kinds, canStart func(from int, l *link) bool,
) (best Anomaly, found bool) {
	for _, v := range members {
		if v >= s.g.txnCount || found && s.work > limit.CycleWork.Value() {
			continue
		}
		for i := range s.g.out[v] {
			l := &s.g.out[v][i]
			if !s.allowed(l, s.kinds) || !canStart(v, l) {
				continue
			}
			x, ok := s.cycle(v, l, ks)
			if ok && (!found || len(x.Txns) < len(best.Txns)) {
				best, found = x, true
			}
		}
	}
	return best, found
}

func (s *search) allowed(l *link, ks kinds) bool {
	return ks.has(l.Kind) && s.within[l.to] == s.comp
}

// cycle returns the shortest cycle that starts with the edge first from the node from and continues
// over edges of the given kinds. Edges that leave a helper node (see [graph]) do not count towards
// the length.
func (s *search) cycle(from int, first *link, ks kinds) (Anomaly, bool) {
	type came struct {
		from position
		link *link
	}
	begin, end := position{first.to, s.noAdjacentRW}, position{from, false}
	cost := map[position]int{begin: 0}
	reachedBy := map[position]came{}
	var layer, next []position
	layer = append(layer, begin)
	for len(layer) > 0 {
		for at := 0; at < len(layer); at++ {
			v := layer[at]
			if v.node == from {
				continue
			}
			step := 1
			if v.node >= s.g.txnCount {
				step = 0
			}
			for i := range s.g.out[v.node] {
				l := &s.g.out[v.node][i]
				s.work++
				to, ok := s.g.follow(v, l, s.noAdjacentRW)
				old, known := cost[to]
				if !known {
					old = math.MaxInt
				}
				if !ok || !s.allowed(l, ks) || cost[v]+step >= old {
					continue
				}
				cost[to], reachedBy[to] = cost[v]+step, came{v, l}
				if step == 0 {
					layer = append(layer, to)
				} else {
					next = append(next, to)
				}
			}
		}
		if _, arrived := reachedBy[end]; arrived {
			break
		}
		layer, next = next, layer[:0]
	}
	if _, arrived := reachedBy[end]; !arrived {
		return Anomaly{}, false
	}
	var links []*link
	for v := end; v != begin; v = reachedBy[v].from {
		links = append(links, reachedBy[v].link)
	}
	links = append(links, first)
	slices.Reverse(links)
	return s.anomaly(from, links), true
}

// position is a node together with how the search reached it. rw is set if the last edge was an rw
// edge, so that no other rw edge may follow.
type position struct {
	node int
	rw   bool
}

// id numbers the positions of a graph from 0.
func (v position) id() int {
	if v.rw {
		return 2*v.node + 1
	}
	return 2 * v.node
}

// follow returns the position after an edge, or false if the edge must not be taken, since
// noAdjacentRW is set and it is the second rw edge in a row. An edge that leaves a helper continues
// the edge that led there.
func (g *graph) follow(v position, l *link, noAdjacentRW bool) (position, bool) {
	if v.node >= g.txnCount {
		return position{l.to, v.rw}, true
	}
	rw := noAdjacentRW && l.Kind == RW
	return position{l.to, rw}, !rw || !v.rw
}

// anomaly converts links to an anomaly without helpers: the edge that leads to a helper gives the
// kind of the dependency, the edge that leaves it the key and the value.
func (s *search) anomaly(from int, links []*link) (x Anomaly) {
	x.Txns = []int{from}
	var e *Edge
	for i, l := range links {
		if e == nil {
			e = &Edge{Kind: l.Kind}
		}
		if l.to >= s.g.txnCount {
			continue
		}
		e.Key, e.Value = l.Key, l.Value
		x.Edges = append(x.Edges, *e)
		e = nil
		if i < len(links)-1 {
			x.Txns = append(x.Txns, l.to)
		}
	}
	return shortened(x)
}

// shortened removes transactions between two writes of the same key: the writer of a later version
// comes after all writers of earlier ones.
func shortened(x Anomaly) Anomaly {
	for i := 0; i+1 < len(x.Edges) && len(x.Txns) > 2; {
		e, f := x.Edges[i], x.Edges[i+1]
		if e.Kind == WW && f.Kind == WW && e.Key == f.Key {
			x.Edges = slices.Delete(x.Edges, i, i+1)
			x.Txns = slices.Delete(x.Txns, i+1, i+2)
		} else {
			i++
		}
	}
	return x
}
