package suite

import (
	"context"
	"slices"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/followup"
	"github.com/raftcheck/raftcheck/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/command/reproduce"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/ledger"
	"github.com/raftcheck/raftcheck/triage/night"
)

// newFailures returns the failures of the system that need a turn, among those of the night. The
// failures that were shrunk least often come first, tonight or on earlier nights, so that a failure
// that is hard to shrink cannot hold up the others. Then come the most frequent, since the search
// can avoid a failure once it is shrunk. One bug often causes several failures, so the turn of one
// counts for the others too.
func (x *search) newFailures(failures []night.Failure) (all []night.Failure) {
	s, tries := x.night, map[cause.ID]int{}
	failures = slices.DeleteFunc(slices.Clone(failures),
		func(f night.Failure) bool { return f.System != x.System })
	slices.SortStableFunc(failures, func(a, b night.Failure) int { return b.Shown - a.Shown })
	for _, bug := range night.Bugs(failures) {
		for i, f := range append([]night.Failure{bug.Failure}, bug.Others...) {
			had := x.turnsOf[f.Title]
			if !f.NeedsBetterPlan() || !s.canFollowUp(&f) || had.areOver {
				continue
			}
			if s.planOf(f).Replays > 0 && !had.isReplayed {
				had.shrinking = 1 // on an earlier night
			}
			all, tries[f.Title] = append(all, f), had.shrinking+min(i, 1)
		}
	}
	slices.SortStableFunc(all,
		func(a, b night.Failure) int { return tries[a.Title] - tries[b.Title] })
	return all
}

// improvePlan makes the result of a turn the plan of its failure, unless the saved plan is better.
// It returns the runs of the turn that the night does not list.
func (x *search) improvePlan(
	ctx context.Context, f *night.Failure, kept reproduce.Kept,
) []followup.Run {
	s, runs, replayed := x.night, kept.Failed, kept.Best.Replayed
	plan := s.planOf(*f)
	if isWorse := replayed.Failed == 0 || plan.Shrunk && !kept.Shrunk; isWorse && f.HasWorkingPlan() {
		s.recordPlanFile(kept.Path)
		s.removePlanFile(kept.Path)
		kept.Unfinished = kept.Unfinished && (plan.Unfinished || kept.Draft != nil)
	} else {
		plan = x.nameAfterWrites(f, kept, plan)
		s.savePlan(ctx, plan, *f, kept)
		if kept.StoryRun != "" {
			f.Dir = kept.StoryRun
			runs = x.addStoryRun(runs, f.Dir, *plan)
		}
	}
	plan.Unfinished, plan.Draft = kept.Unfinished, kept.Draft
	if replayed.Runs > 0 {
		s.markMeasured(f)
	}
	return runs
}

// followUpOptions collects what the night knows about a failure. It may choose another f.Dir.
func (x *search) followUpOptions(f *night.Failure) reproduce.KeepOptions {
	runs := x.night.runsWith(f)
	// Any other run would probably shrink to a story that the night has already.
	unexplained := f.UnexplainedRuns(x.night.summary.Plans)
	if preferred := slices.DeleteFunc(slices.Clone(runs),
		func(dir string) bool { return !slices.Contains(unexplained, dir) }); len(preferred) > 0 {
		if runs = preferred; !slices.Contains(runs, f.Dir) {
			f.Dir = runs[0]
		}
	}
	if !x.night.hasMade(f.Dir) {
		f.Dir = runs[0]
	}
	opts := x.night.keepOptions(*f)
	opts.Campaign, opts.Replays, opts.Draft = &x.Campaign, x.replays, x.night.planOf(*f).Draft
	opts.OtherRuns = slices.DeleteFunc(runs, func(dir string) bool { return dir == f.Dir })
	return opts
}

// canFollowUp reports whether a failure has a run from which its follow-up may begin.
func (s *suite) canFollowUp(f *night.Failure) bool {
	return s.hasMade(f.Dir) || len(s.runsWith(f)) > 0
}

// runsWith returns the directories of the runs that this machine made and that show f. It omits
// the runs in which f is only an effect of another failure.
func (s *suite) runsWith(f *night.Failure) (dirs []string) {
	for _, r := range s.summary.Runs {
		showsFailure := slices.ContainsFunc(r.Causes(),
			func(p failure.Problem) bool { return p.Failure() == f.Failure() })
		if showsFailure && r.System == f.System && s.hasMade(r.Dir) {
			dirs = append(dirs, r.Dir)
		}
	}
	return dirs
}

// markMeasured records that the run in f.Dir has a failure rate.
func (s *suite) markMeasured(f *night.Failure) {
	for i := range s.summary.Runs {
		if r := &s.summary.Runs[i]; r.Dir == f.Dir {
			r.Measured = append(r.Measured, failure.NameInRun(&f.Problem))
		}
	}
}

// adoptOrRemove keeps the runs of a follow-up that showed a further failure, and removes the rest.
func (x *search) adoptOrRemove(runs []followup.Run) {
	defer func(setup ledger.SearchSetup) { x.setup = setup }(x.setup)
	x.setup = ledger.SearchSetup{}
	isUnseen := func(p failure.Problem) bool { return x.night.isUnseen(x.System, p) }
	for _, r := range runs {
		hasNewFailure := slices.ContainsFunc(failure.Causes(r.Result.Evidence().Problems), isUnseen)
		if !hasNewFailure || !x.Adopt(explore.Run{Result: r.Result, Plan: r.Plan}) {
			campaign.RemoveRun(r.Result)
		}
	}
}

// nameAfterWrites adds to the name of f the writes without which f does not occur, as in "... after
// claim, finish". This tells apart different bugs that show in the same read. It does so only if f
// is a failure of one of the store's own reads (f.Sent is set), and shrinking has just found these
// writes (kept.Needs). It returns the saved plan that f then has.
func (x *search) nameAfterWrites(
	f *night.Failure, kept reproduce.Kept, plan *night.SavedPlan,
) *night.SavedPlan {
	if f.Sent == "" || kept.Needs == "" || kept.Needs == f.Needs {
		return plan
	}
	if plan.File != kept.Path {
		x.night.removePlanFile(plan.File)
	}
	f.Needs = kept.Needs
	f.Title = f.Failure()
	return night.Rename(&x.night.summary.Plans, *plan, f.Title)
}

// addStoryRun makes the run in dir the example of its failure. That run followed the shrunk story,
// so its report lists the steps that reproduce the failure. addStoryRun returns the other runs.
func (x *search) addStoryRun(runs []followup.Run, dir string, plan night.SavedPlan) []followup.Run {
	i := slices.IndexFunc(runs, func(r followup.Run) bool { return r.Dir == dir })
	row := night.Run{System: x.System, Workload: runs[i].Plan.Config.Workload,
		PlanOf: plan.Failure, Observed: failure.Shown}
	resultfiles.FillRow(&row, runs[i].Result, x.night.opts.Out, x.night.known)
	x.addRow(groupOfPlan(plan), row, true)
	return slices.Delete(runs, i, i+1)
}
