// Package bisect finds the commit that introduced a failure which only some runs show. A plain
// binary search does not work then, since one clean run proves little. [Search] keeps a probability
// for each commit instead, and says which revision to run next. [Run] builds and runs the
// revisions.
package bisect

import (
	"context"
	"errors"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// Options are the options of [Run].
type Options struct {
	// Options.Binary is the executable that BuildCommand creates; by default the executable of the
	// saved run.
	campaign.Options
	Good, Bad    string // a revision without the failure, and a later revision with it
	BuildCommand string // the shell command that builds the store
	Runs         int    // maximum number of runs
	OutDir       string // directory of the builds; by default bisect/RUN in Store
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
	planOpts := opts.Options
	planOpts.Binary = "" // replaceBuild applies --binary, once it is known which build to replace
	plan, err := campaign.OpenPlan(ctx, env, saved, planOpts)
	if err != nil {
		return found, exit.With(exit.Usage, err)
	}
	if err := campaign.RefuseControl(ref, plan.Notice()); err != nil {
		return found, err
	}
	if !plan.Failed() {
		return found, campaign.NotInvalid(saved)
	}
	s := &commitSearch{Plan: plan, env: env, maxRuns: opts.Runs, testsUpgrade: testsUpgrade(plan)}
	plan.Cut(plan.Target.FirstSeen(plan.Evidence))
	if err := s.open(ctx, opts, plan.Name(saved)); err != nil {
		if ctx.Err() != nil { // git was ended, so its failure means nothing
			return found, exit.With(exit.Interrupted, nil)
		}
		return found, exit.With(exit.Usage, err)
	}
	defer func() {
		if closeErr := s.close(); closeErr != nil {
			code, why := exit.CodeOf(err)
			err = exit.With(code, errors.Join(why, closeErr))
		}
	}()
	if err := s.replaceBuild(ctx, opts.Binary); err != nil {
		return found, exit.With(exit.Usage, err)
	}
	if err := plan.Announce(ctx, env); err != nil {
		return found, err
	}
	plan.PrintTarget(env.Stdout)
	return s.find(ctx)
}

// testsUpgrade reports whether the failure may come from the build that the nodes were upgraded to.
func testsUpgrade(p *campaign.Plan) bool {
	return p.Config.UpgradeTo != "" && !p.Evidence.PrecedesUpgrade(p.Target.Name)
}

// binarySetting returns the field of cfg that receives the program of each revision.
func (s *commitSearch) binarySetting(cfg *config.Config) *string {
	if s.testsUpgrade {
		return &cfg.UpgradeTo
	}
	return &cfg.Binary
}

// replaceBuild makes the plan run the program that the build command creates. If the plan has an
// upgrade, it also locates the other build, which stays the same for all revisions. binaryFlag is
// the value of --binary, or "" to use the path from the saved run.
func (s *commitSearch) replaceBuild(ctx context.Context, binaryFlag string) error {
	if s.testsUpgrade {
		s.Config.UpgradeTo = "" // no revision has been built yet
		err := s.FindBuild(ctx, s.env.Stderr)
		s.Config.UpgradeTo, s.Options.UpgradeTo = s.builds.Binary, binaryFlag
		return err
	}
	s.Options.Binary = s.builds.Binary
	s.Config.Image, s.Config.Binary, s.Config.Dockerfile = "", s.builds.Binary, ""
	err := s.FindBuild(ctx, s.env.Stderr)
	s.Options.Binary = binaryFlag
	return err
}
