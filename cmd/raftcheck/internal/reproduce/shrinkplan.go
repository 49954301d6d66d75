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
	// maxFullPlanTries is the maximum number of runs of the whole plan before shrinking begins.
	maxFullPlanTries = 20
	// minTries is the lower bound for the number of runs that a smaller plan gets to fail.
	minTries = 2
	// rateRuns is the number of runs that measure the failure rate of the final plan.
	rateRuns = 5
)

// planShrinker runs smaller and smaller plans.
type planShrinker struct {
	env         run.Env
	replay      *replay
	campaign    campaign.Campaign
	total       int          // number of faults in the whole plan
	broken      check.Result // the broken promise and its findings
	tries       int          // maximum number of runs for a plan
	lastFailure string       // directory of the latest run that broke the promise
	runs        int          // number of runs so far
	err         error        // the error that ends the search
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
	s := &planShrinker{env: env, replay: r, total: len(r.Schedule.Steps), broken: broken,
		tries:    maxFullPlanTries,
		campaign: r.Campaign(time.Now().Add(opts.Budget))}
	defer func() {
		// An error affects only the link "latest".
		_ = campaign.MarkLatest(r.Config.Store, s.lastFailure, j.Run.Dir())
	}()
	out, what := env.Stdout, broken.Checker
	if len(broken.Findings) > 0 {
		what += fmt.Sprintf(" finds %q", mostFrequentFinding(broken.Findings).Class)
	} else {
		what += " is INVALID"
	}
	if s.total < planned {
		fmt.Fprintf(out, "\n%d of the run's %d faults began after the failure, and are left out",
			planned-s.total, planned)
	}
	fmt.Fprintf(out, "\nshrinking the plan of %d faults for up to %v, %d clusters at once; a plan "+
		"fails\nif %s again\n", s.total, opts.Budget.Round(time.Second), s.campaign.AtOnce, what)
	if !s.fails(ctx, r.Schedule.Steps) && !s.findOtherPlan(ctx) {
		if s.err != nil {
			return s.err
		}
		return exit.With(exit.Unknown, hint.Add(
			fmt.Errorf("the whole plan did not fail again in %d runs", s.runs),
			"raftcheck replay measures how often it fails"))
	}
	s.tries = min(max(2*s.runs, minTries), 2*s.campaign.AtOnce) // a rare failure needs more runs
	steps := check.Fewest(s.replay.Schedule.Steps, func(steps []nemesis.Step) bool {
		return s.fails(ctx, steps)
	})
	steps = s.shortenFaults(ctx, steps)
	if s.err != nil {
		return s.err
	}
	return s.writeResult(ctx, steps, opts.OutPlan)
}

// findOtherPlan searches for another plan that reproduces the failure, and makes that the plan to
// shrink. It reports whether it found such a plan.
func (s *planShrinker) findOtherPlan(ctx context.Context) bool {
	if s.err != nil || !s.campaign.Fits(s.replay.Config.TimeLimit) {
		return false
	}
	fmt.Fprintln(s.env.Stdout, "it does not fail again; looking for another plan that does")
	search, err := s.replay.searchPlans(ctx, s.campaign.Until, s.reproduced)
	if s.err = err; ctx.Err() != nil {
		s.err = exit.With(exit.Interrupted, nil)
	}
	if s.err != nil || len(search.Finds) == 0 {
		return false
	}
	saved, err := store.Open(s.replay.Config.Store, search.Finds[0].First.Dir)
	if err != nil {
		s.err = err
		return false
	}
	defer saved.Close()
	r := s.replay
	s.replay, s.err = openReplay(ctx, s.env, saved, r.Config.Store, r.Config.Fake, sut.Source{})
	if s.err != nil {
		return false
	}
	s.replay.Jobs = r.Jobs
	s.total = len(s.replay.Schedule.Steps)
	fmt.Fprintf(s.env.Stdout, "shrinking that plan instead, which has %d faults\n", s.total)
	return true
}

// reproduced reports whether a run broke the promise again.
func (s *planShrinker) reproduced(res run.Result) bool {
	return res.Report != nil && brokenAgain(res.Report.Properties, &s.broken)
}

// fails reports whether a plan of these steps breaks the promise again.
func (s *planShrinker) fails(ctx context.Context, steps []nemesis.Step) bool {
	if s.err != nil || s.runs > 0 && !s.campaign.Fits(0) {
		return false
	}
	failures, _ := s.runPlan(ctx, steps, s.tries, true)
	return failures > 0
}

// runPlan runs a plan of the steps up to n times. It returns how many runs broke the promise again,
// and how many runs ended. With stopAtFailure it stops after the first run that breaks the promise.
// It makes at least one run, even if the time is up.
func (s *planShrinker) runPlan(
	ctx context.Context, steps []nemesis.Step, n int, stopAtFailure bool,
) (failures, ended int) {
	cfg, plan := s.planFor(steps)
	attempts, stop := context.WithCancel(ctx)
	defer stop()
	begun := 0
	err := s.campaign.Run(attempts, func() (*campaign.Job, error) {
		if begun == n || begun > 0 && !s.campaign.Fits(cfg.TimeLimit) {
			return nil, nil
		}
		begun++
		q, err := s.env.Request(cfg, &plan)
		return &campaign.Job{Request: q, Interrupted: removeRun, Ended: func(res run.Result) {
			word, where := "passes", ""
			if s.reproduced(res) {
				word, where, s.lastFailure = "fails", res.Dir, res.Dir
				failures++
				if stopAtFailure {
					stop()
				}
			} else if res.Failure == nil {
				removeRun(res)
			} else {
				word = "error"
			}
			ended++
			s.runs++
			fmt.Fprintf(s.env.Stdout, "%3d  %2d of %d faults  %-6s  %-8s %s\n", s.runs, len(steps),
				s.total, word, res.Outcome(), where)
		}}, err
	})
	switch {
	case ctx.Err() != nil:
		s.err = exit.With(exit.Interrupted, nil)
	case err != nil:
		s.err = exit.With(exit.Usage, err)
	}
	return failures, ended
}

// brokenAgain reports whether a run broke the same promise with a finding of the same class.
// Anything else is a different failure.
func brokenAgain(rows []check.Result, broken *check.Result) bool {
	return slices.ContainsFunc(rows, func(row check.Result) bool {
		if row.Validity != check.Invalid || row.Checker != broken.Checker {
			return false
		}
		return len(broken.Findings) == 0 ||
			slices.ContainsFunc(row.Findings, mostFrequentFinding(broken.Findings).Like)
	})
}

// mostFrequentFinding returns the first finding of the most frequent kind. A rare kind may not
// occur in the next run: a stale read looks like a lost write if only nodes that were behind were
// read.
func mostFrequentFinding(all []check.Finding) check.Finding {
	count := func(f check.Finding) (n int) {
		for _, o := range all {
			if f.Like(o) {
				n++
			}
		}
		return n
	}
	return slices.MaxFunc(all, func(a, b check.Finding) int { return count(a) - count(b) })
}

// planFor returns a plan of the steps, moved to the beginning of the run, and the settings for a
// run that ends soon after the last step.
func (s *planShrinker) planFor(steps []nemesis.Step) (config.Config, nemesis.Schedule) {
	cfg := s.replay.Config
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

// shortenFaults halves the duration of each fault as long as the plan still fails.
func (s *planShrinker) shortenFaults(ctx context.Context, steps []nemesis.Step) []nemesis.Step {
	const minDuration = 500 * time.Millisecond
	for i := range steps {
		for steps[i].For/2 >= minDuration {
			shorter := slices.Clone(steps)
			shorter[i].For = (shorter[i].For / 2).Round(10 * time.Millisecond)
			if !s.fails(ctx, shorter) {
				break
			}
			steps = shorter
		}
	}
	return steps
}

// writeResult measures how often the remaining plan fails, and writes the plan to a file.
func (s *planShrinker) writeResult(ctx context.Context, steps []nemesis.Step, path string) error {
	failed, n := s.runPlan(ctx, steps, rateRuns, false)
	if s.err != nil {
		return s.err
	}
	out := s.env.Stdout
	cfg, plan := s.planFor(steps)
	low, high := clopperPearson(failed, n)
	rateText := fmt.Sprintf("it broke the promise in %d of %d runs (rate between %.0f and %.0f %%)",
		failed, n, 100*low, 100*high)
	if len(steps) == 0 {
		cfg.Faults = []string{"none"}
		fmt.Fprintf(out, "\nthe failure occurs without faults, after %d runs; %s:\n  %s\n",
			s.runs, rateText, settings.Command(cfg))
		return nil
	}
	cfg.Plan = path
	command := settings.Command(cfg)
	if err := output.Write(path, func(w io.Writer) error {
		return plan.WritePlan(w, command, rateText)
	}); err != nil {
		return err
	}
	fmt.Fprintf(out, "\n%d of %d faults are left after %d runs; %s:\n  %s\n", len(steps), s.total,
		s.runs, rateText, command)
	return nil
}
