// Package zone decides histories of a register in which no value is written twice, in O(n log n).
//
// In such a history each read shows which write it saw. The operations on one value form a cluster:
// its writer, then its readers. A compare-and-set from a to b must directly follow the cluster of a
// and begins that of b, so clusters are linked to chains, and a chain is one contiguous block of
// any linearization, in known order. Let f be the first return in a block and s its last call.
// Block A must come before block B if and only if f(A) < s(B): if A is not before B, all of B is
// before all of A. So the history is linearizable if and only if each block is consistent in itself
// and no two blocks must each come before the other. It is enough to look at pairs: the relation is
// a Ferrers relation, so a cycle in it has a chord, and a shortest cycle of three or more would
// need f1 ≥ s3 > f2 ≥ s1 > f3 ≥ s2 > f1.
//
// A block with f < s is a forward zone: the register held its value from f to s. Two forward zones
// that overlap are a contradiction, and so is a block whose calls and returns all lie inside a
// forward zone.
//
// The idea is from Gibbons and Korach, "Testing shared memories", SIAM J. Comput. 26(4), 1997,
// sections 4.1 and 4.3.
package zone

import (
	"cmp"
	"math"
	"slices"

	"github.com/raftcheck/raftcheck/linearizability/register"
)

const none = -1

// cluster summarizes the operations on one value: its writer and its readers.
type cluster struct {
	firstReadRet int64 // the first return of a reader
	lastReadCall int64 // the last call of a reader
	writer       int32 // index of the writer, or none
	next         int32 // index of the cas that replaces the value, or none
	reads        int32 // the number of readers; [decider.order] reuses it as an offset
}

// block is a chain of clusters.
type block struct {
	firstRet, lastCall int64          // f and s of the package comment
	head               register.Value // the value of the first cluster
}

// compare orders blocks by the start of their zones, backward zones first. If no two blocks
// contradict each other, that is an order in which they can have happened.
func (b *block) compare(o *block) int {
	if c := cmp.Compare(min(b.firstRet, b.lastCall), min(o.firstRet, o.lastCall)); c != 0 {
		return c
	}
	switch {
	case b.forward() == o.forward():
		return 0
	case o.forward():
		return -1
	}
	return 1
}

func (b *block) forward() bool { return b.firstRet < b.lastCall }

// decider is the state of one call of [Decide]. Its phases return ok = false, together with the
// final decision, if the later phases must not run.
type decider struct {
	ops      []register.Op
	required []bool    // the result of [register.Required]
	clusters []cluster // by value
	blocks   []block
	misses   []int32 // the indexes of the operations of kind Miss
}

// Decide decides ops. It is undecided if a value is written twice, or if a delete writes the
// initial value again. A Maybe whose value was never observed is taken as never applied, see
// [register.Normalize]. Each Miss is fitted into one order that is correct without it; if it does
// not fit, the result is undecided, unless it cannot fit into any order.
func Decide(ops []register.Op) register.Decision {
	top := topValue(ops)
	if int(top) > 2*len(ops)+16 {
		ops = renumber(ops)
		top = topValue(ops)
	}
	s := &decider{
		ops: ops, required: register.Required(ops), clusters: make([]cluster, top+1),
	}
	d := s.decide()
	d.Steps = int64(len(ops))
	return d
}

func undecided(reason string) register.Decision { return register.Decision{Reason: reason} }

func illegal(core ...int32) register.Decision {
	slices.Sort(core)
	return register.Decision{Answer: register.Illegal, Core: slices.Compact(core)}
}

func (s *decider) decide() register.Decision {
	if d, ok := s.collect(); !ok {
		return d
	}
	if d, ok := s.link(); !ok {
		return d
	}
	sortBlocks(s.blocks)
	if d, ok := s.checkBlocks(); !ok {
		return d
	}
	order := s.order()
	if len(s.misses) > 0 {
		return s.placeMisses(order)
	}
	return register.Decision{Answer: register.Legal, Order: order}
}

func topValue(ops []register.Op) (top register.Value) {
	for i := range ops {
		top = max(top, ops[i].A, ops[i].B)
	}
	return top
}

// renumber numbers the values densely, for histories that are part of longer ones.
func renumber(ops []register.Op) []register.Op {
	number := map[register.Value]register.Value{register.Absent: register.Absent}
	dense := func(v register.Value) register.Value {
		n, ok := number[v]
		if !ok {
			n = register.Value(len(number))
			number[v] = n
		}
		return n
	}
	out := slices.Clone(ops)
	for i := range out {
		out[i].A, out[i].B = dense(out[i].A), dense(out[i].B)
	}
	return out
}

// collect adds each operation to its cluster.
func (s *decider) collect() (d register.Decision, ok bool) {
	for v := range s.clusters {
		s.clusters[v] = cluster{firstReadRet: math.MaxInt64, lastReadCall: math.MinInt64, writer: none,
			next: none}
	}
	for i := range s.ops {
		o := &s.ops[i]
		if o.Mutates() && s.happened(o) {
			if o.B == register.Absent {
				return undecided("a delete writes what was there before"), false
			}
			if s.clusters[o.B].writer != none {
				return undecided("a value is written twice"), false
			}
			s.clusters[o.B].writer = int32(i)
		}
	}
	for i := range s.ops {
		o := &s.ops[i]
		if !s.happened(o) {
			continue
		}
		c := &s.clusters[o.A]
		switch o.Kind {
		case register.Read:
			c.firstReadRet, c.lastReadCall = min(c.firstReadRet, o.Ret), max(c.lastReadCall, o.Call)
			c.reads++
		case register.CAS:
			if c.next != none {
				return illegal(c.next, int32(i)), false
			}
			c.next = int32(i)
		case register.Miss:
			s.misses = append(s.misses, int32(i))
			continue
		case register.Impossible:
			return illegal(int32(i)), false
		default:
			continue
		}
		if c.writer == none && o.A != register.Absent {
			return illegal(int32(i)), false // nobody wrote what was found
		}
	}
	return d, true
}

// happened reports whether o must have taken effect.
func (s *decider) happened(o *register.Op) bool { return !o.Maybe || s.required[o.B] }

// link converts each chain of clusters to a block.
func (s *decider) link() (d register.Decision, ok bool) {
	s.blocks = make([]block, 0, len(s.clusters))
	linked := 0
	for v := range s.clusters {
		c := &s.clusters[v]
		initial := v == int(register.Absent)
		if initial && c.reads == 0 && c.next == none {
			continue
		}
		if !initial && (c.writer == none || s.ops[c.writer].Kind == register.CAS) {
			continue
		}
		n, d, ok := s.buildBlock(register.Value(v))
		if !ok {
			return d, false
		}
		linked += n
	}
	writers := 0
	for v := range s.clusters {
		if s.clusters[v].writer != none {
			writers++
		}
	}
	if linked == writers {
		return d, true
	}
	return s.proveCycle(), false
}

// buildBlock checks the chain that starts with the value head, and converts it to a block. It
// returns the number of writers in it.
func (s *decider) buildBlock(head register.Value) (writers int, d register.Decision, ok bool) {
	b := block{firstRet: math.MaxInt64, lastCall: math.MinInt64, head: head}
	if head == register.Absent {
		b.firstRet = math.MinInt64 // absent was there before anything
	}
	for v := head; ; {
		c := &s.clusters[v]
		if c.writer != none {
			writers++
			w := &s.ops[c.writer]
			if w.Ret < b.lastCall {
				return 0, s.proveChainOrder(head, v, true), false
			}
			b.firstRet, b.lastCall = min(b.firstRet, w.Ret), max(b.lastCall, w.Call)
		}
		if c.firstReadRet < b.lastCall {
			return 0, s.proveChainOrder(head, v, false), false
		}
		b.firstRet, b.lastCall = min(b.firstRet, c.firstReadRet), max(b.lastCall, c.lastReadCall)
		if c.next == none {
			break
		}
		v = s.ops[c.next].B
	}
	s.blocks = append(s.blocks, b)
	return writers, d, true
}

// checkBlocks looks for two blocks that must each come before the other.
func (s *decider) checkBlocks() (d register.Decision, ok bool) {
	last := none // the forward zone that began last
	for i := range s.blocks {
		b := &s.blocks[i]
		if last != none && b.firstRet < s.blocks[last].lastCall {
			// b begins inside the forward zone, and is forward itself or ends inside too
			if b.forward() || s.blocks[last].firstRet < b.lastCall {
				return s.proveConflict(last, i), false
			}
		}
		if b.forward() {
			last = i
		}
	}
	return d, true
}

// order returns the operations in order of the blocks, within a block by cluster, and within a
// cluster the readers by their calls.
func (s *decider) order() []int32 {
	at := int32(0)
	for v := range s.clusters {
		n := s.clusters[v].reads
		s.clusters[v].reads = at
		at += n
	}
	readers := make([]int32, at)
	for i := range s.ops {
		if o := &s.ops[i]; o.Kind == register.Read {
			c := &s.clusters[o.A]
			readers[c.reads] = int32(i)
			c.reads++ // finally the start of the next value's readers
		}
	}
	sorted := true
	for i := 1; i < len(s.ops); i++ {
		sorted = sorted && s.ops[i-1].Call <= s.ops[i].Call
	}
	order := make([]int32, 0, len(s.ops))
	for i := range s.blocks {
		for v := s.blocks[i].head; ; {
			c := &s.clusters[v]
			if c.writer != none {
				order = append(order, c.writer)
			}
			from := int32(0)
			if v > 0 {
				from = s.clusters[v-1].reads
			}
			clusterReaders := readers[from:c.reads]
			if !sorted {
				slices.SortFunc(clusterReaders, s.byCall)
			}
			order = append(order, clusterReaders...)
			if c.next == none {
				break
			}
			v = s.ops[c.next].B
		}
	}
	return order
}

func (s *decider) byCall(a, b int32) int { return cmp.Compare(s.ops[a].Call, s.ops[b].Call) }

// sortBlocks sorts blocks. They are nearly sorted if the operations are, so insertion sort is fast;
// if it needs too many moves, a general sort takes over.
func sortBlocks(blocks []block) {
	moves := 16 * len(blocks)
	for i := 1; i < len(blocks); i++ {
		b := blocks[i]
		at := i
		for at > 0 && b.compare(&blocks[at-1]) < 0 {
			blocks[at] = blocks[at-1]
			at--
			moves--
		}
		blocks[at] = b
		if moves < 0 {
			slices.SortFunc(blocks, func(a, b block) int { return a.compare(&b) })
			return
		}
	}
}
