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
	Good, Bad string // a revision without the failure, and a later revision with it
	Build     string // the shell command that builds the store
	Binary    string // the executable that Build creates; by default the executable of the saved run
	Jobs      int    // clusters at once; 0 means as many as the CPUs allow
	Runs      int    // maximum number of runs
	Store     string // directory of the runs
	Out       string // directory of the builds; by default bisect/RUN in Store
}

// Result is the result of a search.
type Result struct {
	Text string // human-readable
	// Commits has the first bad commit, preceded by the commits directly before it that do not build.
	// It is empty if the search was not decided.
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
	plan, err := campaign.OpenPlan(env.Catalog, saved, opts.Store)
	if err != nil {
		return found, exit.With(exit.Usage, err)
	}
	if len(plan.Broken) == 0 {
		return found, exit.Usagef("name a run that is INVALID", "%s broke no promise", saved.ID())
	}
	b := &commitSearch{Plan: plan, env: env, limit: opts.Runs}
	plan.Jobs = opts.Jobs
	plan.Cut(plan.Until)
	if err := b.open(ctx, opts, saved.ID()); err != nil {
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
	return b.find(ctx)
}
