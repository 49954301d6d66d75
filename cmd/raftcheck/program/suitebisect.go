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
)

// bisectFlags are the flags of a suite for its bisections.
type bisectFlags struct{ good, build, binary, store string }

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
		if _, err := repo.BinaryPath(flags.binary, ""); err != nil {
			return exit.Usagef("--bisect-binary bin/store",
				"--bisect-binary: %s is outside of the repository", flags.binary)
		}
	}
	if err == nil {
		_, err = repo.CommitsToSearch(cmd.Context(), cmd.ErrOrStderr(), flags.good, "HEAD")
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
	opts := bisection.Options{Good: flags.good, Bad: "HEAD", Build: flags.build, Binary: flags.binary,
		Runs: campaign.MaxRuns, Store: flags.store, Lock: lockBuilds}
	ctx, cancel := context.WithDeadline(s.cmd.Context(), s.began.Add(s.flags.budget))
	defer cancel()
	env := envOf(s.cmd)
	env.Stdout = env.Stderr
	for _, f := range s.sum.Sum() {
		isNew := f.State == report.New || len(s.sum.Nights) == 0 && f.Known == ""
		if !isNew || f.Outcome != report.RunInvalid || f.Dir == "" {
			continue
		}
		fmt.Fprintf(env.Stderr, "searching for the commit that introduced %s\n",
			report.Printable(f.Name()))
		found, err := bisection.Run(ctx, env, f.Dir, opts)
		_, err = exit.CodeOf(err)
		var commits []string
		for _, c := range found.Commits {
			commits = append(commits, c.Short())
		}
		why := found.Text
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
