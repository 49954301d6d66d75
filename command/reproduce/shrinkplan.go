package reproduce

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/followup"
	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/command/regression"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/story"
)

// followUp makes the runs of a follow-up, and nothing beside them. The error of the result carries
// the exit code.
func (r *replay) followUp(
	ctx context.Context, goal followup.Goal, until time.Time,
) followup.Result {
	c := r.Campaign(until)
	f := followup.New(r.Plan, followup.Options{Goal: goal, Until: until, Campaign: &c,
		Request: explore.Requests(r.env), Out: r.env.Stdout})
	err := c.Run(ctx, func() (*campaign.Job, error) { return f.Next(), nil })
	res := f.End()
	switch err = cmp.Or(err, res.Err); {
	case ctx.Err() != nil:
		res.Err = exit.With(exit.Interrupted, nil)
	case err != nil:
		res.Err = exit.With(exit.Usage, err)
	}
	return res
}

// shrinkPlan reduces the plan of a run to the fewest and shortest faults that still cause the
// failure. If the failure has been reproduced, it writes the files even after an error.
func shrinkPlan(ctx context.Context, r *replay, savedDir string, opts ShrinkOptions) error {
	out, planned, until := r.env.Stdout, len(r.Schedule.FaultSteps()), opts.Began.Add(opts.Budget)
	r.Cut(r.Target.FirstSeen(r.Evidence))
	if later := planned - len(r.Schedule.FaultSteps()); later > 0 {
		fmt.Fprintf(out, "\n%d of the run's %d faults began after the failure, and are left out",
			later, planned)
	}
	fmt.Fprintf(out, "\nshrinking the plan for up to %v, with up to %d clusters at once; a plan "+
		"fails\nif a run shows %q again\n\n", max(time.Until(until), 0).Round(time.Second),
		r.Campaign(until).AtOnce, r.DisplayName)
	goal := followup.Shrink
	if opts.KeepAs != "" {
		goal = followup.Keep
	}
	res := r.followUp(ctx, goal, until)
	_ = campaign.MarkLatest(opts.Store, res.Best.Dir, savedDir) // an error affects only that link
	switch {
	case res.IsReproduced():
		return cmp.Or(r.writeShrunk(res, opts), res.Err)
	case res.Err != nil:
		return res.Err
	case res.Runs == 0:
		return noTimeForRun(opts.Budget)
	}
	return exit.With(exit.Unknown, exit.WithHint(
		fmt.Errorf("neither the whole plan nor any part of it failed again in %s",
			phrase.Count(res.Runs, "run")),
		"the failure may be rare; use a larger --budget to make more runs"))
}

// writeShrunk prints the plan that shrinking has chosen, and writes its files.
func (r *replay) writeShrunk(res followup.Result, opts ShrinkOptions) error {
	out, best := r.env.Stdout, res.Best
	if res.OutOfTime && res.Err == nil {
		fmt.Fprintln(out, "The time ran out; a larger --budget may give a smaller plan.")
	}
	if best.Replayed.Failed == 0 {
		fmt.Fprintln(out, biasedRate)
	}
	if best.IsStory() {
		fmt.Fprintf(out, "\nthe story:\n%s", story.Text(*best.Schedule))
		if best.Dir != "" {
			fmt.Fprintf(out, "a bug report: %s\n", filepath.Join(best.Dir, "report.md"))
		}
	}
	r.saveStoryRate(res)
	if opts.KeepAs != "" {
		test := regression.Test{Path: opts.KeepAs, Rate: best.Rate()}
		if err := r.writeRegression(res, test); err != nil {
			return err
		}
	}
	if opts.OutPlan != "" {
		return r.writePlan(res, opts.OutPlan)
	}
	return nil
}
