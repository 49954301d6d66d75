package run

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// Judge checks the directory that [Record] has left, and writes the reports. It also adds what the
// run has shown to the request's proofs, coverage and machine. If p has received no [Ending], as
// when the recording process was killed, the result has a failure.
func Judge(ctx context.Context, p *Prepared) (res Result) {
	e := &p.ending
	p.phases = append(p.phases, e.Times.Phases...)
	stopwatch, stop := p.newStopwatch()
	defer stop()
	runErr := e.Err.restore()
	if err := p.secrets.cleanLogs(p.dir.Path(store.NodesDir)); err != nil {
		runErr = errors.Join(runErr, fmt.Errorf("remove the secrets from the nodes' logs: %w", err))
	}
	covered := p.deliverCoverage()
	if info, err := os.Stat(p.dir.HistoryPath()); err != nil || info.Size() == 0 {
		res = p.endWithoutHistory(ctx, runErr)
	} else {
		if e.Boot == nil {
			p.q.Machine.RecordStart(p.q.System, p.Order.Nodes)
		}
		// A report that cannot be written must not end a whole night.
		if bug := harness.CatchPanic(p.log, func() error {
			res = p.checkAndReport(ctx, runErr, stopwatch)
			return nil
		}); bug != nil {
			res = Result{Dir: p.dir.Dir(), Failure: errors.Join(runErr, bug)}
		}
	}
	res.Inputs, res.Boot, res.Coverage = p.inputs, e.Boot, covered
	res.Phases = slices.Concat(p.phases, stopwatch.Phases())
	e.addUnhealed(&res)
	p.q.Proofs.AddLag(e.Lag)
	p.q.addProofs(res)
	return res
}

// checkAndReport checks the history and writes the reports. runErr is the error of the run itself,
// or nil.
func (p *Prepared) checkAndReport(
	ctx context.Context, runErr error, stopwatch *timing.Stopwatch,
) Result {
	q, e := &p.q, &p.ending
	if isBudgetError(ctx, runErr) {
		p.log.Info("the budget ran out during a step of the run", "error", runErr)
		runErr = nil
	}
	runErr = e.withUnhealed(runErr)
	res := Result{Dir: p.dir.Dir(), Interrupted: isInterrupted(ctx), Failure: runErr,
		EndedBy: e.EndedBy}
	ctx, cancel := q.cleanupContext(ctx, timing.CheckedBy)
	defer cancel()
	stopwatch.Begin("judge")
	p.say("checking %d lines of history", e.Lines)
	checked, err := Check(ctx, p.dir,
		CheckOptions{Catalog: q.catalog, Timeout: q.Config.CheckLimit, Known: q.Known})
	if err != nil {
		res.Failure = errors.Join(runErr, err)
		return res
	}
	res.Cut = recordsCut(checked.History) ||
		timing.IsCut(ctx) && checked.Verdict.Validity == check.Unknown
	res.CrashStates = crashstate.Read(checked.History)
	checked.interrupted = res.Interrupted
	if runErr != nil {
		checked.failure, checked.unhealed = runErr.Error(), UnhealedNotice(runErr)
	}
	checked.writePictures(ctx, p.log) // before the report, which links to them
	p.saveTiming(stopwatch.Phases())
	checked.versions = map[string]string{"go": runtime.Version()}
	if p.Order.Nodes.Engine != "" {
		checked.versions["engine"] = p.Order.Nodes.Engine
	}
	res.Checked, res.Report = checked.Evidence, checked.Report()
	err = errors.Join(checked.save(res.Report), checked.PreserveFindings(p.secrets.known))
	if err != nil {
		res.Failure = errors.Join(runErr, err)
		return res
	}
	if err := p.dir.MarkLatest(); err != nil {
		p.log.Warn("could not mark the run as the latest", "error", err)
	}
	return res
}

// endWithoutHistory ends a run without a history. It removes the directory, unless that has logs of
// nodes.
func (p *Prepared) endWithoutHistory(ctx context.Context, runErr error) Result {
	res := withoutHistory(ctx, runErr)
	if p.ending.Boot != nil && ctx.Err() == nil {
		res.Failure = fmt.Errorf("the cluster did not start: %w", runErr)
	}
	if logs := p.dir.Path(store.NodesDir); hasNonEmptyFile(logs) {
		advice := "all logs are in " + logs
		if first := exit.HintOf(runErr); first != "" && ctx.Err() == nil {
			advice = first + "; " + advice
		}
		res.Dir, res.Failure = p.dir.Dir(), exit.WithHint(res.Failure, advice)
	} else if !p.discardDir() {
		res.Dir = p.dir.Dir()
	}
	return res
}

// withoutHistory returns the result of a run that err, or the end of ctx, has stopped before its
// first operation.
func withoutHistory(ctx context.Context, err error) Result {
	switch {
	case timing.IsCut(ctx):
		return Result{Cut: true, Failure: timing.ErrBudget}
	case isInterrupted(ctx) && !timing.IsStalled(ctx):
		return Result{Interrupted: true, Failure: errors.New("interrupted before the first operation")}
	}
	return Result{Failure: err}
}

// hasNonEmptyFile reports whether a file in dir is not empty.
func hasNonEmptyFile(dir string) bool {
	files, _ := os.ReadDir(dir) // a missing directory has no such file
	return slices.ContainsFunc(files, func(f os.DirEntry) bool {
		info, err := f.Info()
		return err == nil && info.Size() > 0
	})
}
