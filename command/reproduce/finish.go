package reproduce

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"path/filepath"
	"reflect"

	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/command/regression"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/text/shell"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/cli/output"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/run/settings"
	"github.com/raftcheck/raftcheck/run/story"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/ledger"
)

// finish measures the failure rate of the shrunk plan, and writes its files. winner is the plan
// that won the [tournament], and reduced is the result of shrinking it. If reduced fails much less
// often than winner did, finish measures winner too, and keeps the plan that fails more often. The
// files are written even if s.err is set, since the failure has been reproduced.
func (s *planShrinker) finish(ctx context.Context, winner *entrant, reduced run.Plan) error {
	chosen := s.measure(ctx, s.newMeasurement(reduced))
	unreduced := s.newMeasurement(winner.Plan)
	if reflect.DeepEqual(reduced, winner.Plan) {
		unreduced = chosen
	} else if chosen.Runs > 0 && chosen.Share() < winner.cautiousRate()/2 {
		fmt.Fprintln(s.env.Stdout, "the smallest plan fails rarely; measuring a larger plan")
		unreduced = s.measure(ctx, unreduced)
		if unreduced.Share() > chosen.Share() {
			chosen = unreduced
		}
	}
	if chosen.Failed == 0 {
		// No new run failed, so use a rate from the tournament. Count the new runs of the winner first,
		// since these passes may put another entrant ahead.
		winner.runsEnded += unreduced.Runs
		winner.sample.AddAll(unreduced.sample)
		chosen = s.lastTournament.fallback()
	}
	return s.writeFiles(chosen)
}

// writeFiles writes the files of the plan that shrinking has chosen, and returns s.err.
func (s *planShrinker) writeFiles(chosen measurement) error {
	if s.outOfTime {
		fmt.Fprintln(s.env.Stdout, "The time ran out; a larger --budget may give a smaller plan.")
	}
	if chosen.biased {
		fmt.Fprintln(s.env.Stdout, biasedRate)
	}
	if chosen.IsStory() {
		fmt.Fprintf(s.env.Stdout, "\nthe story:\n%s", story.Text(*chosen.Schedule))
		if s.lastFailure != "" {
			fmt.Fprintf(s.env.Stdout, "a bug report: %s\n", filepath.Join(s.lastFailure, "report.md"))
		}
	}
	if s.opts.KeepAs != "" {
		if err := s.writeRegression(chosen); err != nil {
			return err
		}
	}
	if s.opts.OutPlan != "" {
		if err := s.writePlan(chosen); err != nil {
			return err
		}
	}
	return s.err
}

// fallback returns the best entrant, which may be the whole plan, with its rate in the tournament.
// It is used if none of the runs that should measure the rate has failed.
func (t *tournament) fallback() measurement {
	e := t.best()
	m := measurement{Plan: e.Plan, sample: e.sample, Rate: e.sample.Rate(), biased: true}
	if m.Failed == 0 { // its only failure was in a run that the budget cut
		m.Failed, m.Runs = 1, m.Runs+1
	}
	return m
}

// measurement is a candidate with its failure rate. The rate comes from new runs, since the runs
// that selected the candidate would overstate it.
type measurement struct {
	run.Plan
	asSaved bool // the plan is that of the saved run
	confidence.Rate
	// sample has the runs behind Rate.
	sample ledger.Series
	build  string // describes the build and the runtime of the runs
	// biased reports that no new run failed, so that Rate includes the runs that selected the
	// candidate.
	biased bool
	needs  []string // see [shrink.Shrinker.Needs]
}

// biasedRate is the caveat for [measurement.biased].
const biasedRate = "The failure rate includes the runs that were used to select this plan, so it " +
	"may be too high."

func (s *planShrinker) newMeasurement(c run.Plan) measurement {
	return measurement{Plan: c, sample: s.newSample(c)}
}

const (
	// planRuns is the number of runs that measure the failure rate of a plan file, if there is time.
	planRuns = 5
	// While there is time, a regression file gets at least minRuns runs. It then gets more, up to
	// maxRuns, until wantedFailures of them have failed.
	minRuns, maxRuns, wantedFailures = 10, 100, 6
	// A plan that does not fail is given up after maxFruitlessRuns runs. Each run that fails allows
	// that many more.
	maxFruitlessRuns = 20
)

// measure returns m with as many further runs as its file needs, and as the time allows.
func (s *planShrinker) measure(ctx context.Context, m measurement) measurement {
	s.addRuns(ctx, &m, func(runsBegun int) bool {
		if s.opts.KeepAs == "" {
			return runsBegun < planRuns
		}
		if s.mustYield() {
			// A plan that will be replaced needs only one failed run.
			return s.needsFirstReplay(&m, runsBegun) || !s.outOfTime && runsBegun < firstReplays
		}
		limit := min(maxFruitlessRuns*(m.Failed+1), maxRuns)
		return runsBegun < minRuns || runsBegun < limit && m.Failed < wantedFailures
	})
	return m
}

// addRuns adds runs to m while there is time and needsMore returns true. Runs that could not have
// shown the failure do not count, just as they do not count when a regression file is run.
func (s *planShrinker) addRuns(
	ctx context.Context, m *measurement, needsMore func(runsBegun int) bool,
) {
	runsBegun := m.Runs
	s.runAll(ctx, &s.reuse, func() (*run.Plan, func(explore.Run)) {
		if !needsMore(runsBegun) || !s.campaign.Fits(m.Config.TimeLimit) {
			return nil, nil
		}
		runsBegun++
		return &m.Plan, func(r explore.Run) {
			res := r.Result
			evidence := res.Evidence()
			observed := m.sample.Add(evidence).Result
			s.reuse.Add(evidence, observed)
			if m.Rate = m.sample.Rate(); observed == failure.Shown {
				m.Schedule = new(m.Schedule.WithAccepted(evidence.Story().Writes))
			}
			if res.Report == nil {
				return
			}
			m.build = "--runtime " + res.Report.Run.Runtime
			for _, b := range res.Report.Run.Builds {
				m.build += "; build " + render.Printable(b.String())
			}
		}
	})
}

// describe says what is left of the plan.
func (s *planShrinker) describe(c run.Plan) string {
	runs := phrase.Count(s.runs, "run")
	text := fmt.Sprintf("%d of %d faults are left after %s", len(c.Steps()),
		len(s.replay.Schedule.FaultSteps()), runs)
	switch {
	case c.IsStory():
		return fmt.Sprintf("%v are left after %s", c.Outline(), runs)
	case len(c.Steps()) == 0:
		return "the failure occurs without faults; shrinking took " + runs
	case c.Rounds.Repeat > 1:
		return text + ": " + render.Printable(c.Outline())
	}
	return text
}

// writePlan writes the plan to a file for raftcheck test --plan, and prints that command.
func (s *planShrinker) writePlan(m measurement) error {
	cfg, plan := m.Config, m.Unrolled(s.seed).Schedule
	low, high := m.Interval()
	rateText := fmt.Sprintf("it broke the promise in %v runs (rate between %.0f and %.0f %%)",
		m.Rate, 100*low, 100*high)
	cfg.Plan = s.opts.OutPlan
	if len(plan.Steps) == 0 {
		cfg.Plan, cfg.Faults = "", []string{"none"}
	}
	command := settings.Command(cfg)
	if cfg.Plan != "" {
		write := func(w io.Writer) error {
			return plan.WritePlan(w, yamldoc.SchemaComment("plan"), command, rateText)
		}
		if err := output.Write(cfg.Plan, write); err != nil {
			return err
		}
	}
	fmt.Fprintf(s.env.Stdout, "\n%s; %s:\n  %s\n", s.describe(m.Plan), rateText, command)
	return nil
}

// writeRegression writes the regression file, and prints how to use it.
func (s *planShrinker) writeRegression(m measurement) error {
	cfg := m.Config
	// The file must name the user's builds, and not their copies.
	if original := s.replay.originalConfig; cfg.UpgradeTo != "" {
		cfg.Image, cfg.Binary, cfg.Dockerfile = original.Image, original.Binary, original.Dockerfile
		cfg.UpgradeTo = original.UpgradeTo
	}
	cfg.SystemOptions = catalog.EffectiveOptions(cfg, s.replay.System) // defaults may change
	t := regression.Test{Path: s.opts.KeepAs, Target: m.sample.Target, Rate: m.Rate,
		Runs: m.PassesNeeded(), Plan: m.Plan, Movable: s.movable}
	t.Config = cfg
	t.Target.Runtimes = []string{cmp.Or(cfg.Runtime, "docker")}
	command := run.ReplayCommand(t.Path) + " --binary FILE"
	if !s.replay.Rights().CreatesNodes {
		command = run.ReplayCommand(t.Path) + " --system " + shell.Quote(cfg.System)
	}
	if cfg.Runtime == "local" { // the file does not choose its runtime
		command += " --runtime local"
	}
	origin := "The failure rate was measured with " + cmp.Or(m.build, "the original build") + "."
	if m.biased {
		origin = biasedRate
	}
	restored, err := t.Write(command, "The plan: "+render.Printable(m.Outline())+".", origin)
	if err != nil {
		return err
	}
	if restored != "" {
		terminal.PrintNotes(s.env.Stderr, []string{terminal.Sanitize(fmt.Sprintf("%s is missing or "+
			"has changed, so the test uses the run's copy, which was restored to %s; check the paths in it",
			cfg.System, restored))})
	}
	runs := "runs"
	if !m.IsStory() { // a story takes as long as it needs
		runs = fmt.Sprintf("runs of %v each", cfg.TimeLimit)
	}
	fmt.Fprintf(s.env.Stdout, "\n%s\n%q occurred in %v %s; the chance that %d runs "+
		"all miss it is below 1 in 200:\n  %s\n",
		s.describe(m.Plan), t.DisplayName(), t.Rate, runs, t.Runs, command)
	return nil
}
