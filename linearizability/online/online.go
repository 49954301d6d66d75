// Package online decides whether a register in which no value is written twice is linearizable
// while operations are still running, and reports a violation at the first event that proves it.
//
// It makes the decision of package zone, event by event. There, each value has a cluster of
// operations, and clusters that are linked by compare-and-sets form a block. With f the first
// return in a block and s its last call, two blocks A and B contradict each other if f(A) < s(B)
// and f(B) < s(A). Here f only decreases and s only increases, and both only when an operation
// ends. So it is enough to compare the block of the operation that ends with all others.
//
// Which others matter? Let T be the earliest call of an operation that is still open. Every
// operation that ends from now on was called at T or later. A block whose first return lies before
// T is settled: of all settled blocks only the greatest s counts, since a block whose s increases
// from now on gets an s above T. So a block must be compared with the greatest s of the settled
// blocks, and with the few that are not settled. A settled block A is dead once another block has s
// > f(A): a read of its value from now on is a violation. A dead value can be forgotten, since a
// read of an unknown value is a violation as well. So the memory needed grows with the number of
// open operations, and with the indeterminate writes that were never observed, which may take
// effect at any later time.
package online

import (
	"math"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/linearizability/register"
)

// Value is a value of a register. Different values must have different numbers.
type Value uint64

// Absent is the value of a register to which nothing was written.
const Absent Value = 0

// Violation is the operation at which the history ceased to be linearizable.
type Violation struct {
	// Class is the class of the finding. Value is the impossible value that was found.
	Class string
	Value Value
	// At is the id of the operation whose end proves it.
	At int64
}

// Op is an operation under way. The caller must not use it after it has ended.
type Op struct {
	kind       register.Kind
	a, b       Value // the value that it expects, and the value that it writes
	minCall    int64 // the earliest call of this operation and of later ones
	id         int64
	prev, next *Op
}

// cluster summarizes the operations on one value: its writer and its readers.
type cluster struct {
	value        Value
	call         int64 // the call of the writer, as far as it is known
	from         Value // for a cas, what it found
	isCAS        bool
	visited      bool     // markApplied has visited it; a second visit means a cycle
	firstReadRet int64    // the first return of a reader
	firstRet     int64    // the first return of any operation
	lastCall     int64    // the last call of any operation
	block        *block   // nil until the writer is known to have taken effect
	before       *cluster // the previous cluster of its block, unless that was forgotten
	after        *cluster
}

// block is a chain of clusters, all of whose writers took effect.
type block struct {
	firstRet, lastCall int64 // f and s of the package comment
	tail               *cluster
	head               *cluster
	lastDroppedCall    int64 // the last call in clusters that were forgotten
	settled            bool  // its first return came before the call of every open operation
}

// Checker checks one register. It must be used by one goroutine.
type Checker struct {
	clusters       map[Value]*cluster
	oldest         *Op // open operations in order of their calls
	newest         *Op
	pool           *Op // finished operations, for reuse
	unsettled      []*block
	live           []*block // settled blocks, in the order in which they were settled
	latest         *block   // the settled block with the latest last call
	secondLastCall int64    // the latest last call of the other settled blocks
	maxWritten     Value    // the greatest value that was written
	violation      *Violation
	undecided      string
	gaveUp         bool // GiveUp was called
}

// New returns a Checker for a register to which nothing was written.
func New() *Checker {
	c := &Checker{clusters: map[Value]*cluster{}, secondLastCall: math.MinInt64}
	k := &cluster{
		value: Absent, call: math.MinInt64, firstReadRet: math.MaxInt64,
		firstRet: math.MinInt64, lastCall: math.MinInt64,
	}
	c.clusters[Absent] = k
	b := &block{firstRet: math.MinInt64, lastCall: math.MinInt64, head: k, tail: k,
		lastDroppedCall: math.MinInt64}
	k.block = b
	c.settle(b)
	return c
}

// Violation returns the first violation, or nil if there is none so far.
func (c *Checker) Violation() *Violation { return c.violation }

// Undecided returns the reason why violations may have been missed: a compare-and-set was refused
// and the value that it found is unknown, a value was written twice, or a key was deleted. It is
// empty if everything was decided. A reported violation is always real.
func (c *Checker) Undecided() string { return c.undecided }

// Live returns the number of values in memory, which are those that may still be found.
func (c *Checker) Live() int { return len(c.clusters) }

// GiveUp makes the checker undecided for good, because of an operation that it does not support.
func (c *Checker) GiveUp(reason string) { c.undecided, c.gaveUp = reason, true }

// Begin begins an operation: a [register.Read], a [register.Write] of b or a [register.CAS] from a
// to b. Calls must come in order of their times. Each value may be written once, and values must be
// written in increasing order; otherwise the checker becomes undecided.
func (c *Checker) Begin(kind register.Kind, a, b Value, call, id int64) *Op {
	o := c.pool
	if o == nil {
		o = &Op{}
	} else {
		c.pool = o.next
	}
	*o = Op{kind: kind, a: a, b: b, minCall: call, id: id, prev: c.newest}
	wasIdle := c.newest == nil
	if wasIdle {
		c.oldest = o
	} else {
		c.newest.next = o
	}
	c.newest = o
	if wasIdle {
		c.prune()
	}
	for p := o.prev; p != nil && p.minCall > call; p = p.prev {
		p.minCall = call // calls came out of order
	}
	if kind == register.Write || kind == register.CAS {
		if b <= c.maxWritten {
			c.GiveUp("values were written out of order or more than once")
			return o
		}
		c.maxWritten = b
		c.clusters[b] = &cluster{
			value: b, call: call, from: a, isCAS: kind == register.CAS,
			firstReadRet: math.MaxInt64, firstRet: math.MaxInt64, lastCall: math.MinInt64,
		}
	}
	return o
}

// Ok ends o with success. found is the result of a read. call is the time when o really began,
// which may be later than the one given to Begin.
func (c *Checker) Ok(o *Op, found Value, call, ret int64) *Violation {
	switch o.kind {
	case register.Read:
		c.recordRead(found, call, ret, o.id, false)
	default:
		c.recordWrite(o, call, ret)
	}
	c.remove(o)
	return c.violation
}

// Refused ends a compare-and-set that failed because the value was another one. hasFound reports
// whether the value found is known. If it is the expected value, that is a violation.
func (c *Checker) Refused(o *Op, hasFound bool, found Value, call, ret int64) *Violation {
	c.forget(o)
	switch {
	case !hasFound:
		c.undecided = "a cas was refused, and what it found is not known"
	case found == o.a:
		c.fail(class.SpuriousCASFailure, found, o.id)
	default:
		c.recordRead(found, call, ret, o.id, false)
	}
	c.remove(o)
	return c.violation
}

// Fail ends o, which certainly had no effect.
func (c *Checker) Fail(o *Op) *Violation {
	if k := c.forget(o); k != nil && k.block != nil {
		c.fail(class.PhantomValue, o.b, o.id) // but its value was read
	}
	c.remove(o)
	return c.violation
}

// Info ends o, which began at call and may have taken effect, or may still do so.
func (c *Checker) Info(o *Op, call int64) *Violation {
	if o.kind != register.Read {
		c.recordWrite(o, call, register.Never)
	}
	c.remove(o)
	return c.violation
}

// forget removes and returns the cluster of an operation that wrote nothing.
func (c *Checker) forget(o *Op) *cluster {
	if o.kind == register.Read {
		return nil
	}
	k := c.clusters[o.b]
	if k != nil {
		delete(c.clusters, o.b)
	}
	return k
}

// remove removes o from the open operations.
func (c *Checker) remove(o *Op) {
	wasOldest := o.prev == nil
	if o.prev == nil {
		c.oldest = o.next
	} else {
		o.prev.next = o.next
	}
	if o.next == nil {
		c.newest = o.prev
	} else {
		o.next.prev = o.prev
	}
	o.prev, o.next = nil, c.pool
	c.pool = o
	if wasOldest {
		c.prune()
	}
}

// fail records the first violation. After [Checker.GiveUp] it records nothing, since the
// unsupported operation may explain what was found.
func (c *Checker) fail(kind class.Class, v Value, at int64) {
	if c.violation == nil && !c.gaveUp {
		c.violation = &Violation{Class: string(kind), Value: v, At: at}
	}
}
