package suite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/replays"
	"github.com/raftcheck/raftcheck/campaign/trial"
	"github.com/raftcheck/raftcheck/command/regression"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/ledger"
	"github.com/raftcheck/raftcheck/triage/night"
)

// plansFolder is the folder of the output directory that has the regression files of failures.
const plansFolder = "plans"

// planTrial runs the saved plan of an open failure.
type planTrial struct {
	*trial.Trial
	search *search // of its system
	plan   night.SavedPlan
	// until is when the trial begins no more runs. It is zero if the trial may take all the time.
	until time.Time
	// needsRun reports that the failure awaits a follow-up, but its runs are from another machine.
	needsRun bool
}

// longProofShare is the share of the budget for plans with long proofs (over [ledger.ThreeNights]
// passes). They would otherwise take half of the search's time for weeks.
const longProofShare = 0.1

// planTrials returns a trial for each open failure whose plan can run tonight.
func (s *suite) planTrials(ctx context.Context) (all []*planTrial) {
	for i := range s.summary.Plans {
		p := &s.summary.Plans[i]
		x := s.searchOf(p.System)
		if x == nil || ctx.Err() != nil {
			continue
		}
		t, err := x.planTrial(ctx, p)
		switch {
		case err != nil && ctx.Err() == nil:
			x.cannotRun(*p, err)
		case err == nil && !t.IsOver():
			fmt.Fprintf(s.env.Stderr, "%s: running the saved plan of %s, to see whether it is fixed\n",
				render.Printable(p.System), render.Printable(night.DisplayNameOfPlan(*p)))
			all = append(all, t)
		}
	}
	until := time.Now().Add(time.Duration(longProofShare * float64(s.opts.Budget)))
	for _, t := range all {
		if len(s.searches) > 0 && t.plan.Passed+t.Needed > ledger.ThreeNights {
			t.until = until
		}
	}
	return all
}

func (x *search) planTrial(ctx context.Context, p *night.SavedPlan) (*planTrial, error) {
	s := x.night
	test, err := x.restorePlan(p)
	if err != nil {
		p.Blocked, _, _ = strings.Cut(err.Error(), "\n")
		return nil, err
	}
	p.ReplayFlags, p.Needed = x.replayFlags(p.Group), cmp.Or(p.Needed, test.Runs)
	buildCtx, cancel := campaign.WithBudget(ctx, s.deadline())
	defer cancel()
	if err := x.identifyInputs(buildCtx); err != nil {
		return nil, err
	}
	x.announceSetup(buildCtx)
	t := &planTrial{Trial: test.Trial(x.Request), search: x, plan: *p}
	// A shard makes all the runs, since it may be the only shard that has the plan.
	t.Needed, t.Ended = s.summary.RunsWanted(*p), t.recordRun
	t.needsRun = slices.ContainsFunc(s.summary.Failures(), func(f night.Failure) bool {
		return s.planOf(f) == p && f.NeedsBetterPlan() && !s.canFollowUp(&f)
	})
	if t.needsRun {
		t.Needed = p.Needed
	}
	t.Row = night.Run{System: p.System, PlanOf: p.Failure, Attached: x.placeholder.Attached}
	return t, nil
}

// replayFlags returns [night.SavedPlan.ReplayFlags] for a failure of a combination.
func (x *search) replayFlags(group string) (args []string) {
	cfg := x.specOf(group).Config
	for _, flag := range [][]string{{"--binary", cfg.Binary}, {"--image", cfg.Image},
		{"--runtime", cfg.Runtime}, {"--known", x.night.opts.Known}} {
		if flag[1] != "" {
			args = append(args, flag...)
		}
	}
	return args
}

func groupOfPlan(p night.SavedPlan) string { return p.System + " plan of " + p.Failure.String() }

func (t *planTrial) recordRun(r trial.Run) {
	x, group := t.search, groupOfPlan(t.plan)
	r.Row.Variants = variantsOf(r.Evidence())
	// Save the plan's earlier rate and tonight's rate in the run, so that its replay can prove a fix.
	// If no replay failed when the plan was saved, the earlier rate is only an estimate.
	if r.Row.Observed == failure.Shown && t.plan.ReplaysFailed > 0 {
		r.Row.Measured = []cause.ID{t.Target.Name}
		_ = replays.Add(r.Dir, replays.Runs{Saved: r.Evidence(), Target: t.Target, Rate: t.Rate(),
			Earlier: t.plan.Record}) // a replay can measure the rate again
	}
	x.addRow(group, r.Row, x.IsExample(&r.Row, r.Evidence()))
	label := t.plan.System + " plan of " + night.DisplayNameOfPlan(t.plan)
	if r.Row.Outcome == failure.Invalid && r.Row.Observed != failure.Shown {
		label += "; the run showed only another failure"
	}
	fmt.Fprintf(x.night.env.Stderr, "%-8s %s\n", r.Row.Outcome, render.Printable(label))
	hasUsedItsShare := !t.until.IsZero() && time.Now().After(t.until)
	// Another run may have shown the failure.
	isDecided := !t.needsRun && x.night.summary.RunsWanted(t.plan) == 0
	if hasUsedItsShare || isDecided {
		t.Stop()
	}
	if why := t.Target.WhyWeaker(r.Evidence()); why != "" {
		t.block(why)
	} else if t.HasChanged() || t.IsFutile() && t.CanAccept() {
		t.block(t.Status().Why)
	}
	x.night.saveProgress()
}

// block stops the trial, and records in the saved plan why tonight's settings cannot prove a fix.
func (t *planTrial) block(why string) {
	t.Stop()
	plans := t.search.night.summary.Plans
	for i := range plans {
		if groupOfPlan(plans[i]) == groupOfPlan(t.plan) {
			plans[i].Blocked = why
		}
	}
}

// cannotRun records why a plan has no runs tonight.
func (x *search) cannotRun(p night.SavedPlan, err error) {
	why, _, _ := strings.Cut(err.Error(), "\n")
	x.addRow(groupOfPlan(p), night.Run{System: p.System, PlanOf: p.Failure,
		Why: []string{"its plan cannot run: " + why}}, false)
}

// restorePlan writes the regression file of a saved plan, since a new machine may lack it, and
// prepares it for tonight's settings.
func (x *search) restorePlan(p *night.SavedPlan) (*regression.Test, error) {
	if p.Text == "" {
		return nil, errors.New("it could not be saved")
	}
	if err := x.night.writePlanFile(p); err != nil {
		return nil, err
	}
	t, err := regression.Read(p.File)
	if err != nil {
		return nil, err
	}
	return t, t.PrepareSaved(x.night.env.Catalog, x.specOf(p.Group))
}

// specOf returns tonight's settings and faults of the combination that showed a failure, or else
// those of the search.
func (x *search) specOf(group string) run.Spec {
	for _, r := range x.night.allRuns {
		if r.Group == group && r.System == x.System && !r.Search {
			return r.spec
		}
	}
	spec := x.placeholder.spec
	spec.Faults = x.Space.Faults
	return spec
}
