package run

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/cluster/attach"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/host/process"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
)

// unhealedError stands for an [attachspec.UnhealedError] in [Result.Failure]. Its message is short,
// since summaries repeat and clip failures, while the notice must be printed once and in full.
type unhealedError struct{ notice string }

func (*unhealedError) Error() string { return `faults were not healed; run "raftcheck cleanup"` }

// UnhealedNotice returns the lines that say how to heal a running cluster, if the failure of a run
// has left faults in the cluster, or else "".
func UnhealedNotice(failure error) string {
	if e, ok := errors.AsType[*unhealedError](failure); ok {
		return e.notice
	}
	return ""
}

// PrintUnhealed prints the [UnhealedNotice] of the run, if there is any. Call it before printing
// anything else about the result. w may be nil.
func (r Result) PrintUnhealed(w io.Writer) {
	if notice := UnhealedNotice(r.Failure); notice != "" && w != nil {
		fmt.Fprintf(w, "%s\n\n", terminal.Sanitize(notice))
	}
}

// checkEarlierFaults returns an error if faults that an earlier run has left prevent this run.
func (p *Prepared) checkEarlierFaults(ctx context.Context) error {
	if p.q.Rights().CreatesNodes {
		return nil
	}
	err := attach.Runtime{}.Check(ctx)
	if e, ok := errors.AsType[*attachspec.UnhealedError](err); ok {
		return &unhealedError{p.unhealedNotice(err, e)}
	}
	return nil
}

// unhealedNotice returns the [UnhealedNotice] for err, which wraps e.
func (n narrator) unhealedNotice(err error, e *attachspec.UnhealedError) string {
	// The user must be able to paste the commands, even if the password is a word in them, such as
	// "postgres". Commands cannot use secrets; only what they print may contain a secret.
	before, after, _ := strings.Cut(err.Error(), e.Error())
	filtered := *e
	filtered.Reason = n.secrets.Text(e.Reason)
	return fmt.Sprintf("NOT HEALED: %s%v%s\n%s", n.secrets.Text(before), &filtered,
		n.secrets.Text(after), e.Hint())
}

// recordUnhealed reports whether err is about faults that were not healed, and if so, saves it.
func (r *activeRun) recordUnhealed(err error) bool {
	e, ok := errors.AsType[*attachspec.UnhealedError](err)
	if ok {
		r.ending.Unhealed = r.unhealedNotice(err, e)
		r.healFailed = !e.CommandsRan
		r.log.Debug(r.ending.Unhealed) // raftcheck may be killed before it reports
	}
	return ok
}

// withUnhealed puts a failed heal, if there was any, before err.
func (e *Ending) withUnhealed(err error) error {
	switch {
	case e.Unhealed == "" || UnhealedNotice(err) != "":
		return err
	case err == nil:
		return &unhealedError{e.Unhealed}
	}
	return fmt.Errorf("%w; %w", &unhealedError{e.Unhealed}, err)
}

// addUnhealed adds a failed heal to a result. The failure is reported even if the run was
// interrupted or ran out of budget.
func (e *Ending) addUnhealed(res *Result) {
	res.Failure = e.withUnhealed(res.Failure)
	res.Cut = res.Cut && (e.Unhealed == "" || res.Checked.Verdict == check.Invalid)
}

// cleanupContext returns a context that outlives ctx, and ends at most grace after the budget of
// ctx. On a running cluster it never ends, because the heal must finish however long it takes.
// Commands and checkers still have their own time limits.
func (s *Spec) cleanupContext(ctx context.Context, grace time.Duration) (context.Context, func()) {
	if !s.Rights().CreatesNodes {
		return context.WithoutCancel(ctx), func() {}
	}
	return timing.Linger(ctx, grace)
}

// protectHeal keeps signals from killing raftcheck while a running cluster has the run's faults or
// data, until stop is called. After an interrupt, it tells the user why raftcheck goes on.
func (r *activeRun) protectHeal(ctx context.Context) (stop func()) {
	if r.Rights().CreatesNodes {
		return func() {}
	}
	release := process.SurviveSignals()
	cancel := context.AfterFunc(ctx, func() {
		if isInterrupted(ctx) {
			r.log.Error(fmt.Sprintf("interrupted; removing the run's faults and data from the cluster. "+
				`If you cannot wait, run "kill -9 %d" and then "raftcheck cleanup"`, os.Getpid()))
		}
	})
	return func() {
		defer release()
		usesFaults := len(r.Faults) > 0 || r.HasExternalFaults()
		if !cancel() && isInterrupted(ctx) && usesFaults && r.ending.Unhealed == "" {
			r.sayAlways("all faults of this run were healed")
		}
	}
}
