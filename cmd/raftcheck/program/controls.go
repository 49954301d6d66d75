package program

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/command/controls"
	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/command/suite"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/run/settings"
	"github.com/raftcheck/raftcheck/triage/night"
)

const controlsHelp = `Run positive controls, which show that your setup can detect a bug.

Each control runs your unmodified store and simulates a rare bug: a lost write, a stale
read, a refused write that takes effect, a write that is applied twice, a missing fsync,
a crash or an outage. The run is then checked with your workload, waivers and known
issues. The command takes the same settings as raftcheck test, or reads them from the
suite file SUITE.

Controls run side by side. A control that does not finish within --budget is undecided.

Each control is reported as "noticed", "allowed" (by the store's promises), "not
possible" or "missed". For a missed control, the report gives the cause and the fix. The
runs, controls.json and junit.xml are written to the directory controls in --runs-dir.

Exit code 0 if nothing was missed, 2 if a control was missed or undecided, 255 if
raftcheck failed; 130 if interrupted.`

// controlsBudget is the default of --budget for each system.
const controlsBudget = 15 * time.Minute

func controlsCmd() *cobra.Command {
	var opts testOptions
	var budget time.Duration
	all := opts.flags()
	cmd := &cobra.Command{
		Use:   "controls [SUITE]",
		Short: "Simulate bugs, to show that your setup would detect them",
		Long:  controlsHelp,
		Example: "  raftcheck controls --system store.yaml\n" +
			"  raftcheck controls nightly.yaml --known known.yaml",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 1 {
				return exit.Usagef("raftcheck controls nightly.yaml", "controls takes at most one file")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			return runControls(cmd, &opts, budget, args)
		},
	}
	f, runFlags := cmd.Flags(), settings.Flags(new(opts.cfg))
	all.VisitAll(func(flag *pflag.Flag) {
		if runFlags.Lookup(flag.Name) != nil ||
			slices.Contains([]string{"config", "known", "json", "fake"}, flag.Name) {
			f.AddFlag(flag)
		}
	})
	f.DurationVar(&budget, "budget", 0, fmt.Sprintf(
		"time limit for the whole command (default: %.0fm for each system)", controlsBudget.Minutes()))
	// Each control has a plan of its own, so these flags do not apply.
	hideFlags(f, "keep", "upgrade-to", "long-fault", "max-concurrent-faults", "on-events", "event",
		"crash-states", "crash-points")
	f.Lookup("time-limit").Usage = "the time limit of your usual test; most controls run for " +
		"less time"
	f.Lookup("known").Usage = "your known issues (YAML), to check that they do not hide a " +
		"simulated bug"
	mainFlags(cmd, "system image binary budget")
	return cmd
}

// runControls is `raftcheck controls`, with its arguments parsed.
func runControls(cmd *cobra.Command, opts *testOptions, budget time.Duration, args []string) error {
	began := time.Now()
	setups, accepted, err := controlSetups(cmd, opts, args)
	if budget <= 0 && cmd.Flags().Changed("budget") {
		err = exit.Usagef("--budget 15m", "--budget %v: want a positive duration", budget)
	}
	out := filepath.Join(opts.cfg.Store, "controls")
	retractErr := resultfiles.Retract(out, resultfiles.ControlsFile, resultfiles.JUnitFile)
	if err := cmp.Or(err, retractErr); err != nil {
		return err
	}
	ctx, env := cmd.Context(), envOf(cmd)
	var all []night.Control
	end := began.Add(cmp.Or(budget, controlsBudget*time.Duration(len(setups))))
	terminal.ProgressOf(ctx).SetDeadline(end)
	for i, setup := range setups {
		timeShare := max(time.Until(end), 0) / time.Duration(len(setups)-i)
		fmt.Fprintf(env.Stderr, "running the controls of %s for at most %v\n",
			render.Printable(setup.System), timeShare.Round(time.Second))
		results, runErr := controls.Run(ctx, env, setup, controls.Names(),
			controls.Options{Jobs: campaign.MaxClusters(explore.Nodes), OutDir: out,
				Until: time.Now().Add(timeShare)})
		all, err = append(all, results...), errors.Join(err, runErr)
	}
	for i := range all {
		all[i].Accepted = slices.Contains(accepted, all[i].Name)
	}
	outcome, saveErr := resultfiles.PublishControls(env.Stdout, out, all, opts.json)
	if ctx.Err() != nil {
		return exit.With(exit.Interrupted, nil)
	}
	return cmp.Or(errors.Join(err, saveErr), exit.With(exit.CodeFor(outcome), nil))
}

// controlSetups returns the setups that the arguments describe, and the controls that may be
// missed. Every error is a usage error.
func controlSetups(
	cmd *cobra.Command, opts *testOptions, args []string,
) (setups []controls.Setup, accepted []string, err error) {
	flags := cmd.Flags()
	if len(args) == 1 {
		if opts.configFile != "" {
			return nil, nil, exit.Usagef("use only one of them", "--config and %s both contain settings",
				args[0])
		}
		if !flags.Changed("seed") {
			opts.cfg.Seed = newSeed()
		}
		return suite.ControlSetups(envOf(cmd), args[0], suite.Options{Known: opts.knownFile,
			Seed: opts.cfg.Seed, Overrides: flags, Fake: opts.cfg.Fake})
	}
	q, err := opts.request(cmd, flags)
	if err != nil {
		return nil, nil, err
	}
	issues, err := readKnown(opts.knownFile)
	return []controls.Setup{{System: q.System.Name(), Config: opts.cfg, FlagGiven: flags.Changed,
		FlagPositions: opts.positions, Known: issues}}, nil, err
}
