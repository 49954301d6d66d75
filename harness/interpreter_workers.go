package harness

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/clientdriver"
	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timeline"
)

// worker is a client that runs one operation at a time. By default, half of the workers are pinned
// to their node, so that every node always gets requests. The other workers roam: they follow the
// leader.
type worker struct {
	// queue passes operations to the worker's goroutine. Its capacity is 1.
	queue chan history.Op
	// process identifies the worker in the history. It changes after an indeterminate operation.
	process   history.Process
	began     time.Duration // when its latest operation began
	readOnly  bool          // it only reads
	dedicated bool          // it only carries out probes, or only watches
	busy      bool          // it has an operation
	// ordinal numbers the workers of each kind (pinned, roaming or read-only) from 0. Modulo the
	// number of nodes, it gives the worker's initial node.
	ordinal   int
	nodeIndex int // index of its current node in interpreter.targets
	roams     bool
	// nodeByGroup holds the nodeIndex of a roaming worker for each Raft group, since each group has
	// its own leader.
	nodeByGroup map[string]int
	// turns counts the calls of [interpreter.rotate]. processByNode has the process of a rotating
	// worker for each node, so that it keeps its connections.
	turns         int
	processByNode map[int]history.Process
	// failures counts its operations since the last one that succeeded.
	failures int
}

type workerResult struct {
	worker int
	clientdriver.Done
}

// addWorker gives w a process and a node, and returns its index.
func (in *interpreter) addWorker(w *worker) int {
	w.queue = make(chan history.Op, 1)
	w.nodeIndex = w.ordinal % len(in.serving)
	w.nodeByGroup = map[string]int{}
	w.processByNode = map[int]history.Process{}
	w.process = in.nextProcess
	in.nextProcess++
	in.workers = append(in.workers, w)
	i := len(in.workers) - 1
	if in.startWorker != nil {
		in.startWorker(i)
	}
	return i
}

// addFinalWorkers adds the workers that are reserved for the final phase to the queue of free
// workers. Their goroutines are already running, but have had no operations so far.
func (in *interpreter) addFinalWorkers() {
	in.free.total += len(in.finalWorkers)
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
				in.results <- workerResult{i, in.clients.Do(ctx, op)}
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

// startOperation gives the generator's next operation to the next free worker. The duration is the
// time at which to ask again.
func (in *interpreter) startOperation(
	gen generator.Generator,
) (generator.State, time.Duration, error) {
	now := in.now()
	i, wakeAt := in.free.first(now)
	if i < 0 {
		return generator.Wait, wakeAt, nil
	}
	// A write pause does not apply if the generator's next operation is required by the checkers. So
	// check for a pause first: after gen.Next, the check would look at the following operation.
	writesPaused := in.inWritePause(now) || in.requests.HoldsWrites()
	op, state := gen.Next(now, i)
	switch {
	case state == generator.Done:
		return state, history.Never, nil
	case state == generator.Wait && op.Time == 0:
		return state, history.Never, nil
	case state == generator.Wait:
		return state, op.Time, nil
	case op.F == timeline.Watch:
		return state, 0, in.startWatch(gen, op, now)
	case writesPaused && !op.OnlyReads():
		skip(gen, op, now)
		return state, 0, nil
	}
	in.free.take(i, now)
	return state, 0, in.dispatch(i, op, now)
}

// dispatch records the invocation of op and gives it to a worker.
func (in *interpreter) dispatch(i int, op history.Op, now time.Duration) error {
	w := in.workers[i]
	w.began, w.busy = now, true
	op.Group = in.system.GroupOf(op.Key)
	if index, known := w.nodeByGroup[op.Group]; known {
		w.nodeIndex = index
	}
	if in.requests.IsStep(&op) {
		in.aim(w, op.Node, op.Group)
		op.Node = ""
	} else if in.rotates && w.roams {
		in.rotate(w, op.Group)
	}
	op.Process, op.Type, op.Time = w.process, history.Invoke, now
	if op.Node == "" {
		op.Node = string(in.targets[w.nodeIndex].ID)
	}
	in.busyWorkers++
	if !in.requests.IsStep(&op) {
		in.prober.recordInvocation(&op)
	}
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

// aim moves a worker to the node that a step of the plan asks for; see [Requests.IsStep]. It stays
// where it is if the leader is not known. It also does not return to the leader during a fault if
// its last operation failed.
func (in *interpreter) aim(w *worker, to, group string) {
	switch named, leader := in.targetIndex(sut.NodeID(to)), in.targetIndex(in.servingLeader(group)); {
	case named >= 0:
		w.nodeIndex = named
	case leader < 0: // the leader is not known
	case to != "":
		w.nodeIndex = (leader + 1) % len(in.targets)
	case w.failures == 0 || in.isFaultFree():
		w.nodeIndex = leader
	}
	in.keepConnection(w)
}

// release marks worker i as free. refused is true if its node rejected the operation because
// another node leads; see [workerQueue].
func (in *interpreter) release(i int, refused bool) {
	in.busyWorkers--
	w := in.workers[i]
	w.busy = false
	switch {
	case w.readOnly:
		in.readers.idle = append(in.readers.idle, i)
	case !w.dedicated:
		in.free.add(i, refused)
	}
}

// recordResult records how an operation ended. After an indeterminate operation the worker goes on
// as a new process.
func (in *interpreter) recordResult(result workerResult, gen generator.Generator) error {
	w := in.workers[result.worker]
	w.failures++
	if result.Op.Type == history.Ok {
		w.failures = 0
	}
	result.Leader = cmp.Or(result.Leader, in.impliedLeader(w, &result.Op))
	// If another node leads, a pinned worker is throttled. A roaming worker moves to the leader.
	in.release(result.worker, result.Leader != "" && !w.roams)
	if !w.readOnly {
		gen.Update(result.Op)
	}
	if result.Op.Type == history.Info {
		w.process = in.nextProcess
		in.nextProcess++
		delete(w.processByNode, w.nodeIndex)
	}
	// A watch may succeed on a node that is cut off, so it says nothing about the service.
	if result.Op.F != timeline.Watch && !in.requests.IsStep(&result.Op) {
		in.service.add(&result.Op, w.began)
		in.recovery.add(&result.Op, max(w.began, result.Op.Start))
	}
	if !result.Op.OnlyReads() {
		in.lastWrite = in.now()
	}
	in.requests.Completed(&result.Op, w.began)
	in.trackLeaderHint(result.Leader)
	in.roam(w, result.Done)
	if w.roams && result.Op.Group != "" {
		w.nodeByGroup[result.Op.Group] = w.nodeIndex
	}
	in.watchOwnErrors(&result.Op)
	switch result.Op.Type {
	case history.Ok:
		in.state.Ok++
		in.prober.clearOverdue(function{result.Op.F, result.Op.Group})
		changedData := !result.Op.OnlyReads() && !result.Op.FromRead
		if applied := in.applied[result.Op.Group]; applied != nil && changedData {
			applied.recordWrite(w.began, in.now())
		}
		if !w.readOnly {
			in.readers.recordWrite(&result.Op)
		}
	case history.Fail:
		in.state.Fail++
	default:
		in.state.Info++
	}
	return in.record(result.Op)
}

// maxFailuresAtLeader is the number of failures in a row after which a roaming worker no longer
// trusts the status of the nodes, and tries each node in turn.
const maxFailuresAtLeader = 10

// impliedLeader returns a leader hint for a failed operation whose response had none, or "". It
// applies to systems in which only the leader serves, and uses the leader that the watcher last
// saw. With the hint, a roaming worker moves to the leader and stays there after a conflict, and a
// worker that is pinned to a standby is throttled.
func (in *interpreter) impliedLeader(w *worker, op *history.Op) sut.NodeID {
	distrustsStatus := w.roams && w.failures > maxFailuresAtLeader
	if !in.onlyLeader || op.Type != history.Fail || distrustsStatus {
		return ""
	}
	if leader := in.servingLeader(op.Group); w.roams || string(leader) != op.Node {
		return leader
	}
	return ""
}

// roam sends a roaming worker to the leader that its node named, if that leader serves clients.
// After any other error it sends the worker to the next node.
func (in *interpreter) roam(w *worker, d clientdriver.Done) {
	if !w.roams || d.Op.Type == history.Ok {
		return
	}
	if i := in.targetIndex(d.Leader); i >= 0 {
		w.nodeIndex = i
		return
	}
	w.nodeIndex = (w.nodeIndex + 1) % len(in.targets)
}

// rotate chooses the next node of a worker; see [RoamInTurn]. Every second operation goes to the
// leader, so that a write which a follower has refused can be tried there at once. During a fault
// the worker stays with the leader, so that the other nodes miss as many writes as possible.
func (in *interpreter) rotate(w *worker, group string) {
	leader := in.targetIndex(in.servingLeader(group))
	w.turns++
	usesFollowers := in.isFaultFree() && !in.onlyLeader && len(in.targets) > 1
	switch {
	case usesFollowers && leader < 0:
		w.nodeIndex = w.turns % len(in.targets)
	case usesFollowers && w.turns%2 == 1:
		follower := (w.turns / 2) % (len(in.targets) - 1) // counted from the node after the leader
		w.nodeIndex = (leader + 1 + follower) % len(in.targets)
	case leader >= 0 && (usesFollowers || w.failures == 0): // after a failure, the worker has roamed
		w.nodeIndex = leader
	}
	in.keepConnection(w)
}

// keepConnection gives a worker the process, and so the connection, that it last used on its node.
func (in *interpreter) keepConnection(w *worker) {
	if _, ok := w.processByNode[w.nodeIndex]; !ok {
		w.processByNode[w.nodeIndex] = in.nextProcess
		in.nextProcess++
	}
	w.process = w.processByNode[w.nodeIndex]
}
