package attach

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	ps "github.com/shirou/gopsutil/v4/process"

	"github.com/raftcheck/raftcheck/internal/host/process"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// leftByEarlierRun is the reason why a run refuses to start.
const leftByEarlierRun = "an earlier run injected the faults, and ended without healing them"

// Cleanup heals the faults that the current user's earlier runs left behind. It returns messages
// for the user: one for each fault that it healed, and one for each run about the test data that
// may still be in the store.
func Cleanup(ctx context.Context) (notes []string, err error) {
	err = forAbandonedJournals(ctx, func(j *journal) error {
		err := j.awaitOrphans(ctx)
		if ctx.Err() != nil {
			return j.unhealedError("the cleanup was interrupted")
		}
		err = errors.Join(j.healAll(func(u undo) {
			notes = append(notes, fmt.Sprintf("healed %s of %s: %s", u.Node, j.System, quote(u.Command)))
		}), err)
		notes = append(notes, fmt.Sprintf("%s may still have %s", j.System, j.OwnData))
		return err
	})
	return notes, err
}

// awaitOrphans waits for the commands that a killed run left running, and kills any command that
// exceeds its time limit. Otherwise a slow command could inject its fault after the fault was
// healed.
func (j *journal) awaitOrphans(ctx context.Context) error {
	for _, p := range j.Processes {
		// The PID is 0 if raftcheck was killed just as it started the command. Such a command
		// cannot be observed, so wait for its whole time limit.
		isOver := func() bool {
			timedOut := time.Since(p.Started).Abs() > p.Limit
			return timedOut || (p.PID != 0 && !p.isAlive())
		}
		if err := wait.Until(ctx, wait.Interval, isOver); err != nil {
			return err
		}
		if p.isAlive() {
			_ = process.KillDetached(p.PID) // it may have exited by now
		}
	}
	return j.update(func() { j.Processes = nil })
}

// isAlive reports whether the process exists, and is not a later process with the same PID.
func (p *runningCommand) isAlive() bool {
	// The kernel reports the creation time of a process only approximately.
	const precision = 2 * time.Second
	if p.PID <= 1 {
		return false
	}
	osProcess := ps.Process{Pid: int32(p.PID)}
	created, err := osProcess.CreateTime()
	status, _ := osProcess.Status() // Windows has no zombies, and reports no status
	return err == nil && time.UnixMilli(created).Sub(p.Started).Abs() < precision &&
		!slices.Contains(status, ps.Zombie)
}
