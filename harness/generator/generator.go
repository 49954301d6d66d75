// Package generator decides which operation comes next. A generator is a deterministic function of
// its seed and of the completions that it receives, and is used by one goroutine, the interpreter.
//
// The package is for the authors of workloads. A workload's [Generator] only chooses operations,
// and other generators wrap it: [Stagger] sets the rate, and [Until] sets the time limit.
package generator

import (
	"math"
	"math/rand/v2"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

// State is the result of asking for an operation.
type State uint8

const (
	// Done: there is no operation, now or later. It is the zero value, so that a generator ends by
	// default.
	Done State = iota
	// Ready: the operation may begin at once.
	Ready
	// Wait: ask again at the returned op's Time; if that is zero, after the next completion.
	Wait
)

// Generator decides which operation comes next. Its methods must be called by one goroutine.
type Generator interface {
	// Next offers an operation for worker at time now. It sets F, Key and Value, and Node if the
	// operation must go to a certain node; the caller sets the rest. An operation is consumed only if
	// the state is Ready.
	Next(now time.Duration, worker int) (history.Op, State)
	// Update reports the completion of an operation.
	Update(done history.Op)
}

// Func is a function as a Generator that never ends and ignores completions.
type Func func() history.Op

// Next implements [Generator].
func (f Func) Next(time.Duration, int) (history.Op, State) { return f(), Ready }

// Update implements [Generator].
func (f Func) Update(history.Op) {}

// None is a Generator without operations.
func None() Generator { return Limit(0, nil) }

type limit struct {
	Generator
	left int
}

// Limit returns a Generator that ends after n operations of g.
func Limit(n int, g Generator) Generator { return &limit{g, n} }

func (l *limit) Next(now time.Duration, worker int) (history.Op, State) {
	if l.left <= 0 {
		return history.Op{}, Done
	}
	op, st := l.Generator.Next(now, worker)
	if st == Ready {
		l.left--
	}
	return op, st
}

func (l *limit) Update(op history.Op) {
	if l.Generator != nil {
		l.Generator.Update(op)
	}
}

type until struct {
	Generator
	end time.Duration
}

// Until returns a Generator that ends when the clock of the run reaches end.
func Until(end time.Duration, g Generator) Generator { return &until{g, end} }

func (u *until) Next(now time.Duration, worker int) (history.Op, State) {
	if now >= u.end {
		return history.Op{}, Done
	}
	op, st := u.Generator.Next(now, worker)
	if st == Wait && (op.Time == 0 || op.Time > u.end) {
		op.Time = u.end
	}
	return op, st
}

type unless struct {
	Generator
	stop func() bool
}

// Unless returns a Generator that ends when stop returns true.
func Unless(stop func() bool, g Generator) Generator { return &unless{g, stop} }

func (u *unless) Next(now time.Duration, worker int) (history.Op, State) {
	if u.stop() {
		return history.Op{}, Done
	}
	return u.Generator.Next(now, worker)
}

type without struct {
	Generator
	skip func(history.Op) bool
}

// Without returns a Generator without the operations for which skip returns true; g must also offer
// other operations.
func Without(skip func(history.Op) bool, g Generator) Generator { return &without{g, skip} }

func (w *without) Next(now time.Duration, worker int) (history.Op, State) {
	for {
		op, st := w.Generator.Next(now, worker)
		if st != Ready || !w.skip(op) {
			return op, st
		}
	}
}

type stagger struct {
	Generator
	rng      *rand.Rand
	interval float64 // the mean interval, in nanoseconds
	next     time.Duration

	burst       float64 // the factor of the rate in a burst; 0 for no bursts
	burstPeriod time.Duration
}

// Waves is like Stagger, but with bursts: in the last fifth of each period of length every, the
// rate is burst times as high as at other times. The average rate per second is rate. If burst is 1
// or less, there are no bursts.
func Waves(rate, burst float64, every time.Duration, rng *rand.Rand, g Generator) Generator {
	if burst <= 1 || every <= 0 {
		return Stagger(rate, rng, g)
	}
	baseRate := rate / (0.8 + 0.2*burst)
	return &stagger{
		Generator: g, rng: rng, interval: float64(time.Second) / baseRate,
		burst: burst, burstPeriod: every,
	}
}

// mean returns the mean interval between operations at time now.
func (s *stagger) mean(now time.Duration) float64 {
	if s.burst > 0 && now%s.burstPeriod >= s.burstPeriod/5*4 {
		return s.interval / s.burst
	}
	return s.interval
}

// Stagger limits g to an average of rate operations per second, over all workers together. The
// intervals are exponentially distributed, like requests of many independent users. If the workers
// fall behind, at most a tenth of a second of the backlog is sent later.
func Stagger(rate float64, rng *rand.Rand, g Generator) Generator {
	return &stagger{Generator: g, rng: rng, interval: float64(time.Second) / rate}
}

func (s *stagger) Next(now time.Duration, worker int) (history.Op, State) {
	if now < s.next {
		return history.Op{Time: s.next}, Wait
	}
	op, st := s.Generator.Next(now, worker)
	if st == Ready {
		mean := s.mean(now)
		gap := math.Min(s.rng.ExpFloat64()*mean, 10*mean)
		s.next = max(s.next, now-100*time.Millisecond) + time.Duration(gap)
	}
	return op, st
}

// EachUntilOk offers each operation of ops again and again until it has ended Ok or the clock
// reaches end. It is used for the reads at the end of a run, which must succeed on every node.
// Operations are identified by F, Key and Node. The same operation is never under way twice, and is
// retried after at least pause. A worker stays with a node that responds as long as there are
// operations for it, since each change of the node needs a new connection.
func EachUntilOk(ops []history.Op, end, pause time.Duration) Generator {
	e := &eachUntilOk{todo: map[string][]history.Op{}, end: end, pause: pause,
		running: map[[3]string]attempt{}, lastNode: map[int]string{}}
	for _, op := range ops {
		if e.todo[op.Node] == nil {
			e.nodes = append(e.nodes, op.Node)
		}
		e.todo[op.Node] = append(e.todo[op.Node], op)
	}
	return e
}

// eachUntilOk is the generator of [EachUntilOk].
type eachUntilOk struct {
	// todo has a queue for each node. Time is the earliest time of the next attempt.
	todo       map[string][]history.Op
	nodes      []string
	turn       int // the index of the node for the next worker that needs a node
	end, pause time.Duration
	now        time.Duration
	running    map[[3]string]attempt
	lastNode   map[int]string // the last node of each worker, unless its operation failed
}

// attempt is an operation in progress, with the worker that runs it.
type attempt struct {
	history.Op
	worker int
}

func identity(op history.Op) [3]string { return [3]string{op.F, op.Key, op.Node} }

func (e *eachUntilOk) Next(now time.Duration, worker int) (history.Op, State) {
	e.now = now
	if now >= e.end {
		return history.Op{}, Done
	}
	if node, ok := e.nodeFor(worker); ok {
		op := e.todo[node][0]
		e.todo[node] = e.todo[node][1:]
		e.running[identity(op)], e.lastNode[worker] = attempt{op, worker}, node
		return op, Ready
	}
	nextDue, opsLeft := e.end, len(e.running)
	for _, queue := range e.todo {
		opsLeft += len(queue)
		if len(queue) > 0 {
			nextDue = min(nextDue, queue[0].Time)
		}
	}
	if opsLeft == 0 {
		return history.Op{}, Done
	}
	return history.Op{Time: nextDue}, Wait
}

// nodeFor returns a node with an operation that is due: the worker's node, or the next in turn.
func (e *eachUntilOk) nodeFor(worker int) (node string, ok bool) {
	due := func(node string) bool { return len(e.todo[node]) > 0 && e.todo[node][0].Time <= e.now }
	if node, ok = e.lastNode[worker]; ok && due(node) {
		return node, true
	}
	for range e.nodes {
		node, e.turn = e.nodes[e.turn], (e.turn+1)%len(e.nodes)
		if due(node) {
			return node, true
		}
	}
	return "", false
}

func (e *eachUntilOk) Update(done history.Op) {
	op, ok := e.running[identity(done)]
	if !ok {
		return
	}
	delete(e.running, identity(done))
	switch {
	case done.IsLast(): // the operation is finished
	case done.Type == history.Ok: // a dequeue, which is repeated until the queue is empty
		e.todo[op.Node] = append(e.todo[op.Node], op.Op)
	default:
		op.Time = e.now + e.pause
		e.todo[op.Node] = append(e.todo[op.Node], op.Op)
		delete(e.lastNode, op.worker) // otherwise all workers may wait for the same node
	}
}
