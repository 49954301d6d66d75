package program

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/compare"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/settings"
	"github.com/raftcheck/raftcheck/harness/config"
)

func compareCmd() *cobra.Command {
	cfg := config.Default()
	opts := compare.Options{Tolerance: 0.1}
	var configFile string
	cmd := &cobra.Command{
		Use:   "compare OLD NEW",
		Short: "Compare two builds under the same fault plans",
		Long: "Run the same plans on two builds, in parallel if there is enough CPU.\n" +
			"A build is a static executable, an image, or a settings file (YAML) with the\n" +
			"differences, such as another version of a system.\n\n" +
			"If only NEW breaks a promise, that is proof. Fisher's exact test decides whether NEW\n" +
			"breaks a promise more often than by chance. Figures are compared with Wilcoxon's\n" +
			"signed-rank test over the pairs, at a level of 5 % for all figures together. With a\n" +
			"fixed --rate, throughput only shows losses; with a rate that is out of reach it\n" +
			"shows the capacity of a build.\n\n" +
			"The comparison ends after --pairs pairs, or earlier if --budget has no time for\n" +
			"another. To use a whole budget, pass a large number of pairs.\n\n" +
			"Exit code 0 if NEW is no worse; 1 if it breaks a promise that OLD keeps, breaks one\n" +
			"more often, or is slower by more than --tolerance; 2 if there were too few runs;\n" +
			"130, 254 and 255 as for other commands. The folder compare of the store has the\n" +
			"result as compare.json, junit.xml and summary.md.",
		Example: "  raftcheck compare bin/store-1.4 bin/store-1.5\n" +
			"  raftcheck compare store:1.4 store:1.5 --pairs 20 --faults partition,kill --json\n" +
			"  raftcheck compare bin/store-1.4 bin/store-1.5 --pairs 200 --budget 1h\n" +
			"  raftcheck compare etcd-3.5.yaml etcd-3.6.yaml --config nightly.yaml",
		Args: wantArgs(2, "raftcheck compare bin/old bin/new", "compare requires two builds"),
		RunE: func(cmd *cobra.Command, args []string) error {
			// The settings are read before the results are retracted, since they may name the store.
			_, usageErr := readSettings(&cfg, configFile, cmd.Flags())
			if err := cmp.Or(usageErr, compare.Retract(cfg.Store)); err != nil {
				return err
			}
			if opts.Pairs < 1 || opts.Pairs > maxPairs {
				return exit.Usagef("--pairs 8", "--pairs %d: want 1 to %d", opts.Pairs, maxPairs)
			}
			if opts.Budget < 0 {
				return exit.Usagef("--budget 30m", "--budget %v: want a positive duration, or 0 for no limit",
					opts.Budget)
			}
			cfg.Paced = false // a slow build must not get more time than the other build
			opts.AllPairs = cmd.Flags().Changed("pairs")
			return compare.Run(cmd.Context(), envOf(cmd), args, cfg, opts)
		},
	}
	f := cmd.Flags()
	f.SortFlags = false
	f.IntVarP(&opts.Pairs, "pairs", "n", 8, "number of plans, each run on both builds; without\n"+
		"this flag fewer are enough if the answer is clear")
	f.DurationVar(&opts.Budget, "budget", 0, "start no run that would end later (default: no limit)")
	f.Var((*percent)(&opts.Tolerance), "tolerance", "how much slower NEW may be")
	f.BoolVar(&opts.JSON, "json", false, "print the comparison as JSON, on stdout; see docs/CI.md")
	f.StringVar(&configFile, "config", "",
		"a settings file for both (YAML); flags take precedence")
	settings.Flags(&cfg).VisitAll(func(flag *pflag.Flag) {
		if !slices.Contains([]string{"image", "binary", "dockerfile", "keep"}, flag.Name) {
			f.AddFlag(flag)
		}
	})
	fakeFlag(f, &opts.Fake)
	return cmd
}

// maxPairs is the largest value of --pairs.
const maxPairs = 200

// percent is a flag for a ratio that users write as a percentage, such as 10%.
type percent float64

// String implements pflag.Value.
func (p *percent) String() string { return fmt.Sprintf("%g%%", 100*float64(*p)) }

// Type implements pflag.Value.
func (p *percent) Type() string { return "percent" }

// Set implements pflag.Value.
func (p *percent) Set(text string) error {
	x, err := strconv.ParseFloat(strings.TrimSuffix(text, "%"), 64)
	if err != nil || !(x >= 0 && x <= 1000) {
		return errors.New("want a percentage such as 10%")
	}
	*p = percent(x / 100)
	return nil
}
