// Package trial runs a plan until a question about a failure is decided. It is the only loop for
// that: replays, regression files, saved plans and the release gate all use it, so all of them
// count the same runs as evidence, and replace the other runs alike.
package trial

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign/knownissue"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/terminal"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/internal/triage/failure"
)

// Trial is the runs of one plan for one [failure.Proof].
type Trial struct {
	failure.Proof
	// Measure makes the trial continue after a run has shown the failure, until Needed runs count as
	// evidence.
	Measure bool
	// Request returns the nth run, counted from 1. Its clients work for TimeLimit.
	Request   func(n int) (run.Request, error)
	TimeLimit time.Duration
	// Row is what the rows of all runs share. Known and Out are as for [resultfiles.FillRow].
	Row   report.SuiteRun
	Known knownissue.Issues
	Out   string
	// Ended receives each run after it was counted. Runs that ended early and prove nothing are
	// removed instead, after Interrupted has received them. Interrupted may be nil.
	Ended       func(Run)
	Interrupted func(run.Result)
	// Err says why a run could not be requested, which ends the trial.
	Err error

	begun, inProgress int
	stopped           bool
}

// Run is a run of a trial that has ended.
type Run struct {
	run.Result
	// Request is what was asked for.
	Request run.Request
	// Row and Evidence have the known issues applied. Row.Observed is what the run says about the
	// failure.
	Row      report.SuiteRun
	Evidence failure.Run
}

// Stop starts no further runs of the trial.
func (t *Trial) Stop() { t.stopped = true }

// wanted returns how many more runs the trial takes, including those in progress.
func (t *Trial) wanted() int {
	switch {
	case t.stopped || t.Err != nil:
		return 0
	case t.Measure && !t.IsFutile():
		return max(t.Needed-t.Rate.Runs, 0)
	}
	return t.RunsWanted()
}

// IsOver reports whether the trial takes no more runs.
func (t *Trial) IsOver() bool { return t.wanted() == 0 }

// RunAll makes the runs of the trials until all are over, or the campaign has no more time.
func RunAll(ctx context.Context, c *campaign.Campaign, trials ...*Trial) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	return c.Run(ctx, func() (*campaign.Job, error) {
		if !slices.ContainsFunc(trials, func(t *Trial) bool { return !t.IsOver() }) {
			stop() // the runs in progress can change nothing
		}
		return Next(c, trials...), nil
	})
}

// Next returns a run of the trial that has had the fewest runs, so that trials take turns. Of equal
// trials it takes the first. It returns nil if no trial takes a run now that fits into the
// campaign. It is for callers that run the campaign themselves, to make other runs in between.
func Next(c *campaign.Campaign, trials ...*Trial) *campaign.Job {
	for {
		open := slices.DeleteFunc(slices.Clone(trials), func(t *Trial) bool {
			return t.inProgress >= t.wanted() || !c.Fits(t.TimeLimit)
		})
		if len(open) == 0 {
			return nil
		}
		t := slices.MinFunc(open, func(a, b *Trial) int { return cmp.Compare(a.begun, b.begun) })
		if job := t.begin(); job != nil {
			return job
		}
	}
}

// begin returns the next run, or sets t.Err.
func (t *Trial) begin() *campaign.Job {
	q, err := t.Request(t.begun + 1)
	if t.Err = err; err != nil {
		return nil
	}
	t.begun++
	t.inProgress++
	q.MustServe = q.Config.Control == "" // a control is planted, and says nothing about the store
	return &campaign.Job{Request: q, Interrupted: t.interrupted,
		Ended: func(res run.Result) { t.ended(q, res) }}
}

func (t *Trial) ended(q run.Request, res run.Result) {
	if e := res.Evidence(); e.IsUnfinishedLoss(t.Target.Names) && !t.Target.ShowsIn(e) {
		t.interrupted(res)
		return
	}
	t.inProgress--
	r := Run{Result: res, Request: q, Row: t.Row}
	r.Row.Workload, r.Row.Seed, r.Row.TimeLimit = q.Config.Workload, q.Config.Seed, q.Config.TimeLimit
	r.Evidence = resultfiles.FillRow(&r.Row, res, t.Out, t.Known)
	if r.Row.Observed = t.Add(r.Evidence); r.Row.Observed == failure.Inconclusive {
		r.Row.WhyInconclusive = t.Why
	}
	t.Ended(r)
}

func (t *Trial) interrupted(res run.Result) {
	t.inProgress--
	if t.Interrupted != nil {
		t.Interrupted(res)
	}
	campaign.RemoveRun(res)
}

// Print prints the result of a run, and why it is no evidence if its outcome does not say so.
// label identifies the run.
func (r *Run) Print(out io.Writer, label string) {
	campaign.PrintResult(out, label, r.Result)
	if r.Row.Observed == failure.Inconclusive && r.Row.Outcome == failure.Valid {
		fmt.Fprintf(out, "             not counted: %s\n", terminal.SanitizedFirstLine(r.Row.WhyInconclusive))
	}
}
