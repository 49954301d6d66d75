package harness

import (
	"context"
	"time"

	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timing"
)

// Requests is the part of a run that belongs to a store's own requests: it decides when the nodes
// are compared, and compares their responses. One goroutine calls it.
type Requests interface {
	// BeginWork is called before the first fault and the first step of the client.
	BeginWork(ctx context.Context) error
	// IsStep reports whether op is a step of the plan. It goes to its Node, to the leader if that
	// is empty, or else to a follower. It does not count as the service that the run measures.
	IsStep(op *history.Op) bool
	// Completed receives the result of each operation, which began at the time began.
	Completed(done *history.Op, began time.Duration)
	// BeforeFault receives each injection and heal before it begins, and reports whether a checkpoint
	// must come first, and whether the fault is to meet a write. AfterFault receives its result.
	BeforeFault(op *history.Op) (needsCheckpoint, meetsWrite bool, err error)
	AfterFault(done *history.Op)
	// TakeCheckpoint reports whether the caller has to make a checkpoint now.
	TakeCheckpoint() bool
	// Compare is the checkpoint, at which no operation is pending. settle waits until the nodes are
	// idle, and reports whether they are.
	Compare(ctx context.Context, began time.Duration, settle func() (bool, error)) error
	// HoldsWrites reports whether clients must not write now.
	HoldsWrites() bool
	// IsDone reports whether the work may end once the faults are over.
	IsDone(timeIsUp bool) bool
	// EndWork is called before the final heal, and reports whether steps of the client were left.
	EndWork() (stepsLeft bool, err error)
	// FinishWrites is called before the final reads.
	FinishWrites(ctx context.Context) error
}

// noRequests stands in for [Requests] in a run with another workload.
type noRequests struct{}

func (noRequests) BeginWork(context.Context) error             { return nil }
func (noRequests) IsStep(*history.Op) bool                     { return false }
func (noRequests) Completed(*history.Op, time.Duration)        {}
func (noRequests) BeforeFault(*history.Op) (bool, bool, error) { return false, false, nil }
func (noRequests) AfterFault(*history.Op)                      {}
func (noRequests) TakeCheckpoint() bool                        { return false }
func (noRequests) HoldsWrites() bool                           { return false }
func (noRequests) IsDone(timeIsUp bool) bool                   { return timeIsUp }
func (noRequests) EndWork() (bool, error)                      { return false, nil }
func (noRequests) FinishWrites(context.Context) error          { return nil }

func (noRequests) Compare(context.Context, time.Duration, func() (bool, error)) error { return nil }

// Live is a run in progress, as [Requests] sees it.
type Live struct {
	Now       func() time.Duration
	Times     timing.Timing
	Stopwatch *timing.Stopwatch

	run *run
	in  *interpreter
}

// State is the state of a [Live] run at one moment.
type State struct {
	Leader    string          // the node that serves as the leader, or ""
	Upgraded  map[string]bool // the nodes that run the build of an upgrade; always the same map
	LastWrite time.Duration   // when a client last completed a write
	// IsFaultFree says that no fault is active, and IsActing that one is being injected or healed.
	// FaultsOver says that no further injection or heal will begin.
	IsFaultFree, IsActing, FaultsOver bool
	// Healed says that the final heal has ended, at the time HealedAt.
	Healed   bool
	HealedAt time.Duration
}

// State returns the present state.
func (l Live) State() State {
	in := l.in
	return State{Leader: string(in.servingLeader("")), Upgraded: in.upgraded, LastWrite: in.lastWrite,
		IsFaultFree: in.isFaultFree(), IsActing: in.runningSteps > 0, FaultsOver: in.faultsOver,
		Healed: in.healed, HealedAt: in.healedAt}
}

// Nodes returns the voters, the nodes that serve clients, and those of them that have not crashed.
func (l Live) Nodes() (voters, serving, survivors []string) {
	return l.in.voterNames(), namesOf(l.in.serving), l.in.survivors(l.in.serving)
}

// Crashed returns the members that have crashed and are still down.
func (l Live) Crashed() []sut.NodeID { return l.in.crashedMembers() }

// TooManyCrashed reports whether crashes have left nothing to test.
func (l Live) TooManyCrashed() bool { return l.in.tooManyCrashed() }

// Observe writes an observation to the history.
func (l Live) Observe(f, node string, value any) error { return l.in.observe(f, node, value) }

// RepeatUntil repeats round until it returns true or the time end has come.
func (l Live) RepeatUntil(ctx context.Context, end time.Duration, round func() bool) error {
	return l.in.compareUntil(ctx, end, round)
}

// Reader returns the run's reader of the nodes that serve now.
func (l Live) Reader() DirectReader { return l.in.readerOfNodes() }

// NewReader returns a reader of one node, with a connection of its own.
func (l Live) NewReader(node string) DirectReader {
	l.in.nextProcess++
	return DirectReader{l.in.clients, map[string]history.Process{node: l.in.nextProcess - 1}}
}

// Work lets the clients make up to n more operations after the final heal, until isDone.
func (l Live) Work(ctx context.Context, n int, isDone func() bool) error {
	end := l.Now() + l.in.finalWaitLimit(l.Times.ServiceWait())
	ops := generator.Until(end, generator.Limit(n, l.run.Operations))
	return l.in.run(ctx, generator.Unless(isDone, ops), false)
}
