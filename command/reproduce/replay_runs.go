package reproduce

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/raftcheck/raftcheck/campaign/trial"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/ledger"
)

// outcomeOf returns the outcome of a replay whose runs had these outcomes. Inconclusive runs are
// ignored, unless they were so frequent that the replay gave up.
func outcomeOf(t *trial.Trial, runs failure.Tally) failure.Outcome {
	switch worst := runs.Worst(); {
	case t.Round().IsShown(): // even as a known issue, since the user has asked about it
		return failure.Invalid
	case worst == failure.Invalid, worst == failure.Failed:
		return worst
	case t.IsFutile():
		return failure.Unknown
	}
	return failure.Valid
}

// run runs the plan until n runs were conclusive, and prints the rate.
func (r *replay) run(ctx context.Context, n int) (*trial.Trial, error) {
	out, stopReason, outcomes := r.env.Stdout, "", failure.Tally{}
	var reuse ledger.ReuseCheck
	t := &trial.Trial{Series: ledger.Series{Target: r.Target, OtherBuild: r.OtherBuild}, Needed: n,
		MeasureRate: true, Known: r.Options.Known,
		Request: func(int) (run.Request, error) {
			q, err := r.env.Request(r.ToRun())
			q.NewContainers = q.NewContainers || reuse.WantsNewContainers()
			return q, err
		}}
	t.Ended = func(res trial.Run) {
		r.lastDir = cmp.Or(res.Dir, r.lastDir)
		outcomes[res.Row.Outcome]++
		reuse.Add(res.Evidence(), res.Row.Observed)
		r.record(res, &t.Series)
		number := "-" // another run replaces this one
		if res.Row.Observed != failure.Inconclusive {
			number = strconv.Itoa(t.Rate().Runs)
		}
		res.Print(out, fmt.Sprintf("%3s of %d", number, n))
		if stopReason == "" && !r.noEarlyStop {
			if stopReason = r.reasonToStop(); stopReason != "" {
				t.Stop()
			}
		}
	}
	c := r.Campaign(time.Time{})
	c.InOrder = true
	terminal.ProgressOf(ctx).ExpectRuns(n)
	err := errors.Join(trial.RunAll(ctx, &c, t), t.Err)
	interrupted := ctx.Err() != nil
	if interrupted {
		fmt.Fprintf(out, "interrupted after %d of %d runs\n", t.Rate().Runs, n)
	} else if stopReason != "" && t.Rate().Runs < n {
		fmt.Fprintf(out, "ended early: %s; use --all to continue\n", stopReason)
	}
	r.printResult(out, t.Status(), outcomes.Made())
	for _, line := range t.OtherFailures() {
		fmt.Fprintln(out, line)
	}
	if warning := reuse.Warning(); warning != "" {
		fmt.Fprintln(out, warning)
	}
	switch {
	case interrupted:
		return t, exit.With(exit.Interrupted, nil)
	case len(outcomes) == 0:
		return t, err
	case outcomeOf(t, outcomes) == failure.Valid && r.Failed() && r.OtherBuild &&
		!r.status().IsFixed():
		return t, exit.With(exit.Unknown, err)
	}
	return t, exit.With(exit.CodeFor(outcomeOf(t, outcomes)), err)
}
