package reproduce

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/followup"
	"github.com/raftcheck/raftcheck/command/regression"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/text/shell"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// search looks for a focused plan that shows the failure, and prints how to keep it. If no run
// shows any failure, it returns notFound.
func (r *replay) search(ctx context.Context, budget time.Duration, notFound error) error {
	out, until := r.env.Stdout, time.Now().Add(budget)
	fmt.Fprintf(out, "\nrepeating the faults that preceded the failure, for up to %v\n", budget)
	terminal.ProgressOf(ctx).SetDeadline(until)
	res := r.followUp(ctx, followup.Reproduce, until)
	latest, result := r.lastDir, notFound
	if best := res.Best; res.IsReproduced() {
		latest, result = best.Dir, exit.With(exit.Invalid, nil)
		fmt.Fprintf(out, "\nthis plan reproduced the failure in %d of %s: %s\n"+
			"to measure its rate and keep it as a test:\n  %s\n", best.Rate().Failed,
			phrase.Count(best.Rate().Runs, "run"), render.Printable(best.Outline()),
			r.shrinkCommand(latest))
	} else {
		fmt.Fprintf(out, "\nthe failure did not come back in %s; use a larger --search-budget\n",
			phrase.Count(res.Runs, "further run"))
		if res.LastOther != "" {
			latest, result = res.LastOther, exit.With(exit.Invalid, nil)
			fmt.Fprintf(out, "another failure occurred in %s\n", latest)
		}
	}
	return cmp.Or(campaign.MarkLatest(r.Config.Store, latest), res.Err, result)
}

// shrinkCommand returns the command that turns a run with the failure into a regression file.
func (r *replay) shrinkCommand(dir string) string {
	return run.WithKnown(fmt.Sprintf("raftcheck shrink %s %s --keep-as regressions/%s.yaml",
		shell.Quote(dir), failure.Flag(r.Target.Name), regression.NameFor(r.Target.Name.String())),
		r.env.Known)
}
