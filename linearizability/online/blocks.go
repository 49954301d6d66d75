package online

import (
	"math"

	"github.com/raftcheck/raftcheck/harness/finding/class"
)

// recordRead records that an operation with these times found v. It returns the cluster of v, or
// nil if v cannot have been found. byCAS marks a compare-and-set, whose times belong to the cluster
// of the value that it writes.
func (c *Checker) recordRead(v Value, call, ret, id int64, byCAS bool) *cluster {
	k := c.clusters[v]
	if k == nil {
		c.fail(class.StaleRead, v, id) // forgotten, or never written
		return nil
	}
	if !c.markApplied(k, id) {
		return nil
	}
	if byCAS {
		return k
	}
	if ret < k.call {
		c.fail(class.PhantomValue, v, id)
		return nil
	}
	k.firstReadRet = min(k.firstReadRet, ret)
	c.addTimes(k, call, ret, id)
	return k
}

// recordWrite records that a mutator has ended. ret is register.Never if its outcome is unknown.
func (c *Checker) recordWrite(o *Op, call, ret int64) {
	k := c.clusters[o.b]
	if k == nil {
		c.fail(class.StaleRead, o.b, o.id)
		return
	}
	k.call = max(k.call, call)
	if ret != math.MaxInt64 && !c.markApplied(k, o.id) {
		return
	}
	if k.block == nil {
		return // it may take effect at any later time
	}
	if k.firstReadRet < k.call {
		c.fail(class.PhantomValue, o.b, o.id)
		return
	}
	c.addTimes(k, k.call, ret, o.id)
}

// markApplied puts k into a block, since its writer took effect. It returns false if that is
// impossible.
func (c *Checker) markApplied(k *cluster, id int64) bool {
	if k.block != nil {
		return true
	}
	if !k.isCAS {
		b := &block{
			firstRet: math.MaxInt64, lastCall: k.call, head: k, tail: k, lastDroppedCall: math.MinInt64,
		}
		c.unsettled = append(c.unsettled, b)
		k.block, k.lastCall = b, k.call
		return true
	}
	if k.visited {
		c.fail(class.PhantomValue, k.value, id) // a cycle of compare-and-sets
		return false
	}
	k.visited = true
	from := c.recordRead(k.from, 0, 0, id, true)
	if from == nil {
		return false
	}
	if from.after != nil || from.block.tail != from {
		c.fail(class.ConflictingCAS, k.from, id)
		return false
	}
	k.block, k.before, k.lastCall = from.block, from, k.call
	from.after = k
	from.block.tail = k
	return c.raiseLastCall(from.block, k.call, id)
}

// addTimes adds the times of an operation on k to its block, and compares the block with the
// others.
func (c *Checker) addTimes(k *cluster, call, ret, id int64) {
	b := k.block
	for p := k.after; p != nil; p = p.after {
		if p.firstRet < call {
			c.fail(class.StaleRead, k.value, id)
			return
		}
	}
	earlier := b.lastDroppedCall
	for p := k.before; p != nil; p = p.before {
		earlier = max(earlier, p.lastCall)
	}
	if ret < earlier {
		c.fail(class.NonMonotonicRead, k.value, id)
		return
	}
	k.firstRet, k.lastCall = min(k.firstRet, ret), max(k.lastCall, call)
	b.firstRet = min(b.firstRet, ret)
	c.raiseLastCall(b, call, id)
}

// raiseLastCall updates the last call of b, and reports whether b contradicts no other block.
func (c *Checker) raiseLastCall(b *block, call, id int64) bool {
	b.lastCall = max(b.lastCall, call)
	if b.settled {
		c.updateLatest(b)
	}
	others := c.secondLastCall
	if c.latest != b {
		others = c.latest.lastCall
	}
	if others > b.firstRet {
		c.fail(class.StaleRead, b.tail.value, id)
		return false
	}
	for _, o := range c.unsettled {
		if o != b && o.firstRet < b.lastCall && b.firstRet < o.lastCall {
			c.fail(class.StaleRead, b.tail.value, id)
			return false
		}
	}
	return true
}

// updateLatest updates c.latest and c.secondLastCall after the last call of the settled block b has
// changed.
func (c *Checker) updateLatest(b *block) {
	switch {
	case c.latest == nil || c.latest == b:
		c.latest = b
	case b.lastCall > c.latest.lastCall:
		c.secondLastCall = max(c.secondLastCall, c.latest.lastCall)
		c.latest = b
	default:
		c.secondLastCall = max(c.secondLastCall, b.lastCall)
	}
}

// settle marks b as settled: its first return came before the call of every open operation.
func (c *Checker) settle(b *block) {
	b.settled = true
	c.updateLatest(b)
	c.live = append(c.live, b)
}

// prune settles the blocks whose first return came before the call of every open operation, and
// forgets dead blocks.
func (c *Checker) prune() {
	if c.oldest == nil {
		return // the time of the next call is unknown
	}
	oldest := c.oldest.minCall
	left := c.unsettled[:0]
	for _, b := range c.unsettled {
		if b.firstRet < oldest {
			c.settle(b)
		} else {
			left = append(left, b)
		}
	}
	clear(c.unsettled[len(left):])
	c.unsettled = left
	alive := c.live[:0]
	for _, b := range c.live {
		if b != c.latest && b.firstRet < c.latest.lastCall {
			c.drop(b.head)
			continue
		}
		c.shorten(b, oldest)
		alive = append(alive, b)
	}
	clear(c.live[len(alive):])
	c.live = alive
}

// drop forgets a cluster and those after it.
func (c *Checker) drop(k *cluster) {
	for ; k != nil; k = k.after {
		delete(c.clusters, k.value)
	}
}

// shorten forgets the first clusters of b that can no longer be read, because an operation on a
// later cluster returned before the call of every open operation.
func (c *Checker) shorten(b *block, oldest int64) {
	for k := b.head; k.after != nil && k.after.firstRet < oldest; k = k.after {
		delete(c.clusters, k.value)
		b.lastDroppedCall = max(b.lastDroppedCall, k.lastCall)
		b.head = k.after
		k.after.before = nil
	}
}
