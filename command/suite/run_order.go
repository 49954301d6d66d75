package suite

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/command/regression"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/report/suitereport"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/output"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

// suiteRun is one planned run of a suite, with its row in the report.
type suiteRun struct {
	night.Run
	spec    run.Spec
	test    *regression.Test // of a run of a regression file
	entries []entry          // the combination of a run of the matrix
}

// generateSeeds returns n random seeds that are short enough to type.
func generateSeeds(seed uint64, n int) []uint64 {
	rng := rand.New(rand.NewPCG(seed, 0))
	all := make([]uint64, n)
	for i := range all {
		all[i] = uint64(rng.Uint32())
	}
	return all
}

// planRuns sets the runs to make, the most informative first. last is the previous suite in the
// output directory, or nil. If the suite is resumed, only the runs that last has not completed are
// made.
func (s *suite) planRuns(
	ctx context.Context, path string, all []*suiteRun, last *suitereport.Suite,
) error {
	s.summary = &suitereport.Suite{Schema: suitereport.Schema, Seed: s.opts.Seed,
		BudgetOK: s.opts.BudgetExhausted == "ok", Results: night.Results{File: path,
			Shard: s.opts.Shard.String(), Began: s.began, Branch: branchOf(ctx, filepath.Dir(path))}}
	if s.opts.Resume {
		return s.planResume(ctx, path, all, last)
	}
	if last != nil {
		s.summary.Remember(last)
		rebaseLinks(s.summary, s.opts.Out, s.opts.Out) // runs may have been removed since
	}
	s.prioritize(all)
	s.todo = all
	for _, r := range all {
		s.summary.Runs = append(s.summary.Runs, r.Run)
	}
	for _, x := range s.searches {
		s.summary.Runs = append(s.summary.Runs, x.placeholder.Run)
	}
	return nil
}

// planResume plans the rest of an interrupted suite, and repeats the runs in which raftcheck
// failed or that tested another build. It applies the known issues to the saved runs again, since
// the file of known issues may have changed.
func (s *suite) planResume(
	ctx context.Context, path string, all []*suiteRun, last *suitereport.Suite,
) error {
	s.summary.Began, s.summary.Nights = last.Began, last.Nights
	s.summary.Plans, s.summary.Commits = last.Plans, last.Commits
	s.summary.Started, s.summary.Lost = last.Started, last.Lost
	s.summary.Faults = last.Faults
	current := currentInputs{}
	for _, r := range all {
		i := slices.IndexFunc(last.Runs, func(old night.Run) bool { return old.Name == r.Name })
		if i < 0 && r.test != nil { // runs that a regression file did not need have no rows
			if !hasShown(last, r.Group) {
				s.todo, s.summary.Runs = append(s.todo, r), append(s.summary.Runs, r.Run)
			}
			continue
		}
		if i < 0 {
			return exit.Usagef("omit --resume to start over",
				"%s has changed since the suite began: the run %q is new", path, r.Name)
		}
		old := last.Runs[i]
		repeat, err := s.mustRepeat(ctx, current, r, &old)
		if err != nil {
			return err
		}
		if repeat {
			r.Place = cmp.Or(old.Place, r.Place)
			old = r.Run
			s.todo = append(s.todo, r)
		} else if err := s.reapplyKnown(&old); err != nil {
			return err
		}
		s.summary.Runs = append(s.summary.Runs, old)
	}
	if err := s.resumeSearches(ctx, current, last); err != nil {
		return err
	}
	s.rememberRuns()
	if len(s.todo)+len(s.searches) == 0 && s.opts.Known == "" {
		return exit.Usagef("omit --resume to start over", "the suite in %s is complete", s.opts.Out)
	}
	return nil
}

// hasShown reports whether a run of a regression file has shown its failure in a suite.
func hasShown(s *suitereport.Suite, group string) bool {
	return slices.ContainsFunc(s.Runs, func(r night.Run) bool {
		return r.Group == group && r.Observed == failure.Shown
	})
}

// mustRepeat reports whether the earlier result of r does not count, and adds a note if a changed
// input is the reason. The error carries the exit code.
func (s *suite) mustRepeat(
	ctx context.Context, current currentInputs, r *suiteRun, old *night.Run,
) (bool, error) {
	if old.Outcome == failure.NotRun || old.Outcome == failure.Failed {
		return true, nil
	}
	kind, err := current.changedKind(ctx, r, old)
	switch {
	case campaign.IsCut(ctx):
		return false, exit.With(exit.Unknown, fmt.Errorf("the budget ran out while building "+
			"%s", r.System))
	case ctx.Err() != nil:
		return false, exit.With(exit.Interrupted, nil)
	case err != nil:
		return false, fmt.Errorf("find out whether the build of %s has changed: %w", r.System, err)
	case kind == "":
		return false, nil
	}
	why := fmt.Sprintf("the %s has changed", kind)
	if !slices.ContainsFunc(old.Inputs, isSetup) {
		why = "those runs come from an older raftcheck release, and may have tested another build"
	}
	note := fmt.Sprintf("repeating the earlier runs of %s: %s", r.System, why)
	if !slices.Contains(s.summary.Notes, note) {
		s.summary.Notes = append(s.summary.Notes, note)
		fmt.Fprintln(s.env.Stderr, render.Printable(note))
	}
	return true, nil
}

// reapplyKnown applies the known issues to a saved run. If the report of the run is gone, the row
// does not change.
func (s *suite) reapplyKnown(old *night.Run) error {
	if old.Link == "" {
		return nil
	}
	var rep runreport.Report
	path := filepath.Join(s.opts.Out, filepath.FromSlash(old.Link), store.ReportJSON)
	if err := output.ReadState(path, &rep); err != nil || rep.Schema == 0 {
		return err
	}
	resultfiles.RefillRow(old, &rep, s.known)
	return nil
}

// prioritize sorts the runs. First come the combinations that failed when they last ran, then the
// combinations for which there was no time last night, and then the other combinations in the order
// of [suiteFile.order].
func (s *suite) prioritize(all []*suiteRun) {
	rank := map[string]int{}
	for _, r := range all {
		last, day := s.summary.LastRun(r.Group)
		switch worst := last.Worst(); {
		case worst == failure.Invalid, worst == failure.Failed:
			// Only the combination is remembered. The run that failed may have had another seed.
			r.Place = fmt.Sprintf("a run of this combination %s on %s",
				map[failure.Outcome]string{failure.Invalid: "was invalid",
					failure.Failed: "could not be completed"}[worst], day.UTC().Format(time.DateOnly))
		case s.summary.LeftOut(r.Group):
			rank[r.Group] = 1
			r.Place = "this combination was not run last night"
		default:
			rank[r.Group] = 2
		}
	}
	slices.SortStableFunc(all, func(a, b *suiteRun) int {
		return cmp.Compare(rank[a.Group], rank[b.Group])
	})
}

// maxOverhead bounds the estimated overhead of a run, which is the time that the run takes in
// addition to its clients' work. The bound applies if the estimate comes from runs of other
// combinations, since those runs may have had to build a system.
const maxOverhead = 30 * time.Second

// expectedDuration estimates how long a run takes.
func (s *suite) expectedDuration(r *suiteRun) time.Duration {
	overhead := s.summary.Beside(r.Group)
	if overhead == 0 {
		for i := range s.summary.Runs {
			overhead = max(overhead, min(s.summary.Runs[i].Beside(), maxOverhead))
		}
	}
	return r.TimeLimit + overhead
}

// noteCompose adds the notes on the Compose files of the runs to the suite.
func (s *suite) noteCompose(runs []*suiteRun) {
	for _, r := range runs {
		for _, note := range r.spec.ComposeNotes() {
			if note = r.System + ": " + note; !slices.Contains(s.summary.Notes, note) {
				s.summary.Notes = append(s.summary.Notes, note)
			}
		}
	}
}
