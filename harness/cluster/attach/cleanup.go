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

// Cleanup heals the faults of this user's runs that have ended. It returns a sentence for each
// command that succeeded, and for the data that each run may have left.
func Cleanup(ctx context.Context) (notes []string, err error) {
	err = forAbandonedJournals(ctx, func(j *journal) error {
		err := j.endOrphans(ctx)
		if ctx.Err() != nil {
			return j.unhealed("the cleanup was interrupted")
		}
		err = errors.Join(j.healAll(func(u undo) {
			notes = append(notes, fmt.Sprintf("healed %s of %s: %s", u.Node, j.System, quote(u.Command)))
		}), err)
		notes = append(notes, fmt.Sprintf("%s may still have %s", j.System, j.OwnData))
		return err
	})
	return notes, err
}

// endOrphans lets the commands of a killed run finish within their time limits, and then kills
// them. Otherwise a slow command could inject its fault after the fault was healed.
func (j *journal) endOrphans(ctx context.Context) error {
	for _, p := range j.Processes {
		// Without a PID, raftcheck was killed just as it started the command.
		isOver := func() bool { return time.Since(p.Started).Abs() > p.Limit || p.PID != 0 && !p.runs() }
		if err := wait.Until(ctx, wait.Interval, isOver); err != nil {
			return err
		}
		if p.runs() {
			_ = process.KillDetached(p.PID) // it may have exited by now
		}
	}
	return j.update(func() { j.Processes = nil })
}

// runs reports whether the process exists, and is not a later process with the same PID.
func (p *runningCommand) runs() bool {
	const precision = 2 * time.Second // of the time at which the kernel says that it was created
	if p.PID <= 1 {
		return false
	}
	found := ps.Process{Pid: int32(p.PID)}
	created, err := found.CreateTime()
	status, _ := found.Status() // Windows has no zombies, and reports no status
	return err == nil && time.UnixMilli(created).Sub(p.Started).Abs() < precision &&
		!slices.Contains(status, ps.Zombie)
}
