// Package search decides any history of a register, by a depth-first search that is just in time:
// it goes from return to return, and lets an operation take effect only when a return requires it.
//
// A state of the search consists of its position, the value of the register, which open operations
// have taken effect, and how many indeterminate ones of each class were used. These reductions keep
// the number of states small, and the result exact:
//
//  1. Just in time (Lowe, "Testing for linearizability", CCPE 2017): a blind write or an
//     indeterminate operation takes effect before its return only if its value is observed next.
//     Any other can wait: once another blind write has followed it, it may as well have come just
//     before that one (it is "absorbed").
//  2. An open operation that only observes takes effect as soon as it can.
//  3. Of open operations with the same effect, the one that returns first takes effect first.
//  4. A value that is still to be observed, and cannot be written again, is not replaced.
//  5. Values that are never observed are treated as one value.
//  6. Indeterminate operations with the same effect are counted, not told apart.
//  7. A state is skipped if it used more indeterminate operations than another one that is
//     otherwise the same.
//
// The search may still need exponential time, and stops when the budget is used up.
package search

import (
	"context"

	"github.com/raftcheck/raftcheck/linearizability/register"
)

// Candidates are the operations that may take effect next, encoded as numbers: the open operations
// by slot, then absorb, then the classes of indeterminate operations.
const (
	absorb     = slots
	firstClass = slots + 1
)

// config is the part of a state that is copied as a whole.
type config struct {
	event int32 // the index of the current event
	value register.Value
	// open holds the slots in use, and done the slots whose operation has taken effect. absorbable
	// holds the slots of pending blind writes that can be absorbed, because another blind write took
	// effect after their call.
	open, done, absorbable mask
	used                   hash128 // hash of how many operations of each class were used
	lastBlind              int32   // index in order of the last blind write, or -1
	observed               bool    // false: the last value written must be observed next
	order, absorbed        int32   // the lengths of searcher.orderOps and searcher.absorptions
	undoLen                int32   // the length of searcher.undoLog
}

// frame is a state at a return whose operation has not taken effect yet, with the candidates to
// try.
type frame struct {
	config
	from, to, next int32 // indexes into candidates
}

// absorption is an operation that took effect just before the one at index before in order.
type absorption struct{ op, before int32 }

// change is an entry of the undo log: the old value of an element of searcher.arrays.
type change struct{ array, at, old int32 }

// The indexes of searcher.arrays.
const (
	inSlots int32 = iota
	inUsed
	inObservers
	inWriters
)

// searcher is the state of one search.
type searcher struct {
	*problem
	config
	frames      []frame
	candidates  []int32
	orderOps    []int32
	absorptions []absorption
	undoLog     []change

	slots     []int32    // the operation in each slot
	usedOf    []int32    // how many operations of each class were used
	observers []int32    // by value, the determinate observers still to take effect
	writers   []int32    // by value, the mutators still to take effect
	arrays    [4][]int32 // the four slices above, for the undo log

	visited       *antichains
	steps         int64
	furthestEvent int32 // the last event that was reached
}

// outcome says where advance stopped.
type outcome uint8

const (
	finished    outcome = iota // at the end: all operations took effect
	stuck                      // at a return that is impossible
	needsChoice                // at a return whose operation has not taken effect yet
)

// Decide decides ops within budget. States are compared by 128 bits of hash. If two different
// states had the same hash, a legal history could be called illegal. Callers that must rule this
// out can check the core by other means.
func Decide(
	ctx context.Context, ops []register.Op, budget register.Budget,
) register.Decision {
	p, ok := prepare(ops)
	if !ok {
		return register.Decision{Reason: "too many operations are open at once"}
	}
	s := newSearcher(p)
	d := s.run(ctx, budget)
	d.Steps = s.steps
	if d.Answer == register.Undecided && int(s.furthestEvent) < len(p.events) {
		e := p.events[s.furthestEvent]
		d.Upto = p.ops[e.op].Call
	}
	return d
}

func newSearcher(p *problem) *searcher {
	s := &searcher{
		problem: p, slots: make([]int32, slots), usedOf: make([]int32, len(p.classes)),
		observers: make([]int32, p.values), writers: make([]int32, p.values),
	}
	s.arrays = [...][]int32{s.slots, s.usedOf, s.observers, s.writers}
	s.lastBlind, s.observed = -1, true
	s.visited = newAntichains(p.classes)
	for i := range p.ops {
		o := &p.ops[i]
		if v, observes := o.Observes(); observes && !o.Maybe {
			s.observers[v]++
		}
		if o.Mutates() {
			s.writers[o.B]++
		}
	}
	return s
}

func (s *searcher) run(ctx context.Context, budget register.Budget) register.Decision {
	switch s.advance() {
	case finished:
		return s.legal()
	case stuck:
		return register.Decision{Answer: register.Illegal}
	}
	s.push()
	for len(s.frames) > 0 {
		f := &s.frames[len(s.frames)-1]
		s.restore(f)
		if f.next == f.to {
			s.candidates = s.candidates[:f.from]
			s.frames = s.frames[:len(s.frames)-1]
			continue
		}
		c := s.candidates[f.next]
		f.next++
		if s.steps++; s.steps > budget.Steps {
			return register.Decision{Reason: budget.Spent(ctx, s.steps)}
		}
		if s.steps&1023 == 1 {
			if ctx.Err() != nil {
				return register.Decision{Reason: budget.Spent(ctx, s.steps)}
			}
			if s.bytes() > budget.Bytes {
				return register.Decision{Reason: budget.Spent(ctx, s.steps)}
			}
		}
		switch s.take(c) {
		case finished:
			return s.legal()
		case needsChoice:
			s.push()
		}
	}
	return register.Decision{Answer: register.Illegal}
}

// bytes estimates the memory of the search from the approximate sizes of its elements.
func (s *searcher) bytes() int64 {
	return s.visited.bytes() + 160*int64(cap(s.frames)) + 12*int64(cap(s.undoLog)) +
		8*int64(cap(s.candidates)+cap(s.orderOps)) + 40*int64(len(s.ops))
}

// take lets candidate c take effect, and advances to the next choice.
func (s *searcher) take(c int32) outcome {
	e := s.events[s.event]
	switch {
	case c == absorb:
		s.absorptions = append(s.absorptions, absorption{e.op, s.lastBlind})
		s.absorbed++
		s.countPlaced(&s.ops[e.op])
		s.done.set(int32(e.slot))
		s.absorbable.clear(int32(e.slot))
	case c >= firstClass:
		k := c - firstClass
		i := s.classes[k].ops[s.usedOf[k]]
		s.setWithUndo(inUsed, k, s.usedOf[k]+1)
		s.used = s.used.plus(mix(1, uint64(k)))
		s.place(i)
		s.mutate(i)
	default:
		i := s.slots[c]
		s.place(i)
		s.done.set(c)
		s.absorbable.clear(c)
		s.mutate(i)
	}
	if s.done.has(int32(e.slot)) {
		s.observed = true
		return s.advance()
	}
	return s.visit()
}

// place appends operation i to the order.
func (s *searcher) place(i int32) {
	s.orderOps = append(s.orderOps[:s.order], i)
	s.order++
	s.countPlaced(&s.ops[i])
}

// countPlaced records that o has taken effect.
func (s *searcher) countPlaced(o *register.Op) {
	if v, observes := o.Observes(); observes && !o.Maybe {
		s.setWithUndo(inObservers, int32(v), s.observers[v]-1)
	}
	if o.Mutates() {
		s.setWithUndo(inWriters, int32(o.B), s.writers[o.B]-1)
	}
}

// mutate applies operation i, the last one in order, to the register, and lets all open observers
// take effect that can.
func (s *searcher) mutate(i int32) {
	o := &s.ops[i]
	s.value = o.B
	if o.Kind == register.Write {
		s.lastBlind = s.order - 1
		for left := s.open.without(s.done); ; {
			t := left.pop()
			if t < 0 {
				break
			}
			if s.ops[s.slots[t]].Kind == register.Write {
				s.absorbable.set(t)
			}
		}
	}
	saw := s.placeObservers()
	s.observed = saw || o.Kind == register.CAS && !o.Maybe
}

// placeObservers places every open observer that agrees with the current value, and reports whether
// there was any.
func (s *searcher) placeObservers() (saw bool) {
	for left := s.open.without(s.done); ; {
		t := left.pop()
		if t < 0 {
			return saw
		}
		if s.placeObserver(t) {
			saw = true
		}
	}
}

func (s *searcher) placeObserver(slot int32) bool {
	i := s.slots[slot]
	o := &s.ops[i]
	if o.Mutates() {
		return false
	}
	if _, ok := o.Step(s.value); !ok {
		return false
	}
	s.place(i)
	s.done.set(slot)
	return true
}

// advance goes on from the current event, which is a call or a return whose operation has taken
// effect.
func (s *searcher) advance() outcome {
	for int(s.event) < len(s.events) {
		e := s.events[s.event]
		slot := int32(e.slot)
		if !e.isReturn {
			s.setWithUndo(inSlots, slot, e.op)
			s.open.set(slot)
			s.placeObserver(slot)
			s.event++
			continue
		}
		if !s.done.has(slot) {
			return s.visit()
		}
		s.open.clear(slot)
		s.done.clear(slot)
		s.event++
	}
	return finished
}

// visit records the current state, which is at a return. It returns stuck if the returning
// operation can no longer take effect or the state was already explored, and needsChoice otherwise.
func (s *searcher) visit() outcome {
	s.furthestEvent = max(s.furthestEvent, s.event)
	o := &s.ops[s.events[s.event].op]
	if v, observes := o.Observes(); observes && v != s.value && s.writers[v] == 0 {
		return stuck
	}
	flags := uint64(s.event)<<33 | uint64(s.value)<<1
	if s.observed {
		flags |= 1
	}
	used := s.used
	if s.visited.width > 0 {
		used = hash128{} // it is compared class by class
	}
	h := used.chain(flags, s.done[0]).chain(s.absorbable[0], s.done[1]).chain(s.absorbable[1], 0)
	if s.visited.add(h, s.usedOf) {
		return needsChoice
	}
	return stuck
}

// push saves the current state and its candidates as a new frame.
func (s *searcher) push() {
	from := int32(len(s.candidates))
	s.choose()
	s.undoLen = int32(len(s.undoLog))
	s.frames = append(s.frames, frame{s.config, from, int32(len(s.candidates)), from})
}

// restore restores the state of f.
func (s *searcher) restore(f *frame) {
	for len(s.undoLog) > int(f.undoLen) {
		c := s.undoLog[len(s.undoLog)-1]
		s.undoLog = s.undoLog[:len(s.undoLog)-1]
		s.arrays[c.array][c.at] = c.old
	}
	s.config = f.config
	s.orderOps = s.orderOps[:s.order]
	s.absorptions = s.absorptions[:s.absorbed]
}

// setWithUndo sets an element of an array and records the old value.
func (s *searcher) setWithUndo(array, at, value int32) {
	element := &s.arrays[array][at]
	s.undoLog = append(s.undoLog, change{array, at, *element})
	*element = value
}

// legal returns the order that was found, with the absorbed operations in their places.
func (s *searcher) legal() register.Decision {
	order := make([]int32, 0, int(s.order)+len(s.absorptions))
	before := map[int32][]int32{}
	for _, a := range s.absorptions {
		before[a.before] = append(before[a.before], a.op)
	}
	for at, i := range s.orderOps[:s.order] {
		order = append(order, before[int32(at)]...)
		order = append(order, i)
	}
	return register.Decision{Answer: register.Legal, Order: order}
}
