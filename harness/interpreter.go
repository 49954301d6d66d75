package harness

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"time"

	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/nodelog/logalarm"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timing"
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

	system capability.Set

	stopwatch *timing.Stopwatch
	activity  func() string // says what the run is doing; nil if that does not change
	workEnds  time.Duration // when the time limit is reached; 0 outside of the work

	failureWatch failureWatch
	endsEarly    bool // a failure has ended the work

	workers      []*worker
	free         workerQueue
	finalWorkers []int // workers that start when all faults are healed
	busyWorkers  int   // how many workers have an operation
	coveredNodes int   // how many members the workers are spread over
	readers      readers
	prober       prober
	writePauses  writePauses
	listeners    listeners
	requests     Requests
	// compareNodes makes a checkpoint while no operation is pending. checkpointTime is the time of all
	// checkpoints, during which the clock of the plan stops.
	compareNodes    func(context.Context) error
	checkpointTime  time.Duration
	directProcesses map[string]history.Process // see [DirectReader]
	rotates         bool                       // see [RoamInTurn]
	// lastWrite is when a client last completed a write.
	lastWrite time.Duration
	// nextProcess is the next unused process number.
	nextProcess history.Process
	// results receives the result of each operation from its worker.
	results     chan workerResult
	startWorker func(i int) // nil until the workers run

	service      serviceTracker
	recovery     recoveryWatch
	restarts     restartWatch
	applied      map[string]*appliedIndexes // by group
	readOnly     readOnlyPeriod
	nemesis      Nemesis     // nil for none
	maxSteps     int         // how many nemesis steps may run at once
	runningSteps int         // how many steps run now
	stepsBegan   []time.Time // when each running step began, the oldest first
	nemesisDone  chan faultResult
	faultsOver   bool          // the nemesis has nothing left to do
	healed       bool          // all faults are healed, and no fault follows
	healedAt     time.Duration // when the final heal ended
	// sawOutage is true if the cluster stayed unavailable without any fault, for long enough to prove
	// an outage. Later waits are then shortened.
	sawOutage bool

	// crashed marks the nodes that exited unexpectedly and have not responded since.
	crashed map[string]bool
	// upgraded marks the nodes that run the build of an upgrade.
	upgraded map[string]bool
	// stepsAllowingExits lists the active nemesis steps that may make a process exit.
	stepsAllowingExits []int
	kinds              topology.Kinds[string]
	members            []sut.Node // the voters, and the nodes of the other kinds
	serving            []sut.Node // the members that clients use
	// targets are the nodes that may get requests: first serving, then the [possibleMembers] of a
	// kind that serves clients.
	targets     []sut.Node
	possible    possibleMembers
	lookupNodes func([]sut.NodeID) []sut.Node
	onMembers   func(members, possible []sut.Node) // called when either changes
	onFault     func(name string)                  // called after a nemesis step; may be nil
	// observations delivers statuses, exits and alarms from the watcher.
	observations  <-chan history.Op
	latestLeader  func(group string) (leader sut.NodeID, term uint64)
	latestPrimary func() sut.NodeID // nil unless a primary serves in place of the leader
	onlyLeader    bool              // only the leader or the primary serves
	// state is the current state of the run, as it is passed to progress.
	state Progress
	// ownErrorsSince is the time of the first operation that failed through an error of raftcheck
	// itself. Any successful operation resets it to 0.
	ownErrorsSince time.Duration
	abort          func(error) // ends the run; may be nil
	// alarms learns the values that clients write, so that a logged value is not taken for a bug
	// report. It may be nil.
	alarms          *logalarm.Set
	lastFlush       time.Duration
	lastMemberCheck time.Duration
	lastProgress    time.Duration
}

func newInterpreter(
	t *Test, rec Recorder, clients Clients, nodes []sut.Node, now func() time.Duration,
) *interpreter {
	numWorkers := max(t.Concurrency, t.FinalConcurrency)
	in := &interpreter{
		log: t.Log, rec: rec, now: now, clients: clients, progress: t.Progress,
		requests: noRequests{}, directProcesses: map[string]history.Process{},
		free:        workerQueue{total: t.Concurrency},
		listeners:   listeners{workers: map[string][]int{}},
		service:     serviceTracker{byGroup: map[string]*observedService{}},
		crashed:     map[string]bool{},
		upgraded:    map[string]bool{},
		rotates:     t.Roaming == RoamInTurn,
		results:     make(chan workerResult, numWorkers+len(nodes)),
		maxSteps:    max(t.FaultsAtOnce, 1),
		nemesisDone: make(chan faultResult, max(t.FaultsAtOnce, 1)),
		readOnly:    readOnlyPeriod{limit: t.times().ReadOnlyWait()},
		prober: prober{ops: t.Unpaced, workers: map[string][]int{},
			interval: t.times().OutageLimit() / probesPerLimit},
	}
	in.recovery = recoveryWatch{limit: timing.WatchTime(t.times().RecoveryLimit),
		leaders: map[string]leadership{}}
	if !t.rights().SoleUser {
		// Other clients may load the cluster at any time, so it always counts as busy.
		in.recovery.busyUntil = history.Never
	}
	in.restarts = newRestartWatch(t.times().Faults, in.works)
	in.writePauses = writePauses{length: t.Lull, hasRequired: t.HasRequired}
	in.system = capability.Of(t.Spec.System)
	in.kinds = in.system.Kinds.Strings()
	in.failureWatch.poll = t.CertainFailure
	in.setNodes(nodes)
	numRoaming, numPinned := 0, 0
	for i := range numWorkers {
		if t.Roaming.roams(i, t.Concurrency, len(in.serving)) {
			in.addWorker(&worker{ordinal: numRoaming, roams: true})
			numRoaming++
		} else {
			in.addWorker(&worker{ordinal: numPinned})
			numPinned++
		}
		if i < t.Concurrency {
			in.free.add(i, false)
			in.coveredNodes = max(len(in.serving), numPinned)
		} else {
			in.finalWorkers = append(in.finalWorkers, i)
		}
	}
	in.readers = readers{Readers: t.Readers, finalReads: t.Final}
	in.addReaders()
	return in
}

// run carries out operations from gen until gen or ctx is done, and also the steps of the nemesis
// if withFaults is true. It returns when nothing is pending. An error comes from the recorder: a
// run whose history cannot be written must not go on.
func (in *interpreter) run(ctx context.Context, gen generator.Generator, withFaults bool) error {
	err := in.loop(ctx, gen, withFaults)
	if err != nil {
		in.drain()
	}
	return err
}

// drain waits for pending operations and discards their results.
func (in *interpreter) drain() {
	for in.runningSteps > 0 || in.busyWorkers > 0 {
		select {
		case result := <-in.results:
			in.release(result.worker, false)
		case <-in.nemesisDone:
			in.runningSteps--
		case <-in.observations:
		}
	}
}

// loop is the event loop of [interpreter.run]. Each iteration handles the pending events, and then
// starts at most one action: a client operation, a read or probe, or a nemesis step, in that order.
// If no action is due, it sleeps until the next event.
func (in *interpreter) loop(ctx context.Context, gen generator.Generator, withFaults bool) error {
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	genDone := false
	in.faultsOver = !withFaults || in.nemesis == nil || in.healed
	for {
		if err := in.handlePending(gen); err != nil {
			return err
		}
		isWorkPhase := in.workEnds > 0
		if ctx.Err() != nil || in.endsEarly && isWorkPhase {
			genDone, in.faultsOver = true, true
		}
		if !genDone && in.requests.TakeCheckpoint() {
			if err := in.pauseForCheckpoint(ctx, gen); err != nil {
				return err
			}
		}
		wake := in.now() + time.Second
		if !genDone && !in.isReadOnly(in.now()) {
			state, wakeAt, err := in.startOperation(gen)
			if err != nil {
				return err
			}
			if state == generator.Ready {
				continue
			}
			genDone = state == generator.Done
			in.faultsOver = in.faultsOver || genDone // no client is left to notice a fault
			wake = min(wake, wakeAt)
		}
		// Only the final phase runs without faults. It reads every key, so it needs no readers or probes.
		if !genDone && withFaults && !in.requests.HoldsWrites() {
			state, wakeAt, err := in.readOrProbe()
			if err != nil {
				return err
			}
			if state == generator.Ready {
				continue
			}
			wake = min(wake, wakeAt)
		}
		in.faultsOver = in.faultsOver || in.restarts.hasGivenUp()
		if !in.faultsOver && in.runningSteps < in.maxSteps && !in.isPlanPaused() {
			state, wakeAt, err := in.startFault(ctx, gen)
			if err != nil {
				return err
			}
			if state == generator.Ready {
				continue
			}
			in.faultsOver = state == generator.Done
			wake = min(wake, wakeAt)
		}
		draining := genDone && in.faultsOver
		if draining && in.runningSteps == 0 && in.busyWorkers == 0 {
			return in.rec.Flush()
		}
		timer.Reset(max(wake-in.now(), 0))
		if err := in.handleNext(ctx, gen, timer, draining); err != nil {
			return err
		}
	}
}

// readOrProbe starts a read of a read-only client, or else a probe (see [Test.Unpaced]), if one is
// due. The duration is the time at which to ask again.
func (in *interpreter) readOrProbe() (generator.State, time.Duration, error) {
	state, nextRead, err := in.startRead()
	if state == generator.Ready {
		return state, 0, err
	}
	state, nextProbe, err := in.startProbe()
	return state, min(nextRead, nextProbe), err
}

// handleNext waits for the next event and handles it.
func (in *interpreter) handleNext(
	ctx context.Context, gen generator.Generator, timer *time.Timer, draining bool,
) error {
	cancelled := ctx.Done()
	if draining {
		cancelled = nil // nothing is left to cancel, and a closed channel would make the loop spin
	}
	select {
	case result := <-in.results:
		return in.recordResult(result, gen)
	case result := <-in.nemesisDone:
		return in.recordFault(result)
	case op := <-in.observations:
		return in.record(op)
	case <-timer.C:
		return in.tick()
	case <-cancelled:
		return nil
	}
}

// handlePending handles all events that have already happened.
func (in *interpreter) handlePending(gen generator.Generator) error {
	for {
		select {
		case result := <-in.results:
			if err := in.recordResult(result, gen); err != nil {
				return err
			}
		case result := <-in.nemesisDone:
			if err := in.recordFault(result); err != nil {
				return err
			}
		case op := <-in.observations:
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
	in.assessService(now)
	in.restarts.update(now, in.isFaultFree())
	if err := in.endIfFailed(); err != nil {
		return err
	}
	if in.nemesis != nil && now-in.lastMemberCheck >= 50*time.Millisecond {
		in.lastMemberCheck = now
		in.setMembers(in.nemesis.Members())
	}
	if in.progress != nil && now-in.lastProgress >= 250*time.Millisecond {
		in.lastProgress = now
		in.state.At, in.state.Nodes = now, in.members
		in.state.Leader, in.state.Term = in.latestLeader("")
		if in.latestPrimary != nil {
			in.state.HasPrimary, in.state.Primary = true, in.latestPrimary()
		}
		in.progress(in.state)
	}
	if now-in.lastFlush < time.Second {
		return nil
	}
	in.lastFlush = now
	if in.restarts.isWaiting() {
		in.stopwatch.Doing(timing.Waiting(in.restarts.times.Boot, "restarted nodes to get ready"))
	} else if in.activity != nil {
		in.stopwatch.Doing(in.activity())
	}
	return in.rec.Flush()
}

// record appends op to the history, and updates the state that depends on observations and faults.
func (in *interpreter) record(op history.Op) error {
	if op.Process == history.Observer {
		in.trackCrashes(&op)
		in.trackMembership(&op)
		in.recovery.observe(&op)
		in.restarts.observe(&op)
	}
	if op.Process == history.Nemesis {
		in.trackStepsAllowingExits(&op)
	}
	if err := in.rec.Append(op); err != nil {
		return fmt.Errorf("write the history: %w", err)
	}
	return nil
}

// beginPhase records that the run enters another phase.
func (in *interpreter) beginPhase(name string) error {
	in.state.Phase = name
	return in.observe("phase", "", name)
}

// observe records something that the harness itself saw or did.
func (in *interpreter) observe(f, node string, value any) error {
	return in.record(observation(in.now(), f, node, value))
}

// recordTimeout records that a wait, which started at the time began, has timed out. what completes
// the sentence "raftcheck waited for ...", and keys are the keys of a system file to check, if any.
func (in *interpreter) recordTimeout(began time.Duration, what, keys string) error {
	wait := timeline.Wait{What: what, Length: in.now() - began}
	if in.system.Described && keys != "" && len(in.crashedMembers()) == 0 {
		wait.Advice = timing.CheckKeys(keys)
		in.log.Warn("gave up waiting for " + what + "; " + wait.Advice)
	}
	return in.observe(timeline.GaveUp, "", wait)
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
