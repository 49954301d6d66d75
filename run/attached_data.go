package run

import (
	"context"
	"errors"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// choosePrefix gives a run on a running cluster a fresh prefix for its data, so that it shares no
// data with earlier runs of the same [Spec]. It prints the prefix, since the user has to remove the
// data if raftcheck is killed.
func (r *activeRun) choosePrefix(abort context.CancelCauseFunc) error {
	c := attachspec.Of(r.System)
	if c == nil {
		return nil
	}
	prefixedSystem, err := c.ForRun(func(err error) {
		abort(exit.WithHint(&harness.OwnError{Text: err.Error()},
			"raftcheck stopped to protect the running cluster; this is not a finding about the store"))
	})
	if err != nil {
		return err
	}
	r.System = prefixedSystem
	if r.MayMaintain {
		attachspec.Of(prefixedSystem).AllowMaintenance()
	}
	r.sayAlways("this run uses only %s", attachspec.Of(prefixedSystem).OwnData)
	return nil
}

// removeDataTimeout limits the removal of a run's data from a running cluster.
const removeDataTimeout = 2 * time.Minute

// removeData removes the data of the run from a running cluster, even after an interrupt. If it
// cannot, it tells the user which data remains. A failed removal never changes the verdict.
func (r *activeRun) removeData(ctx context.Context) {
	c := attachspec.Of(r.System)
	if c == nil || r.healFailed { // a removal would delay the report of the failed heal
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), removeDataTimeout)
	defer cancel()
	err := errors.New("--keep is set")
	if !r.Config.Keep {
		r.stopwatch.Doing("removing " + c.OwnData)
		err = c.RemoveData(ctx)
	}
	if err != nil {
		r.sayAlways("the cluster may still have %s: %v", c.OwnData, r.secrets.redactError(err))
	}
}
