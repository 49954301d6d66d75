package txn

import (
	"cmp"
	"slices"
)

// graph holds the dependencies. Its nodes are the transactions, followed by helper nodes that
// replace many edges: if m transactions come before n others, a helper needs only m+n edges.
type graph struct {
	txnCount int // the number of nodes that are transactions
	out      [][]link
}

// link is an edge to a node. Edges that leave a helper are marked as ww, so that they are always
// followed (or as rt or so in the chains of these kinds); the edge that leads to the helper has the
// kind of the dependency.
type link struct {
	to int
	Edge
}

func (g *graph) addHelper() int {
	g.out = append(g.out, nil)
	return len(g.out) - 1
}

func (g *graph) add(from, to int, e Edge) {
	if from != to {
		g.out[from] = append(g.out[from], link{to, e})
	}
}

// buildGraph builds the graph.
func (a *analysis) buildGraph() {
	a.graph = graph{txnCount: len(a.txns), out: make([][]link, len(a.txns))}
	for _, o := range a.keys {
		if o.isList {
			a.addListEdges(o)
		} else {
			a.addRegisterEdges(o)
		}
	}
	if a.consistency.IsStrict() {
		a.addRealTimeEdges()
	} else if a.consistency.IsStrongSession() {
		a.addSessionEdges()
	}
}

// happened reports whether a transaction is known to have taken effect.
func (a *analysis) happened(i int) bool {
	return a.txns[i].Fate == Committed || a.txns[i].Fate == Open && a.wasRead[i]
}

// addListEdges adds the dependencies that follow from the order of a list. Elements that were never
// read come after all that were.
func (a *analysis) addListEdges(o *object) {
	order := o.longest.values
	for i := 1; i < len(order); i++ {
		a.graph.add(o.writers[order[i-1]].txn, o.writers[order[i]].txn, Edge{WW, o.key, order[i]})
	}
	var earlier []int // the transactions that come before all unread elements
	kind := map[int]EdgeKind{}
	if n := len(order); n > 0 {
		w := o.writers[order[n-1]].txn
		earlier, kind[w] = append(earlier, w), WW
	}
	for _, r := range o.reads {
		n := len(r.values)
		if n > 0 {
			v := r.values[n-1]
			a.graph.add(o.writers[v].txn, r.txn, Edge{WR, o.key, v})
		}
		if n < len(order) {
			a.graph.add(r.txn, o.writers[order[n]].txn, Edge{RW, o.key, order[n]})
			continue
		}
		if _, twice := kind[r.txn]; !twice {
			earlier, kind[r.txn] = append(earlier, r.txn), RW
		}
	}
	a.addUnreadEdges(o, order, earlier, kind)
}

// addUnreadEdges adds edges from the transactions in earlier to the transactions that appended
// elements which no read returned.
func (a *analysis) addUnreadEdges(o *object, order []string, earlier []int, kind map[int]EdgeKind) {
	inOrder := make(map[string]bool, len(order))
	for _, v := range order {
		inOrder[v] = true
	}
	var later []txnWrite
	for v, w := range o.writers {
		if !inOrder[v] && a.happened(w.txn) {
			later = append(later, txnWrite{w.txn, v})
		}
	}
	if len(later) == 0 || len(earlier) == 0 {
		return
	}
	slices.SortFunc(later, func(x, y txnWrite) int {
		return cmp.Or(cmp.Compare(x.txn, y.txn), cmp.Compare(x.value, y.value))
	})
	a.connectAll(o.key, earlier, kind, later)
}

// txnWrite is a value and the transaction that wrote it.
type txnWrite struct {
	txn   int
	value string
}

// connectAll orders each transaction in earlier before each writer in later, through a helper node.
// kind gives the kind of edge for each transaction in earlier. A transaction that is in both lists
// gets direct edges instead, so that it does not come before itself.
func (a *analysis) connectAll(key string, earlier []int, kind map[int]EdgeKind, later []txnWrite) {
	isLater := map[int]bool{}
	for _, p := range later {
		isLater[p.txn] = true
	}
	helper := a.graph.addHelper()
	for _, p := range later {
		if _, both := kind[p.txn]; !both {
			a.graph.add(helper, p.txn, Edge{WW, key, p.value})
		}
	}
	var both []int
	for _, i := range earlier {
		a.graph.add(i, helper, Edge{kind[i], key, ""})
		if isLater[i] {
			both = append(both, i)
		}
	}
	// Two transactions that are on both sides already make a cycle; more are not needed.
	for _, p := range later {
		if !slices.Contains(both[:min(len(both), 2)], p.txn) {
			continue
		}
		for _, i := range earlier {
			a.graph.add(i, p.txn, Edge{kind[i], key, p.value})
		}
	}
}

// addRegisterEdges adds the dependencies that follow from the known order of a register's versions:
// a transaction that read one version and wrote another wrote the next one. A transaction that
// found nothing, or the initial value, comes before all writers.
func (a *analysis) addRegisterEdges(o *object) {
	next := map[string]txnWrite{} // by version, "" for absent, the write that replaced it
	for _, r := range o.reads {
		if !a.isolated() {
			break // others may have written between its read and its write
		}
		if v, ok := a.lastWritten(r.txn, o.key); ok {
			next[version(r.values)] = txnWrite{r.txn, v}
		}
	}
	var first []string // the version that precedes all others
	if !a.consistency.IsStrict() {
		first = o.initial
	}
	hasRead := map[int]bool{}
	for _, r := range o.reads {
		hasRead[r.txn] = true
	}
	var blind []txnWrite
	for v, w := range o.writers {
		if w.last && a.happened(w.txn) && !hasRead[w.txn] && !slices.Contains(first, v) {
			blind = append(blind, txnWrite{w.txn, v})
		}
	}
	slices.SortFunc(blind, func(x, y txnWrite) int { return cmp.Compare(x.txn, y.txn) })
	helper := -1
	if len(blind) > 0 {
		helper = a.graph.addHelper()
		for _, p := range blind {
			a.graph.add(helper, p.txn, Edge{WW, o.key, p.value})
		}
	}
	for _, r := range o.reads {
		if len(r.values) > 0 {
			a.graph.add(o.writers[r.values[0]].txn, r.txn, Edge{WR, o.key, r.values[0]})
		}
		if helper >= 0 && slices.Equal(r.values, first) {
			a.graph.add(r.txn, helper, Edge{RW, o.key, ""})
		}
		n, known := next[version(r.values)]
		if !known {
			continue
		}
		a.graph.add(r.txn, n.txn, Edge{RW, o.key, n.value})
		if len(r.values) > 0 {
			a.graph.add(o.writers[r.values[0]].txn, n.txn, Edge{WW, o.key, n.value})
		}
	}
}

// version returns what a read of a register found as a text, with a distinct text for absent.
func version(values []string) string {
	if len(values) == 0 {
		return ""
	}
	return "=" + values[0]
}

// lastWritten returns the last value that a transaction wrote to a key.
func (a *analysis) lastWritten(i int, key string) (value string, ok bool) {
	for _, s := range a.txns[i].Steps {
		if s.Kind != Read && s.Key == key {
			value, ok = s.Value, true
		}
	}
	return value, ok
}

// addSessionEdges orders each committed transaction before the later transactions of its session.
// The edges pass through a chain of helpers, so that a cycle omits the transactions in between.
func (a *analysis) addSessionEdges() {
	chainEnds := map[int]int{}
	for i, t := range a.txns {
		if t.Session == 0 || !a.happened(i) {
			continue
		}
		helper := a.graph.addHelper()
		if end, ok := chainEnds[t.Session]; ok {
			a.graph.add(end, i, Edge{Kind: SO})
			a.graph.add(end, helper, Edge{Kind: SO})
		}
		if t.Fate == Committed {
			a.graph.add(i, helper, Edge{Kind: SO})
		}
		chainEnds[t.Session] = helper
	}
}

// addRealTimeEdges adds the real-time order. Each committed transaction has an edge to its own
// helper node, and the helpers form a chain in order of completion. Each transaction has an edge
// from the helper of the last transaction that ended before it began.
func (a *analysis) addRealTimeEdges() {
	var ends, begins []int
	for i := range a.txns {
		if a.txns[i].Fate == Committed {
			ends = append(ends, i)
		}
		if a.happened(i) {
			begins = append(begins, i)
		}
	}
	slices.SortStableFunc(ends, func(x, y int) int {
		return cmp.Compare(a.txns[x].To, a.txns[y].To)
	})
	slices.SortStableFunc(begins, func(x, y int) int {
		return cmp.Compare(a.txns[x].From, a.txns[y].From)
	})
	done, chainEnd := 0, -1
	for _, i := range begins {
		for done < len(ends) && a.txns[ends[done]].To < a.txns[i].From {
			h := a.graph.addHelper()
			a.graph.add(ends[done], h, Edge{Kind: RT})
			if chainEnd >= 0 {
				a.graph.add(chainEnd, h, Edge{Kind: RT})
			}
			chainEnd = h
			done++
		}
		if chainEnd >= 0 {
			a.graph.add(chainEnd, i, Edge{Kind: RT})
		}
	}
}
