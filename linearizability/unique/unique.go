// Package unique decides queues, bags and sets in which no element is added twice, in O(n log n).
// In such a history, a response shows which operation it depends on, so only an order of intervals
// must be found. If an element is added again, or the rules do not apply, the result is undecided.
//
// Callers should replay the order of a Legal decision instead of trusting this package.
package unique

import (
	"cmp"
	"slices"

	"github.com/raftcheck/raftcheck/linearizability/register"
)

// Op is an operation with the element that it adds or takes. It takes effect at one point in time
// from Call to Ret, both included.
type Op struct {
	// Element is the element that an operation adds or takes; it is empty for a read, and for an
	// operation that found nothing to take.
	Element string
	// Seen are the elements that a read returned.
	Seen []string
	// Adds and Takes say what the operation does; both are false for a read.
	Adds, Takes bool
	// Maybe says that it may take effect at any time from Call on, once, or never. The element that a
	// Maybe takes is unknown.
	Maybe     bool
	Call, Ret int64
}

func undecided(why string) register.Decision { return register.Decision{Reason: why} }

func illegal(core ...int32) register.Decision {
	return register.Decision{Answer: register.Illegal, Core: core}
}

// item is an element with the operations that add and take it; -1 if there is none.
type item struct{ add, take int32 }

// items pairs the operations that take an element with those that add it. It returns a decision
// instead if the pairing fails, and the caller must return that decision.
func items(ops []Op) ([]item, *register.Decision) {
	at := map[string]int{}
	var all []item
	for i := range ops {
		if !ops[i].Adds {
			continue
		}
		if _, again := at[ops[i].Element]; again {
			return nil, new(undecided("an element is put in twice"))
		}
		at[ops[i].Element] = len(all)
		all = append(all, item{int32(i), -1})
	}
	for i := range ops {
		if !ops[i].Takes || ops[i].Maybe || ops[i].Element == "" {
			continue
		}
		n, known := at[ops[i].Element]
		switch {
		case !known:
			return nil, new(illegal(int32(i)))
		case all[n].take >= 0:
			return nil, new(illegal(all[n].add, all[n].take, int32(i)))
		case ops[i].Ret < ops[all[n].add].Call:
			return nil, new(illegal(all[n].add, int32(i)))
		}
		all[n].take = int32(i)
	}
	return all, nil
}

// Bag decides a queue without order: each element is taken at most once, and not before it was
// added. Elements that remain matter only to operations that found the queue empty.
func Bag(ops []Op) register.Decision {
	all, d := items(ops)
	if d != nil {
		return *d
	}
	var p linearization
	held := presence(ops, all)
	full := union(held)
	hasUnknownTake := slices.ContainsFunc(ops, func(o Op) bool { return o.Takes && o.Maybe })
	if hasUnknownTake {
		if core := emptyBeforeTaken(ops, held); core != nil {
			return illegal(core...)
		}
	}
	for i := range ops {
		if !ops[i].Takes || ops[i].Maybe || ops[i].Element != "" {
			continue
		}
		at := emptyFrom(full, ops[i].Call)
		if at > ops[i].Ret {
			if hasUnknownTake {
				return undecided("an operation without an answer may have taken what is missing")
			}
			return illegal(append(holders(held, ops[i].Call), int32(i))...)
		}
		p.add(at, 1, int32(i))
	}
	for _, it := range all {
		if it.take < 0 && ops[it.add].Maybe {
			continue // no operation took it
		}
		add, take := &ops[it.add], it.take
		if take >= 0 && ops[take].Call <= add.Ret { // one right after the other
			at := max(add.Call, ops[take].Call)
			p.add(at, 0, it.add)
			p.add(at, 0, take)
			continue
		}
		p.add(add.Ret, 2, it.add)
		if take >= 0 {
			p.add(ops[take].Call, 0, take)
		}
	}
	return p.legal()
}

// emptyBeforeTaken finds an operation that found the queue empty while it held elements that were
// taken later, and returns it with the operations on those elements, or nil. No operation without
// a response can explain that, because an element is taken only once.
func emptyBeforeTaken(ops []Op, held []interval) (core []int32) {
	held = slices.DeleteFunc(slices.Clone(held), func(s interval) bool { return s.take < 0 })
	full := union(held)
	for i, o := range ops {
		if o.Takes && !o.Maybe && o.Element == "" && emptyFrom(full, o.Call) > o.Ret {
			return append(holders(held, o.Call), int32(i))
		}
	}
	return nil
}

// interval is the open interval in which an element is certainly in a queue.
type interval struct {
	from, to int64
	item
}

// presence returns the intervals of all elements, sorted by their start.
func presence(ops []Op, all []item) (held []interval) {
	for _, it := range all {
		s := interval{ops[it.add].Ret, register.Never, it}
		if it.take >= 0 {
			s.to = ops[it.take].Call
		}
		if s.from < s.to && !ops[it.add].Maybe {
			held = append(held, s)
		}
	}
	slices.SortFunc(held, func(a, b interval) int { return cmp.Compare(a.from, b.from) })
	return held
}

// union returns the times in which at least one element is in the queue, sorted.
func union(held []interval) (all []interval) {
	for _, s := range held {
		if n := len(all); n > 0 && s.from < all[n-1].to {
			all[n-1].to = max(all[n-1].to, s.to)
		} else {
			all = append(all, s)
		}
	}
	return all
}

// emptyFrom returns the first time from t on at which a queue can be empty.
func emptyFrom(full []interval, t int64) int64 {
	i, _ := slices.BinarySearchFunc(full, t, func(s interval, t int64) int {
		return cmp.Compare(s.to, t+1)
	})
	if i < len(full) && full[i].from < t {
		return full[i].to
	}
	return t
}

// holders returns the operations on a chain of elements of which at least one is in the queue at
// any time from t on.
func holders(held []interval, t int64) (core []int32) {
	for _, s := range held {
		if s.from < t && t < s.to {
			t = s.to
			if s.take >= 0 {
				core = append(core, s.take)
			}
			core = append(core, s.add)
		}
	}
	return core
}

// linearization collects the points in time at which operations take effect.
type linearization struct{ points []point }

// point is the linearization point of an operation. At equal times the smaller rank comes first,
// and at equal ranks the smaller seq.
type point struct {
	at        int64
	rank, seq int
	op        int32
}

func (p *linearization) add(t int64, rank int, op int32) {
	p.points = append(p.points, point{t, rank, len(p.points), op})
}

// legal returns a Legal decision with the operations in the order of their points.
func (p *linearization) legal() register.Decision {
	slices.SortFunc(p.points, func(a, b point) int {
		return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.rank, b.rank),
			cmp.Compare(a.seq, b.seq))
	})
	order := make([]int32, len(p.points))
	for i, m := range p.points {
		order[i] = m.op
	}
	return register.Decision{Answer: register.Legal, Order: order, Steps: int64(len(order))}
}
