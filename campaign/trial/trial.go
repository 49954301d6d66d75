// Package trial repeats a plan until the runs either reproduce a failure or rule it out. Replays,
// regression files, saved plans and the release gate all use this loop, so they agree on which runs
// count as evidence and which runs must be repeated.
package trial

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/knownissue"
	"github.com/raftcheck/raftcheck/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/text/shell"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/ledger"
	"github.com/raftcheck/raftcheck/triage/night"
)

// Trial repeats one plan until a run shows the failure, or enough runs have passed.
type Trial struct {
	ledger.Series
	// Needed is the number of passes that end the trial.
	Needed int
	// MeasureRate makes the trial continue after a run has shown the failure, until Needed runs count
	// as evidence.
	MeasureRate bool
	// Request returns the nth run, counted from 1. Its clients work for TimeLimit.
	Request   func(n int) (run.Request, error)
	TimeLimit time.Duration
	// Row is the template for each run's report row. Known and OutDir go to [resultfiles.FillRow].
	Row    night.Run
	Known  knownissue.Issues
	OutDir string
	// Ended receives each run after it was counted. A run that ended early and proves nothing goes to
	// Interrupted instead, which must remove or keep it. If Interrupted is nil, it is removed.
	Ended       func(Run)
	Interrupted func(run.Result)
	// Err says why a run could not be requested, which ends the trial.
	Err error

	runsBegun, runsInProgress int
	stopped                   bool
	others                    []otherFailure
}

// AcceptHint precedes the command that accepts a change; see [ledger.Series.CanAccept].
const AcceptHint = "if this change is intended, or is the fix, accept it:"

// otherFailure is a failure other than the target, with the directories of the runs that showed it.
type otherFailure struct {
	failure.Problem
	dirs []string
}

// Run is a run of a trial that has ended.
type Run struct {
	run.Result
	// Request is what was asked for.
	Request run.Request
	// Row describes the run. Row.Observed is what the run says about the failure.
	Row night.Run

	target failure.Target
}

// Stop starts no further runs of the trial.
func (t *Trial) Stop() { t.stopped = true }

// Status returns what the runs of the trial prove by themselves.
func (t *Trial) Status() ledger.Status {
	return ledger.Record{Needed: t.Needed}.Status(t.Round(), "")
}

// IsFutile reports whether the trial has been given up, since too few of its runs are evidence.
func (t *Trial) IsFutile() bool { return t.HasChanged() || t.Status().IsFutile() }

// remainingRuns returns how many more runs the trial takes, including those in progress.
func (t *Trial) remainingRuns() int {
	switch {
	case t.stopped || t.Err != nil || t.IsFutile():
		return 0
	case t.MeasureRate:
		return max(t.Needed-t.Rate().Runs, 0)
	}
	return t.Status().RunsWanted()
}

// IsOver reports whether the trial takes no more runs.
func (t *Trial) IsOver() bool { return t.remainingRuns() == 0 }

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

// Next returns the next run of the trial that has begun the fewest runs, so that trials take turns;
// ties go to the first trial. It returns nil if no trial needs a run that fits before the
// campaign's deadline. Use it instead of [RunAll] to interleave other runs.
func Next(c *campaign.Campaign, trials ...*Trial) *campaign.Job {
	for {
		runnable := slices.DeleteFunc(slices.Clone(trials), func(t *Trial) bool {
			return t.runsInProgress >= t.remainingRuns() || !c.Fits(t.TimeLimit)
		})
		if len(runnable) == 0 {
			return nil
		}
		t := slices.MinFunc(runnable,
			func(a, b *Trial) int { return cmp.Compare(a.runsBegun, b.runsBegun) })
		if job := t.nextJob(); job != nil {
			return job
		}
	}
}

// nextJob returns the next run, or sets t.Err.
func (t *Trial) nextJob() *campaign.Job {
	q, err := t.Request(t.runsBegun + 1)
	t.Err = err
	if err != nil {
		return nil
	}
	t.runsBegun++
	t.runsInProgress++
	q.MustServe = q.Config.Control == "" // a control's outage is injected, not the store's fault
	q.Follow(t.Target)
	onEnd := func(res run.Result) { t.recordRun(q, res) }
	return &campaign.Job{Request: q, Ended: onEnd, Interrupted: onEnd}
}

// isNew reports whether a failure other than the target is neither known nor seen before.
func (t *Trial) isNew(p failure.Problem) bool {
	return p.Known == "" &&
		!slices.ContainsFunc(t.others, func(o otherFailure) bool { return o.Failure() == p.Failure() })
}

func (t *Trial) recordRun(q run.Request, res run.Result) {
	e := res.Evidence()
	isStopped := e.Outcome == failure.NotRun || res.Interrupted
	showsNothing := isStopped && !slices.ContainsFunc(t.Target.OthersIn(e), t.isNew)
	endedTooSoon := e.IsUnfinishedLoss([]cause.ID{t.Target.Name}) && !t.Target.ShowsIn(e)
	if showsNothing || endedTooSoon {
		t.discardRun(res)
		return
	}
	t.runsInProgress--
	r := Run{Result: res, Request: q, Row: t.Row, target: t.Target}
	r.Row.Workload, r.Row.Seed, r.Row.TimeLimit = q.Config.Workload, q.Config.Seed, q.Config.TimeLimit
	resultfiles.FillRow(&r.Row, res, t.OutDir, t.Known)
	entry := t.Add(e)
	r.Row.Observed, r.Row.WhyInconclusive = entry.Result, entry.Why
	for _, p := range t.Target.OthersIn(e) {
		other := collect.FindOrAdd(&t.others, otherFailure{Problem: p},
			func(o otherFailure) bool { return o.Failure() == p.Failure() && o.Known == p.Known })
		other.dirs = append(other.dirs, res.Dir)
	}
	t.Ended(r)
}

// OtherFailures returns printable lines about the failures of the runs other than the target.
func (t *Trial) OtherFailures() (lines []string) {
	for _, o := range t.others {
		what := phrase.Count(len(o.dirs), "run") + ": " +
			render.Printable(failure.DisplayName(&o.Problem))
		if o.Known != "" {
			lines = append(lines, "a known issue, in "+what)
		} else {
			lines = append(lines, "another failure, in "+what, "  raftcheck show "+shell.Quote(o.dirs[0]))
		}
	}
	return lines
}

func (t *Trial) discardRun(res run.Result) {
	t.runsInProgress--
	if t.Interrupted == nil {
		campaign.RemoveRun(res)
		return
	}
	t.Interrupted(res)
}

// Print prints the result of a run, and why it is no evidence if its outcome does not say so.
// label identifies the run.
func (r *Run) Print(out io.Writer, label string) {
	fmt.Fprintf(out, "%s  %-8s %s\n", label, r.Row.Outcome, r.Dir)
	if r.Row.Outcome != failure.Valid {
		fmt.Fprintf(out, "             %s\n", r.whyNotValid())
	}
	if r.Row.Observed == failure.Inconclusive && r.Row.Outcome.HasVerdict() {
		fmt.Fprintf(out, "             not counted: %s\n",
			terminal.SanitizedFirstLine(r.Row.WhyInconclusive))
	}
}

// whyNotValid says why the run is not valid. It prefers the target failure if the run showed it,
// since the run's headline may be about another failure.
func (r *Run) whyNotValid() string {
	for _, p := range r.Evidence().Problems {
		if !r.target.ShowsIn(failure.Run{Outcome: p.Outcome, Problems: []failure.Problem{p}}) {
			continue
		}
		text := terminal.SanitizedFirstLine(cmp.Or(p.Headline, p.Text))
		if failure.ProbablySame(r.target.Name, p.Failure()) && !failure.HasName(&p, r.target.Name) {
			return "probably the same crash: " + text
		}
		return text
	}
	if !r.target.Name.IsZero() && len(r.target.OthersIn(r.Evidence())) > 0 {
		return "another failure: " + campaign.WhyNotValid(r.Result)
	}
	return campaign.WhyNotValid(r.Result)
}
