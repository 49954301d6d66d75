package reproduce

import (
	"context"
	"fmt"
	"io"
	"reflect"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/hint"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/output"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/regression"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/settings"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/terminal"
	"github.com/raftcheck/raftcheck/harness/report"
)

// finish measures the failure rate of the reduced candidate, and writes its files. If the reduction
// has made the failure much rarer, it measures the winner of the race, too, and keeps the better
// plan.
func (s *planShrinker) finish(ctx context.Context, best *entrant, reduced candidate) error {
	m := s.measure(ctx, reduced)
	if m.share() < best.evidence()/2 && !reflect.DeepEqual(reduced, best.candidate) {
		fmt.Fprintln(s.env.Stdout, "the smallest plan fails rarely; measuring a larger plan")
		if larger := s.measure(ctx, best.candidate); larger.share() > m.share() {
			m = larger
		}
	}
	if s.err != nil {
		return s.err
	}
	if s.opts.KeepAs != "" {
		if err := s.writeRegression(m); err != nil {
			return err
		}
	}
	if s.opts.OutPlan == "" {
		return nil
	}
	return s.writePlan(m)
}

// measured is a candidate with the results of runs that played no part in choosing it.
type measured struct {
	candidate
	regression.Rate
	build string // describes the build and the runtime of the runs
}

func (m measured) share() float64 { return float64(m.Failed) / float64(max(m.Runs, 1)) }

const (
	// planRuns is the number of runs that measure the failure rate of a plan file, if there is time.
	planRuns = 5
	// A regression file gets minRuns runs in any case. While there is time, it gets up to maxRuns
	// runs, until wantedFailures of them have failed.
	minRuns, maxRuns, wantedFailures = 10, 100, 6
)

// measure measures how often a candidate fails. It makes at least one run. Runs without a verdict
// do not count, just as they do not count when a regression file is run.
func (s *planShrinker) measure(ctx context.Context, c candidate) measured {
	m, begun := measured{candidate: c}, 0
	cfg, _ := c.plan(s.replay.Config)
	s.runAll(ctx, func() (*candidate, func(run.Result)) {
		more := begun == 0 || begun < planRuns && s.campaign.Fits(cfg.TimeLimit)
		if s.opts.KeepAs != "" {
			more = begun < minRuns ||
				begun < maxRuns && m.Failed < wantedFailures && s.campaign.Fits(cfg.TimeLimit)
		}
		if !more {
			return nil, nil
		}
		begun++
		return &c, func(res run.Result) {
			if o := res.Outcome(); o != report.RunValid && o != report.RunInvalid {
				return
			}
			if m.Runs++; s.reproduced(res) {
				m.Failed++
			}
			m.build = "--runtime " + res.Report.Run.Runtime
			for _, b := range res.Report.Run.Builds {
				m.build += "; build " + report.Printable(b.String())
			}
		}
	})
	return m
}

// describe says what is left of the plan.
func (s *planShrinker) describe(c candidate) string {
	text := fmt.Sprintf("%d of %d faults are left after %d runs", len(c.steps),
		len(s.replay.Schedule.Steps), s.runs)
	switch n := s.roundsOf(c); {
	case len(c.steps) == 0:
		return fmt.Sprintf("the failure occurs without faults, after %d runs", s.runs)
	case n > 1:
		return fmt.Sprintf("%s, and come %d times in each run", text, n)
	}
	return text
}

// writePlan writes the plan to a file for raftcheck test --plan, and prints that command.
func (s *planShrinker) writePlan(m measured) error {
	cfg, plan := m.plan(s.replay.Config)
	low, high := clopperPearson(m.Failed, m.Runs)
	rateText := fmt.Sprintf("it broke the promise in %v runs (rate between %.0f and %.0f %%)",
		m.Rate, 100*low, 100*high)
	if cfg.Plan = s.opts.OutPlan; len(plan.Steps) == 0 {
		cfg.Plan, cfg.Faults = "", []string{"none"}
	}
	command := settings.Command(cfg)
	if cfg.Plan != "" {
		write := func(w io.Writer) error { return plan.WritePlan(w, command, rateText) }
		if err := output.Write(cfg.Plan, write); err != nil {
			return err
		}
	}
	fmt.Fprintf(s.env.Stdout, "\n%s; %s:\n  %s\n", s.describe(m.candidate), rateText, command)
	return nil
}

// writeRegression writes the regression file, and prints how to use it.
func (s *planShrinker) writeRegression(m measured) error {
	if m.Failed == 0 {
		return exit.With(exit.Unknown, hint.Add(fmt.Errorf("the best plan failed in none of %d further "+
			"runs, so %s was not written", m.Runs, s.opts.KeepAs),
			"a larger --budget gives a rare failure more runs"))
	}
	cfg, _ := m.plan(s.replay.Config)
	if named := s.replay.named; cfg.UpgradeTo != "" { // name the builds, and not their copies
		cfg.Image, cfg.Binary, cfg.Dockerfile = named.Image, named.Binary, named.Dockerfile
		cfg.UpgradeTo = named.UpgradeTo
	}
	t := regression.Test{Path: s.opts.KeepAs, Failure: s.failure, Rate: m.Rate, Runs: m.RunsNeeded(),
		Config: cfg, Steps: m.firstRound(s.replay.Config)}
	t.Repeat, t.Period = m.rounds(s.replay.Config)
	command := run.ReplayCommand(t.Path) + " --binary FILE"
	restored, err := t.Write(command, "The failure rate was measured with "+m.build+".")
	if err != nil {
		return err
	}
	if restored != "" {
		terminal.PrintNotes(s.env.Stderr, []string{terminal.Sanitize(fmt.Sprintf("%s is not here or "+
			"has changed, so the test uses the run's copy, now in %s; check the paths in it",
			cfg.System, restored))})
	}
	fmt.Fprintf(s.env.Stdout, "\n%s\n%q showed in %v runs of %v; %d runs miss it less than once in "+
		"100 times:\n  %s\n", s.describe(m.candidate), t.Failure, t.Rate, cfg.TimeLimit, t.Runs, command)
	return nil
}
