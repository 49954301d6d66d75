// Package apirun is the part of a run that belongs to a store's own requests. It makes the
// checkpoints, at which it compares the responses of the nodes, and it carries out the client's
// steps of a plan when the scheduler says that they are due.
package apirun

import (
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/timeline"
)

// Options describe a run.
type Options struct {
	API    *api.Generator
	System capability.Set
	// Client is nil unless the plan has steps of the client. These replace the checkpoints that its
	// faults ask for.
	Client *Client
	// InFlight generates the operations of the run.
	InFlight     *InFlight
	HasOneClient bool
	// IsTrial marks a quick run that only suggests whether a plan fails. A checkpoint ends once a
	// response has been wrong for an election timeout.
	IsTrial bool
	// Proofs has what earlier runs of the build have shown. It may be nil.
	Proofs *api.Proofs
	// Installed returns [api.Checkpoint.Installed].
	Installed func() []string
}

// requests implements [harness.Requests].
type requests struct {
	Options
	harness.Live
	comparer  *api.Comparer
	upgraded  map[string]bool // [harness.State.Upgraded]
	workBegan time.Duration
	// isDue says that a checkpoint follows as soon as no fault is active.
	isDue bool
	// holdsWrites stops clients from writing between the two checkpoints of a step with [api.Around].
	holdsWrites bool
	workIsOver  bool
	// lastWrite is the time of the latest write when the previous checkpoint was made; -1 before the
	// first checkpoint.
	lastWrite time.Duration
	// lasting has, by read, the [api.Comparisons.OfNodes] that have lasted once.
	lasting map[string][]string
	// decided has the result of each read at the latest checkpoint that decided it, by its ID.
	decided map[string]*repeatedRead
	// dropped has the names of the reads that are not sent again: they never stopped changing, or have
	// shown a failure that earlier runs had too.
	dropped map[string]bool
	// unsettled is set if the cluster failed to settle at a checkpoint. All later checkpoints but the
	// last are then skipped.
	unsettled  bool
	stored     map[string]bool // the digests of the bodies in the history
	quiet      quietTime
	alone      aloneReads
	acceptance acceptance
}

// Attach implements [harness.Test.Requests].
func (o Options) Attach(live harness.Live) harness.Requests {
	if o.Client != nil {
		o.Client.state = live.State
	}
	return &requests{Options: o, Live: live, comparer: api.NewComparer(), workBegan: live.Now(),
		lastWrite: -1, upgraded: live.State().Upgraded, decided: map[string]*repeatedRead{},
		lasting: map[string][]string{}, dropped: map[string]bool{}, stored: map[string]bool{},
		quiet: quietTime{settle: o.API.Settle}, alone: aloneReads{results: map[string]aloneResult{}},
		acceptance: acceptance{isInDoubt: map[string]bool{}, wasRefused: map[string]bool{}}}
}

func (c *requests) IsStep(op *history.Op) bool { return api.IsStep(op) }

func (c *requests) HoldsWrites() bool { return c.holdsWrites || c.InFlight.holdsWrites() }

// checkpointOf returns the checkpoints that an injection or a heal asks for, and its action.
func (c *requests) checkpointOf(op *history.Op) (_ api.When, action string) {
	var record timeline.FaultRecord
	if c.Client != nil || !record.Decode(op.Value, &record.Checkpoint, &record.Action) {
		return "", ""
	}
	return api.When(record.Checkpoint), record.Action
}

func (c *requests) BeforeFault(op *history.Op) (needsCheckpoint, meetsWrite bool, err error) {
	when, action := c.checkpointOf(op)
	needsCheckpoint = when == api.Around && action == "inject" && c.State().IsFaultFree
	c.holdsWrites = c.holdsWrites || needsCheckpoint
	return needsCheckpoint, c.InFlight.beforeFault(op, c.State().Leader), c.stopReadingAlone()
}

func (c *requests) AfterFault(done *history.Op) {
	c.faultEnded(done)
	_, _, survivors := c.Nodes()
	c.InFlight.afterFault(done, survivors)
	if c.Client != nil {
		c.Client.expectElection(done.Time)
	}
	if when, action := c.checkpointOf(done); when != "" && action == "heal" {
		c.isDue = true
	}
}

func (c *requests) TakeCheckpoint() bool {
	if c.Client != nil {
		return c.Client.takeCheckpoint()
	}
	if !c.isDue {
		return false
	}
	c.holdsWrites = false // even if another fault delays the checkpoint
	c.isDue = !c.State().IsFaultFree
	return !c.isDue
}

func (c *requests) IsDone(timeIsUp bool) bool {
	if c.Client != nil {
		return c.Client.isDone()
	}
	return timeIsUp && !c.holdsWrites
}

func (c *requests) EndWork() (stepsLeft bool, err error) {
	c.isDue, c.holdsWrites, c.workIsOver = false, false, true
	c.InFlight.meeting = nil
	if err := c.stopReadingAlone(); err != nil || c.Client == nil {
		return false, err
	}
	stepsLeft = !c.Client.isDone()
	c.Client.Scheduler = nil
	return stepsLeft, c.Observe(api.ScriptObservation, "", c.Client.outcome)
}
