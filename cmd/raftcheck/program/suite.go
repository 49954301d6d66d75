package program

import (
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/settings"
	"github.com/raftcheck/raftcheck/harness/config"
)

type suiteFlags struct {
	out, known, fake       string
	seed                   uint64
	budget                 time.Duration
	exhausted              string // outcome of a suite whose budget ran out: ok or unknown
	jobs, keepLast         int
	shard                  shard
	init, failFast, resume bool
	bisect                 bisectFlags
	over                   *pflag.FlagSet // settings that override the file
}

func suiteCmd() *cobra.Command {
	var flags suiteFlags
	over := config.Default()
	all := settings.Flags(&over)
	flags.over = pflag.NewFlagSet("over", pflag.ContinueOnError)
	for _, name := range []string{"store", "runtime", "time-limit"} {
		flags.over.AddFlag(all.Lookup(name))
	}
	cmd := &cobra.Command{
		Use:   "suite FILE",
		Short: "Make many runs from a YAML file: systems, workloads, faults, seeds",
		Long: "Run every combination of the systems, workloads, sets of faults and seeds in a YAML\n" +
			"file. Runs that failed the last time come first, then those for which there was no\n" +
			"time, then the combinations that add most. At the end it shows which failures are\n" +
			"new, remaining or fixed, and writes index.html, junit.xml, summary.md and suite.json\n" +
			"to --out. Keep suite.json between nights: it has the earlier results.\n\n" +
			"Exit code 1 if any run was invalid, else 255 if raftcheck failed, else 2 if any run\n" +
			"was unknown or there was no time for it (see --budget-exhausted), else 0; 130 if\n" +
			"interrupted. --resume continues an interrupted suite.",
		Example: "  raftcheck suite --init > nightly.yaml\n  raftcheck suite nightly.yaml --budget 2h\n" +
			"  raftcheck suite nightly.yaml --shard 1/4 --known known.yaml\n" +
			"  raftcheck suite merge part-*/",
		Args: func(_ *cobra.Command, args []string) error {
			if flags.init == (len(args) == 0) && len(args) <= 1 {
				return nil
			}
			return exit.Usagef("raftcheck suite --init > nightly.yaml", "suite requires one file, or --init")
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if flags.init {
				_, err := fmt.Fprint(cmd.OutOrStdout(), suiteExample)
				return err
			}
			flags.bisect.store = over.Store
			if flags.out == "" {
				flags.out = filepath.Join(over.Store, "suite")
			}
			if !cmd.Flags().Changed("seed") {
				flags.seed = newSeed()
			}
			return runSuite(cmd, args[0], over.Store, flags)
		},
	}
	f := cmd.Flags()
	f.SortFlags = false
	f.BoolVar(&flags.init, "init", false, "print an example file")
	f.DurationVar(&flags.budget, "budget", 0, "start no run that would end later (default: no limit)")
	f.StringVar(&flags.exhausted, "budget-exhausted", "unknown", "what it means if the budget left "+
		"no time for some runs and\nall others were valid: ok (exit code 0) or unknown (2)")
	f.IntVar(&flags.jobs, "jobs", 1, "maximum number of runs at once; each needs two "+
		"processors,\nor speed cannot be compared")
	f.BoolVar(&flags.failFast, "fail-fast", false, "start no run after an invalid one")
	f.Var(&flags.shard, "shard", "run only part I of N, such as 1/4")
	f.BoolVar(&flags.resume, "resume", false, "continue the interrupted suite in --out")
	f.Uint64Var(&flags.seed, "seed", 0, "seed for the new seeds (default: random)")
	f.StringVar(&flags.known, "known", "", "a file of known issues (YAML), which do not make it "+
		"fail; see docs/CI.md")
	f.IntVar(&flags.keepLast, "keep-last", 0, "at the end, compress the valid runs of the store "+
		"except the last N;\nthey can still be checked and shown (default: none)")
	f.StringVar(&flags.out, "out", "", "directory of the suite's files (default: suite in the store)")
	addNightBisectFlags(f, &flags.bisect)
	f.AddFlagSet(flags.over)
	fakeFlag(f, &flags.fake)
	cmd.AddCommand(mergeCmd())
	return cmd
}

// check returns an error for flags that are invalid or contradict each other.
func (f *suiteFlags) check() error {
	b := f.bisect
	switch {
	case f.jobs < 1 || f.keepLast < 0:
		return exit.Usagef("", "--jobs %d, --keep-last %d: want 1 or more, and 0 or more", f.jobs, f.keepLast)
	case f.exhausted != "ok" && f.exhausted != "unknown":
		return exit.Usagef("", "--budget-exhausted %q: want ok or unknown", f.exhausted)
	case (b.good == "") != (b.build == "") || b.good != "" && f.budget == 0:
		return exit.Usagef("--budget 2h --bisect-from v1.4 --bisect-build 'make store'",
			"--bisect-from and --bisect-build go together, and need a --budget")
	}
	return nil
}

// shard is a part of a suite, such as 1/4. The zero value is the whole suite.
type shard struct{ part, of int }

// String implements pflag.Value.
func (s *shard) String() string {
	if s.of == 0 {
		return ""
	}
	return fmt.Sprintf("%d/%d", s.part, s.of)
}

// Type implements pflag.Value.
func (s *shard) Type() string { return "I/N" }

// Set implements pflag.Value.
func (s *shard) Set(text string) error {
	var rest string
	n, _ := fmt.Sscanf(text, "%d/%d%s", &s.part, &s.of, &rest)
	if n != 2 || s.part < 1 || s.part > s.of {
		return errors.New("want a part and the number of parts, such as 1/4")
	}
	return nil
}
