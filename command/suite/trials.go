package suite

import (
	"context"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/trial"
)

// runRegressionsAndPlans runs the regression files and the plans of the open failures until a
// deadline. They take turns, and the file that has waited longest comes first. It returns only
// fatal errors, see [campaign.IsFatal].
func (s *suite) runRegressionsAndPlans(ctx context.Context, atOnce int, until time.Time) error {
	files := s.fileTrials()
	var all []*trial.Trial
	for _, f := range files {
		all = append(all, f.Trial)
	}
	plans := s.planTrials(ctx)
	for _, p := range plans {
		all = append(all, p.Trial)
	}
	for _, t := range all {
		onEnd := t.Ended
		t.Known, t.OutDir = s.known, s.opts.Out
		t.Ended = func(r trial.Run) {
			onEnd(r)
			if s.failedFast() {
				for _, t := range all {
					t.Stop()
				}
			}
		}
	}
	var err error
	if !s.failedFast() {
		c := campaign.Campaign{AtOnce: atOnce, Until: until, MaxErrors: maxSearchErrors,
			Progress: s.env.Stderr}
		err = trial.RunAll(ctx, &c, all...)
	}
	for _, f := range files {
		f.conclude(ctx, until)
	}
	for _, p := range plans {
		if p.Err != nil {
			p.search.cannotRun(p.plan, p.Err)
		}
	}
	if !campaign.IsFatal(err) {
		return nil // the rows have the errors of their runs
	}
	return err
}
