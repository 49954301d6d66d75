package harness

import (
	"math/rand/v2"
	"time"

	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
)

// Readers configures read-only clients. Each node has one such client, which never leaves it. When
// a node is cut off, all other clients soon block in a write; the read-only clients still show what
// the node serves from its own state.
type Readers struct {
	// Rate is the average number of reads per second of each client; 0 for no such clients.
	Rate float64
	// Rand chooses the keys and the times of the reads.
	Rand *rand.Rand
}

// readers is the state of the workers that only read.
type readers struct {
	Readers
	// finalReads is [Test.Final]. The workers choose their reads from its result.
	finalReads func() []history.Op
	// count is the number of read-only workers.
	count int
	idle  []int // indexes of the idle workers
	// nextRead is when the next read is due.
	nextRead time.Duration
	// ops caches the final reads that take no argument.
	ops         []history.Op
	refreshedAt time.Duration  // when ops was last updated
	byKey       map[string]int // indexes of ops
	recent      []history.Op   // reads of the keys of the latest successful writes, the newest last
}

// addReaders adds read-only workers until each node that serves has one.
func (in *interpreter) addReaders() {
	for r := &in.readers; r.Rate > 0 && r.count < len(in.serving); r.count++ {
		r.idle = append(r.idle, in.addWorker(&worker{ordinal: r.count, readOnly: true}))
	}
}

const (
	// The cache readers.ops is refreshed after refreshPerRead times its length, and at least every
	// refreshInterval. So a short list, which is probably still growing, is refreshed often.
	refreshPerRead, refreshInterval = 10 * time.Millisecond, time.Second
	// recentWrites is how many writes count as recent.
	recentWrites = 64
)

// recordWrite remembers the key of another client's successful operation, if that was a write.
func (r *readers) recordWrite(op *history.Op) {
	if i, ok := r.byKey[op.Key]; ok && !op.OnlyReads() {
		r.recent = append(r.recent[max(0, len(r.recent)+1-recentWrites):], r.ops[i])
	}
}

// choose returns a random one of the final reads that take no argument. Half of the time it reads
// the key that was written last, which reveals even a node that is only milliseconds behind. Most
// other reads go to keys that were written recently, since a key that no longer changes cannot be
// stale.
func (r *readers) choose(now time.Duration) (history.Op, bool) {
	if now-r.refreshedAt >= min(time.Duration(len(r.ops))*refreshPerRead, refreshInterval) {
		r.ops, r.byKey, r.refreshedAt = nil, map[string]int{}, now
		for _, op := range r.finalReads() {
			if op.Value == nil && op.OnlyReads() {
				r.byKey[op.Key] = len(r.ops)
				r.ops = append(r.ops, op)
			}
		}
	}
	switch choice := r.Rand.IntN(6); {
	case len(r.ops) == 0:
		return history.Op{}, false
	case len(r.recent) == 0 || choice == 0:
		return r.ops[r.Rand.IntN(len(r.ops))], true
	case choice <= 2:
		return r.recent[r.Rand.IntN(len(r.recent))], true
	}
	return r.recent[len(r.recent)-1], true
}

// startRead starts the next read if one is due. The duration is the time at which to ask again.
func (in *interpreter) startRead() (generator.State, time.Duration, error) {
	r := &in.readers
	now := in.now()
	if r.Rate == 0 || len(r.idle) == 0 {
		return generator.Wait, history.Never, nil
	}
	if now < r.nextRead {
		return generator.Wait, r.nextRead, nil
	}
	gap := r.Rand.ExpFloat64() / (r.Rate * float64(len(in.serving)))
	r.nextRead = now + time.Duration(min(gap, 1)*float64(time.Second))
	op, ok := r.choose(now)
	if !ok {
		return generator.Wait, r.nextRead, nil
	}
	i := r.idle[0]
	r.idle = r.idle[1:]
	return generator.Ready, 0, in.dispatch(i, op, now)
}
