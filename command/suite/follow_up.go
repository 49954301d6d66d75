package suite

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/command/reproduce"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

// newFailures returns the failures of the system that [search.followUp] has yet to replay and
// shrink. The failures whose plans have had the fewest replays come first, so that a failure that
// is hard to shrink cannot hold up the others night after night. But one bug often shows in
// several reads, so a failure comes last if it accompanies one that is shrunk before it.
func (x *search) newFailures() (all []night.Failure) {
	s := x.night
	var done []night.Failure
	s.openNewFailures()
	for _, f := range s.summary.Failures() {
		isOwn := f.System == x.System && s.hasMade(f.Dir)
		if isOwn && f.NeedsBetterPlan() && !slices.Contains(x.followedUp, f.Title) {
			all = append(all, f)
		} else if f.Known == "" {
			done = append(done, f)
		}
	}
	slices.SortStableFunc(all, func(a, b night.Failure) int {
		return cmp.Compare(s.planOf(a).Replays, s.planOf(b).Replays)
	})
	return companionsLast(all, done)
}

// companionsLast moves the failures to the end that accompany an earlier one, or one of done.
func companionsLast(all, done []night.Failure) []night.Failure {
	var first, last []night.Failure
	for _, f := range all {
		accompanies := func(o night.Failure) bool {
			return f.Accompanies(&o)
		}
		if slices.ContainsFunc(slices.Concat(done, first), accompanies) {
			last = append(last, f)
		} else {
			first = append(first, f)
		}
	}
	return append(first, last...)
}

// shrinkTime returns the part of the search's time that is for shrinking new failures.
func (x *search) shrinkTime() time.Duration { return x.Campaign.Until.Sub(x.began) / 3 }

// setReserve keeps the time for shrinking new failures, if there are any, and as much again for
// bisecting them.
func (x *search) setReserve() {
	x.ReservedTime = 0
	if len(x.newFailures()) > 0 {
		x.ReservedTime = x.shrinkTime() * time.Duration(x.followUpSteps())
	}
}

// followUpSteps returns 2 if new failures are shrunk and bisected, and 1 if they are only shrunk.
func (x *search) followUpSteps() int {
	if x.night.opts.Bisect.Good != "" {
		return 2
	}
	return 1
}

// followUp replays and shrinks the plan of each new failure of the system, and looks for the
// commits that introduced the failures. It reports whether there were any.
//
// Each failure may take all the time that is left, since equal shares would be too short to finish
// any of many failures. Later nights continue with the rest.
func (x *search) followUp(ctx context.Context, until time.Time) bool {
	all := x.newFailures()
	shrinkUntil := splitDeadline(until, x.followUpSteps())
	if x.noShrinking {
		shrinkUntil = time.Now()
	}
	for i := range all {
		x.improvePlan(ctx, &all[i], shrinkUntil)
		if ctx.Err() != nil {
			return false
		}
	}
	x.night.bisectNewFailures(ctx, all, until)
	return len(all) > 0
}

// improvePlan replaces the plan of a failure by a plan that has been replayed, and shrunk if there
// is time.
func (x *search) improvePlan(ctx context.Context, f *night.Failure, until time.Time) {
	s := x.night
	x.followedUp = append(x.followedUp, f.Title)
	// If shrinking fails although it had enough time, later nights do not try again.
	beganLate := time.Until(until) < x.shrinkTime()/2
	var runs []explore.Run // the runs of Keep that have shown some failure
	opts := x.followUpOptions(f)
	opts.Until = until
	opts.Made = func(r explore.Run) { runs = append(runs, r) }
	kept, err := reproduce.Keep(ctx, s.env, f.Dir, opts)

	plan := s.planOf(*f)
	switch {
	case err != nil:
		s.savePlan(ctx, plan, *f, kept, err)
	case kept.Replayed.Failed == 0 && f.HasWorkingPlan():
		s.recordPlanFile(kept.Path)
		s.removePlanFile(kept.Path) // the plan of an earlier night is better
	default:
		plan = x.nameAfterWrites(f, kept, plan)
		s.savePlan(ctx, plan, *f, kept, nil)
		if kept.StoryRun != "" {
			f.Dir = kept.StoryRun
			runs = x.addStoryRun(runs, f.Dir, *plan)
		}
	}
	plan.Unfinished = beganLate && !plan.Shrunk
	if kept.Replayed.Runs > 0 {
		s.markMeasured(f)
	}
	x.adoptOrRemove(runs)
	s.saveProgress()
}

// followUpOptions collects what the search knows about a failure. If the search has replayed a run
// of the failure, that run becomes f.Dir.
func (x *search) followUpOptions(f *night.Failure) reproduce.KeepOptions {
	runs := x.night.runsWith(f)
	replayed := &explore.FoundFailure{}
	for _, found := range x.Failures {
		isOwn := found.Name() == f.Failure() && slices.Contains(runs, found.FirstRun.Dir)
		if isOwn && found.Replays.Len() > 0 {
			replayed = found
			f.Dir = found.FirstRun.Dir
		}
	}
	opts := x.night.keepOptions(*f)
	opts.Jobs = x.night.opts.SearchJobs
	opts.Replayed, opts.Reuse = replayed.Replays, replayed.Reuse
	opts.OtherRuns = slices.DeleteFunc(runs, func(dir string) bool { return dir == f.Dir })
	return opts
}

// runsWith returns the directories of the runs that this process made and that show f. It omits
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
func (x *search) adoptOrRemove(runs []explore.Run) {
	isUnseen := func(p failure.Problem) bool { return x.night.isUnseen(x.System, p) }
	for _, r := range runs {
		hasNewFailure := slices.ContainsFunc(failure.Causes(r.Result.Evidence().Problems), isUnseen)
		if !hasNewFailure || !x.Adopt(r) {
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
	// The runs that keep the old name are another failure, which needs its own follow-up.
	x.followedUp[slices.Index(x.followedUp, f.Title)] = f.Failure()
	f.Title = f.Failure()
	return night.Rename(&x.night.summary.Plans, *plan, f.Title)
}

// addStoryRun makes the run in dir the example of its failure. That run followed the shrunk story,
// so its report lists the steps that reproduce the failure. addStoryRun returns the other runs.
func (x *search) addStoryRun(runs []explore.Run, dir string, plan night.SavedPlan) []explore.Run {
	i := slices.IndexFunc(runs, func(r explore.Run) bool { return r.Dir == dir })
	row := night.Run{System: x.System, Workload: runs[i].Config.Workload,
		PlanOf: plan.Failure, Observed: failure.Shown}
	resultfiles.FillRow(&row, runs[i].Result, x.night.opts.Out, x.night.known)
	x.addRow(groupOfPlan(plan), row, true)
	return slices.Delete(runs, i, i+1)
}
