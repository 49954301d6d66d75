package program

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/bisection"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/settings"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/harness/store"
)

// bisectFlags are the flags of `raftcheck bisect`.
type bisectFlags struct {
	good, bad, build, binary string
	jobs, runs               int
	store, out               string
}

func bisectCmd() *cobra.Command {
	var flags bisectFlags
	cmd := &cobra.Command{
		Use:   "bisect RUN|latest --good REV --build COMMAND",
		Short: "Find the commit that introduced a failure",
		Long: "Find the commit that introduced the failure of a saved run. Call it in the git " +
			"repository of the\nstore. It builds revisions in a clone of its own and runs the plan of " +
			"the saved run on them.\nSince a failure may show in only some runs, each commit has a " +
			"probability of being the first bad\none, which every run updates; the search ends when one " +
			"commit has 97 %. Revisions that do not\nbuild are skipped. After an interruption, the same " +
			"command continues the search.\n\nExit code 0 if the commit was found, 2 if not, 130 if " +
			"interrupted, 255 if raftcheck failed.",
		Example: "  raftcheck bisect latest --good v1.4 --build 'make store' --binary bin/store",
		Args: wantArgs(1, "raftcheck bisect latest --good v1.4 --build 'make store'",
			"bisect requires one run or \"latest\""),
		RunE: func(cmd *cobra.Command, args []string) error { return runBisect(cmd, args[0], flags) },
	}
	f := cmd.Flags()
	f.StringVar(&flags.good, "good", "", "a revision without the failure")
	f.StringVar(&flags.bad, "bad", "HEAD", "a revision with the failure")
	f.StringVar(&flags.build, "build", "", "the shell command that builds the store")
	f.StringVar(&flags.binary, "binary", "",
		"the executable that the command creates, in the repository (default: that of the run)")
	f.IntVar(&flags.jobs, "jobs", 0, "clusters at once (default: as many as the CPUs allow)")
	f.IntVarP(&flags.runs, "runs", "n", 1000, "maximum number of runs")
	storeFlag(f, &flags.store)
	f.StringVar(&flags.out, "out", "", "directory of the builds (default: bisect/RUN in the store)")
	return cmd
}

func runBisect(cmd *cobra.Command, ref string, flags bisectFlags) error {
	switch {
	case flags.good == "":
		return exit.Usagef("--good v1.4", "bisect requires a revision without the failure")
	case flags.build == "":
		return exit.Usagef("--build 'make store'", "bisect requires the command that builds the store")
	case flags.runs < 1 || flags.jobs < 0:
		return exit.Usagef("raftcheck bisect --help", "-n %d, --jobs %d: want 1 run or more, and 0 jobs "+
			"or more", flags.runs, flags.jobs)
	}
	found, err := bisectRun(cmd, ref, flags)
	if found.text != "" {
		fmt.Fprintf(cmd.OutOrStdout(), "\n%s\n", found.text)
	}
	return err
}

// bisectRun searches for the commit that introduced the failure of a run.
func bisectRun(cmd *cobra.Command, ref string, flags bisectFlags) (found bisectResult, err error) {
	saved, err := store.Open(flags.store, ref)
	if err != nil {
		return found, exit.With(exit.Usage, err)
	}
	defer saved.Close()
	plan, err := campaign.OpenPlan(envOf(cmd).Catalog, saved, flags.store)
	if err != nil {
		return found, exit.With(exit.Usage, err)
	}
	if len(plan.Broken) == 0 {
		return found, exit.Usagef("name a run that is INVALID", "%s broke no promise", saved.ID())
	}
	b := &commitSearch{Plan: plan, cmd: cmd, out: cmd.OutOrStdout(), limit: flags.runs}
	plan.Jobs = flags.jobs
	plan.Cut(plan.Until)
	if err := b.open(flags, saved.ID()); err != nil {
		if cmd.Context().Err() != nil { // git was ended, so its failure means nothing
			return found, exit.With(exit.Interrupted, nil)
		}
		return found, exit.With(exit.Usage, err)
	}
	defer func() {
		if down := b.close(); down != nil {
			code, why := exit.CodeOf(err)
			err = exit.With(code, errors.Join(why, down))
		}
	}()
	return b.find()
}

// addNightBisectFlags adds the flags with which a suite looks for the commits that introduced its
// new failures.
func addNightBisectFlags(f *pflag.FlagSet, flags *bisectFlags) {
	f.StringVar(&flags.good, "bisect-from", "", "a revision without failures: the rest of the "+
		"budget is spent\non finding the commits since then that introduced new ones")
	f.StringVar(&flags.build, "bisect-build", "", "the shell command that builds a revision")
	f.StringVar(&flags.binary, "bisect-binary", "",
		"the executable that the command creates, in the repository (default: that of the run)")
}

// checkNightBisect returns an error if the repository does not allow the search that the flags of a
// suite ask for. Otherwise that would show only after the runs of a night with a new failure.
func checkNightBisect(cmd *cobra.Command, flags bisectFlags) error {
	if flags.good == "" {
		return nil
	}
	repo, err := bisection.Find(cmd.Context(), ".")
	if err == nil && flags.binary != "" {
		if _, err := programIn(repo, flags.binary, ""); err != nil {
			return exit.Usagef("--bisect-binary bin/store", "--bisect-binary: %s is outside of the repository",
				flags.binary)
		}
	}
	if err == nil {
		_, err = commitsToSearch(cmd, repo, flags.good, "HEAD")
	}
	if err == nil || errors.Is(err, bisection.ErrNoCommits) { // as on the night after a release
		return nil
	}
	if cmd.Context().Err() != nil {
		return exit.With(exit.Interrupted, nil)
	}
	return exit.With(exit.Usage, fmt.Errorf("--bisect-from: %w", err))
}

// bisectNew searches for the commits that introduced the new failures until the budget ends. If it
// does not find one, a note of the suite says why.
func (s *suite) bisectNew() {
	flags := s.flags.bisect
	if flags.good == "" || s.sum.Interrupted {
		return
	}
	flags.bad, flags.runs = "HEAD", maxReplays
	ctx, cancel := context.WithDeadline(s.cmd.Context(), s.began.Add(s.flags.budget))
	defer cancel()
	cmd := new(cobra.Command)
	cmd.SetContext(ctx)
	cmd.SetOut(s.cmd.ErrOrStderr())
	cmd.SetErr(s.cmd.ErrOrStderr())
	for _, f := range s.sum.Sum() {
		isNew := f.State == report.New || len(s.sum.Nights) == 0 && f.Known == ""
		if !isNew || f.Outcome != report.RunInvalid || f.Dir == "" {
			continue
		}
		fmt.Fprintf(cmd.ErrOrStderr(), "searching for the commit that introduced %s\n",
			report.Printable(f.Name()))
		found, err := bisectRun(cmd, f.Dir, flags)
		_, err = exit.CodeOf(err)
		var commits []string
		for _, c := range found.commits {
			commits = append(commits, c.Short())
		}
		why := found.text
		switch {
		case len(commits) > 0:
			s.sum.Commits = append(s.sum.Commits, report.Commit{System: f.System, Failure: f.Title,
				Commit: strings.Join(commits, " or ")})
			if err != nil {
				s.sum.Notes = append(s.sum.Notes, err.Error())
			}
			continue
		case err != nil:
			why = err.Error()
		case ctx.Err() != nil:
			why = fmt.Sprintf("the budget ended; raftcheck bisect %s --good %s --build %s",
				settings.Quote(f.Dir), settings.Quote(flags.good), settings.Quote(flags.build))
			if flags.binary != "" {
				why += " --binary " + settings.Quote(flags.binary)
			}
			why += " continues the search"
		}
		s.sum.Notes = append(s.sum.Notes, fmt.Sprintf("the commit that introduced %s was not found: %s",
			f.Name(), why))
	}
}
