package proof

import (
	"cmp"
	"math"
	"math/bits"
	"slices"

	"github.com/raftcheck/raftcheck/linearizability/register"
)

// Object describes the operations on an object by their indexes in its history. States are numbers,
// which are equal if and only if the states are.
type Object struct {
	// Times returns the interval in which an operation took effect, both ends included; ret is
	// [register.Never] if it may not have taken effect.
	Times func(i int32) (call, ret int64)
	// Observes reports whether an operation never changes the state.
	Observes func(i int32) bool
	// Step appends to next the states in which an operation can leave the object.
	Step func(next []uint32, state uint32, i int32) []uint32
	// Other is like Step for operations outside the core, the set that [Object.Proves] checks. It may
	// return more states than the operation can really produce.
	Other func(next []uint32, state uint32, i int32) []uint32
	// Twins reports whether two operations are indeterminate and have the same effect. It may be nil.
	Twins func(i, j int32) bool
}

// Proves reports whether the operations in core certainly have no valid order, whichever of the
// operations in others also take effect. from holds the possible states before the first call of
// the core, so others need not contain operations that had returned by then. Proves subtracts its
// work from *steps, and returns false if that budget runs out.
func (x *Object) Proves(core, others []int32, from []uint32, steps *int64) bool {
	f := &frontier{Object: x, steps: steps, known: map[state]bool{}}
	for _, s := range from {
		f.addState(state{value: s})
	}
	for _, e := range x.events(core, others) {
		switch {
		case e.inCore && e.isReturn:
			f.finish(e.op)
		case e.inCore:
			if !f.call(e.op) {
				return false
			}
		case e.isReturn:
			f.others = slices.DeleteFunc(f.others, func(i int32) bool { return i == e.op })
		default:
			f.callOther(e.op)
		}
		if *steps <= 0 {
			return false
		}
		if len(f.states) == 0 {
			return true
		}
	}
	return false
}

// event is a call or a return of an operation.
type event struct {
	at               int64
	op               int32
	isReturn, inCore bool
}

// events returns the calls and returns that matter to the core, in order. At equal times calls come
// first.
func (x *Object) events(core, others []int32) []event {
	var all []event
	add := func(i int32, inCore bool) {
		call, ret := x.Times(i)
		all = append(all, event{call, i, false, inCore})
		if ret != register.Never {
			all = append(all, event{ret, i, true, inCore})
		}
	}
	first, last := x.span(core)
	for _, i := range core {
		add(i, true)
	}
	for _, i := range others {
		if call, ret := x.Times(i); call <= last && ret >= first {
			add(i, false)
		}
	}
	slices.SortFunc(all, func(a, b event) int {
		switch {
		case a.at != b.at:
			return cmp.Compare(a.at, b.at)
		case a.isReturn == b.isReturn:
			return cmp.Compare(a.op, b.op)
		case a.isReturn:
			return 1
		}
		return -1
	})
	return all
}

// span returns the time of the first call and of the last return.
func (x *Object) span(core []int32) (first, last int64) {
	first, last = math.MaxInt64, math.MinInt64
	for _, i := range core {
		call, ret := x.Times(i)
		first = min(first, call)
		if ret != register.Never {
			last = max(last, ret)
		}
	}
	return first, last
}

// state is one possible situation at a point in time. value is the state of the object. placed has
// a bit for each slot of [frontier.open] whose operation has already taken effect.
type state struct {
	placed uint64
	value  uint32
}

// frontier holds all states that are possible at one point in time.
type frontier struct {
	*Object
	steps  *int64
	states []state
	known  map[state]bool
	// Each operation of the core takes a slot in open until it returns; used has a bit per taken slot.
	open [64]int32
	used uint64
	// earlierTwins[slot] has a bit for each twin ([Object.Twins]) that was called earlier. Twins can
	// take each other's place, so it is enough to try them in the order of their calls.
	earlierTwins [64]uint64
	others       []int32
	next         []uint32 // scratch space for Step
}

// expand adds the states that can be reached from the states at index from and later.
func (f *frontier) expand(from int) {
	for ; from < len(f.states) && *f.steps > 0; from++ {
		s := f.states[from]
		for _, i := range f.others {
			f.applyOther(s, i)
		}
		for rest := f.used &^ s.placed; rest != 0; rest &= rest - 1 {
			f.place(s, bits.TrailingZeros64(rest))
		}
	}
}

// addState adds a state. An operation that only observes takes effect as soon as it can, since that
// does not restrict any other.
func (f *frontier) addState(s state) {
	*f.steps--
	for rest := f.used &^ s.placed; rest != 0; rest &= rest - 1 {
		slot := bits.TrailingZeros64(rest)
		if i := f.open[slot]; f.Observes(i) && len(f.Step(f.next[:0], s.value, i)) > 0 {
			s.placed |= 1 << slot
		}
	}
	if !f.known[s] {
		f.known[s] = true
		f.states = append(f.states, s)
	}
}

// applyOther adds the states after an operation that is not in the core.
func (f *frontier) applyOther(s state, i int32) {
	for _, v := range f.Other(nil, s.value, i) {
		f.addState(state{s.placed, v})
	}
}

// place adds the states in which the change in slot has taken effect. addState handles observers.
func (f *frontier) place(s state, slot int) {
	isNextTwin := f.earlierTwins[slot]&^s.placed == 0
	if i := f.open[slot]; isNextTwin && !f.Observes(i) {
		for _, v := range f.Step(nil, s.value, i) {
			f.addState(state{s.placed | 1<<slot, v})
		}
	}
}

// callOther begins an operation that is not in the core.
func (f *frontier) callOther(i int32) {
	f.others = append(f.others, i)
	n := len(f.states)
	for at := range n {
		f.applyOther(f.states[at], i)
	}
	f.expand(n)
}

// call begins an operation of the core. It returns false if too many are under way.
func (f *frontier) call(i int32) bool {
	if f.used == 1<<64-1 {
		return false
	}
	slot := bits.TrailingZeros64(^f.used)
	f.earlierTwins[slot] = f.openTwins(i)
	f.open[slot] = i
	f.used |= 1 << slot
	if f.Observes(i) {
		// Adding every state again lets the new observer take effect wherever it can.
		f.filter(func(state) bool { return true })
		f.expand(0)
		return true
	}
	n := len(f.states)
	for at := range n {
		f.place(f.states[at], slot)
	}
	f.expand(n)
	return true
}

// openTwins returns the slots of the twins of operation i.
func (f *frontier) openTwins(i int32) (slots uint64) {
	for rest := f.used; rest != 0 && f.Twins != nil; rest &= rest - 1 {
		if slot := bits.TrailingZeros64(rest); f.Twins(i, f.open[slot]) {
			slots |= 1 << slot
		}
	}
	return slots
}

// finish ends an operation of the core, and drops the states in which it has not taken effect.
func (f *frontier) finish(i int32) {
	for slot, o := range f.open {
		if bit := uint64(1) << slot; f.used&bit != 0 && o == i {
			f.used &^= bit
			f.filter(func(s state) bool { return s.placed&bit != 0 })
			return
		}
	}
}

// filter keeps the states for which keep returns true, and lets observers take effect in them.
func (f *frontier) filter(keep func(state) bool) {
	old := f.states
	f.states = make([]state, 0, len(old))
	clear(f.known)
	for _, s := range old {
		if keep(s) {
			s.placed &= f.used
			f.addState(s)
		}
	}
}
