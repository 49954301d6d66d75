package program

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/dirlock"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/explore"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/provision"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/reproduce"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/results"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/settings"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/nemesis"
)

type exploreFlags struct {
	cfg        config.Config
	configFile string
	budget     time.Duration
	jobs       int
	replays    int
	failFast   bool
	out        string
}

func exploreCmd() *cobra.Command {
	flags := exploreFlags{cfg: config.Default()}
	flags.cfg.TimeLimit, flags.cfg.Faults = explore.TimeLimit, []string{"all"}
	flags.cfg.OnEvents = explore.OnEvents // so that --event works alone
	cmd := &cobra.Command{
		Use:   "explore",
		Short: "Search for bugs with many short, varied runs",
		Long: "Make many short runs, several at once. Each run draws its own workload, kinds,\n" +
			"density and overlap of faults, load, and settings of the store; values that a flag\n" +
			"sets stay fixed. When a run breaks a promise in a new way, explore runs its plan\n" +
			"again to measure the failure rate, and shrinks the plan. At the end it writes a\n" +
			"table and a page, like a suite.\n\n" +
			"Exit code 1 if any run was invalid, else 255 if raftcheck failed, else 2 if no run\n" +
			"was valid, else 0; 130 if interrupted.",
		Example: "  raftcheck explore --budget 30m\n" +
			"  raftcheck explore --system etcd --binary bin/etcd-3.6.16 --workload register",
		RunE: func(cmd *cobra.Command, _ []string) error { return runExplore(cmd, flags) },
	}
	f := cmd.Flags()
	f.SortFlags = false
	f.DurationVar(&flags.budget, "budget", 10*time.Minute, "time limit for the whole search")
	f.IntVar(&flags.jobs, "jobs", campaign.Carried(explore.Nodes),
		"maximum number of clusters at once; fewer while the processors are busy")
	f.IntVar(&flags.replays, "replays", 5, "number of further runs of a plan that fails in a new way")
	f.BoolVar(&flags.failFast, "fail-fast", false,
		"start no new run after an invalid one; with --replays 0,\n"+
			"end there at once, without shrinking its plan")
	f.StringVar(&flags.out, "out", "", "directory of the page (default: explore in the store)")
	f.StringVar(&flags.configFile, "config", "", "a settings file (YAML); flags take precedence")
	f.AddFlagSet(settings.Flags(&flags.cfg))
	fakeFlag(f, &flags.cfg.Fake)
	return cmd
}

// runExplore is `raftcheck explore`, with its arguments parsed.
func runExplore(cmd *cobra.Command, flags exploreFlags) error {
	space, wrong := flags.space(cmd)
	if flags.out == "" {
		flags.out = filepath.Join(flags.cfg.Store, "explore")
	}
	if _, err := os.Stat(flags.out); wrong != nil && err != nil {
		return wrong // there are no results to retract
	}
	lock, err := results.Lock(flags.out, dirlock.Exclusive)
	if err != nil {
		return cmp.Or(wrong, err)
	}
	defer lock.Close()
	if err := cmp.Or(wrong, results.RetractSuite(flags.out)); err != nil {
		return err
	}
	return newExplorer(cmd, flags, space).run()
}

// space reads the settings, and returns what the search varies. Every error is about the arguments.
func (f *exploreFlags) space(cmd *cobra.Command) (space explore.Space, err error) {
	from, err := readSettings(&f.cfg, f.configFile, cmd.Flags())
	switch {
	case f.budget <= 0 || f.jobs < 1 || f.replays < 0:
		return space, exit.Usagef("raftcheck explore --help", "--budget %v, --jobs %d, --replays %d: want a "+
			"positive budget, 1 or more jobs, and 0 or more replays", f.budget, f.jobs, f.replays)
	case err != nil:
		return space, err
	case f.cfg.Plan != "":
		return space, exit.Usagef("raftcheck replay runs one plan many times",
			"--plan: explore draws its plans")
	case slices.Contains(f.cfg.Faults, run.ExternalFaults):
		return space, exit.Usagef("raftcheck test --faults external",
			"--faults external: explore draws its faults")
	}
	if space, err = explore.SpaceOf(envOf(cmd).Catalog, f.cfg, cmd.Flags().Changed); err != nil {
		return space, exit.With(exit.Usage, from.Locate(err))
	}
	return space, nil
}

// explorer is a search in progress, and prints its results.
type explorer struct {
	cmd      *cobra.Command
	flags    exploreFlags
	search   *explore.Search
	sum      *report.Suite
	reported time.Time // time of the latest progress line
	// refused are options that are no longer used.
	refused []string
	full    error // of the full disk that ended the search, if any
}

func newExplorer(cmd *cobra.Command, flags exploreFlags, space explore.Space) *explorer {
	x := &explorer{cmd: cmd, flags: flags, reported: time.Now()}
	x.sum = &report.Suite{Schema: report.Schema, File: "explore", Seed: flags.cfg.Seed,
		Began: x.reported}
	x.search = &explore.Search{Space: space, Replays: flags.replays, Reserve: flags.budget / 5,
		FailFast: flags.failFast,
		Drive:    campaign.Campaign{AtOnce: flags.jobs, Until: x.reported.Add(flags.budget)},
		Request:  searchRequests(cmd),
		Ended:    x.ended,
	}
	return x
}

// searchRequests returns a function that makes the request for each run. The requests share the
// preparation of the system.
func searchRequests(
	cmd *cobra.Command,
) func(config.Config, *nemesis.Schedule) (run.Request, error) {
	common := &provision.Common{}
	return func(cfg config.Config, plan *nemesis.Schedule) (run.Request, error) {
		q, err := envOf(cmd).Request(cfg, plan)
		q.Hurry, q.Common = true, common
		return q, err
	}
}

func (x *explorer) run() error {
	fmt.Fprintf(x.cmd.ErrOrStderr(), "searching for %v, up to %d clusters at once, seed %d\n",
		x.flags.budget, x.flags.jobs, x.flags.cfg.Seed)
	if err := x.dropUnsupported(); err != nil {
		return exit.With(exit.Usage, err)
	}
	err := x.search.Run(x.cmd.Context())
	if err != nil && !campaign.DiskFull(err) {
		return exit.With(exit.Usage, err)
	}
	x.full = err
	x.status()
	return x.finish(x.cmd.Context().Err() != nil)
}

// dropUnsupported removes the faults from the search that this machine cannot do to these nodes.
// Each run names its faults, so it would keep them and end without a verdict.
func (x *explorer) dropUnsupported() error {
	all := x.search.Space.Base
	all.TimeLimit = explore.AmpleTimeLimit
	q, err := x.search.Request(all, nil)
	if err != nil {
		return err
	}
	missing, dropped := run.Probe(x.cmd.Context(), q), run.Dropped{}
	x.search.Space.DropFaults(func(f nemesis.Fault) bool { return q.Drops(f, missing, &dropped) })
	for _, text := range dropped.Sentences() {
		fmt.Fprintln(x.cmd.ErrOrStderr(), text)
	}
	return nil
}

// examples is the number of runs that are kept for each kind of failure.
const examples = 3

// ended prints the result of a run, and removes the run if it shows nothing new.
func (x *explorer) ended(r explore.Run) {
	errs := x.cmd.ErrOrStderr()
	switch {
	case r.Refused != nil:
		r.Failure = nil // the drawn options caused it
		if text := settings.Options(r.Refused); !slices.Contains(x.refused, text) {
			x.refused = append(x.refused, text)
			fmt.Fprintf(errs, "dropping options with which nodes do not start: %s\n", text)
		}
	case r.New:
		fmt.Fprintf(errs, "found   %s  %s\n", r.Find.Name(), r.Dir)
	case r.Failure != nil:
		fmt.Fprintf(errs, "failed  %v\n", r.Failure)
	}
	keep := r.Failure != nil || r.Find != nil && !r.Replay && r.Find.Seen <= examples
	if keep {
		x.sum.Runs = append(x.sum.Runs, x.row(r))
	} else if r.Dir != "" {
		if err := os.RemoveAll(r.Dir); err != nil {
			fmt.Fprintf(errs, "could not remove a run without new results: %v\n", err)
		}
	}
	if time.Since(x.reported) > 30*time.Second {
		x.reported = time.Now()
		x.status()
	}
}

// row returns the row of a run for the page.
func (x *explorer) row(r explore.Run) report.SuiteRun {
	name := filepath.Base(r.Dir)
	row := report.SuiteRun{Name: name, Group: name, System: x.flags.cfg.System}
	if r.Report != nil {
		of := r.Report.Run
		row.System, row.Workload, row.Seed = of.System, of.Workload, of.Seed
	}
	results.FillRow(&row, r.Result, x.flags.out)
	return row
}

// drawn returns the number of runs that have ended, without repetitions.
func (x *explorer) drawn() (runs int) {
	for _, n := range x.search.Outcomes {
		runs += n
	}
	return runs
}

// status prints the progress of the search.
func (x *explorer) status() {
	runs := x.drawn()
	for _, f := range x.search.Finds {
		runs += f.Tried
	}
	fmt.Fprintf(x.cmd.ErrOrStderr(), "%d runs, %.1f a minute; %d situations, %d pairs of event and "+
		"fault; %d kinds of failure\n", runs, float64(runs)/time.Since(x.sum.Began).Minutes(),
		len(x.search.Situations), x.search.Aims.Covered(), len(x.search.Finds))
}

// finish shrinks the plans of the finds, and prints the results.
func (x *explorer) finish(interrupted bool) error {
	out := x.cmd.OutOrStdout()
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
		if enough := x.flags.failFast && x.flags.replays == 0; !interrupted && !enough && x.full == nil {
			x.shrink(f)
		}
	}
	save := func() error { return results.WriteSuite(x.flags.out, x.sum) }
	// Most other runs were removed.
	failed := errors.Join(x.full, campaign.MarkLatest(x.flags.cfg.Store, first...),
		results.Publish(out, x.flags.out, x.sum, save))
	if interrupted {
		return exit.With(exit.Interrupted, failed)
	}
	return results.ExitError(x.sum, failed)
}

// printUndecided prints why runs had no verdict, the most frequent reason first.
func (x *explorer) printUndecided() {
	out, unsure := x.cmd.OutOrStdout(), x.search.Unsure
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
func (x *explorer) shrink(f *explore.Find) {
	left := time.Until(x.sum.Began.Add(x.flags.budget)) / time.Duration(len(x.search.Finds))
	if left < f.First.Took || len(f.Config.Faults) == 0 {
		return
	}
	saved, err := store.Open(x.flags.cfg.Store, f.First.Dir)
	if err != nil {
		return
	}
	defer saved.Close()
	j, err := run.Judge(x.cmd.Context(), saved,
		run.How{Catalog: envOf(x.cmd).Catalog, Limit: f.Config.CheckLimit})
	if err == nil {
		err = reproduce.Shrink(x.cmd.Context(), envOf(x.cmd), j, reproduce.ShrinkOptions{Faults: true,
			Store: x.flags.cfg.Store, Budget: left, Jobs: x.flags.jobs, Fake: x.flags.cfg.Fake})
	}
	if _, why := exit.CodeOf(err); why != nil {
		fmt.Fprintf(x.cmd.OutOrStdout(), "  could not shrink its plan: %v\n", why)
	}
}
