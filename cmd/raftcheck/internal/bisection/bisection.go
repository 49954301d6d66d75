// Package bisection finds the commit that introduced a failure which only some runs show. A plain
// binary search does not work then, since one clean run proves little. [Search] keeps a probability
// for each commit instead, and says which revision to run next. [Run] builds and runs the
// revisions.
package bisection

import (
	"context"
	"errors"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/store"
)

// Options are the options of [Run].
type Options struct {
	// Options.Binary is the executable that Build creates; by default the executable of the saved run.
	campaign.Options
	Good, Bad string // a revision without the failure, and a later revision with it
	Build     string // the shell command that builds the store
	Runs      int    // maximum number of runs
	Out       string // directory of the builds; by default bisect/RUN in Store
}

// Result is the result of a search.
type Result struct {
	Text string // human-readable
	// Commits has the first bad commit, preceded by the commits directly before it that cannot be
	// tested. It is empty if the search was not decided.
	Commits []Commit
}

// Run searches for the commit that introduced the failure of the saved run that ref names. It uses
// the git repository of the current directory. The error carries the exit code.
func Run(ctx context.Context, env run.Env, ref string, opts Options) (found Result, err error) {
	saved, err := store.Open(opts.Store, ref)
	if err != nil {
		return found, exit.With(exit.Usage, err)
	}
	defer saved.Close()
	plan, err := campaign.OpenPlan(ctx, env, saved, ref, opts.Options)
	if err != nil {
		return found, exit.With(exit.Usage, err)
	}
	if err := campaign.RefuseControl(ref, plan.Notice()); err != nil {
		return found, err
	}
	if !plan.Failed() {
		return found, campaign.NotInvalid(saved)
	}
	b := &commitSearch{Plan: plan, env: env, limit: opts.Runs}
	plan.Cut(plan.Until)
	if err := b.open(ctx, opts, plan.Name(saved)); err != nil {
		if ctx.Err() != nil { // git was ended, so its failure means nothing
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
	// The nodes run what the user's command builds, whatever the saved run names.
	plan.Options.Binary = b.builds.Binary
	plan.Config.Image, plan.Config.Binary, plan.Config.Dockerfile = "", b.builds.Binary, ""
	if err := plan.FindBuild(ctx, env.Stderr); err != nil {
		return found, exit.With(exit.Usage, err)
	}
	plan.Options.Binary = opts.Binary // without the flag, the saved run chose the file
	if err := plan.Announce(ctx, env); err != nil {
		return found, err
	}
	return b.find(ctx)
}
