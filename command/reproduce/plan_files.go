package reproduce

import (
	"cmp"
	"fmt"
	"io"

	"github.com/raftcheck/raftcheck/campaign/followup"
	"github.com/raftcheck/raftcheck/campaign/replays"
	"github.com/raftcheck/raftcheck/command/regression"
	"github.com/raftcheck/raftcheck/harness/sut/rights"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/text/shell"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/cli/output"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/run/settings"
)

// biasedRate is the caveat for a plan that has failed in none of its replays.
const biasedRate = "The failure rate includes the runs that were used to select this plan, so it " +
	"may be too high."

// saveStoryRate saves the rate of a shrunk story in a run in which it has failed.
func (r *replay) saveStoryRate(res followup.Result) {
	if m := res.Best; m != res.Saved && m.IsStory() && !r.OtherBuild {
		// A replay can measure the rate again.
		_ = replays.Add(m.Dir, replays.Runs{Target: m.Target, Rate: m.Replayed, Story: true})
	}
}

// describe says what is left of the plan.
func (r *replay) describe(res followup.Result) string {
	c, runs := res.Best.Plan, phrase.Count(res.Runs, "run")
	text := fmt.Sprintf("%d of %d faults are left after %s", len(c.Steps()),
		len(r.Schedule.FaultSteps()), runs)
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
func (r *replay) writePlan(res followup.Result, path string) error {
	m := res.Best
	cfg, plan := m.Config, m.Unrolled(uint64(res.Runs)).Schedule
	low, high := m.Rate().Interval()
	rateText := fmt.Sprintf("it broke the promise in %v runs (rate between %.0f and %.0f %%)",
		m.Rate(), 100*low, 100*high)
	cfg.Plan = path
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
	fmt.Fprintf(r.env.Stdout, "\n%s; %s:\n  %s\n", r.describe(res), rateText, command)
	return nil
}

// writeRegression completes and writes a regression file, of which t has the path and the rate. It
// prints how to use the file.
func (r *replay) writeRegression(res followup.Result, t regression.Test) error {
	m, cfg := res.Best, res.Best.Config
	// The file must name the user's builds, and not their copies.
	if original := r.originalConfig; cfg.UpgradeTo != "" {
		cfg.Image, cfg.Binary, cfg.Dockerfile = original.Image, original.Binary, original.Dockerfile
		cfg.UpgradeTo = original.UpgradeTo
	}
	cfg.SystemOptions = catalog.EffectiveOptions(cfg, r.System) // defaults may change
	t.Target, t.Plan, t.Runs = m.Target, m.Plan, t.Rate.PassesNeeded()
	t.Config = cfg
	t.Target.Runtimes = []string{cmp.Or(cfg.Runtime, "docker")}
	command := run.ReplayCommand(t.Path) + " --binary FILE"
	if !r.Rights().CreatesNodes {
		command = run.ReplayCommand(t.Path) + " --system " + shell.Quote(cfg.System)
	}
	if rights.On(cfg.Runtime).HostPrograms { // the file does not choose its runtime
		command += " --runtime " + cfg.Runtime
	}
	origin := "The failure rate was measured with " + cmp.Or(m.Build, "the original build") + "."
	if m.Replayed.Failed == 0 {
		origin = biasedRate
	}
	restored, err := t.Write(command, "The plan: "+render.Printable(m.Outline())+".", origin)
	if err != nil {
		return err
	}
	if restored != "" {
		terminal.PrintNotes(r.env.Stderr, []string{terminal.Sanitize(fmt.Sprintf("%s is missing or "+
			"has changed, so the test uses the run's copy, which was restored to %s; check the paths in it",
			cfg.System, restored))})
	}
	runs := "runs"
	if !m.IsStory() { // a story takes as long as it needs
		runs = fmt.Sprintf("runs of %v each", cfg.TimeLimit)
	}
	fmt.Fprintf(r.env.Stdout, "\n%s\n%q occurred in %v %s; the chance that %d runs "+
		"all miss it is below 1 in 200:\n  %s\n",
		r.describe(res), t.DisplayName(), t.Rate, runs, t.Runs, command)
	return nil
}
