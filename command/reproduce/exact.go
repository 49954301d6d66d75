package reproduce

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// repeatExactly repeats a simulated run, and reports whether the repetition was identical. The
// error then carries the exit code. Otherwise it says why not, and the repetition counts for
// nothing.
func (r *replay) repeatExactly(ctx context.Context) (isIdentical bool, _ error) {
	saved := run.SimulationOf(r.History)
	if saved == nil || r.Rights().RealTime {
		return false, nil
	}
	say := func(format string, args ...any) {
		fmt.Fprintln(r.env.Stdout, terminal.Sanitize(fmt.Sprintf(format, args...)))
	}
	q, err := r.env.Request(r.ToRun())
	why := "the store has another build"
	if err == nil && !r.OtherBuild {
		why, err = saved.WhyNotRepeatable(q)
	}
	if err != nil {
		return false, exit.With(exit.Usage, err)
	}
	if why != "" {
		say("the run cannot be repeated exactly, since %s; measuring a rate", why)
		return false, nil
	}
	q.Repeats = saved
	res := run.Do(ctx, q)
	if res.Interrupted {
		return false, exit.With(exit.Interrupted, nil)
	}
	if err := res.Repeats(r.History); err != nil {
		say("the repetition was not identical: %v; measuring a rate", err)
		return false, nil
	}
	outcome := res.Outcome()
	say("the repetition was identical, in its history, its logs and its system calls")
	if r.Failed() && r.Target.ShowsIn(res.Evidence()) { // even as a known issue
		outcome = failure.Invalid
		say("the failure is reproduced")
	}
	say("%s  %s", outcome, filepath.Join(res.Dir, store.ReportHTML))
	return true, exit.With(exit.CodeFor(outcome), nil)
}
