package program

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// replayFlags are the flags of `raftcheck replay`.
type replayFlags struct {
	runs, jobs    int
	search        time.Duration
	image, binary string
	exact, all    bool
	store, fake   string
}

func replayCmd() *cobra.Command {
	var flags replayFlags
	cmd := &cobra.Command{
		Use:   "replay RUN|latest",
		Short: "Run the plan of a saved run again to measure its failure rate",
		Long: "Run the plan of a saved run again: the same operations are drawn, and the same\n" +
			"faults start at the same times, with newly selected targets. Real processes\n" +
			"never behave exactly the same twice, so the result is a rate: how many of n runs\n" +
			"broke a promise, with the 95 % confidence interval of the true rate (Clopper and\n" +
			"Pearson).\n\n" +
			"The runs use the build of the saved run, of which raftcheck keeps a copy, even if there\n" +
			"is now a different build at its path. If the copy is gone, replay says what it uses.\n\n" +
			"It ends early when more runs would not change the conclusion. On the same build that\n" +
			"is when the first six runs all broke a promise. On another build (--image, --binary)\n" +
			"it is when one run did, since the bug is not fixed then, or when enough clean runs\n" +
			"exclude the former rate. Several clusters run at once, and each run ends soon after\n" +
			"the time at which the saved run broke its promise.\n\n" +
			"If the plan of a failed run does not fail again, replay tries other plans: denser\n" +
			"ones, with other seeds, and with short timeouts of the store. With -n it only does\n" +
			"so if --search is set.\n\n" +
			"Exit code 1 if any run was invalid, else 255 if raftcheck failed, else 2 if any run\n" +
			"was unknown, else 0.",
		Example: "  raftcheck replay latest -n 20\n  raftcheck replay latest -n 90 --image store:fixed",
		Args:    wantArgs(1, "raftcheck replay latest", "replay requires one run or \"latest\""),
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("runs") && !cmd.Flags().Changed("search") {
				flags.search = 0
			}
			return runReplay(cmd, args[0], flags)
		},
	}
	f := cmd.Flags()
	f.IntVarP(&flags.runs, "runs", "n", 20, "maximum number of runs")
	f.DurationVar(&flags.search, "search", 5*time.Minute,
		"time to search for another plan, if this one does not fail again")
	f.IntVar(&flags.jobs, "jobs", 0, "clusters at once (default: as many as the CPUs allow)")
	f.StringVar(&flags.image, "image", "", "another build (default: that of the run)")
	f.StringVar(&flags.binary, "binary", "", "another build, a static Linux executable")
	f.BoolVar(&flags.exact, "exact-targets", false,
		"hit the same nodes as before, whatever their roles are now")
	f.BoolVar(&flags.all, "all", false, "do not end early")
	storeFlag(f, &flags.store)
	fakeFlag(f, &flags.fake)
	return cmd
}

// runReplay is `raftcheck replay` with parsed arguments.
func runReplay(cmd *cobra.Command, ref string, flags replayFlags) error {
	switch {
	case flags.runs < 1 || flags.runs > maxReplays:
		return exit.Usagef("-n 20", "-n %d: want 1 to %d", flags.runs, maxReplays)
	case flags.search < 0 || flags.jobs < 0:
		return exit.Usagef("raftcheck replay --help", "--search %v, --jobs %d: want 0 or more",
			flags.search, flags.jobs)
	case flags.image != "" && flags.binary != "":
		return exit.Usagef("use only one of them", "--image and --binary contradict each other")
	}
	saved, err := store.Open(flags.store, ref)
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	defer saved.Close()
	r, err := openReplay(cmd, saved, flags.store, flags.fake,
		sut.Source{Image: flags.image, Binary: flags.binary})
	if err != nil {
		return err
	}
	if flags.exact {
		h, err := history.ReadFile(saved.HistoryPath())
		if err != nil {
			return exit.With(exit.Usage, err)
		}
		r.Schedule = r.Schedule.Exactly(h)
	}
	r.all, r.Jobs = flags.all, flags.jobs
	if err := saved.ReadJSON(ratesFile, &r.known); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return exit.With(exit.Usage, err)
	}
	until := r.Until
	if r.OtherBuild && r.known.decided() > 0 { // a plan of another length has another rate
		until = r.known.Until
	}
	until = r.Cut(until)
	sum, err := r.run(cmd, flags.runs)
	if !r.OtherBuild && sum.decided() > 0 {
		// If the run is read-only, its rate is not saved.
		_ = saved.WriteJSON(ratesFile, rate{Invalid: sum[report.RunInvalid],
			Valid: sum[report.RunValid], Until: until})
	}
	switch {
	case r.OtherBuild || sum[report.RunInvalid] > 0 || len(r.Broken) == 0 ||
		cmd.Context().Err() != nil:
		return err
	case flags.search == 0:
		fmt.Fprintln(cmd.OutOrStdout(), "--search 5m looks for another plan that reproduces the failure")
		return err
	}
	return r.search(cmd, flags.search, err)
}

const maxReplays = 10000

// replay is a saved run whose plan runs again.
type replay struct {
	*campaign.Plan
	last  string // directory of the run that ended last
	all   bool   // do not end early
	known rate   // rate of the run's own build in its last replay
}

// openReplay opens the plan of a saved run to run it on the same build, or on src unless that is
// empty.
func openReplay(
	cmd *cobra.Command, saved *store.Run, storeDir, fake string, src sut.Source,
) (*replay, error) {
	plan, err := campaign.OpenPlan(envOf(cmd).Catalog, saved, storeDir)
	if err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	plan.Config.Fake = fake
	if src != (sut.Source{}) {
		plan.UseBuild(src)
	}
	err = plan.FindBuild(cmd.Context(), func(text string) { fmt.Fprintln(cmd.ErrOrStderr(), text) })
	if err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	return &replay{Plan: plan}, nil
}

// ratesFile is the file of a saved run with the results of its replays.
const ratesFile = "replays.json"

// rate counts the runs of a plan that were valid or invalid.
type rate struct {
	Invalid int `json:"invalid"`
	Valid   int `json:"valid"`
	// Until is how much of the plan was run; zero means all.
	Until time.Duration `json:"until_ns,omitempty"`
}

func (k rate) decided() int { return k.Invalid + k.Valid }

// tally counts runs by outcome.
type tally map[report.Outcome]int

// worst returns the worst outcome of the runs.
func (t tally) worst() report.Outcome { return (&report.NightGroup{Runs: t}).Worst() }

// decided returns the number of valid and invalid runs.
func (t tally) decided() int { return t[report.RunInvalid] + t[report.RunValid] }

// run runs the plan up to n times and prints the rate.
func (r *replay) run(cmd *cobra.Command, n int) (tally, error) {
	out, sum := cmd.OutOrStdout(), tally{}
	begun, ended, why := 0, 0, ""
	c := r.Campaign(time.Time{})
	c.InOrder = true
	err := c.Run(cmd.Context(), func() (*campaign.Job, error) {
		if begun == n || why != "" {
			return nil, nil
		}
		begun++
		q, err := envOf(cmd).Request(r.Config, &r.Schedule)
		return &campaign.Job{Request: q, Ended: func(res run.Result) {
			ended++
			r.last = cmp.Or(res.Dir, r.last)
			sum[res.Outcome()]++
			printRun(out, fmt.Sprintf("%3d of %d", ended, n), res)
			if why == "" && !r.all {
				why = r.certain(sum)
			}
		}}, err
	})
	interrupted := cmd.Context().Err() != nil
	if interrupted {
		fmt.Fprintf(out, "interrupted after %d of %d runs\n", ended, n)
	} else if why != "" && ended < n {
		fmt.Fprintf(out, "ended early: %s; use --all to continue\n", why)
	}
	r.print(out, sum)
	switch {
	case interrupted:
		return sum, exit.With(exit.Interrupted, nil)
	case len(sum) == 0:
		return sum, err
	}
	return sum, exit.With(exit.CodeFor(sum.worst()), err)
}

// printRun prints the result of one of many runs. The argument which identifies the run.
func printRun(out io.Writer, which string, res run.Result) {
	fmt.Fprintf(out, "%s  %-8s %s\n", which, res.Outcome(), res.Dir)
	if res.Outcome() == report.RunValid {
		return
	}
	why := fmt.Sprint(res.Failure)
	if res.Report != nil {
		why = res.Report.Why
	}
	fmt.Fprintf(out, "             %s\n", clip(why, 90))
}

// clip shortens s to n characters, with an ellipsis if it was longer.
func clip(s string, n int) string {
	if r := []rune(s); len(r) > n {
		return string(r[:n-3]) + "..."
	}
	return s
}

// alwaysRuns is how many runs in a row must break a promise to conclude that more than half of all
// runs do: with a rate of one half, six in a row have a probability of 1 in 64. This is tested only
// once, after that many runs: testing after every run would raise the probability of a false
// conclusion.
const alwaysRuns = 6

// certain returns why more runs would not change the conclusion, or "".
func (r *replay) certain(sum tally) string {
	n := sum.decided()
	switch {
	case r.OtherBuild && sum[report.RunInvalid] > 0:
		return "a run of this build broke a promise, so it is not fixed"
	case r.OtherBuild && r.known.Invalid > 0 && n >= r.known.enough():
		return fmt.Sprintf("%d clean runs rule out the previous failure rate", n)
	case !r.OtherBuild && n == alwaysRuns && sum[report.RunInvalid] == n:
		return "it breaks a promise more often than not"
	}
	return ""
}

// enough returns how many clean runs it takes to call the bug fixed.
func (k rate) enough() int {
	low, _ := clopperPearson(k.Invalid, k.Invalid+k.Valid)
	return cleanRuns(low)
}

// print prints the rate, and how many runs it takes to call the bug fixed. Undecided runs do not
// count.
func (r *replay) print(out io.Writer, t tally) {
	n, invalid := t.decided(), t[report.RunInvalid]
	fmt.Fprintf(out, "\n%d of %d runs broke a promise", invalid, n)
	if t[report.RunUnknown]+t[report.RunFailed] > 0 {
		fmt.Fprintf(out, " (%d unknown, %d failed, not counted)", t[report.RunUnknown],
			t[report.RunFailed])
	}
	fmt.Fprintln(out)
	if n == 0 {
		return
	}
	low, high := clopperPearson(invalid, n)
	fmt.Fprintf(out, "rate %.0f %%; with 95 %% confidence between %.1f and %.1f %%\n",
		100*float64(invalid)/float64(n), 100*low, 100*high)
	switch {
	case !r.OtherBuild && invalid > 0:
		fmt.Fprintf(out, "to call it fixed with 95 %% confidence: %d runs without a failure\n",
			rate{Invalid: invalid, Valid: t[report.RunValid]}.enough())
	case invalid > 0:
		fmt.Fprintln(out, "not fixed")
	case r.OtherBuild && r.known.Invalid == 0:
		fmt.Fprintln(out, "cannot tell whether it is fixed: how often the run's own build fails "+
			"is not\nknown; replay it without another build first")
	case r.OtherBuild && n < r.known.enough():
		fmt.Fprintf(out, "not proven fixed yet: the run's own build failed in %d of %d, so it takes "+
			"%d clean\nruns, %d more\n", r.known.Invalid, r.known.Invalid+r.known.Valid,
			r.known.enough(), r.known.enough()-n)
	case r.OtherBuild:
		fmt.Fprintf(out, "fixed, with 95 %% confidence: the run's own build failed in %d of %d\n",
			r.known.Invalid, r.known.Invalid+r.known.Valid)
	}
}
