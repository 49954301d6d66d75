package explore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/results"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/harness/store"
)

// finish shrinks the plans of the failures, prints and saves the results, and returns the error
// with the exit code.
func (x *explorer) finish(ctx context.Context) error {
	interrupted := ctx.Err() != nil
	out := x.env.Stdout
	x.summary.Interrupted, x.summary.Took = interrupted, time.Since(x.summary.Began)
	x.summary.Totals = x.search.Outcomes
	valid := x.search.Outcomes[report.RunValid]
	if valid > 0 {
		x.summary.Runs = append(x.summary.Runs, report.SuiteRun{Outcome: report.RunValid,
			Name: fmt.Sprintf("%d runs that broke no promise", valid), Group: "runs that broke no promise",
			Number: 1, Ops: x.search.Ops, Faults: x.search.Faults})
	}
	space, scenarios := x.search.Space, &x.search.Scenarios
	var notSaved error
	if scenarios.Share > 0 {
		x.summary.Scenarios = scenarios.Table(space.clusters())
		notSaved = scenarios.Save(x.base.Store, space.System.Name())
	}
	x.printUndecided()
	if len(x.summary.Runs) == 0 {
		return exit.With(exit.Unknown, errors.Join(errors.New("no run reached a verdict"), notSaved))
	}
	var firstRuns []string
	for _, f := range x.search.Failures {
		firstRuns = append(firstRuns, f.First.Dir)
		repeated := "its plan was not repeated"
		if f.Tried > 0 {
			repeated = fmt.Sprintf("its plan failed again in %d of %d", f.Reproduced, f.Tried)
		}
		fmt.Fprintf(out, "%s\n  seen in %d of %d runs; %s\n  %s\n", f.Name(), f.Seen, x.drawnRuns(),
			repeated, run.ReplayCommand(f.First.Dir))
		stopAtOnce := x.opts.FailFast && x.opts.Replays == 0
		if !interrupted && !stopAtOnce && x.diskFull == nil {
			x.shrink(ctx, f)
		}
	}
	save := func() error { return results.WriteSuite(x.opts.Out, x.summary) }
	// Most runs were removed, so "latest" must be made to point to a run that was kept.
	failed := errors.Join(x.diskFull, notSaved, campaign.MarkLatest(x.base.Store, firstRuns...),
		results.Publish(out, x.opts.Out, x.summary, save))
	if interrupted {
		return exit.With(exit.Interrupted, failed)
	}
	return results.ExitError(x.summary, failed)
}

// printUndecided prints why runs had no verdict, the most frequent reason first.
func (x *explorer) printUndecided() {
	out, undecided := x.env.Stdout, x.search.Undecided
	if n := x.search.Outcomes[report.RunUnknown]; n > 0 {
		fmt.Fprintf(out, "runs without a verdict: %d\n", n)
	}
	for _, why := range slices.SortedFunc(maps.Keys(undecided), func(a, b string) int {
		return cmp.Or(undecided[b]-undecided[a], strings.Compare(a, b))
	}) {
		fmt.Fprintf(out, "  %4d  %s\n", undecided[why], why)
	}
}

// shrink shrinks the history and the plan of a failure, if there is time left.
func (x *explorer) shrink(ctx context.Context, f *Find) {
	left := time.Until(x.summary.Began.Add(x.opts.Budget)) / time.Duration(len(x.search.Failures))
	if left < f.First.Took || len(f.Config.Faults) == 0 {
		return
	}
	saved, err := store.Open(x.base.Store, f.First.Dir)
	if err != nil {
		return
	}
	defer saved.Close()
	j, err := run.Judge(ctx, saved,
		run.How{Catalog: x.env.Catalog, Limit: f.Config.CheckLimit})
	if err == nil {
		err = x.opts.Shrink(ctx, j, left)
	}
	if _, why := exit.CodeOf(err); why != nil {
		fmt.Fprintf(x.env.Stdout, "  could not shrink its plan: %v\n", why)
	}
}
