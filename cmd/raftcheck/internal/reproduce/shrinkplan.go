package reproduce

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/hint"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/output"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/settings"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/nemesis"
)

const (
	// maxFullPlanTries is the maximum number of attempts to reproduce the failure with the whole plan.
	maxFullPlanTries = 20
	// minTries is the minimum number of runs of a smaller plan.
	minTries = 2
	// rateRuns is the number of runs of the final plan that measure its rate.
	rateRuns = 5
)

// planShrinker runs smaller and smaller plans.
type planShrinker struct {
	env     run.Env
	replay  *replay
	drive   campaign.Campaign
	all     int          // number of faults in the whole plan
	broken  check.Result // the broken promise and its findings
	tries   int          // maximum number of runs for a plan
	shown   string       // latest run that broke the promise
	runs    int
	trouble error // the error that ends the search
}

// shrinkPlan reduces the plan of a run to the fewest and shortest faults that still break the
// promise of this checker in the same way.
func shrinkPlan(
	ctx context.Context, env run.Env, j *run.Judged, checker string, opts ShrinkOptions,
) error {
	at := slices.IndexFunc(j.Verdict.Results, func(row check.Result) bool {
		return row.Checker == checker
	})
	broken := j.Verdict.Results[at]
	r, err := openReplay(ctx, env, j.Run, opts.Store, opts.Fake, sut.Source{})
	if err != nil {
		return err
	}
	r.Jobs = opts.Jobs
	planned := len(r.Schedule.Steps)
	r.Cut(r.Until)
	z := &planShrinker{env: env, replay: r, all: len(r.Schedule.Steps), broken: broken,
		tries: maxFullPlanTries,
		drive: r.Campaign(time.Now().Add(opts.Budget))}
	defer func() {
		_ = campaign.MarkLatest(r.Config.Store, z.shown, j.Run.Dir()) // only the link is lost
	}()
	out, what := env.Stdout, broken.Checker
	if len(broken.Findings) > 0 {
		what += fmt.Sprintf(" finds %q", mostFrequent(broken.Findings).Class)
	} else {
		what += " is INVALID"
	}
	if z.all < planned {
		fmt.Fprintf(out, "\n%d of the run's %d faults began after the failure, and are left out",
			planned-z.all, planned)
	}
	fmt.Fprintf(out, "\nshrinking the plan of %d faults for up to %v, %d clusters at once; a plan "+
		"fails\nif %s again\n", z.all, opts.Budget.Round(time.Second), z.drive.AtOnce, what)
	if !z.fails(ctx, r.Schedule.Steps) && !z.findOtherPlan(ctx) {
		if z.trouble != nil {
			return z.trouble
		}
		return exit.With(exit.Unknown, hint.Add(
			fmt.Errorf("the whole plan did not fail again in %d runs", z.runs),
			"raftcheck replay measures how often it fails"))
	}
	z.tries = min(max(2*z.runs, minTries), 2*z.drive.AtOnce) // a rare failure needs more runs
	steps := check.Fewest(z.replay.Schedule.Steps, func(steps []nemesis.Step) bool {
		return z.fails(ctx, steps)
	})
	steps = z.shorter(ctx, steps)
	if z.trouble != nil {
		return z.trouble
	}
	return z.conclude(ctx, steps, opts.OutPlan)
}

// findOtherPlan looks for another plan that fails, and reports whether it found one.
func (z *planShrinker) findOtherPlan(ctx context.Context) bool {
	if z.trouble != nil || !z.drive.Fits(z.replay.Config.TimeLimit) {
		return false
	}
	fmt.Fprintln(z.env.Stdout, "it does not fail again; looking for another plan that does")
	s, err := z.replay.reproduce(ctx, z.drive.Until, z.failed)
	if z.trouble = err; ctx.Err() != nil {
		z.trouble = exit.With(exit.Interrupted, nil)
	}
	if z.trouble != nil || len(s.Finds) == 0 {
		return false
	}
	saved, err := store.Open(z.replay.Config.Store, s.Finds[0].First.Dir)
	if err != nil {
		z.trouble = err
		return false
	}
	defer saved.Close()
	r := z.replay
	z.replay, z.trouble = openReplay(ctx, z.env, saved, r.Config.Store, r.Config.Fake, sut.Source{})
	if z.trouble != nil {
		return false
	}
	z.replay.Jobs = r.Jobs
	z.all = len(z.replay.Schedule.Steps)
	fmt.Fprintf(z.env.Stdout, "shrinking that plan instead, which has %d faults\n", z.all)
	return true
}

// failed reports whether a run broke the promise again.
func (z *planShrinker) failed(res run.Result) bool {
	return res.Report != nil && brokenAgain(res.Report.Properties, &z.broken)
}

// fails reports whether a plan of these steps breaks the promise again.
func (z *planShrinker) fails(ctx context.Context, steps []nemesis.Step) bool {
	if z.trouble != nil || z.runs > 0 && !z.drive.Fits(0) {
		return false
	}
	again, _ := z.try(ctx, steps, z.tries, true)
	return again > 0
}

// try runs the steps up to n times. It returns how many runs broke the promise again, and how many
// there were. If enough is set it stops after the first of them. It makes one run even if the time
// is up.
func (z *planShrinker) try(
	ctx context.Context, steps []nemesis.Step, n int, enough bool,
) (again, ended int) {
	cfg, plan := z.planFor(steps)
	attempts, stop := context.WithCancel(ctx)
	defer stop()
	begun := 0
	err := z.drive.Run(attempts, func() (*campaign.Job, error) {
		if begun == n || begun > 0 && !z.drive.Fits(cfg.TimeLimit) {
			return nil, nil
		}
		begun++
		q, err := z.env.Request(cfg, &plan)
		return &campaign.Job{Request: q, Interrupted: remove, Ended: func(res run.Result) {
			word, where := "passes", ""
			if z.failed(res) {
				word, where, z.shown = "fails", res.Dir, res.Dir
				again++
				if enough {
					stop()
				}
			} else if res.Failure == nil {
				remove(res)
			} else {
				word = "error"
			}
			ended++
			z.runs++
			fmt.Fprintf(z.env.Stdout, "%3d  %2d of %d faults  %-6s  %-8s %s\n", z.runs, len(steps),
				z.all, word, res.Outcome(), where)
		}}, err
	})
	switch {
	case ctx.Err() != nil:
		z.trouble = exit.With(exit.Interrupted, nil)
	case err != nil:
		z.trouble = exit.With(exit.Usage, err)
	}
	return again, ended
}

// brokenAgain reports whether a run broke the same promise with a finding of the same class.
// Anything else is a different failure.
func brokenAgain(rows []check.Result, broken *check.Result) bool {
	return slices.ContainsFunc(rows, func(row check.Result) bool {
		if row.Validity != check.Invalid || row.Checker != broken.Checker {
			return false
		}
		return len(broken.Findings) == 0 ||
			slices.ContainsFunc(row.Findings, mostFrequent(broken.Findings).Like)
	})
}

// mostFrequent returns the first finding of the most frequent kind. A rare kind may not show in the
// next run: a stale read looks like a lost write if only nodes that were behind were read.
func mostFrequent(all []check.Finding) check.Finding {
	like := func(f check.Finding) (n int) {
		for _, o := range all {
			if f.Like(o) {
				n++
			}
		}
		return n
	}
	return slices.MaxFunc(all, func(a, b check.Finding) int { return like(a) - like(b) })
}

// planFor returns a plan of the steps, moved to the beginning of the run, and settings for a run
// that ends soon after them.
func (z *planShrinker) planFor(steps []nemesis.Step) (config.Config, nemesis.Schedule) {
	cfg := z.replay.Config
	steps = slices.Clone(steps)
	idle, end := cfg.TimeLimit, 3*campaign.AfterFaults
	for _, step := range steps {
		idle = min(idle, step.At)
	}
	for i := range steps {
		steps[i].At = (steps[i].At - max(idle-cfg.Quiet, 0)).Round(time.Millisecond)
		steps[i].For = steps[i].For.Round(time.Millisecond)
		end = max(end, steps[i].At+steps[i].For+steps[i].Within+campaign.AfterFaults)
		// The run may have been cut during a long fault, which a plan must not outlast.
		cfg.TimeLimit = max(cfg.TimeLimit, steps[i].At+steps[i].For)
	}
	cfg.TimeLimit = min(end.Round(time.Second), cfg.TimeLimit)
	plan := nemesis.Schedule{Steps: steps}.Number()
	if !plan.Uses(nemesis.UpgradeFault) {
		cfg.UpgradeTo = "" // the plan has no upgrade any more
	}
	return cfg, plan
}

// shorter halves the time of each fault as long as the plan fails.
func (z *planShrinker) shorter(ctx context.Context, steps []nemesis.Step) []nemesis.Step {
	const least = 500 * time.Millisecond
	for i := range steps {
		for steps[i].For/2 >= least {
			try := slices.Clone(steps)
			try[i].For = (try[i].For / 2).Round(10 * time.Millisecond)
			if !z.fails(ctx, try) {
				break
			}
			steps = try
		}
	}
	return steps
}

// conclude measures how often the remaining plan fails, and writes it to a file.
func (z *planShrinker) conclude(ctx context.Context, steps []nemesis.Step, path string) error {
	failed, n := z.try(ctx, steps, rateRuns, false)
	if z.trouble != nil {
		return z.trouble
	}
	out := z.env.Stdout
	cfg, plan := z.planFor(steps)
	low, high := clopperPearson(failed, n)
	often := fmt.Sprintf("it broke the promise in %d of %d runs (rate between %.0f and %.0f %%)",
		failed, n, 100*low, 100*high)
	if len(steps) == 0 {
		cfg.Faults = []string{"none"}
		fmt.Fprintf(out, "\nthe failure occurs without faults, after %d runs; %s:\n  %s\n",
			z.runs, often, settings.Command(cfg))
		return nil
	}
	cfg.Plan = path
	command := settings.Command(cfg)
	if err := output.Write(path, func(w io.Writer) error {
		return plan.WritePlan(w, command, often)
	}); err != nil {
		return err
	}
	fmt.Fprintf(out, "\n%d of %d faults are left after %d runs; %s:\n  %s\n", len(steps), z.all,
		z.runs, often, command)
	return nil
}
