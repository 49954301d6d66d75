// Package settings has the table of all settings of a run. It defines the flags, reads files of
// settings, and writes the command that repeats a run.
package settings

import (
	_ "embed" // for the example
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/harness/config"
)

// Example is a file with every setting and its meaning.
//
//go:embed settings.yaml
var Example string

// Flags returns a flag for each setting, which writes to cfg. Fields of cfg without a flag keep
// their value. In a file, a setting has the name of its flag with underscores for dashes.
func Flags(cfg *config.Config) *pflag.FlagSet {
	f := pflag.NewFlagSet("settings", pflag.ContinueOnError)
	f.SortFlags = false
	f.IntVar(&cfg.Nodes, "nodes", cfg.Nodes, "size of the cluster")
	f.StringVar(&cfg.Workload, "workload", cfg.Workload, "what clients do; see raftcheck list")
	f.StringSliceVar(&cfg.Faults, "faults", cfg.Faults,
		"faults and families from raftcheck list, or default, all or none")
	f.StringVar(&cfg.Plan, "plan", cfg.Plan, "a YAML file with the faults and their times")
	f.DurationVar(&cfg.TimeLimit, "time-limit", cfg.TimeLimit,
		"how long clients work. A busy machine that delays the faults adds up to 5m.\n"+
			"A slow cluster also gets more time, unless you set this flag or the times of faults")
	f.Float64Var(&cfg.Rate, "rate", cfg.Rate, "total operations per second of all clients")
	f.Var(loadFlag{&cfg.Load}, "load", "shape of the load, as comma-separated name=value pairs: "+
		strings.Join(config.LoadNames(), ", "))
	f.StringVar(&cfg.Concurrency, "concurrency", cfg.Concurrency,
		"number of clients; 2n means two for each node")
	f.Uint64Var(&cfg.Seed, "seed", cfg.Seed, "seed for operations and faults (default: random)")
	f.DurationVar(&cfg.FaultInterval, "fault-interval", cfg.FaultInterval,
		"time between the starts of two faults")
	f.DurationVar(&cfg.FaultDuration, "fault-duration", cfg.FaultDuration,
		"how long a fault lasts, plus or minus a quarter")
	f.DurationVar(&cfg.LongFault, "long-fault", cfg.LongFault,
		"let the first fault last this long, while other faults start and end")
	f.StringVar(&cfg.System, "system", cfg.System,
		"system under test: a name from raftcheck list, or a YAML file that describes it")
	f.Var(&optionsFlag{options: &cfg.SystemOptions}, "system-option",
		"an option of the system, NAME=VALUE; may be given more than once")
	addPromiseFlags(f, cfg)
	f.IntVar(&cfg.Overlap, "max-concurrent-faults", max(cfg.Overlap, 1),
		"number of faults that may be active at once")
	f.BoolVar(&cfg.KeepMajority, "keep-majority", cfg.KeepMajority,
		"skip faults that would leave no healthy quorum")
	f.Float64Var(&cfg.OnEvents, "on-events", cfg.OnEvents,
		"fraction of faults that are triggered by an event, such as an election;\n"+
			"such a fault hits the node on which the event happens")
	f.StringVar(&cfg.Event, "event", cfg.Event,
		"the event that --on-events waits for, or several joined by + (default: random for each fault)")
	f.StringVar(&cfg.CrashStates, "crash-states", cfg.CrashStates,
		"after the run, start each node alone on states that crashes could have left:\n"+
			"all, kill (no power failures) or none (default: none, but all in a search)")
	f.StringSliceVar(&cfg.CrashPoints, "crash-points", cfg.CrashPoints,
		`test the crash states at these disk failpoints first, such as "rename snap/*.tmp"`)
	f.StringVar(&cfg.Image, "image", cfg.Image,
		"node image (default: the system's image, or built from the checkout)")
	f.StringVar(&cfg.Binary, "binary", cfg.Binary,
		"build the node image from this static Linux executable")
	f.StringVar(&cfg.Dockerfile, "dockerfile", cfg.Dockerfile,
		"build the node image from this Dockerfile, with its directory as context")
	f.StringVar(&cfg.UpgradeTo, "upgrade-to", cfg.UpgradeTo,
		"upgrade all nodes to this build while clients work: an executable or an image")
	f.StringVar(&cfg.Store, "runs-dir", cfg.Store, "directory in which runs are saved")
	f.StringVar(&cfg.Runtime, "runtime", cfg.Runtime,
		"where nodes run; see raftcheck list (default: docker, or local\nif no Docker engine responds)")
	f.BoolVar(&cfg.Keep, "keep", cfg.Keep, "leave the cluster running; raftcheck cleanup --all "+
		"removes it")
	f.DurationVar(&cfg.Quiet, "quiet-time", cfg.Quiet,
		"time without faults at the beginning and at the end")
	f.DurationVar(&cfg.OpTimeout, "op-timeout", cfg.OpTimeout,
		"how long a client waits for a response")
	f.DurationVar(&cfg.BootLimit, "boot-limit", cfg.BootLimit,
		"how long nodes may take to start and to elect a leader")
	addLimitFlags(f, cfg)
	f.DurationVar(&cfg.CheckLimit, "check-limit", cfg.CheckLimit,
		"time limit for checking the history")
	f.IntVar(&cfg.NodeLogLimit, "node-log-limit", cfg.NodeLogLimit,
		"size limit for each node's log in MiB, or 0 for no limit. A longer log loses its middle")
	return f
}

// addPromiseFlags adds the flags that say what the store promises.
func addPromiseFlags(f *pflag.FlagSet, cfg *config.Config) {
	f.StringVar(&cfg.Reads, "reads", cfg.Reads, "what reads promise: linearizable, sequential or "+
		"eventual\n(default: what the system file says, or linearizable)")
	f.StringVar(&cfg.Consistency, "consistency", cfg.Consistency, "the isolation of transactions, as "+
		"for raftcheck check\n(default: what the system file says, or strict-serializable)")
	f.StringSliceVar(&cfg.Waive, "waive", cfg.Waive, "promises to report without affecting the "+
		"verdict: names of checkers,\nor the categories safety, liveness and conduct")
}

// Derive adjusts the settings that depend on which durations the user has set. If the user has set
// no duration and no plan, a slow cluster may get more time. The default duration of a fault
// shrinks to fit the interval between faults.
func Derive(cfg *config.Config, flags *pflag.FlagSet) {
	cfg.Paced = !slices.ContainsFunc([]string{"time-limit", "fault-interval", "fault-duration",
		"long-fault", "quiet-time", "plan"}, flags.Changed)
	if !flags.Changed("fault-duration") && cfg.FaultDuration >= cfg.FaultInterval &&
		cfg.FaultInterval > 0 {
		cfg.FaultDuration = cfg.FaultInterval * 3 / 5
	}
}
