package harness

import (
	"context"
	"errors"
	"time"

	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/internal/observe/api"
)

// followScript tells any script about the leader and the faults, and makes its checkpoints.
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

// A script repeats a write for the time of failoverElections, and at least for minFailoverWait.
const failoverElections, minFailoverWait = 4, 3 * time.Second

// recordFaultInScript tells the script, if any, that an injection or a heal has ended.
func (in *interpreter) recordFaultInScript(op *history.Op) {
	var record timeline.FaultRecord
	if in.script != nil && record.Decode(op.Value, &record.Step, &record.Action) {
		failover := max(minFailoverWait, failoverElections*in.system.ElectionTimeout)
		in.script.FaultEnded(record.Step, record.Action == "heal", op.Time+failover)
	}
}

// aim moves a worker to the node with the role that a scripted write asks for. If the leader is not
// known, or has just failed to serve, the worker stays where it has roamed to.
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

// stopScript ends the script, if any, with the work that began at the time began. A script that
// ran out of time must not let the run pass.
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
