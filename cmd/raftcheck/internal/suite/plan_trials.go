package suite

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/regression"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/trial"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/nemesis"
)

// plansFolder is the folder of the output directory that has the regression files of failures.
const plansFolder = "plans"

// planTrial runs the saved plan of an open failure.
type planTrial struct {
	*trial.Trial
	search *search // of its system
	plan   report.SavedPlan
}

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
				report.Printable(p.System), report.Printable(p.Failure))
			all = append(all, t)
		}
	}
	return all
}

func (x *search) planTrial(ctx context.Context, p *report.SavedPlan) (*planTrial, error) {
	s := x.night
	test, err := x.restore(p)
	if err != nil {
		return nil, err
	}
	building, cancel := campaign.WithBudget(ctx, s.deadline())
	defer cancel()
	if err := x.identify(building); err != nil {
		return nil, err
	}
	t := &planTrial{Trial: test.Trial(x.Request), search: x, plan: *p}
	t.Needed, t.Ended = s.opts.Shard.share(s.summary.RunsWanted(*p)), t.ended
	t.Row = report.SuiteRun{System: p.System, PlanOf: p.Failure}
	return t, nil
}

// groupOfPlan returns the group of the runs of a plan.
func groupOfPlan(p report.SavedPlan) string { return p.System + " plan of " + p.Failure }

func (t *planTrial) ended(r trial.Run) {
	x, group := t.search, groupOfPlan(t.plan)
	x.addRow(group, r.Row, x.IsExample(&r.Row))
	fmt.Fprintf(x.night.env.Stderr, "%-8s %s\n", r.Row.Outcome, report.Printable(group))
	if x.night.summary.RunsWanted(t.plan) == 0 { // another run may have shown the failure
		t.Stop()
	}
	x.night.saveProgress()
}

// cannotRun records why a plan has no runs tonight.
func (x *search) cannotRun(p report.SavedPlan, err error) {
	why, _, _ := strings.Cut(err.Error(), "\n")
	x.addRow(groupOfPlan(p), report.SuiteRun{System: p.System, PlanOf: p.Failure,
		Why: []string{"its plan cannot run: " + why}}, false)
}

// restore writes the regression file of a saved plan, since a new machine may lack it, and prepares
// its steps and its load for tonight's settings.
func (x *search) restore(p *report.SavedPlan) (*regression.Test, error) {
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
	tonight, faults := x.settingsFor(p.Group, t.Config)
	t.Config = withLoadOf(tonight, t.Config)
	if err := t.Prepare(x.night.env.Catalog, campaign.OptionsFor(t.Config)); err != nil {
		return nil, err
	}
	return t, t.KeepOnly(faults)
}

// settingsFor returns tonight's settings and faults of the combination that showed a failure, or
// else those of the search. Of the saved settings, it takes only what a search could choose again
// tonight.
func (x *search) settingsFor(group string, saved config.Config) (config.Config, []nemesis.Fault) {
	for _, r := range x.night.whole {
		if r.Group == group && r.System == x.System && !r.Search {
			return r.spec.Config, r.spec.Faults
		}
	}
	cfg := x.Space.Base
	if !x.Space.Fixed("op-timeout") {
		cfg.OpTimeout = saved.OpTimeout
	}
	cfg.SystemOptions = map[string]string{}
	maps.Copy(cfg.SystemOptions, x.Space.Base.SystemOptions)
	for name, value := range saved.SystemOptions {
		if x.Space.Options.Offers(name, value) {
			cfg.SystemOptions[name] = value
		}
	}
	return cfg, x.Space.Faults
}

// withLoadOf returns cfg with the cluster size and the load of a saved plan. The plan comes from a
// cache, so it must not name a build, a system or a file, and its promises and limits may be
// outdated.
func withLoadOf(cfg, saved config.Config) config.Config {
	cfg.Nodes, cfg.Workload, cfg.Seed = saved.Nodes, saved.Workload, saved.Seed
	cfg.Rate, cfg.Load, cfg.Concurrency = saved.Rate, saved.Load, saved.Concurrency
	cfg.TimeLimit, cfg.Paced = saved.TimeLimit, false
	cfg.Faults, cfg.Plan = []string{"none"}, "" // the steps say it all
	cfg.LongFault, cfg.OnEvents, cfg.Event = 0, 0, ""
	if saved.UpgradeTo == "" {
		cfg.UpgradeTo = ""
	}
	return cfg
}
