package object

import (
	"cmp"
	"context"
	"encoding/binary"
	"slices"

	"github.com/raftcheck/raftcheck/linearizability/register"
)

// search goes through the events of a history, which are the calls and returns in order of time. A
// configuration consists of the next event, the state, and the set of operations under way that
// have been placed.
//
//  1. next is the index of the next event.
//  2. open lists the operations that were called and have not returned, in order of their calls.
//     Operations that never return stay in it.
//  3. Each operation in open has its own slot, and placed is the set of slots of those that are in
//     order.
//  4. order holds the operations that were placed.
type search struct {
	ctx    context.Context
	ops    []Op
	step   Step
	budget register.Budget

	events []event
	slots  []int32 // by operation
	words  int     // the length of placed, a bit set of all slots

	next   int
	state  State
	placed []uint64
	order  []int32
	open   []int32

	frames  []frame
	choices []choice // choices to try, of all frames; the next one is last
	saved   []uint64 // the value of placed at each frame

	picks       []int32 // operations that can be placed next
	pickOfClass []int32 // by class, 1 + the index in picks
	failed      memo
	steps       int64
	upto        int64 // the latest return that the search has passed
	stopped     bool  // the budget ran out, or ctx is done
}

// event is a call or a return.
type event struct {
	at  int64
	op  int32
	ret bool
}

// frame is the configuration at which a choice was made, to go back to.
type frame struct {
	next        int
	state       State
	order       int // how many operations had been placed
	firstChoice int // the length of search.choices without the choices of this frame
}

// choice is an operation to place, and the state that it leads to.
type choice struct {
	op    int32
	state State
}

func newSearch(ctx context.Context, ops []Op, step Step, budget register.Budget) *search {
	s := &search{
		ctx: ctx, ops: ops, step: step, budget: budget, events: eventsOf(ops),
		slots: make([]int32, len(ops)), failed: memo{known: map[string]struct{}{}},
	}
	s.assignSlots()
	classes := int32(0)
	for i := range ops {
		classes = max(classes, ops[i].Class+1)
	}
	s.pickOfClass = make([]int32, classes)
	s.placed = make([]uint64, s.words)
	return s
}

// eventsOf returns the calls and returns in order of time. At equal times calls are first, so such
// operations overlap.
func eventsOf(ops []Op) []event {
	events := make([]event, 0, 2*len(ops))
	for i := range ops {
		events = append(events, event{ops[i].Call, int32(i), false})
		if ops[i].Ret != register.Never {
			events = append(events, event{ops[i].Ret, int32(i), true})
		}
	}
	slices.SortStableFunc(events, func(a, b event) int {
		switch {
		case a.at < b.at, a.at == b.at && !a.ret && b.ret:
			return -1
		case a.at == b.at && a.ret == b.ret:
			return 0
		}
		return 1
	})
	return events
}

// assignSlots assigns a free slot to each operation while it is under way.
func (s *search) assignSlots() {
	var free []int32
	used := int32(0)
	for _, e := range s.events {
		switch {
		case e.ret:
			free = append(free, s.slots[e.op])
		case len(free) > 0:
			s.slots[e.op] = free[len(free)-1]
			free = free[:len(free)-1]
		default:
			s.slots[e.op] = used
			used++
		}
	}
	s.words = int(used+63) / 64
}

func (s *search) isPlaced(op int32) bool {
	slot := s.slots[op]
	return s.placed[slot/64]&(1<<(slot%64)) != 0
}

func (s *search) togglePlaced(op int32) { s.placed[s.slots[op]/64] ^= 1 << (s.slots[op] % 64) }

// place appends op to the order.
func (s *search) place(op int32, state State) {
	s.togglePlaced(op)
	s.order = append(s.order, op)
	s.state = state
}

// run reports whether there is an order, and leaves it in s.order.
func (s *search) run() bool {
	s.placeObservers()
	for {
		if s.advance() {
			return true
		}
		if s.stopped {
			return false
		}
		s.pushChoices()
		if !s.backtrack() {
			return false
		}
	}
}

// backtrack goes back to the last frame with an untried choice, and takes that choice. It returns
// false if there is none.
func (s *search) backtrack() bool {
	for n := len(s.frames) - 1; n >= 0; n-- {
		if f := &s.frames[n]; f.firstChoice < len(s.choices) {
			s.restore(f, s.saved[n*s.words:])
			c := s.choices[len(s.choices)-1]
			s.choices = s.choices[:len(s.choices)-1]
			s.place(c.op, c.state)
			s.placeObservers()
			return true
		}
		s.frames, s.saved = s.frames[:n], s.saved[:n*s.words]
	}
	return false
}

// advance goes on to the first return of an operation that has not been placed. It returns true if
// there is none.
func (s *search) advance() bool {
	for ; s.next < len(s.events); s.next++ {
		e := s.events[s.next]
		switch {
		case !e.ret:
			s.open = append(s.open, e.op)
			if s.ops[e.op].Observer && len(s.successors(e.op)) > 0 {
				s.place(e.op, s.state)
			}
		case !s.isPlaced(e.op):
			return false
		default:
			s.upto = max(s.upto, e.at)
			s.togglePlaced(e.op)
			at := s.position(e.op)
			s.open = slices.Delete(s.open, at, at+1)
		}
	}
	return true
}

// placeObservers places all open observers that fit the state.
func (s *search) placeObservers() {
	for _, op := range s.open {
		if s.ops[op].Observer && !s.isPlaced(op) && len(s.successors(op)) > 0 {
			s.place(op, s.state)
		}
	}
}

// successors returns the states that op can lead to from the current state, and counts the step.
func (s *search) successors(op int32) []State {
	s.steps++
	if s.steps > s.budget.Steps || s.failed.bytes > s.budget.Bytes ||
		s.steps&1023 == 0 && s.ctx.Err() != nil {
		s.stopped = true
	}
	return s.step(s.state, s.ops[op].Class)
}

// pushChoices pushes a frame with the operations that can be placed next: first the one that must
// be placed now, then those that return soon. It does nothing if the configuration has been tried
// before.
func (s *search) pushChoices() {
	if !s.failed.add(s.next, s.state, s.placed) {
		return
	}
	s.frames = append(s.frames, frame{s.next, s.state, len(s.order), len(s.choices)})
	s.saved = append(s.saved, s.placed...)
	s.pickMutators()
	due := s.events[s.next].op
	slices.SortStableFunc(s.picks, func(a, b int32) int {
		switch {
		case a == due || b != due && s.ops[a].Ret < s.ops[b].Ret:
			return -1
		case b == due || s.ops[a].Ret > s.ops[b].Ret:
			return 1
		}
		return 0
	})
	for _, op := range slices.Backward(s.picks) {
		for _, state := range s.successors(op) {
			if !s.ops[op].Maybe || state != s.state {
				s.choices = append(s.choices, choice{op, state})
			}
		}
	}
}

// pickMutators sets picks to the open mutators that are not placed yet. From each class it takes
// only the operation that returns first.
func (s *search) pickMutators() {
	s.picks = s.picks[:0]
	for _, op := range s.open {
		o := &s.ops[op]
		if o.Observer || s.isPlaced(op) {
			continue
		}
		switch at := s.pickOfClass[o.Class]; {
		case at == 0:
			s.picks = append(s.picks, op)
			s.pickOfClass[o.Class] = int32(len(s.picks))
		case o.Ret < s.ops[s.picks[at-1]].Ret:
			s.picks[at-1] = op
		}
	}
	for _, op := range s.picks {
		s.pickOfClass[s.ops[op].Class] = 0
	}
}

// restore restores the configuration of f, with the given value of placed.
func (s *search) restore(f *frame, placed []uint64) {
	for s.next > f.next {
		s.next--
		if e := s.events[s.next]; e.ret {
			s.open = slices.Insert(s.open, s.position(e.op), e.op)
		} else {
			s.open = s.open[:len(s.open)-1]
		}
	}
	s.state = f.state
	copy(s.placed, placed)
	s.order = s.order[:f.order]
}

// position returns the place of op in open, whether it is there or not.
func (s *search) position(op int32) int {
	at, _ := slices.BinarySearchFunc(s.open, op, func(a, b int32) int {
		return cmp.Or(cmp.Compare(s.ops[a].Call, s.ops[b].Call), cmp.Compare(a, b))
	})
	return at
}

// memo holds configurations that cannot be completed.
type memo struct {
	known map[string]struct{}
	key   []byte
	bytes int64
}

// add remembers a configuration. It returns false if it was known.
func (m *memo) add(next int, state State, placed []uint64) bool {
	m.key = binary.LittleEndian.AppendUint32(m.key[:0], uint32(next))
	m.key = binary.LittleEndian.AppendUint32(m.key, uint32(state))
	for _, w := range placed {
		m.key = binary.LittleEndian.AppendUint64(m.key, w)
	}
	if _, known := m.known[string(m.key)]; known {
		return false
	}
	m.known[string(m.key)] = struct{}{}
	m.bytes += int64(len(m.key)) + 64
	return true
}
