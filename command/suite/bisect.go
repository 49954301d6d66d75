package suite

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/command/bisect"
	"github.com/raftcheck/raftcheck/internal/text/shell"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

// Bisect says how a suite searches for the commits that introduced its new failures.
type Bisect struct {
	// Good is a revision without failures. If it is empty, the suite does not search.
	Good string
	// BuildCommand and Binary are as in [bisect.Options].
	BuildCommand, Binary string
}

// check returns an error if the repository does not allow the search. Without this check, the error
// would show only after the runs of a night with a new failure.
func (b Bisect) check(ctx context.Context, stderr io.Writer) error {
	if b.Good == "" {
		return nil
	}
	repo, err := bisect.Find(ctx, ".")
	if err == nil && b.Binary != "" {
		if _, err := repo.BinaryPath(b.Binary, ""); err != nil {
			return exit.Usagef("--bisect-binary bin/store",
				"--bisect-binary: %s is outside of the repository", b.Binary)
		}
	}
	if err == nil {
		_, err = repo.CommitsToSearch(ctx, stderr, b.Good, "HEAD")
	}
	if err == nil || errors.Is(err, bisect.ErrNoCommits) { // no commits is normal after a release
		return nil
	}
	if ctx.Err() != nil {
		return exit.With(exit.Interrupted, nil)
	}
	return exit.With(exit.Usage, fmt.Errorf("--bisect-from: %w", err))
}

// bisectNewFailures searches for the commits that introduced the new failures among all, until a
// deadline. If it does not find the commit of a failure, a note of the suite says why.
func (s *suite) bisectNewFailures(ctx context.Context, all []night.Failure, until time.Time) {
	b := s.opts.Bisect
	if b.Good == "" || ctx.Err() != nil {
		return
	}
	opts := bisect.Options{Good: b.Good, Bad: "HEAD", BuildCommand: b.BuildCommand,
		Runs:    campaign.MaxRuns,
		Options: campaign.Options{Binary: b.Binary, Store: s.opts.Store}}
	ctx, cancel := campaign.WithBudget(ctx, until)
	defer cancel()
	env := s.env
	env.Stdout, env.Coverage = env.Stderr, nil
	for _, f := range all {
		isNew := f.State == night.New || len(s.summary.Nights) == 0 && f.Known == ""
		if !isNew || f.Outcome != failure.Invalid || f.Commit != "" || !s.hasMade(f.Dir) {
			continue
		}
		fmt.Fprintf(env.Stderr, "searching for the commit that introduced %s\n",
			render.Printable(f.DisplayName()))
		opts.Failure = f.Failure()
		found, err := bisect.Run(ctx, env, f.Dir, opts)
		_, err = exit.CodeOf(err)
		var commits []string
		for _, c := range found.Commits {
			commits = append(commits, c.Short())
		}
		why := found.Text
		switch {
		case len(commits) > 0:
			s.summary.Commits = append(s.summary.Commits, night.Commit{System: f.System, Failure: f.Title,
				Commit: strings.Join(commits, " or ")})
			if err != nil {
				s.addNote("%v", err)
			}
			continue
		case err != nil:
			why = err.Error()
		case ctx.Err() != nil:
			why = fmt.Sprintf("the budget ran out; to continue, run: raftcheck bisect %s %s --good %s "+
				"--build %s", shell.Quote(f.Dir), failure.Flag(opts.Failure), shell.Quote(b.Good),
				shell.Quote(b.BuildCommand))
			if b.Binary != "" {
				why += " --binary " + shell.Quote(b.Binary)
			}
		}
		s.addNote("the commit that introduced %s was not found: %s", f.DisplayName(), why)
	}
}
