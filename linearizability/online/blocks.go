package online

import (
	"math"

	"github.com/raftcheck/raftcheck/internal/finding/class"
)

// see records that v was found by an operation with these times. follows marks a compare-and-set,
// whose times belong to the cluster that it begins.
func (c *Checker) see(v Value, call, ret, id int64, follows bool) *cluster {
	k := c.clusters[v]
	if k == nil {
		c.fail(class.StaleRead, v, id) // forgotten, or never written
		return nil
	}
	if !c.happened(k, id) {
		return nil
	}
	if follows {
		return k
	}
	if ret < k.call {
		c.fail(class.PhantomValue, v, id)
		return nil
	}
	k.first = min(k.first, ret)
	c.note(k, call, ret, id)
	return k
}

// wrote records that a mutator has ended. ret is register.Never if its outcome is unknown.
func (c *Checker) wrote(o *Op, call, ret int64) {
	k := c.clusters[o.b]
	if k == nil {
		c.fail(class.StaleRead, o.b, o.id)
		return
	}
	k.call = max(k.call, call)
	if ret != math.MaxInt64 && !c.happened(k, o.id) {
		return
	}
	if k.block == nil {
		return // it may take effect at any later time
	}
	if k.first < k.call {
		c.fail(class.PhantomValue, o.b, o.id)
		return
	}
	c.note(k, k.call, ret, o.id)
}

// happened puts k into a block, since its writer took effect. It returns false if that is
// impossible.
func (c *Checker) happened(k *cluster, id int64) bool {
	if k.block != nil {
		return true
	}
	if !k.isCAS {
		b := &block{
			f: math.MaxInt64, s: k.call, head: k, tail: k, dropped: math.MinInt64,
		}
		c.unsettled = append(c.unsettled, b)
		k.block, k.late = b, k.call
		return true
	}
	if k.asked {
		c.fail(class.PhantomValue, k.value, id) // a cycle of compare-and-sets
		return false
	}
	k.asked = true
	from := c.see(k.from, 0, 0, id, true)
	if from == nil {
		return false
	}
	if from.after != nil || from.block.tail != from {
		c.fail(class.ConflictingCAS, k.from, id)
		return false
	}
	k.block, k.before, k.late = from.block, from, k.call
	from.after = k
	from.block.tail = k
	return c.raise(from.block, k.call, id)
}

// note adds the times of an operation on k to its block, and compares the block with the others.
func (c *Checker) note(k *cluster, call, ret, id int64) {
	b := k.block
	for p := k.after; p != nil; p = p.after {
		if p.early < call {
			c.fail(class.StaleRead, k.value, id)
			return
		}
	}
	earlier := b.dropped
	for p := k.before; p != nil; p = p.before {
		earlier = max(earlier, p.late)
	}
	if ret < earlier {
		c.fail(class.NonMonotonicRead, k.value, id)
		return
	}
	k.early, k.late = min(k.early, ret), max(k.late, call)
	b.f = min(b.f, ret)
	c.raise(b, call, id)
}

// raise updates the last call of b, and reports whether b contradicts no other block.
func (c *Checker) raise(b *block, call, id int64) bool {
	b.s = max(b.s, call)
	if b.settled {
		c.settledRose(b)
	}
	others := c.second
	if c.first != b {
		others = c.first.s
	}
	if others > b.f {
		c.fail(class.StaleRead, b.tail.value, id)
		return false
	}
	for _, o := range c.unsettled {
		if o != b && o.f < b.s && b.f < o.s {
			c.fail(class.StaleRead, b.tail.value, id)
			return false
		}
	}
	return true
}

// settledRose updates first and second after the last call of a settled block has changed.
func (c *Checker) settledRose(b *block) {
	switch {
	case c.first == nil || c.first == b:
		c.first = b
	case b.s > c.first.s:
		c.second = max(c.second, c.first.s)
		c.first = b
	default:
		c.second = max(c.second, b.s)
	}
}

// settle marks b as settled.
func (c *Checker) settle(b *block) {
	b.settled = true
	c.settledRose(b)
	c.live = append(c.live, b)
}

// clean settles the blocks whose first return came before the call of every open operation, and
// forgets dead blocks.
func (c *Checker) clean() {
	if c.oldest == nil {
		return // the time of the next call is unknown
	}
	oldest := c.oldest.low
	left := c.unsettled[:0]
	for _, b := range c.unsettled {
		if b.f < oldest {
			c.settle(b)
		} else {
			left = append(left, b)
		}
	}
	clear(c.unsettled[len(left):])
	c.unsettled = left
	alive := c.live[:0]
	for _, b := range c.live {
		if b != c.first && b.f < c.first.s {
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
	for k := b.head; k.after != nil && k.after.early < oldest; k = k.after {
		delete(c.clusters, k.value)
		b.dropped = max(b.dropped, k.late)
		b.head = k.after
		k.after.before = nil
	}
}
