// Package plant makes a store appear to misbehave, for positive controls. It knows nothing of the
// checkers, and records what it has planted in files that they do not read.
package plant

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/driver"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// The controls that [Wrap] plants.
const (
	LostWrite      = "lost-write"
	StaleRead      = "stale-read"
	RefusedButDone = "refused-but-done"
	AppliedTwice   = "applied-twice"
)

// OpsFile is the file of a run that lists every [Op].
const OpsFile = "planted-ops.json"

const (
	// MaxOps is how many operations of a run misbehave at most.
	MaxOps = 10
	// Rarity is the least number of successful operations for each that misbehaves.
	Rarity = 50
)

// Op is an operation that was made to misbehave. Its process and its invocation time identify it.
type Op struct {
	Process history.Process `json:"process"`
	Time    time.Duration   `json:"time_ns"`
	F       string          `json:"f"`
	Key     string          `json:"key,omitempty"`
}

// Driver is what both [driver.Local] and [driver.Remote] can do.
type Driver interface {
	harness.Clients
	ChangeMembers(ctx context.Context, via sut.NodeID, voters, learners []sut.NodeID) error
	Maintain(ctx context.Context, id sut.NodeID, work string) error
}

// clients makes a few operations misbehave, spread over the time limit.
type clients struct {
	Driver
	cfg  *config.Config
	now  func() time.Duration
	save func(name string, v any) error
	do   doFunc

	// mu guards the fields below, and the state that do keeps. It is released during requests.
	mu      sync.Mutex
	began   time.Duration // when the first operation succeeded
	ops     int           // how many have succeeded
	turns   int           // how often misbehaviour was due
	planted []Op
}

// Wrap returns clients that plant cfg.Control, or inner if that is not about operations. They read
// the time limit while they work, since the boot may stretch it. Close saves [OpsFile].
func Wrap(
	inner Driver, cfg *config.Config, now func() time.Duration, save func(name string, v any) error,
) Driver {
	c := &clients{Driver: inner, cfg: cfg, now: now, save: save, planted: []Op{}}
	switch cfg.Control {
	case LostWrite:
		c.do = c.loseWrites()
	case StaleRead:
		c.do = c.answerStale()
	case RefusedButDone:
		c.do = c.refuseWrites(RefusalRulesOf(*cfg).CanFail)
	case AppliedTwice:
		c.do = c.repeatWrites()
	default:
		return inner
	}
	return c
}

// Do implements [harness.Clients].
func (c *clients) Do(ctx context.Context, op history.Op) driver.Done {
	c.mu.Lock()
	defer c.mu.Unlock()
	done := c.do(ctx, op)
	if done.Op.Type == history.Ok {
		if c.ops++; c.ops == 1 {
			c.began = c.now()
		}
	}
	return done
}

// Close implements [harness.Clients].
func (c *clients) Close() error {
	err := c.Driver.Close()
	c.mu.Lock()
	defer c.mu.Unlock()
	return errors.Join(err, c.save(OpsFile, c.planted))
}

// Gone is [driver.Remote.Gone]. A driver in this process is never gone.
func (c *clients) Gone() <-chan struct{} {
	if remote, ok := c.Driver.(*driver.Remote); ok {
		return remote.Gone()
	}
	return nil
}

// Err is [driver.Remote.Err].
func (c *clients) Err() error {
	if remote, ok := c.Driver.(*driver.Remote); ok {
		return remote.Err()
	}
	return nil
}

// send carries out op on the store. The caller holds c.mu.
func (c *clients) send(ctx context.Context, op history.Op) driver.Done {
	c.mu.Unlock()
	defer c.mu.Lock()
	return c.Driver.Do(ctx, op)
}

// takeTurn reports whether the current operation is to misbehave. It leaves the end of the work and
// the final reads alone, where misbehaviour is easier to see than that of a real bug.
func (c *clients) takeTurn() bool {
	turn, elapsed := c.turns+1, c.now()-c.began
	gap := c.cfg.TimeLimit / (MaxOps + 2)
	if turn > MaxOps || c.ops < turn*Rarity ||
		elapsed < time.Duration(turn)*gap || elapsed > c.cfg.TimeLimit-gap {
		return false
	}
	c.turns = turn
	return true
}

func (c *clients) record(begin history.Op) {
	c.planted = append(c.planted, Op{begin.Process, begin.Time, begin.F, begin.Key})
}
