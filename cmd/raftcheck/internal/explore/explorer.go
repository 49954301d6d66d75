package explore

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/results"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/settings"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/nemesis"
)

// Options are the flags of `raftcheck explore` that are not part of the [Space].
type Options struct {
	// Out is the directory of the page and the other result files. The caller locks it.
	Out string
	// Budget is the time limit for the whole search, including the shrinking of plans.
	Budget time.Duration
	// Jobs is the maximum number of clusters at once.
	Jobs int
	// Scenarios is [Scenarios.Share].
	Scenarios float64
	// Replays and FailFast are as in [Search].
	Replays  int
	FailFast bool
	// Shrink shrinks the history and the plan of a run that broke a promise, within budget.
	Shrink func(ctx context.Context, judged *run.Judged, budget time.Duration) error
}

// Explore searches a space for bugs, prints what it finds, and writes the result files. Its error
// has the exit code.
func Explore(ctx context.Context, env run.Env, space Space, opts Options) error {
	return newExplorer(env, space, opts).run(ctx)
}

// explorer is a search in progress. It prints the results, and collects the rows of the page.
type explorer struct {
	env        run.Env
	base       config.Config // the settings that all runs share
	opts       Options
	search     *Search
	summary    *report.Suite
	lastStatus time.Time // time of the latest progress line
	// refused are the options of the system with which nodes did not start, and which were reported.
	refused  []string
	diskFull error // set if a full disk ended the search
}

func newExplorer(env run.Env, space Space, opts Options) *explorer {
	x := &explorer{env: env, base: space.Base, opts: opts, lastStatus: time.Now()}
	x.summary = &report.Suite{Schema: report.Schema, File: "explore", Seed: space.Base.Seed,
		Began: x.lastStatus}
	x.search = &Search{Space: space, Replays: opts.Replays, Reserve: opts.Budget / 5,
		FailFast: opts.FailFast, Scenarios: Scenarios{Share: opts.Scenarios},
		Campaign: campaign.Campaign{AtOnce: opts.Jobs, Until: x.lastStatus.Add(opts.Budget)},
		Request:  Requests(env),
		Ended:    x.ended,
	}
	return x
}

// run makes the search, and returns the error with the exit code.
func (x *explorer) run(ctx context.Context) error {
	fmt.Fprintf(x.env.Stderr, "searching for %v, up to %d clusters at once, seed %d\n",
		x.opts.Budget, x.opts.Jobs, x.base.Seed)
	if err := x.dropUnsupported(ctx); err != nil {
		return exit.With(exit.Usage, err)
	}
	if err := x.search.Scenarios.Load(x.base.Store, x.search.Space.System.Name()); err != nil {
		return exit.With(exit.Usage, err)
	}
	err := x.search.Run(ctx)
	if err != nil && !campaign.DiskFull(err) {
		return exit.With(exit.Usage, err)
	}
	x.diskFull = err
	x.printStatus()
	return x.finish(ctx)
}

// dropUnsupported removes the faults from the search that this machine cannot inject into these
// nodes. Each run lists its faults by name, so a run would keep such a fault and end without a
// verdict.
func (x *explorer) dropUnsupported(ctx context.Context) error {
	all := x.search.Space.Base
	all.TimeLimit = ampleTimeLimit
	q, err := x.search.Request(all, nil)
	if err != nil {
		return err
	}
	missing, dropped := run.Probe(ctx, q), run.Dropped{}
	x.search.Space.DropFaults(func(f nemesis.Fault) bool { return q.Drops(f, missing, &dropped) })
	for _, text := range dropped.Sentences() {
		fmt.Fprintln(x.env.Stderr, text)
	}
	return nil
}

// maxExamples is the number of runs that are kept for each kind of failure.
const maxExamples = 3

// ended prints the result of a run, and removes the run if it shows nothing new.
func (x *explorer) ended(r Run) {
	stderr := x.env.Stderr
	switch {
	case r.Refused != nil:
		r.Failure = nil // the drawn options caused the failure
		if text := settings.Options(r.Refused); !slices.Contains(x.refused, text) {
			x.refused = append(x.refused, text)
			fmt.Fprintf(stderr, "dropping options with which nodes do not start: %s\n", text)
		}
	case r.New:
		fmt.Fprintf(stderr, "found   %s  %s\n", r.Find.Name(), r.Dir)
	case r.Failure != nil:
		fmt.Fprintf(stderr, "failed  %v\n", r.Failure)
	}
	keep := r.Failure != nil || r.Find != nil && !r.Replay && r.Find.Seen <= maxExamples
	if keep {
		x.summary.Runs = append(x.summary.Runs, x.row(r))
	} else if r.Dir != "" {
		if err := os.RemoveAll(r.Dir); err != nil {
			fmt.Fprintf(stderr, "could not remove a run without new results: %v\n", err)
		}
	}
	if time.Since(x.lastStatus) > 30*time.Second {
		x.lastStatus = time.Now()
		x.printStatus()
	}
}

// row returns the row of a run for the page.
func (x *explorer) row(r Run) report.SuiteRun {
	name := filepath.Base(r.Dir)
	row := report.SuiteRun{Name: name, Group: name, System: x.base.System}
	if r.Report != nil {
		of := r.Report.Run
		row.System, row.Workload, row.Seed = of.System, of.Workload, of.Seed
	}
	results.FillRow(&row, r.Result, x.opts.Out)
	return row
}

// drawnRuns returns the number of runs that have ended, without repetitions.
func (x *explorer) drawnRuns() (runs int) {
	for _, n := range x.search.Outcomes {
		runs += n
	}
	return runs
}

// printStatus prints the progress of the search.
func (x *explorer) printStatus() {
	runs := x.drawnRuns()
	for _, f := range x.search.Failures {
		runs += f.Tried
	}
	tried, hit := x.search.Scenarios.Covered()
	fmt.Fprintf(x.env.Stderr, "%d runs, %.1f a minute; %d situations, %d pairs of event and "+
		"fault; %d scenarios, %d hit; %d kinds of failure\n", runs,
		float64(runs)/time.Since(x.summary.Began).Minutes(), len(x.search.Situations),
		x.search.EventCoverage.Covered(), tried, hit, len(x.search.Failures))
}
