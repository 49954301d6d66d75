// Package simulate generates histories of a correct store under load, optionally with a planted
// stale read, for benchmarks and tests. The same parameters give the same histories.
package simulate

import (
	"container/heap"
	"math/rand/v2"
	"slices"

	"github.com/raftcheck/raftcheck/linearizability/register"
)

// Params are the parameters of a simulation. Each client runs one operation after the other. An
// operation takes 0.1 ms plus an exponentially distributed time with a mean of 1 ms, and takes
// effect at a uniformly distributed point in that interval. The next operation of the client begins
// 1 ns after the last one returned.
type Params struct {
	// Ops is the total number of operations, Clients the number of concurrent clients, and Keys the
	// number of keys, which are used uniformly.
	Ops, Clients, Keys int
	// Reads is the share of reads, CAS that of compare-and-sets. The rest are writes. A cas expects
	// the value that its client last saw under the key.
	Reads, CAS float64
	// Values is the number of different values, from 1. If it is zero, each value is written once to
	// its key, and the values of a key are numbered in order. Otherwise half of the cas expect any of
	// the values.
	Values int
	// Tells makes a refused cas return the value that it found.
	Tells bool
	// Indeterminate is the share of mutators whose client gets no response. The client goes on after
	// 10 ms, and half of these operations take effect, within 20 ms.
	Indeterminate float64
	// Stale plants one stale read: the first read in the last tenth that can return a value which was
	// overwritten before the read began.
	Stale bool
	Seed  uint64
}

// The kinds of event.
const (
	callEvent = iota
	effectEvent
	returnEvent
)

// event is the call, the effect or the return of an operation.
type event struct {
	at   int64
	kind uint8
	op   int32 // the index of the operation; for a callEvent, of the client
}

// eventQueue is a heap of events, the earliest first.
type eventQueue []event

func (q eventQueue) Len() int           { return len(q) }
func (q eventQueue) Less(i, j int) bool { return q[i].at < q[j].at }
func (q eventQueue) Swap(i, j int)      { q[i], q[j] = q[j], q[i] }

// Push implements [heap.Interface].
func (q *eventQueue) Push(x any) { *q = append(*q, x.(event)) }

// Pop implements [heap.Interface].
func (q *eventQueue) Pop() any {
	e := (*q)[len(*q)-1]
	*q = (*q)[:len(*q)-1]
	return e
}

type simulation struct {
	Params
	rng         *rand.Rand
	queue       eventQueue
	ops         []register.Op
	key         []int32            // by operation
	client      []int32            // by operation
	state       []register.Value   // by key
	lastSeen    [][]register.Value // by client and key
	lastWritten []register.Value   // by key, the last value written
}

// Run runs a simulation and returns the operations of each key in order of their calls. The IDs
// number all operations in that order.
func Run(p Params) [][]register.Op {
	s := &simulation{
		Params: p, rng: rand.New(rand.NewPCG(p.Seed, 0x5eed)),
		state: make([]register.Value, p.Keys), lastWritten: make([]register.Value, p.Keys),
		lastSeen: make([][]register.Value, p.Clients),
	}
	for c := range s.lastSeen {
		s.lastSeen[c] = make([]register.Value, p.Keys)
		heap.Push(&s.queue, event{at: int64(c), op: int32(c)})
	}
	for len(s.queue) > 0 {
		e := heap.Pop(&s.queue).(event)
		switch e.kind {
		case callEvent:
			s.call(e)
		case effectEvent:
			s.effect(e.op)
		default:
			s.complete(e)
		}
	}
	byKey := make([][]register.Op, p.Keys)
	for i, o := range s.ops {
		byKey[s.key[i]] = append(byKey[s.key[i]], o)
	}
	if p.Stale {
		injectStaleRead(byKey, int32(p.Ops/10*9))
	}
	return byKey
}

func (s *simulation) call(e event) {
	if len(s.ops) == s.Ops {
		return
	}
	client, id := e.op, int32(len(s.ops))
	key := int32(s.rng.IntN(s.Keys))
	o := register.Op{ID: id, Call: e.at, Kind: register.Read}
	latency := 100_000 + int64(s.rng.ExpFloat64()*1e6)
	o.Ret = e.at + latency
	effect := e.at + s.rng.Int64N(latency+1)
	if choice := s.rng.Float64(); choice >= s.Reads {
		o.Kind, o.B = register.Write, s.value(key)
		if choice < s.Reads+s.CAS {
			o.Kind, o.A = register.CAS, s.lastSeen[client][key]
			if s.Values > 0 && s.rng.IntN(2) == 0 {
				o.A = register.Value(1 + s.rng.IntN(s.Values))
			}
		}
		if s.rng.Float64() < s.Indeterminate {
			o.Maybe, o.Ret = true, register.Never
			effect = e.at + s.rng.Int64N(20e6)
		}
	}
	s.ops = append(s.ops, o)
	s.key = append(s.key, key)
	s.client = append(s.client, client)
	if !o.Maybe || s.rng.IntN(2) == 0 {
		heap.Push(&s.queue, event{effect, effectEvent, id})
	}
	end := o.Ret
	if o.Maybe {
		end = e.at + 10e6
	}
	heap.Push(&s.queue, event{end, returnEvent, id})
}

func (s *simulation) value(key int32) register.Value {
	if s.Values > 0 {
		return register.Value(1 + s.rng.IntN(s.Values))
	}
	s.lastWritten[key]++
	return s.lastWritten[key]
}

func (s *simulation) effect(i int32) {
	o := &s.ops[i]
	state := &s.state[s.key[i]]
	switch {
	case o.Kind == register.Read:
		o.A = *state
	case o.Kind == register.Write:
		*state = o.B
	case o.A == *state:
		*state = o.B
	case o.Maybe:
	case s.Tells:
		o.Kind, o.A, o.B = register.Read, *state, register.Absent
	default:
		o.Kind, o.B = register.Miss, register.Absent
	}
}

func (s *simulation) complete(e event) {
	o := &s.ops[e.op]
	client, key := s.client[e.op], s.key[e.op]
	switch {
	case o.Maybe || o.Kind == register.Miss:
	case o.Kind == register.Read:
		s.lastSeen[client][key] = o.A
	default:
		s.lastSeen[client][key] = o.B
	}
	heap.Push(&s.queue, event{at: e.at + 1, op: client})
}

// injectStaleRead makes one read return an overwritten value: the earliest suitable read whose ID
// is at least first.
func injectStaleRead(byKey [][]register.Op, first int32) {
	best, key := int32(-1), -1
	var old register.Value
	for k, ops := range byKey {
		for i := range ops {
			r := &ops[i]
			if r.Kind != register.Read || r.ID < first || best >= 0 && r.ID >= best {
				continue
			}
			if v, ok := overwritten(ops[:i], r); ok {
				best, key, old = r.ID, k, v
				break
			}
		}
	}
	if best < 0 {
		return
	}
	at := slices.IndexFunc(byKey[key], func(o register.Op) bool { return o.ID == best })
	byKey[key][at].A = old
}

// overwritten returns a value that was certainly overwritten before r was called.
func overwritten(before []register.Op, r *register.Op) (register.Value, bool) {
	for n := len(before) - 1; n >= 0; n-- {
		w := &before[n]
		if w.Kind != register.Write || w.Maybe || w.Ret >= r.Call {
			continue
		}
		for o := n - 1; o >= 0; o-- {
			old := &before[o]
			if old.Kind == register.Write && !old.Maybe && old.Ret < w.Call && old.B != w.B {
				return old.B, true
			}
		}
	}
	return 0, false
}
