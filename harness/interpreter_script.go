package harness

import (
	"context"
	"errors"
	"time"

	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/timeline"
)

// followScript does nothing unless the plan lists its writes in an [api.Script]. It tells the
// script when a leader is known and when the faults are over, and makes the script's checkpoints.
func (in *interpreter) followScript(ctx context.Context, gen generator.Generator) error {
	if in.script == nil {
		return nil
	}
	if in.system.Leaderless || in.system.Sharded || in.servingLeader("") != "" {
		in.script.LeaderFound()
	}
	if in.faultsOver && in.runningSteps == 0 {
		in.script.FaultsEnded()
	}
	if !in.script.TakeCheckpoint(in.isFaultFree()) {
		return nil
	}
	return in.pauseForCheckpoint(ctx, gen)
}

// After an injection or a heal, a script retries a write that no node serves. It does so for
// failoverElections election timeouts, and at least for minFailoverWait.
const failoverElections, minFailoverWait = 4, 3 * time.Second

// recordFaultInScript tells the script, if any, that an injection or a heal has ended.
func (in *interpreter) recordFaultInScript(op *history.Op) {
	var record timeline.FaultRecord
	if in.script != nil && record.Decode(op.Value, &record.Step, &record.Action) {
		failover := max(minFailoverWait, failoverElections*in.system.ElectionTimeout)
		in.script.FaultEnded(record.Step, record.Action == "heal", op.Time+failover)
	}
}

// aim moves a worker to the leader or to a follower, as a scripted write asks. The worker stays
// where it is if the leader is not known. It also does not return to the leader during a fault if
// its last operation failed.
func (in *interpreter) aim(w *worker, role, group string) {
	switch leader := in.targetIndex(in.servingLeader(group)); {
	case leader < 0: // the leader is not known
	case role == api.Follower:
		w.nodeIndex = (leader + 1) % len(in.targets)
	case w.failures == 0 || in.isFaultFree():
		w.nodeIndex = leader
	}
	in.keepConnection(w)
}

// stopScript ends the script, if any, when the work is over. began is when the work began. If the
// script ran out of time, stopScript records that, so that the run cannot pass.
func (in *interpreter) stopScript(ctx context.Context, began time.Duration) error {
	if in.script == nil {
		return nil
	}
	ranOutOfTime := !in.script.IsDone() && ctx.Err() == nil && !in.endsEarly
	if err := in.observe(api.ScriptObservation, "", in.script.Stop()); err != nil || !ranOutOfTime {
		return err
	}
	return errors.Join(in.recordTimeout(began, "the requests of the plan to be sent", ""),
		in.observe(timeline.Deadline, "", struct{}{}))
}
