package reproduce

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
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
	s := newPlanShrinker(r, until, ShrinkOptions{Options: r.Options})
	s.reserve = 0 // no rate is measured
	latest, result := r.lastDir, notFound
	if winner := s.runTournament(ctx, s.newTournament()); winner != nil {
		latest, result = winner.lastFailure, exit.With(exit.Invalid, nil)
		fmt.Fprintf(out, "\nthis plan reproduced the failure in %d of %s: %s\n"+
			"to measure its rate and keep it as a test:\n  %s\n", winner.failures,
			phrase.Count(winner.runsEnded, "run"), render.Printable(winner.Outline()),
			r.shrinkCommand(latest))
	} else {
		fmt.Fprintf(out, "\nthe failure did not come back in %s; use a larger --search-budget\n",
			phrase.Count(s.runs, "further run"))
		if s.lastOther != "" {
			latest, result = s.lastOther, exit.With(exit.Invalid, nil)
			fmt.Fprintf(out, "another failure occurred in %s\n", latest)
		}
	}
	return cmp.Or(campaign.MarkLatest(r.Config.Store, latest), s.err, result)
}

// shrinkCommand returns the command that turns a run with the failure into a regression file.
func (r *replay) shrinkCommand(dir string) string {
	return run.WithKnown(fmt.Sprintf("raftcheck shrink %s %s --keep-as regressions/%s.yaml",
		shell.Quote(dir), failure.Flag(r.Target.Name), regression.NameFor(r.Target.Name.String())),
		r.env.Known)
}
