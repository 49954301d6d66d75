package harness

import (
	"math/rand/v2"
	"time"

	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
)

// Readers configures read-only clients. Each node has one such client, which never leaves it. When
// a node is cut off, all other clients soon block in a write; the read-only clients still show what
// the node answers from its own state.
type Readers struct {
	// Rate is the average number of reads per second of each client; 0 for no such clients.
	Rate float64
	// Rand chooses the keys and the times of the reads.
	Rand *rand.Rand
}

// readers is the state of the workers that only read.
type readers struct {
	Readers
	final    func() []history.Op
	count    int
	idle     []int // indexes of the idle workers
	next     time.Duration
	ops      []history.Op
	listedAt time.Duration  // when ops was last updated
	byKey    map[string]int // indexes of ops
	recent   []history.Op   // reads of the keys of the latest successful writes, the newest last
}

// addReaders adds read-only workers until each node that serves has one.
func (in *interpreter) addReaders() {
	for r := &in.readers; r.Rate > 0 && r.count < len(in.serving); r.count++ {
		r.idle = append(r.idle, in.addWorker(&worker{seat: r.count, reads: true}))
	}
}

const (
	// The list of available reads is reused for relistPerRead times its length, and for at most
	// relistInterval. So a list that has just begun to grow is soon updated.
	relistPerRead, relistInterval = 10 * time.Millisecond, time.Second
	// recentWrites is how many writes count as recent.
	recentWrites = 64
)

// done remembers the key of another client's successful operation, if that was a write.
func (r *readers) done(op *history.Op) {
	if i, ok := r.byKey[op.Key]; ok && !op.OnlyReads() {
		r.recent = append(r.recent[max(0, len(r.recent)+1-recentWrites):], r.ops[i])
	}
}

// choose returns a random one of the final reads that take no argument. Half of the time it reads
// the key that was written last, which reveals even a node that is only milliseconds behind. Most
// other reads go to keys that were written recently, since a key that no longer changes cannot be
// stale.
func (r *readers) choose(now time.Duration) (history.Op, bool) {
	if now-r.listedAt >= min(time.Duration(len(r.ops))*relistPerRead, relistInterval) {
		r.ops, r.byKey, r.listedAt = nil, map[string]int{}, now
		for _, op := range r.final() {
			if op.Value == nil && op.OnlyReads() {
				r.byKey[op.Key] = len(r.ops)
				r.ops = append(r.ops, op)
			}
		}
	}
	switch draw := r.Rand.IntN(6); {
	case len(r.ops) == 0:
		return history.Op{}, false
	case len(r.recent) == 0 || draw == 0:
		return r.ops[r.Rand.IntN(len(r.ops))], true
	case draw <= 2:
		return r.recent[r.Rand.IntN(len(r.recent))], true
	}
	return r.recent[len(r.recent)-1], true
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
	gap := r.Rand.ExpFloat64() / (r.Rate * float64(len(in.serving)))
	r.next = now + time.Duration(min(gap, 1)*float64(time.Second))
	op, ok := r.choose(now)
	if !ok {
		return generator.Wait, r.next, nil
	}
	i := r.idle[0]
	r.idle = r.idle[1:]
	return generator.Ready, 0, in.dispatch(i, op, now)
}
