package main

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/dev/internal/mutants"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// scoreMutants runs each named mutant once with the settings cfg, or every mutant if there are no
// names, and prints a table of the checkers that found it. The error carries the exit code.
func scoreMutants(ctx context.Context, env run.Env, names []string, cfg config.Config) error {
	_, all, err := findMutants(names...)
	if err != nil {
		return err
	}
	fmt.Fprint(env.Stdout, "| mutant | the mistake | found by |\n|---|---|---|\n")
	terminal.ProgressOf(ctx).ExpectRuns(len(all))
	remaining, missed := all, 0
	err = new(campaign.Campaign).Run(ctx, func() (*campaign.Job, error) {
		if len(remaining) == 0 {
			return nil, nil
		}
		m := remaining[0]
		remaining = remaining[1:]
		var err error
		if cfg.Image, err = buildMutant(ctx, nameOf(m), cfg.Runtime); err != nil {
			return nil, err
		}
		q, err := env.Request(run.Plan{Config: cfg})
		return &campaign.Job{Request: q, Ended: func(res run.Result) {
			if !printScore(env, m, res) {
				missed++
			}
		}}, err
	})
	switch {
	case ctx.Err() != nil:
		return exit.With(exit.Interrupted, nil)
	case err != nil:
		return err
	case missed > 0:
		return exit.With(exit.Invalid, fmt.Errorf("%d of %d mutants were not found", missed, len(all)))
	}
	return nil
}

// printScore prints which checkers found a mutant, and reports whether any checker did.
func printScore(env run.Env, m *mutants.Mutant, res run.Result) (found bool) {
	var foundBy []string
	if res.Report != nil {
		for _, row := range res.Report.Properties {
			if row.Validity == check.Invalid {
				foundBy = append(foundBy, row.Checker)
			}
		}
	}
	result := cmp.Or(strings.Join(foundBy, ", "), "–")
	if res.Outcome() == failure.Failed {
		// A node that does not start proves nothing, and should not stop the other mutants.
		fmt.Fprintf(env.Stderr, "mutant %s: %v\n", nameOf(m), res.Failure)
		result = "– (the run did not start)"
	}
	fmt.Fprintf(env.Stdout, "| %s | %s | %s |\n", m.ID, m.Title, result)
	return len(foundBy) > 0 && res.Outcome() != failure.Failed
}
