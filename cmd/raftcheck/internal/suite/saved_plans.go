package suite

import (
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/output"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/regression"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/results"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/report"
)

// plansFolder is the folder of the output directory that has the regression files of failures.
const plansFolder = "plans"

// runSavedPlans runs the plans of the failures that are still open. They get at most half of the
// time that is left, so that the search goes on while a rare failure waits for its proof: passes
// add up over the nights. It returns an error only if a disk is full.
func (s *suite) runSavedPlans(ctx context.Context) error {
	until, plans := slice(s.deadline(), 2), s.summary.Plans
	for i := range plans {
		p := &plans[i]
		at := slices.IndexFunc(s.searches, func(x *search) bool { return x.System == p.System })
		if at < 0 {
			continue
		}
		switch err := s.searches[at].runPlan(ctx, p, slice(until, len(plans)-i), until); {
		case campaign.DiskFull(err):
			return err
		case err != nil && ctx.Err() == nil:
			s.note("could not run the saved plan of %s: %s: %v", p.System, p.Failure, err)
		}
	}
	return nil
}

// restore writes the regression file of a saved plan, since a new machine has only suite.json, and
// prepares the file for tonight's build, options and waivers.
func (x *search) restore(p *report.SavedPlan) (*regression.Test, error) {
	out := x.night.opts.Out
	p.File = filepath.Join(out, plansFolder, filepath.Base(p.File))
	p.Link = results.RelativeLink(out, p.File)
	if err := os.MkdirAll(filepath.Dir(p.File), 0o755); err != nil {
		return nil, err
	}
	if err := output.Write(p.File, func(w io.Writer) error {
		_, err := io.WriteString(w, p.Text)
		return err
	}); err != nil {
		return nil, err
	}
	t, err := regression.Read(p.File)
	if err != nil {
		return nil, err
	}
	cfg, tonight := &t.Config, x.Space.Base
	cfg.Binary, cfg.Image, cfg.Dockerfile = "", "", ""
	cfg.Waive = append(cfg.Waive, tonight.Waive...)
	options := map[string]string{} // the drawn options of the plan, and those that the user sets
	maps.Copy(options, cfg.SystemOptions)
	maps.Copy(options, tonight.SystemOptions)
	cfg.SystemOptions = options
	return t, t.Prepare(x.night.env.Catalog, campaign.OptionsFor(tonight))
}

// runPlan runs a saved plan until its failure shows, it has passed often enough, or the time is up.
// It starts no run after until, and cuts runs at cutAt.
func (x *search) runPlan(ctx context.Context, p *report.SavedPlan, until, cutAt time.Time) error {
	s := x.night
	t, err := x.restore(p)
	if err != nil {
		return err
	}
	building, cancel := campaign.WithBudget(ctx, s.deadline())
	defer cancel()
	if err := x.identify(building); err != nil {
		return err
	}
	group := p.System + " plan of " + p.Failure
	left, running := s.opts.Shard.share(s.summary.RunsWanted(*p)), 0
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	ended := func(res run.Result) {
		running--
		row := report.SuiteRun{System: p.System, PlanOf: p.Failure, Workload: t.Config.Workload}
		results.FillRow(&row, res, s.opts.Out)
		if res.Report != nil {
			s.known.Apply(&row, res.Report)
		}
		if row.Outcome != report.RunUnknown && row.Outcome != report.RunFailed {
			left--
		}
		x.addRow(group, row, x.IsExample(&row))
		fmt.Fprintf(s.env.Stderr, "%-8s %s\n", row.Outcome, report.Printable(group))
		if s.summary.RunsWanted(*p) == 0 || s.failedFast() {
			stop()
		}
		s.saveProgress()
	}
	noted := false
	interrupted := func(res run.Result) {
		if res.Cut && !noted {
			noted = true
			s.note("a run of the saved plan of %s: %s was cut at its share of the budget",
				p.System, p.Failure)
		}
		campaign.RemoveRun(res)
	}
	if left > 0 {
		fmt.Fprintf(s.env.Stderr, "%s: running the saved plan of %s, to see whether it is fixed\n",
			report.Printable(p.System), report.Printable(p.Failure))
	}
	c := campaign.Campaign{AtOnce: s.opts.SearchJobs, Until: cutAt, Patience: patience,
		Progress: s.env.Stderr}
	return c.Run(ctx, func() (*campaign.Job, error) {
		if running >= left || time.Now().After(until) || s.failedFast() {
			return nil, nil
		}
		running++
		q, err := x.Request(t.Draw(x.rows + running))
		return &campaign.Job{Request: q, Ended: ended, Interrupted: interrupted}, err
	})
}
