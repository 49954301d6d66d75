package program

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// requests returns the runs of `raftcheck test`: the requested run, and after the workload "mixed"
// a run of each workload that it leaves out and the system declares, such as a queue or the store's
// own requests. The flag --workload, the config.json of a saved run and external faults each ask
// for one run.
func (o *testOptions) requests(cmd *cobra.Command) ([]run.Request, error) {
	namesWorkload := cmd.Flags().Changed("workload") // before a settings file changes the flags
	q, err := o.request(cmd, cmd.Flags())
	if err != nil {
		return nil, err
	}
	all := []run.Request{q}
	repeatsRun := o.configFile != "" && o.positions == nil
	for _, name := range q.FurtherWorkloads() {
		if namesWorkload || repeatsRun {
			continue
		}
		cfg := o.cfg
		cfg.Workload = name
		if q.Spec, err = run.Resolve(envOf(cmd).Catalog, cfg); err != nil {
			return nil, exit.With(exit.Usage, o.positions.Locate(err))
		}
		q.FailFast = false // only registers are checked during a run
		all = append(all, q)
	}
	isSet := func(flag string) bool {
		_, inFile := o.positions[flag]
		return inFile || cmd.Flags().Changed(flag)
	}
	for i := range all {
		if !repeatsRun {
			all[i].SendAllWrites()
		}
		if err := all[i].PlanPasts(isSet); err != nil {
			return nil, err
		}
		all[i].PlanFromElections()
	}
	return all, nil
}

// testRun is a finished run of `raftcheck test`.
type testRun struct {
	run.Result
	workload string
	code     int   // the exit code of this run alone
	err      error // the error to print, if any
}

// runTests makes the runs one after the other. The worst run, or the later of two equal runs, gives
// the exit code, the JSON report and the link "latest".
func runTests(cmd *cobra.Command, requests []run.Request, opts testOptions) error {
	issues, err := readKnown(opts.knownFile)
	if err != nil {
		return err
	}
	var runs []testRun
	var worst, last testRun
	for i, q := range requests {
		last = runTest(cmd, q, opts, issues)
		runs, err = append(runs, last), errors.Join(err, last.err)
		if i == 0 || failure.Rank(last.Outcome()) <= failure.Rank(worst.Outcome()) {
			worst = last
		}
		if last.Interrupted || last.err != nil || opts.failFast && last.code == exit.Invalid {
			break
		}
		if len(requests) > 1 && !opts.json {
			fmt.Fprintln(cmd.OutOrStdout())
		}
	}
	if worst.Dir != last.Dir && worst.Report != nil {
		err = errors.Join(err, campaign.MarkLatest(opts.cfg.Store, worst.Dir))
	}
	if opts.json && worst.Report != nil {
		if writeErr := worst.Report.WriteJSON(cmd.OutOrStdout()); writeErr != nil {
			return errors.Join(err, writeErr)
		}
	}
	if worst.code == exit.Valid && !opts.quiet {
		printUntested(cmd, requests[0].OmittedWorkloads(), runs)
	}
	if len(runs) > 1 {
		printOverall(cmd, opts, runs, worst)
	}
	if last.Interrupted {
		return exit.With(last.code, err)
	}
	return exit.With(worst.code, err)
}

// printUntested names those of the workloads that none of the runs had.
func printUntested(cmd *cobra.Command, workloads []string, runs []testRun) {
	workloads = slices.DeleteFunc(workloads, func(name string) bool {
		return slices.ContainsFunc(runs, func(r testRun) bool { return r.workload == name })
	})
	if len(workloads) > 0 {
		fmt.Fprintf(cmd.ErrOrStderr(),
			"workloads not tested: %s; use --workload, or raftcheck explore\n",
			strings.Join(workloads, ", "))
	}
}

// printOverall prints a line such as "INVALID overall: mixed INVALID, whole-api valid".
func printOverall(cmd *cobra.Command, opts testOptions, runs []testRun, worst testRun) {
	w := cmd.OutOrStdout()
	if opts.json {
		if opts.quiet {
			return
		}
		w = cmd.ErrOrStderr()
	}
	word := func(r testRun) string {
		if r.Interrupted {
			return "INTERRUPTED"
		}
		return r.Outcome().String()
	}
	var parts []string
	for _, r := range runs {
		parts = append(parts, r.workload+" "+word(r))
	}
	fmt.Fprintf(w, "%s overall: %s\n", strings.ToUpper(word(worst)), strings.Join(parts, ", "))
}
