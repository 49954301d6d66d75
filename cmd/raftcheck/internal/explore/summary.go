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

// finish shrinks the plans of the finds, and prints the results.
func (x *explorer) finish(ctx context.Context) error {
	interrupted := ctx.Err() != nil
	out := x.env.Stdout
	x.sum.Interrupted, x.sum.Took = interrupted, time.Since(x.sum.Began)
	x.sum.Totals = x.search.Outcomes
	quiet := x.search.Outcomes[report.RunValid]
	if quiet > 0 {
		x.sum.Runs = append(x.sum.Runs, report.SuiteRun{Outcome: report.RunValid,
			Name: fmt.Sprintf("%d runs that broke no promise", quiet), Group: "runs that broke no promise",
			Number: 1, Ops: x.search.Ops, Faults: x.search.Faults})
	}
	x.printUndecided()
	if len(x.sum.Runs) == 0 {
		return exit.With(exit.Unknown, errors.New("no run reached a verdict"))
	}
	var first []string
	for _, f := range x.search.Finds {
		first = append(first, f.First.Dir)
		again := "its plan was not repeated"
		if f.Tried > 0 {
			again = fmt.Sprintf("its plan failed again in %d of %d", f.Again, f.Tried)
		}
		fmt.Fprintf(out, "%s\n  seen in %d of %d runs; %s\n  raftcheck replay %s\n", f.Name(), f.Seen,
			x.drawn(), again, f.First.Dir)
		if enough := x.opts.FailFast && x.opts.Replays == 0; !interrupted && !enough && x.full == nil {
			x.shrink(ctx, f)
		}
	}
	save := func() error { return results.WriteSuite(x.opts.Out, x.sum) }
	// Most other runs were removed.
	failed := errors.Join(x.full, campaign.MarkLatest(x.base.Store, first...),
		results.Publish(out, x.opts.Out, x.sum, save))
	if interrupted {
		return exit.With(exit.Interrupted, failed)
	}
	return results.ExitError(x.sum, failed)
}

// printUndecided prints why runs had no verdict, the most frequent reason first.
func (x *explorer) printUndecided() {
	out, unsure := x.env.Stdout, x.search.Unsure
	if n := x.search.Outcomes[report.RunUnknown]; n > 0 {
		fmt.Fprintf(out, "runs without a verdict: %d\n", n)
	}
	for _, why := range slices.SortedFunc(maps.Keys(unsure), func(a, b string) int {
		return cmp.Or(unsure[b]-unsure[a], strings.Compare(a, b))
	}) {
		fmt.Fprintf(out, "  %4d  %s\n", unsure[why], why)
	}
}

// shrink shrinks the history and the plan of a find, if there is time left.
func (x *explorer) shrink(ctx context.Context, f *Find) {
	left := time.Until(x.sum.Began.Add(x.opts.Budget)) / time.Duration(len(x.search.Finds))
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
