package server

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/raftcheck/raftcheck/node/kv"
	"github.com/raftcheck/raftcheck/node/raft"
	"github.com/raftcheck/raftcheck/node/snapshot"
)

// applier owns the state machine: it applies committed entries in order, answers the writes that
// proposed them, and serves the reads that waited for them.
type applier struct {
	machine *kv.Machine
	inbox   *inbox
	store   *snapshot.Store
	fail    func(error)
	metrics *metrics
	tracer  *tracer   // traces each entry; may be nil
	waiting []readJob // reads whose index is not applied yet

	// A snapshot is taken when the log has grown by policy.entries since the last one, or by both
	// policy.bytes and twice the size of the last one, so that a large state is rarely written.
	policy       snapshotPolicy
	grownBytes   int64
	grown        int
	lastSize     atomic.Int64
	snapshotting atomic.Bool

	mu      sync.Mutex // guards queue, queued and closed
	queue   []applyJob
	queued  int // the reads in queue
	closed  bool
	wake    chan struct{}
	stopped chan struct{}

	state atomic.Pointer[applied]
}

// applied is a summary of the state machine that other goroutines may read.
type applied struct {
	index  raft.Index
	digest uint64
	keys   int

	sessions int
}

// snapshotPolicy says how much the log grows before a snapshot is taken; either limit triggers one.
type snapshotPolicy struct {
	bytes   int64
	entries int
}

type applyJob struct {
	restore *raft.SnapshotMeta // load this one first
	drop    raft.Index         // remove the snapshots before this one
	view    func(kv.View)      // called with a view of the state afterwards
	entries []raft.Entry
	// writes belong to some of the entries, in order; each has the entry's index and term.
	writes []appliedWrite
	reads  []readJob
}

type appliedWrite struct {
	index raft.Index
	*write
}

// readJob is a group of reads that may be served once index is applied.
type readJob struct {
	index raft.Index
	reads []*read
}

func newApplier(m *kv.Machine, in *inbox, store *snapshot.Store, policy snapshotPolicy,
	fail func(error), counts *metrics,
) *applier {
	a := &applier{
		machine: m, inbox: in, store: store, policy: policy, fail: fail,
		metrics: counts,
		wake:    make(chan struct{}, 1), stopped: make(chan struct{}),
	}
	a.publish()
	return a
}

// add queues a job. If too many reads are queued already, it fails those of the job instead.
func (a *applier) add(j applyJob) {
	var refused []readJob
	a.mu.Lock()
	if a.queued >= maxQueued {
		refused, j.reads = j.reads, nil
	}
	for _, r := range j.reads {
		a.queued += len(r.reads)
	}
	if refused == nil || len(j.entries) > 0 || j.restore != nil {
		a.queue = append(a.queue, j)
	}
	a.mu.Unlock()
	signal(a.wake)
	for _, r := range refused {
		for _, one := range r.reads {
			one.fail(errOverloaded())
		}
	}
}

func (a *applier) run() {
	defer close(a.stopped)
	var jobs []applyJob
	for range a.wake {
		a.mu.Lock()
		jobs, a.queue, a.queued = a.queue, jobs[:0], 0
		closed := a.closed
		a.mu.Unlock()
		before := a.machine.Applied()
		for i := range jobs {
			if err := a.do(&jobs[i]); err != nil {
				a.fail(err)
				a.abort()
				return
			}
		}
		clear(jobs)
		a.considerSnapshot()
		if now := a.machine.Applied(); now != before {
			a.publish()
			a.inbox.setApplied(raft.Index(now))
		}
		if closed {
			a.abort()
			return
		}
	}
}

func (a *applier) do(j *applyJob) error {
	if j.restore != nil {
		if err := a.restore(*j.restore); err != nil {
			return err
		}
	}
	a.applyEntries(j)
	a.serveReads(j)
	if j.view != nil {
		j.view(a.machine.View())
	}
	if j.drop > 0 {
		return a.store.DropBefore(j.drop)
	}
	return nil
}

// restore loads the state from a snapshot on disk.
func (a *applier) restore(meta raft.SnapshotMeta) error {
	name, err := a.store.Find(meta.Index, meta.Term)
	if err != nil {
		return err
	}
	if a.machine, _, err = load(a.store, name); err != nil {
		return err
	}
	a.grown, a.grownBytes = 0, 0
	return a.store.DropBefore(meta.Index)
}

// considerSnapshot takes a snapshot if the log has grown enough.
func (a *applier) considerSnapshot() {
	if a.grown < a.policy.entries && a.grownBytes < max(a.policy.bytes, 2*a.lastSize.Load()) {
		return
	}
	if !a.snapshotting.CompareAndSwap(false, true) {
		return
	}
	a.grown, a.grownBytes = 0, 0
	view := a.machine.View()
	a.inbox.callAlways(func(l *loop) {
		l.snapshots.save(l, view, func(size int64) {
			if size > 0 {
				a.lastSize.Store(size)
			}
			a.snapshotting.Store(false)
		})
	})
}

func (a *applier) applyEntries(j *applyJob) {
	writes := j.writes
	for i := range j.entries {
		e := &j.entries[i]
		a.grown++
		a.grownBytes += int64(len(e.Data))
		if e.Kind != raft.EntryCommand {
			a.machine.Skip(uint64(e.Index))
			a.tracer.applied(e, a.machine.Digest(), 0)
			continue
		}
		result := a.machine.Apply(uint64(e.Index), e.Data)
		a.tracer.applied(e, a.machine.Digest(), result.Version)
		if len(writes) > 0 && writes[0].index == e.Index {
			a.metrics.writes.Add(1)
			writes[0].to.answer(writes[0].id, answer{Result: result, index: e.Index})
			writes = writes[1:]
		}
	}
}

// abortIfAbandoned fails a read if its client waits no longer, and reports whether it did.
func abortIfAbandoned(r *read) bool {
	if r.awaited == nil || r.awaited() {
		return false
	}
	r.fail(errReadAborted())
	return true
}

// serveReads serves the reads whose index has been applied.
func (a *applier) serveReads(j *applyJob) {
	a.waiting = append(a.waiting, j.reads...)
	kept := a.waiting[:0]
	for _, r := range a.waiting {
		if uint64(r.index) > a.machine.Applied() {
			if r.reads = slices.DeleteFunc(r.reads, abortIfAbandoned); len(r.reads) > 0 {
				kept = append(kept, r)
			}
			continue
		}
		for _, one := range r.reads {
			one.serve(a.machine)
			a.metrics.reads.Add(1)
		}
	}
	clear(a.waiting[len(kept):])
	a.waiting = kept
}

func (a *applier) publish() {
	a.state.Store(&applied{
		raft.Index(a.machine.Applied()), a.machine.Digest(), a.machine.Len(), a.machine.Sessions(),
	})
}

// abort fails the reads that can no longer be served.
func (a *applier) abort() {
	for _, r := range a.waiting {
		for _, one := range r.reads {
			one.fail(errReadAborted())
		}
	}
	a.waiting = nil
}

// close lets run finish what is queued, and waits for it.
func (a *applier) close() {
	a.mu.Lock()
	a.closed = true
	a.mu.Unlock()
	signal(a.wake)
	<-a.stopped
}
