package reproduce

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
)

// crashStatesRow returns the result of the checker of crash states, which is zero if there is none.
func crashStatesRow(results []check.Result) check.Result {
	for _, r := range results {
		if r.Checker == crashstate.Checker {
			return r
		}
	}
	return check.Result{}
}

// savedStates reads the crash states (the contents of a disk after a simulated crash) that failed
// in the saved run. It returns the readable states, and an error that names the others.
func (r *replay) savedStates(saved *store.Run) (all []crashstate.Saved, err error) {
	found := crashStatesRow(r.Evidence.Results).Findings
	for _, f := range crashstate.Read(r.History).Failures {
		showsTarget := func(o check.Finding) bool {
			return o.Node == f.Node && o.Time == f.Time && r.Evidence.SignOf(o, r.Target.Name)
		}
		if f.Files == "" || !slices.ContainsFunc(found, showsTarget) {
			continue
		}
		files, filesErr := readArchive(saved, f.Files)
		baseline, baselineErr := readArchive(saved, f.Baseline)
		err = errors.Join(err, filesErr, baselineErr)
		if filesErr == nil && baselineErr == nil {
			all = append(all, crashstate.Saved{Node: f.Node, Launch: f.Launch, State: f.State,
				Files: files, Baseline: baseline})
		}
	}
	return all, err
}

// readArchive reads a file beside the logs of a run.
func readArchive(saved *store.Run, name string) ([]byte, error) {
	name = path.Join(store.NodesDir, name)
	if saved.FS() == nil {
		return nil, fmt.Errorf("%s: %w", name, fs.ErrNotExist)
	}
	f, err := saved.FS().Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	// Truncating an oversized archive is safe, since the agent refuses an incomplete archive.
	return io.ReadAll(io.LimitReader(f, crashstate.MaxArchive))
}

// runSavedStates starts the nodes on the crash states that failed in the saved run, and prints the
// result. It reports whether that shows the failure again. A failure on another build does not
// count, since a fix may change what is written, and rightly refuse the old files.
func (r *replay) runSavedStates(ctx context.Context, saved *store.Run) (shown bool, _ error) {
	if !r.Rights().CreatesNodes {
		return false, nil
	}
	states, err := r.savedStates(saved)
	if err != nil {
		terminal.PrintNotes(r.env.Stderr, []string{terminal.Sanitize(
			"cannot read a saved crash state, so only a replay of the plan can reproduce that " +
				"state: " + err.Error())})
	}
	if len(states) == 0 {
		return false, nil
	}
	cfg := r.Config
	cfg.TimeLimit, cfg.LongFault, cfg.Faults = time.Second, 0, []string{"none"}
	q, err := r.env.Request(run.Plan{Config: cfg, Schedule: &nemesis.Schedule{}})
	if err != nil {
		return false, err
	}
	q.SavedCrashStates = states
	out := r.env.Stdout
	res := run.Do(ctx, q)
	row := crashStatesRow(res.Evidence().Results)
	fmt.Fprintf(out, "restarted from %s of the saved run: ",
		phrase.Count(len(states), "crash state"))
	switch {
	case row.Validity == check.Invalid:
		fmt.Fprintf(out, "%s\n  %s\n  %s\n", row.Summary,
			terminal.SanitizedFirstLine(row.Reason), res.Dir)
		if r.OtherBuild {
			fmt.Fprintln(out, "This is not a failure if this build no longer writes such a state.")
		}
	case res.Failure != nil:
		fmt.Fprintf(out, "raftcheck failed: %s\n", terminal.Sanitize(res.Failure.Error()))
	default:
		fmt.Fprintln(out, terminal.Sanitize(row.Summary+row.Reason))
		campaign.RemoveRun(res)
	}
	fmt.Fprint(out, "\nrunning the plan, to see how often it reaches such a state\n")
	return row.Validity == check.Invalid && !r.OtherBuild, nil
}
