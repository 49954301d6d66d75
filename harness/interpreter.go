package harness

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/driver"
	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// interpreter is the one goroutine that owns generators and recorder. It takes operations from the
// generators, gives each to a free worker, and records all events in the order in which it receives
// them.
//
//	generator ─► interpreter ─► worker 0..n ─► Clients
//	             │    ▲  ▲ ◄──────────┘
//	  recorder ◄─┘    │  └─ observations (status, exits)
//	                  └──── nemesis
//
// Completions are handled before new operations start: an operation that has ended but is not yet
// recorded would seem concurrent with those that follow it.
type interpreter struct {
	log      *slog.Logger
	rec      Recorder
	now      func() time.Duration
	clients  Clients
	progress func(Progress)

	workers      []*worker
	free         workerQueue
	finalWorkers []int // workers that start when all faults are healed
	busy         int   // how many workers have an operation
	readers      readers
	prober       prober
	next         history.Process
	ended        chan workerResult
	startWorker  func(i int) // nil until the workers run

	service     serviceTracker
	readOnly    readOnlyPeriod
	nemesis     Nemesis // nil for none
	nemesisMax  int     // how many faults may run at once
	nemesisBusy int     // how many run now
	nemesisDone chan faultResult
	faultsOver  bool // the nemesis has nothing left to do
	healed      bool // all faults are healed, and no fault follows

	crashed      map[string]bool // nodes that exited by themselves and have not answered since
	endingSteps  []int           // the steps of faults during which processes may exit unasked
	named        func([]sut.NodeID) []sut.Node
	onMembers    func([]sut.Node) // called when the members change
	observed     <-chan history.Op
	latestLeader func() (leader sut.NodeID, term uint64)
	counts       Progress
	// ownErrorsSince is when raftcheck's own errors began, if no operation has succeeded since;
	// otherwise it is 0.
	ownErrorsSince time.Duration
	abort          func(error) // ends the run; may be nil
	flushed        time.Duration
	followed       time.Duration // when the members were last checked
	reported       time.Duration
}

// workerResult is the result of a worker's operation.
type workerResult struct {
	worker int
	driver.Done
}

// faultResult is what a call of the nemesis returned. The error is a bug in raftcheck.
type faultResult struct {
	op  history.Op
	err error
}

// worker carries out one operation at a time, for one process after the other. Half of the workers
// stay with their node, unless the test says otherwise, so that every node always gets requests;
// the other workers follow the leader.
type worker struct {
	queue   chan history.Op // room for one
	process history.Process
	began   time.Duration // when its latest operation began
	reads   bool          // it only reads
	probes  bool          // it only carries out probes
	busy    bool          // it has an operation
	// seat is the worker's number among the pinned, the roaming or the read-only workers. It spreads
	// the workers of each kind over the nodes.
	seat  int
	at    int // index of its current node
	roams bool
}

func newInterpreter(
	t *Test, rec Recorder, clients Clients, nodes []sut.Node, now func() time.Duration,
) *interpreter {
	all := max(t.Concurrency, t.FinalConcurrency)
	in := &interpreter{
		log: t.Log, rec: rec, now: now, clients: clients, progress: t.Progress,
		free:        workerQueue{all: t.Concurrency},
		crashed:     map[string]bool{},
		ended:       make(chan workerResult, all+len(nodes)),
		nemesisMax:  max(t.FaultsAtOnce, 1),
		nemesisDone: make(chan faultResult, max(t.FaultsAtOnce, 1)),
		readOnly:    readOnlyPeriod{limit: t.RecoverLimit * 5 / 4},
		prober: prober{ops: t.Unpaced, workers: map[string][]int{},
			interval: cmp.Or(t.AvailabilityLimit, t.RecoverLimit) / probesPerLimit},
	}
	in.counts.Nodes = nodes
	seats := map[bool]int{} // the next seat of roaming and of pinned workers
	for i := range all {
		roams := t.Roaming.roams(i, t.Concurrency, len(nodes))
		in.addWorker(&worker{seat: seats[roams], roams: roams})
		seats[roams]++
		if i < t.Concurrency {
			in.free.add(i, false)
		} else {
			in.finalWorkers = append(in.finalWorkers, i)
		}
	}
	in.readers = readers{Readers: t.Readers, final: t.Final}
	in.addReaders()
	return in
}

// addWorker gives w a process and a node, and returns its index.
func (in *interpreter) addWorker(w *worker) int {
	w.queue, w.process, w.at = make(chan history.Op, 1), in.next, w.seat%len(in.counts.Nodes)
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

// run carries out operations from gen until gen or ctx is done, and also the steps of the nemesis
// if faults is true. It returns when nothing is pending. An error comes from the recorder: a run
// whose history cannot be written must not go on.
func (in *interpreter) run(ctx context.Context, gen generator.Generator, faults bool) error {
	err := in.loop(ctx, gen, faults)
	if err != nil {
		in.drain()
	}
	return err
}

// drain waits for pending operations and discards their results.
func (in *interpreter) drain() {
	for in.nemesisBusy > 0 || in.busy > 0 {
		select {
		case e := <-in.ended:
			in.release(e.worker, false)
		case <-in.nemesisDone:
			in.nemesisBusy--
		case <-in.observed:
		}
	}
}

func (in *interpreter) loop(ctx context.Context, gen generator.Generator, faults bool) error {
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	genDone := false
	in.faultsOver = !faults || in.nemesis == nil || in.healed
	for {
		if err := in.takeAll(gen); err != nil {
			return err
		}
		if ctx.Err() != nil {
			genDone, in.faultsOver = true, true
		}
		wake := in.now() + time.Second
		if !genDone && !in.isReadOnly(in.now()) {
			state, at, err := in.offer(gen)
			if err != nil {
				return err
			}
			if state == generator.Ready {
				continue
			}
			genDone = state == generator.Done
			in.faultsOver = in.faultsOver || genDone // no client is left to notice a fault
			wake = min(wake, at)
		}
		if !genDone && faults { // the final phase reads everything anyway
			state, at, err := in.readOrProbe()
			if err != nil {
				return err
			}
			if state == generator.Ready {
				continue
			}
			wake = min(wake, at)
		}
		if !in.faultsOver && in.nemesisBusy < in.nemesisMax {
			state, at, err := in.startFault(ctx)
			if err != nil {
				return err
			}
			if state == generator.Ready {
				continue
			}
			in.faultsOver = state == generator.Done
			wake = min(wake, at)
		}
		if genDone && in.faultsOver && in.nemesisBusy == 0 && in.busy == 0 {
			return in.rec.Flush()
		}
		timer.Reset(max(wake-in.now(), 0))
		if err := in.waitOne(ctx, gen, timer, genDone && in.faultsOver); err != nil {
			return err
		}
	}
}

// readOrProbe starts the next operation that does not come from the ordinary clients, if one is
// due. The duration is the time at which to ask again.
func (in *interpreter) readOrProbe() (generator.State, time.Duration, error) {
	state, nextRead, err := in.read()
	if state == generator.Ready {
		return state, 0, err
	}
	state, nextProbe, err := in.probe()
	return state, min(nextRead, nextProbe), err
}

// waitOne waits for the next event and handles it.
func (in *interpreter) waitOne(
	ctx context.Context, gen generator.Generator, timer *time.Timer, draining bool,
) error {
	cancelled := ctx.Done()
	if draining {
		cancelled = nil // already handled
	}
	select {
	case e := <-in.ended:
		return in.completed(e, gen)
	case s := <-in.nemesisDone:
		return in.recordFault(s)
	case op := <-in.observed:
		return in.record(op)
	case <-timer.C:
		return in.tick()
	case <-cancelled:
		return nil
	}
}

// takeAll handles all events that have already happened.
func (in *interpreter) takeAll(gen generator.Generator) error {
	for {
		select {
		case e := <-in.ended:
			if err := in.completed(e, gen); err != nil {
				return err
			}
		case s := <-in.nemesisDone:
			if err := in.recordFault(s); err != nil {
				return err
			}
		case op := <-in.observed:
			if err := in.record(op); err != nil {
				return err
			}
		default:
			return in.tick()
		}
	}
}

// tick reports progress, and flushes the history every second, so that a killed harness leaves a
// history behind.
func (in *interpreter) tick() error {
	now := in.now()
	if in.nemesis != nil && now-in.followed >= 50*time.Millisecond {
		in.followed = now
		in.follow(in.nemesis.Members())
	}
	if in.progress != nil && now-in.reported >= 250*time.Millisecond {
		in.reported = now
		in.counts.At = now
		in.counts.Leader, in.counts.Term = in.latestLeader()
		in.progress(in.counts)
	}
	if now-in.flushed < time.Second {
		return nil
	}
	in.flushed = now
	return in.rec.Flush()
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
	op, state := gen.Next(now, i)
	switch {
	case state == generator.Done:
		return state, forever, nil
	case state == generator.Wait && op.Time == 0:
		return state, forever, nil
	case state == generator.Wait:
		return state, op.Time, nil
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
		op.Node = string(in.counts.Nodes[w.at].ID)
	}
	in.busy++
	in.prober.invoked(&op)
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
	case !w.probes:
		in.free.add(i, refused)
	}
}

// completed records how an operation ended. After an indeterminate operation the worker goes on as
// a new process.
func (in *interpreter) completed(e workerResult, gen generator.Generator) error {
	w := in.workers[e.worker]
	in.release(e.worker, e.Leader != "" && !w.roams) // a roaming worker goes to the leader instead
	if !w.reads {
		gen.Update(e.Op)
	}
	if e.Op.Type == history.Info {
		w.process = in.next
		in.next++
	}
	in.service.add(&e.Op, w.began)
	in.move(w, e.Done)
	in.watchOwnErrors(&e.Op)
	switch e.Op.Type {
	case history.Ok:
		in.counts.Ok++
		in.prober.settle(e.Op.F)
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

// move sends a roaming worker to the leader that its node named, or to the next node after any
// other error.
func (in *interpreter) move(w *worker, d driver.Done) {
	if !w.roams || d.Op.Type == history.Ok {
		return
	}
	for i, n := range in.counts.Nodes {
		if d.Leader != "" && n.ID == d.Leader {
			w.at = i
			return
		}
	}
	w.at = (w.at + 1) % len(in.counts.Nodes)
}

// startFault starts the next step of the nemesis, if it is due.
func (in *interpreter) startFault(ctx context.Context) (generator.State, time.Duration, error) {
	now := in.now()
	op, state := in.nemesis.Next(now, 0)
	if state != generator.Ready {
		at := op.Time
		if at == 0 {
			at = time.Duration(1<<63 - 1)
		}
		return state, at, nil
	}
	op.Process, op.Type, op.Time = history.Nemesis, history.Invoke, now
	if err := in.record(op); err != nil {
		return state, 0, err
	}
	in.nemesisBusy++
	in.service.noteFaultChange(now)
	in.counts.Broken = in.nemesis.Active()
	in.readOnly.faultBegins(&op)
	go func() {
		done := in.callNemesis(func() history.Op { return in.nemesis.Do(ctx, op) })
		done.op.Process, done.op.Type, done.op.Time = history.Nemesis, history.Info, in.now()
		in.nemesisDone <- done
	}()
	return state, time.Duration(1<<63 - 1), nil
}

// callNemesis turns a panic of the nemesis into an error.
func (in *interpreter) callNemesis(do func() history.Op) (s faultResult) {
	s.err = recovered(in.log, func() error {
		s.op = do()
		return nil
	})
	return s
}

func (in *interpreter) recordFault(s faultResult) error {
	in.nemesisBusy--
	if s.err != nil {
		return s.err
	}
	in.nemesis.Update(s.op)
	in.awaitService(s.op.Time)
	in.readOnly.faultEnds(s.op.Time)
	in.counts.Broken = in.nemesis.Active()
	return in.record(s.op)
}

// follow spreads the clients over the current members. A roaming client keeps its node, unless that
// node has left.
func (in *interpreter) follow(members []sut.NodeID) {
	if len(members) == 0 {
		return
	}
	before := in.counts.Nodes
	same := func(n sut.Node, id sut.NodeID) bool { return n.ID == id }
	if slices.EqualFunc(before, members, same) {
		return
	}
	in.counts.Nodes = in.named(members)
	for _, w := range in.workers {
		at := slices.IndexFunc(in.counts.Nodes, func(n sut.Node) bool {
			return n.ID == before[w.at].ID
		})
		if at < 0 || !w.roams {
			at = w.seat % len(in.counts.Nodes)
		}
		w.at = at
	}
	in.addReaders()
	in.onMembers(in.counts.Nodes)
}

// healAndRecord calls heal and records observations until it returns.
func (in *interpreter) healAndRecord(heal func() history.Op) (history.Op, error) {
	healed := make(chan faultResult, 1)
	go func() { healed <- in.callNemesis(heal) }()
	var failed error
	for {
		select {
		case op := <-in.observed:
			failed = errors.Join(failed, in.record(op))
		case s := <-healed:
			return s.op, errors.Join(failed, s.err)
		}
	}
}

// noteCrash updates in.crashed from an observation: an exit that raftcheck did not ask for marks
// the node as crashed, unless a fault may have caused the exit. A status clears the mark.
func (in *interpreter) noteCrash(op *history.Op) {
	switch op.F {
	case "status":
		delete(in.crashed, op.Node)
	case "exit":
		var how struct{ Asked bool }
		in.crashed[op.Node] = json.Unmarshal(op.Value, &how) == nil && !how.Asked &&
			len(in.endingSteps) == 0
	}
}

// noteEndingFault updates in.endingSteps from an operation of the nemesis. Custom faults may end
// processes, and a member that is removed may exit. The heal of such a fault starts them again.
func (in *interpreter) noteEndingFault(op *history.Op) {
	var v struct {
		Step            int
		Action, Outcome string
		Harms           history.Harms
		Custom          bool
	}
	switch {
	case json.Unmarshal(op.Value, &v) != nil:
	case op.F == "heal":
		in.endingSteps = nil
	case op.Type == history.Invoke && v.Action == "inject":
		if v.Custom && v.Harms.Any(history.EndsProcess|history.RestartsProcess) ||
			v.Harms.Any(history.ChangesMembers) {
			in.endingSteps = append(in.endingSteps, v.Step)
		}
	case v.Outcome == "healed" || v.Outcome == "skipped":
		in.endingSteps = slices.DeleteFunc(in.endingSteps, func(step int) bool { return step == v.Step })
	}
}

// survivors returns the members that have not crashed. Nothing restarts a crashed node after the
// final heal, so the end of a run does not wait for it.
func (in *interpreter) survivors() []string {
	return slices.DeleteFunc(in.memberNames(), func(n string) bool { return in.crashed[n] })
}

// tooManyCrashed reports whether all nodes have crashed, or, after the final heal, so many that no
// majority is left. Then there is nothing left to test.
func (in *interpreter) tooManyCrashed() bool {
	left := len(in.survivors())
	return left == 0 || in.healed && left <= len(in.counts.Nodes)/2
}

func (in *interpreter) record(op history.Op) error {
	if op.Process == history.Observer {
		in.noteCrash(&op)
	}
	if op.Process == history.Nemesis {
		in.noteEndingFault(&op)
	}
	if err := in.rec.Append(op); err != nil {
		return fmt.Errorf("write the history: %w", err)
	}
	return nil
}

// phase records that the run enters another phase.
func (in *interpreter) phase(name string) error {
	in.counts.Phase = name
	return in.observe("phase", "", name)
}

// observe records something that the harness itself saw or did.
func (in *interpreter) observe(f, node string, value any) error {
	return in.record(observation(in.now(), f, node, value))
}

func observation(at time.Duration, f, node string, value any) history.Op {
	raw, err := json.Marshal(value)
	if err != nil {
		panic("harness: an observation cannot be encoded: " + err.Error())
	}
	return history.Op{
		Process: history.Observer, Type: history.Info, F: f, Node: node, Value: raw, Time: at,
	}
}
