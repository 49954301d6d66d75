package harness

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/driver"
	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// worker carries out one operation at a time, for one process after the other. Half of the workers
// stay with their node, unless the test says otherwise, so that every node always gets requests;
// the other workers follow the leader.
type worker struct {
	queue   chan history.Op // room for one
	process history.Process
	began   time.Duration // when its latest operation began
	reads   bool          // it only reads
	extra   bool          // it only carries out probes, or only watches
	busy    bool          // it has an operation
	// seat is the worker's number among the pinned, the roaming or the read-only workers. It spreads
	// the workers of each kind over the nodes.
	seat  int
	at    int // index of its current node in interpreter.asked
	roams bool
	// failures counts its operations since the last one that succeeded.
	failures int
}

// workerResult is the result of a worker's operation.
type workerResult struct {
	worker int
	driver.Done
}

// addWorker gives w a process and a node, and returns its index.
func (in *interpreter) addWorker(w *worker) int {
	w.queue, w.process, w.at = make(chan history.Op, 1), in.next, w.seat%len(in.serving)
	in.next++
	in.workers = append(in.workers, w)
	i := len(in.workers) - 1
	if in.startWorker != nil {
		in.startWorker(i)
	}
	return i
}

// addFinalWorkers starts the workers that only work once all faults are healed.
func (in *interpreter) addFinalWorkers() {
	in.free.all += len(in.finalWorkers)
	for _, i := range in.finalWorkers {
		in.free.add(i, false)
	}
	in.finalWorkers = nil
}

// start starts the workers. The function that it returns stops them; no operation may be pending.
func (in *interpreter) start(ctx context.Context) (stop func()) {
	var running sync.WaitGroup
	in.startWorker = func(i int) {
		queue := in.workers[i].queue
		running.Go(func() {
			for op := range queue {
				in.ended <- workerResult{i, in.clients.Do(ctx, op)}
			}
		})
	}
	for i := range in.workers {
		in.startWorker(i)
	}
	return func() {
		for _, w := range in.workers {
			close(w.queue)
		}
		running.Wait()
	}
}

// offer gives the generator's next operation to the next free worker. The duration is the time at
// which to ask again.
func (in *interpreter) offer(gen generator.Generator) (generator.State, time.Duration, error) {
	forever := time.Duration(1<<63 - 1)
	now := in.now()
	i, at := in.free.first(now)
	if i < 0 {
		return generator.Wait, at, nil
	}
	lull := in.isLull(now) // before the generator returns a required operation
	op, state := gen.Next(now, i)
	switch {
	case state == generator.Done:
		return state, forever, nil
	case state == generator.Wait && op.Time == 0:
		return state, forever, nil
	case state == generator.Wait:
		return state, op.Time, nil
	case op.F == timeline.Watch:
		return state, 0, in.startWatch(gen, op, now)
	case lull && !op.OnlyReads():
		skip(gen, op, now)
		return state, 0, nil
	}
	in.free.take(i, now)
	return state, 0, in.dispatch(i, op, now)
}

// dispatch records the invocation of op and gives it to a worker.
func (in *interpreter) dispatch(i int, op history.Op, now time.Duration) error {
	w := in.workers[i]
	op.Process, op.Type, op.Time = w.process, history.Invoke, now
	w.began, w.busy = now, true
	if op.Node == "" {
		op.Node = string(in.asked[w.at].ID)
	}
	in.busy++
	in.prober.invoked(&op)
	if in.alarms != nil {
		in.alarms.RecordWritten(&op)
	}
	if err := in.record(op); err != nil {
		in.release(i, false)
		return err
	}
	w.queue <- op
	return nil
}

// release puts a worker back into the queue of free workers.
func (in *interpreter) release(i int, refused bool) {
	in.busy--
	w := in.workers[i]
	w.busy = false
	switch {
	case w.reads:
		in.readers.idle = append(in.readers.idle, i)
	case !w.extra:
		in.free.add(i, refused)
	}
}

// completed records how an operation ended. After an indeterminate operation the worker goes on as
// a new process.
func (in *interpreter) completed(e workerResult, gen generator.Generator) error {
	w := in.workers[e.worker]
	if w.failures++; e.Op.Type == history.Ok {
		w.failures = 0
	}
	e.Leader = cmp.Or(e.Leader, in.impliedLeader(w, &e.Op))
	in.release(e.worker, e.Leader != "" && !w.roams) // a roaming worker goes to the leader instead
	if !w.reads {
		gen.Update(e.Op)
	}
	if e.Op.Type == history.Info {
		w.process = in.next
		in.next++
	}
	if e.Op.F != timeline.Watch {
		in.service.add(&e.Op, w.began)
		in.watch.add(&e.Op, max(w.began, e.Op.Start))
	}
	in.noteLeaderHint(e.Leader)
	in.move(w, e.Done)
	in.watchOwnErrors(&e.Op)
	switch e.Op.Type {
	case history.Ok:
		in.counts.Ok++
		in.prober.settle(e.Op.F)
		if !e.Op.OnlyReads() && !e.Op.FromRead {
			in.applied.acknowledged(w.began, in.now())
		}
		if !w.reads {
			in.readers.done(&e.Op)
		}
	case history.Fail:
		in.counts.Fail++
	default:
		in.counts.Info++
	}
	return in.record(e.Op)
}

// maxFailuresAtLeader is the number of failures in a row after which a roaming worker no longer
// trusts the status of the nodes, and tries each node in turn.
const maxFailuresAtLeader = 10

// impliedLeader stands in for the leader that a node did not name when op failed, if only the
// leader serves. So a roaming worker goes to the leader and stays there after a conflict, and a
// worker that is pinned to a standby is throttled.
func (in *interpreter) impliedLeader(w *worker, op *history.Op) sut.NodeID {
	if !in.onlyLeader || op.Type != history.Fail || w.roams && w.failures > maxFailuresAtLeader {
		return ""
	}
	if leader := in.servingLeader(); w.roams || string(leader) != op.Node {
		return leader
	}
	return ""
}

// move sends a roaming worker to the leader that its node named, if that leader serves clients.
// After any other error it sends the worker to the next node.
func (in *interpreter) move(w *worker, d driver.Done) {
	if !w.roams || d.Op.Type == history.Ok {
		return
	}
	if i := in.askedIndex(d.Leader); i >= 0 {
		w.at = i
		return
	}
	w.at = (w.at + 1) % len(in.asked)
}
