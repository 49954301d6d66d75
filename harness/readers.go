package harness

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
)

// Readers configures read-only clients. Each node has one such client, which never leaves it. When
// a node is cut off, all other clients soon block in a write; the read-only clients still show what
// the node answers from its own state.
type Readers struct {
	// Rate is the average number of reads a second of each client; 0 for no such clients.
	Rate float64
	// Rand chooses the keys and the times of the reads.
	Rand *rand.Rand
}

// readers is the state of the workers that only read.
type readers struct {
	Readers
	final       func() []history.Op
	count       int
	idle        []int // indexes of the idle workers
	next        time.Duration
	ops         []history.Op
	listedAt    time.Duration // when ops was last updated
	lastWritten string        // the key of the latest successful write
}

// addReaders adds read-only workers until each member has one.
func (in *interpreter) addReaders() {
	for r := &in.readers; r.Rate > 0 && r.count < len(in.counts.Nodes); r.count++ {
		r.idle = append(r.idle, in.addWorker(&worker{seat: r.count, reads: true}))
	}
}

// done remembers the key of another client's successful operation, if that was a write.
func (r *readers) done(op *history.Op) {
	reads := func(read history.Op) bool { return read.F == op.F }
	if op.Key != "" && !slices.ContainsFunc(r.ops, reads) {
		r.lastWritten = op.Key
	}
}

// relistInterval is how long the list of available reads is reused.
const relistInterval = time.Second

// choose draws one of the final reads that take no argument. Half of the time it reads the key that
// was written last, which reveals even a node that is only milliseconds behind.
func (r *readers) choose(now time.Duration) (history.Op, bool) {
	if r.ops == nil || now-r.listedAt >= relistInterval {
		r.ops, r.listedAt = nil, now
		for _, op := range r.final() {
			if op.Value == nil && op.OnlyReads() {
				r.ops = append(r.ops, op)
			}
		}
	}
	if len(r.ops) == 0 {
		return history.Op{}, false
	}
	fresh := slices.IndexFunc(r.ops, func(op history.Op) bool { return op.Key == r.lastWritten })
	if r.Rand.IntN(2) == 0 && fresh >= 0 {
		return r.ops[fresh], true
	}
	return r.ops[r.Rand.IntN(len(r.ops))], true
}

// read starts the next read if one is due. The duration is the time at which to ask again.
func (in *interpreter) read() (generator.State, time.Duration, error) {
	r := &in.readers
	now := in.now()
	if r.Rate == 0 || len(r.idle) == 0 {
		return generator.Wait, history.Never, nil
	}
	if now < r.next {
		return generator.Wait, r.next, nil
	}
	gap := r.Rand.ExpFloat64() / (r.Rate * float64(len(in.counts.Nodes)))
	r.next = now + time.Duration(min(gap, 1)*float64(time.Second))
	op, ok := r.choose(now)
	if !ok {
		return generator.Wait, r.next, nil
	}
	i := r.idle[0]
	r.idle = r.idle[1:]
	return generator.Ready, 0, in.dispatch(i, op, now)
}
