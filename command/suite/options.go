package suite

import (
	"time"

	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// Options are the flags of `raftcheck suite`.
type Options struct {
	// Store is the directory of all runs, and Out the directory of the suite's files.
	Store, Out string
	// Known is the path of a file of known issues; empty for none.
	Known string
	// Seed is the seed from which the new seeds are generated.
	Seed uint64
	// Budget is the time after which runs are ended early; 0 means the budget in the suite file.
	Budget time.Duration
	// BudgetExhausted is the outcome of a suite whose budget ran out: "ok" or "unknown".
	BudgetExhausted string
	// Jobs is the maximum number of concurrent runs of the matrix. SearchJobs is the maximum for
	// searches, replays and controls. It is separate because their performance is not compared between
	// nights.
	Jobs, SearchJobs int
	// KeepLast is the number of valid runs in the runs directory that stay uncompressed; 0 compresses
	// no run.
	KeepLast int
	// Shard is the shard to run.
	Shard Shard
	// FailFast starts no run after an invalid run.
	FailFast bool
	// Resume continues the interrupted suite in Out.
	Resume bool
	// Bisect says how to search for the commits that introduced new failures.
	Bisect Bisect
	// Overrides has settings of a run. The changed flags among them override the suite file.
	Overrides *pflag.FlagSet
	// Fake lists the bugs to enable in the store of the fake runtime, as --fake does.
	Fake string
}

// check returns an error for options that are invalid or contradict each other.
func (opts *Options) check() error {
	b := opts.Bisect
	switch {
	case opts.Jobs < 1 || opts.KeepLast < 0:
		return exit.Usagef("", "--jobs %d, --keep-last %d: want at least 1 for --jobs, and at least 0 "+
			"for --keep-last",
			opts.Jobs, opts.KeepLast)
	case opts.Budget < 0:
		return exit.Usagef("--budget 1h", "--budget %v: want a positive duration", opts.Budget)
	case opts.BudgetExhausted != "ok" && opts.BudgetExhausted != "unknown":
		return exit.Usagef("", "--budget-exhausted %q: want ok or unknown", opts.BudgetExhausted)
	case (b.Good == "") != (b.BuildCommand == "") || b.Good != "" && opts.Budget == 0:
		return exit.Usagef("--budget 2h --bisect-from v1.4 --bisect-build 'make store'",
			"--bisect-from and --bisect-build require each other, and a --budget")
	}
	return nil
}
