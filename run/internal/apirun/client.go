package apirun

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/nemesis"
)

const (
	// warmUpReads come before the first step, so that the run knows how the nodes usually serve.
	// While no leader is known, the reads go on up to maxWarmUpReads.
	warmUpReads, maxWarmUpReads = 12, 200
	// After an injection or a heal, a write that no node serves is sent again after retryPause. That
	// goes on for failoverElections election timeouts, and at least for minFailoverWait.
	retryPause, failoverElections, minFailoverWait = 100 * time.Millisecond, 4, 3 * time.Second
)

// Client carries out the client's steps of a plan. It is the generator of a run with a single
// client, which reads while no step is due.
type Client struct {
	// Scheduler says which step is due. None is while it is nil.
	Scheduler *nemesis.Nemesis

	reads      generator.Generator
	system     capability.Set
	state      func() harness.State
	ids        map[string]json.RawMessage // by the names in [api.Step.As]
	readsEnded int
	hasLeader  bool          // the run has known the leader, or never will
	sent       int           // how often the write that is due was sent
	accepted   int           // how often it was accepted
	refusal    string        // the status of its latest refusal, or ""
	nextAt     time.Duration // the earliest time of the next write
	retryUntil time.Duration
	inFlight   *api.Step // the step of a write that meets a fault, until its response
	outcome    api.ScriptOutcome
}

// NewClient returns a client that takes the operations between its steps from reads.
func NewClient(reads generator.Generator, system capability.Set) *Client {
	return &Client{reads: reads, system: system, ids: map[string]json.RawMessage{},
		hasLeader: system.Leaderless || system.Sharded}
}

// due returns the step to carry out now, or nil.
func (c *Client) due() *api.Step {
	state := c.state()
	c.hasLeader = c.hasLeader || state.Leader != ""
	isWarmedUp := c.hasLeader && c.readsEnded >= warmUpReads || c.readsEnded >= maxWarmUpReads
	if c.Scheduler == nil || !isWarmedUp {
		return nil
	}
	return c.Scheduler.ClientStep(state.FaultsOver && !state.IsActing)
}

func (c *Client) isDone() bool { return c.Scheduler != nil && !c.Scheduler.HasClientSteps() }

func (c *Client) endStep(step *api.Step) {
	c.outcome.Add(*step, c.accepted, c.refusal)
	c.Scheduler.EndClientStep(c.sent > 0)
	c.sent, c.accepted, c.refusal = 0, 0, ""
}

// takeCheckpoint ends the step that is due if it compares the nodes. It reports whether the caller
// has to make the checkpoint, which is left out while a fault is active.
func (c *Client) takeCheckpoint() bool {
	step := c.due()
	if step == nil || !step.Compare {
		return false
	}
	isFaultFree := c.state().IsFaultFree
	if !isFaultFree {
		c.outcome.NotCompared = append(c.outcome.NotCompared, c.outcome.Steps)
	}
	c.endStep(step)
	return isFaultFree
}

// expectElection records that an injection or a heal has ended at the time now.
func (c *Client) expectElection(now time.Duration) {
	c.retryUntil = now + max(minFailoverWait, failoverElections*c.system.ElectionTimeout)
}

// Next implements [generator.Generator]. A write is skipped if it needs an ID that no response has
// returned.
func (c *Client) Next(now time.Duration, worker int) (history.Op, generator.State) {
	for step := c.due(); step != nil && !step.Compare && now >= c.nextAt; step = c.due() {
		if r, ok := step.Request(c.ids); ok {
			op := r.Op(api.Send)
			op.Node = step.To
			return op, generator.Ready
		}
		if step.TimesAccepted() > 0 {
			c.outcome.Skipped = append(c.outcome.Skipped, c.outcome.Steps)
		}
		c.endStep(step)
	}
	return c.reads.Next(now, worker)
}

// meet returns the write that is due, for a fault that meets it. Its step ends at once, since the
// response may come only after the heal.
func (c *Client) meet() (r api.Request, ok bool) {
	if step := c.due(); step != nil && !step.Compare && step.Times <= 1 {
		if r, ok = step.Request(c.ids); ok {
			c.inFlight = step
			c.Scheduler.EndClientStep(false)
		}
	}
	return r, ok
}

// Update implements [generator.Generator].
func (c *Client) Update(done history.Op) {
	c.reads.Update(done)
	result, ok := api.ResultOf(&done)
	if wasSent := done.Node != ""; !ok || !wasSent {
		return
	}
	if step := c.inFlight; step != nil && done.F == api.Send {
		c.inFlight = nil
		c.nameIDs(step, result)
		if result.Refused {
			c.outcome.Add(*step, 0, refusalIn(result))
		} else { // a correct store need not respond
			c.outcome.Add(*step, 1, "")
		}
		return
	}
	step := c.due()
	if done.F != api.Send || step == nil {
		c.readsEnded++
		return
	}
	if done.Type != history.Ok && done.Time < c.retryUntil && step.To != api.Follower {
		c.nextAt = done.Time + retryPause
		return
	}
	if c.sent == 0 {
		c.nameIDs(step, result)
	}
	if done.Type == history.Ok {
		c.retryUntil = 0
	}
	if result.Refused {
		c.refusal = refusalIn(result)
	} else if done.Type == history.Ok {
		c.accepted++
	}
	c.sent++
	if c.sent < step.Times {
		return
	}
	if c.sent >= api.ManyWrites {
		c.nextAt = done.Time + api.AfterWrites
	}
	c.endStep(step)
}

func refusalIn(r api.Result) string { return fmt.Sprintf("status %d", r.Status) }

// nameIDs gives the IDs in the response to a step their names.
func (c *Client) nameIDs(step *api.Step, result api.Result) {
	write, _ := c.system.API.Write(step.Send)
	used := map[string]int{} // by pool, the number of IDs that have got a name
	for _, name := range step.As {
		pool := api.PoolOf(name, write.Captures)
		if ids := result.Captured[pool]; used[pool] < len(ids) {
			c.ids[name] = ids[used[pool]]
		}
		used[pool]++
	}
}
