// Package plant makes a store appear to misbehave, for positive controls: runs with a simulated
// bug, which show that a real bug would be detected. It knows nothing of the checkers, and records
// what it has planted in files that they do not read.
package plant

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/clientdriver"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// The controls that [Wrap] plants.
const (
	LostWrite      = "lost-write"
	StaleRead      = "stale-read"
	RefusedButDone = "refused-but-done"
	AppliedTwice   = "applied-twice"
	// DivergedReplica acts only on the store's own requests; see package [api].
	DivergedReplica = "diverged-replica"
)

// OpsFile is the file of a run that lists every [Op].
const OpsFile = "planted-ops.json"

const (
	// MaxOps is how many operations of a run misbehave at most.
	MaxOps = 10
	// Rarity keeps misbehaviour rare: at most one in Rarity successful operations misbehaves.
	Rarity = 50
)

// Op is an operation that was made to misbehave. Its process and its invocation time identify it.
type Op struct {
	Process history.Process `json:"process"`
	Time    time.Duration   `json:"time_ns"`
	F       string          `json:"f"`
	Key     string          `json:"key,omitempty"`
}

// plantingClients makes a few operations misbehave, spread over the time limit.
type plantingClients struct {
	harness.Clients
	cfg  *config.Config
	now  func() time.Duration
	save func(name string, v any) error
	// do carries out an operation, and sometimes plants the control's misbehaviour.
	do doFunc

	// mu guards the fields below, and the state that do keeps. It is released during requests.
	mu        sync.Mutex
	began     time.Duration // when the first operation succeeded
	succeeded int           // number of successful operations
	slotsUsed int           // see [plantingClients.claimSlot]
	planted   []Op
}

// Wrap returns clients that plant cfg.Control, or inner if that control does not act on operations.
// The clients keep the pointer cfg, because a slow boot may extend cfg.TimeLimit after Wrap has
// returned. Close saves [OpsFile].
func Wrap(
	inner harness.Clients, cfg *config.Config, now func() time.Duration,
	save func(name string, v any) error,
) harness.Clients {
	c := &plantingClients{Clients: inner, cfg: cfg, now: now, save: save, planted: []Op{}}
	controls := map[string]doFunc{LostWrite: c.loseWrites(), StaleRead: c.serveStaleReads(),
		AppliedTwice: c.repeatWrites()}
	switch {
	case cfg.Workload == api.Workload:
		controls = map[string]doFunc{LostWrite: c.loseRequests(), AppliedTwice: c.repeatRequests(),
			DivergedReplica: c.divergeReplica()}
	case cfg.Control == RefusedButDone:
		controls[RefusedButDone] = c.refuseWrites(RefusalRulesOf(*cfg).HasFailRule)
	}
	if c.do = controls[cfg.Control]; c.do == nil {
		return inner
	}
	return c
}

// Do implements [harness.Clients].
func (c *plantingClients) Do(ctx context.Context, op history.Op) clientdriver.Done {
	c.mu.Lock()
	defer c.mu.Unlock()
	done := c.do(ctx, op)
	if done.Op.Type == history.Ok {
		c.succeeded++
		if c.succeeded == 1 {
			c.began = c.now()
		}
	}
	return done
}

// Close implements [harness.Clients].
func (c *plantingClients) Close() error {
	err := c.Clients.Close()
	c.mu.Lock()
	defer c.mu.Unlock()
	return errors.Join(err, c.save(OpsFile, c.planted))
}

// send carries out op on the store. The caller holds c.mu, which send releases during the request.
func (c *plantingClients) send(ctx context.Context, op history.Op) clientdriver.Done {
	c.mu.Unlock()
	defer c.mu.Lock()
	return c.Clients.Do(ctx, op)
}

// claimSlot reports whether the current operation should misbehave, and if so, uses up one of
// MaxOps slots, which are spread evenly over the time limit. No slot falls at the end of the
// workload or in the final reads, where the misbehaviour would be easier to detect than a real bug.
func (c *plantingClients) claimSlot() bool {
	slot, elapsed := c.slotsUsed+1, c.now()-c.began
	gap := c.cfg.TimeLimit / (MaxOps + 2)
	isDue := c.succeeded >= slot*Rarity && elapsed >= time.Duration(slot)*gap
	isNearEnd := elapsed > c.cfg.TimeLimit-gap
	if slot > MaxOps || !isDue || isNearEnd {
		return false
	}
	c.slotsUsed = slot
	return true
}

func (c *plantingClients) record(begin history.Op) {
	c.planted = append(c.planted, Op{begin.Process, begin.Time, begin.F, begin.Key})
}
