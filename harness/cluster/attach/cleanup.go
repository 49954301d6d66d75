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

// Heal heals the faults that the current user's earlier runs left behind. It passes messages for
// the user to say: what it waits for, each fault that it has healed, and the test data that may
// still be in the store. The end of ctx interrupts only its waits.
func Heal(ctx context.Context, say func(string)) error {
	return forEachJournal(func(path string) error {
		defer process.SurviveSignals()()
		j, err := awaitJournal(ctx, path, say)
		if j == nil {
			return err
		}
		return errors.Join(j.healAbandoned(ctx, say), j.close())
	})
}

// awaitJournal opens a journal. If its run is in progress, it waits until the run has healed the
// faults that are active now, and returns nil. A cancelled CI job may reach its cleanup while the
// run is still healing, and the end of the job would kill the run.
func awaitJournal(ctx context.Context, path string, say func(string)) (*journal, error) {
	j, err := openJournal(ctx, path)
	if !errors.Is(err, errInUse) {
		return j, err
	}
	active := peekJournal(path)
	if len(active.Undos) == 0 {
		return nil, nil
	}
	limit := time.Duration(len(active.Undos)+1) * active.Timeout
	say(fmt.Sprintf("waiting up to %v for a run in progress to heal %s", limit, active.System))
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if wait.Until(ctx, wait.Interval, func() bool {
		j, err = openJournal(ctx, path)
		now := peekJournal(path)
		active.Undos = slices.DeleteFunc(active.Undos, func(u undo) bool {
			return now.find(u.undoKey) == nil
		})
		return !errors.Is(err, errInUse) || len(active.Undos) == 0
	}) != nil {
		say(fmt.Sprintf("%s still has the faults of that run", active.System))
	}
	return j, ignoreInUse(err)
}

// healAbandoned heals the faults of a run that has ended. If a fault may still arrive, it heals
// twice: at once, and when that time is over.
func (j *journal) healAbandoned(ctx context.Context, say func(string)) error {
	if len(j.Undos)+len(j.Processes) == 0 { // the run has just healed them itself
		return nil
	}
	const interrupted = "the cleanup was interrupted"
	err := j.awaitOrphans(ctx)
	if len(j.Processes) > 0 {
		return j.unhealedError(interrupted)
	}
	onHealed := func(u undo) {
		say(fmt.Sprintf("healed %s of %s: %s", u.Node, j.System, quote(u.Command)))
	}
	var delay time.Duration
	for _, u := range j.Undos {
		delay = max(delay, min(time.Until(u.MayArriveUntil), j.Timeout)) // no local command is left
	}
	if delay > 0 {
		_ = j.healAll(onHealed) // what remains is tried again below
		say(fmt.Sprintf("waiting %v to heal %s again, since a command with an unknown outcome may "+
			"still inject its fault", delay.Round(time.Second), j.System))
		if wait.Sleep(ctx, delay); ctx.Err() != nil {
			return j.unhealedError(interrupted)
		}
	}
	for i, u := range j.Undos {
		j.Undos[i] = undo{undoKey: u.undoKey, Command: u.Command}
	}
	if err = errors.Join(j.healAll(onHealed), err); err == nil {
		say(fmt.Sprintf("%s may still have %s", j.System, j.OwnData))
	}
	return err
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
