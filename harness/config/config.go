// Package config holds the configuration of a run: one [Config], its defaults, and the validation
// of its values.
package config

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/faultinfo/failpoint"
)

// Config is the configuration of a run. [Default] returns the default values, and [Config.Validate]
// reports invalid ones. It is saved as config.json, and in the header of the history.
type Config struct {
	// Nodes is the size of the cluster, from 1 to MaxNodes.
	Nodes int `json:"nodes"`
	// System, Workload and Runtime are names that `raftcheck list` shows. An empty Runtime means
	// Docker, or local if no Docker engine responds; it is set when the run starts.
	System   string `json:"system"`
	Workload string `json:"workload"`
	Runtime  string `json:"runtime"`
	// SystemOptions are options of the system, by name. SystemSpec is the text of the file that
	// System names, if any; it is set when the run starts.
	SystemOptions map[string]string `json:"system_options,omitempty"`
	SystemSpec    string            `json:"system_spec,omitempty"`
	// SystemFiles holds the texts of the files that SystemSpec refers to, such as .proto files, by
	// path. It is set together with SystemSpec.
	SystemFiles map[string]string `json:"system_files,omitempty"`
	// Secrets are the values of secret options. The key is the reference in SystemOptions, "env:NAME"
	// or "file:PATH". They are not saved.
	Secrets map[string]Secret `json:"-"`
	// Image is the node image. Binary is the path of a static executable, and Dockerfile is the path
	// of a Dockerfile; an image is built from either. At most one of the three is set. If none is
	// set, the system names its image, or the node is built from the checkout.
	Image      string `json:"image,omitempty"`
	Binary     string `json:"binary,omitempty"`
	Dockerfile string `json:"dockerfile,omitempty"`
	// UpgradeTo is another build, an executable or an image, to which all nodes are upgraded while
	// clients work; empty for none.
	UpgradeTo string `json:"upgrade_to,omitempty"`
	// Reads and Consistency replace what the system promises about its reads and its transactions,
	// unless they are empty. Waive lists further checkers and kinds of promise that do not affect the
	// verdict.
	Reads       string   `json:"reads,omitempty"`
	Consistency string   `json:"consistency,omitempty"`
	Waive       []string `json:"waive,omitempty"`
	// Faults are names and families of faults, or "default", "standard", "usual", "all" or "none".
	Faults []string `json:"faults"`
	// Plan is a file with a fault plan, which replaces Faults; if Plan is empty, a plan is generated
	// from the seed.
	Plan string `json:"plan,omitempty"`
	// TimeLimit is how long clients work.
	TimeLimit time.Duration `json:"time_limit_ns"`
	// Rate is the average number of operations that all clients together start per second.
	Rate float64 `json:"rate_hz"`
	// Load shapes what clients do.
	Load Load `json:"load,omitzero"`
	// Concurrency is the number of clients: a number, or a number followed by "n" for that many
	// clients for each node.
	Concurrency string `json:"concurrency"`
	// Seed determines the workload's choices and the fault plan.
	Seed uint64 `json:"seed"`
	// SeedDrawn is true if the seed was chosen at random, and false if the user set it.
	SeedDrawn bool `json:"seed_drawn,omitempty"`
	// Quiet is the length of the fault-free periods at the beginning and at the end of the work. It
	// is capped at an eighth of TimeLimit.
	Quiet time.Duration `json:"quiet_ns"`
	// FaultInterval is the time between the starts of two faults, FaultDuration how long each lasts.
	// Both are shortened if there would not be enough time for every fault.
	FaultInterval time.Duration `json:"fault_interval_ns"`
	FaultDuration time.Duration `json:"fault_duration_ns"`
	// LongFault is how long the first fault lasts, while the other faults are injected and healed; 0
	// for FaultDuration.
	LongFault time.Duration `json:"long_fault_ns,omitempty"`
	// Overlap is how many faults may be active at once (--max-concurrent-faults); 0 means 1.
	// KeepMajority skips faults that would leave no majority of healthy nodes.
	Overlap      int  `json:"overlap,omitempty"`
	KeepMajority bool `json:"keep_majority,omitempty"`
	// Paced allows the times above to be scaled up for a slow cluster; see [Config.Stretch].
	Paced bool `json:"-"`
	// OnEvents is the share of the faults, from 0 to 1, that wait for an event and hit the node where
	// it happened. Event is the name of the event. With several names joined by "+", a fault waits
	// for whichever event happens first. If Event is empty, each fault chooses an event at random.
	OnEvents float64 `json:"on_events,omitempty"`
	Event    string  `json:"event,omitempty"`
	// CrashStates selects the crash states from which the nodes are restarted after the run: "all",
	// those that a "kill" leaves, or "none". Empty means none, but lets a search choose. CrashPoints
	// are disk failpoints whose states are tried first.
	CrashStates string   `json:"crash_states,omitempty"`
	CrashPoints []string `json:"crash_points,omitempty"`
	// OpTimeout is how long a client waits for the response to an operation.
	OpTimeout time.Duration `json:"op_timeout_ns"`
	// BootLimit bounds the time until every node knows a leader.
	BootLimit time.Duration `json:"boot_limit_ns"`
	// RecoveryLimit bounds the time without success on each node and key while no fault is active.
	// AvailabilityLimit bounds the time without any success while a majority of the nodes was
	// connected. The defaults adapt to the election timeout of the store; other values are used
	// exactly. RecoveryLimit must be positive. An AvailabilityLimit of zero turns its check off.
	RecoveryLimit     time.Duration `json:"recovery_limit_ns"`
	AvailabilityLimit time.Duration `json:"availability_limit_ns"`
	// RecoveryLimitFixed and AvailabilityLimitFixed are true if the user explicitly set the limit to
	// its default value. The limit then does not adapt to the election timeout.
	RecoveryLimitFixed     bool `json:"recovery_limit_fixed,omitempty"`
	AvailabilityLimitFixed bool `json:"availability_limit_fixed,omitempty"`
	// CheckLimit bounds the time for checking the history. Checkers that do not finish return
	// Unknown.
	CheckLimit time.Duration `json:"check_limit_ns"`
	// NodeLogLimit is how much of each node's log is kept, in MiB: the beginning and the end. 0 keeps
	// everything.
	NodeLogLimit int `json:"node_log_limit_mib,omitempty"`
	// Control names the positive control of the run: a bug that raftcheck injects to see whether the
	// checkers detect it; empty for an ordinary run. It has no flag, and no key in a file of
	// settings.
	Control string `json:"control,omitempty"`
	// SuiteSystem and SuiteWorkload are the names that a suite file gives to the system and the
	// workload of the run, or are empty. Known issues may use these names.
	SuiteSystem   string `json:"suite_system,omitempty"`
	SuiteWorkload string `json:"suite_workload,omitempty"`
	// Keep leaves the cluster running after the run.
	Keep bool `json:"keep,omitempty"`
	// Store is the runs directory.
	Store string `json:"store"`
	// Fake is a comma-separated list of bugs to inject into the store of the fake runtime. It is only
	// for tests of raftcheck.
	Fake string `json:"-"`
}

// MaxNodes is the size of the largest cluster.
const MaxNodes = 15

// Default returns the default configuration, whose faults are the group "standard". The caller sets
// the seed. `raftcheck test` uses the larger group "default" instead, except on the fake runtime.
func Default() Config {
	return Config{
		Nodes: 5, System: "raftkv", Workload: "mixed",
		Faults: []string{"standard"}, TimeLimit: 30 * time.Second,
		Rate: 200, Concurrency: "2n", Load: Load{Readers: ReadEach},
		Quiet: 1500 * time.Millisecond, FaultInterval: 5 * time.Second,
		FaultDuration: 3 * time.Second, OpTimeout: 3 * time.Second, BootLimit: 5 * time.Minute,
		RecoveryLimit: 15 * time.Second, AvailabilityLimit: 10 * time.Second,
		CheckLimit: time.Minute, NodeLogLimit: 100, Store: "store",
	}
}

// Stretch scales the time limit, the times of the faults and the write pauses by a factor.
func (c *Config) Stretch(factor float64) {
	for _, d := range []*time.Duration{
		&c.TimeLimit, &c.Quiet, &c.FaultInterval, &c.FaultDuration, &c.LongFault, &c.Load.Lull,
	} {
		*d = time.Duration(float64(*d) * factor)
	}
}

// Clients returns the number of clients that Concurrency means.
func (c Config) Clients() (int, error) {
	digits, perNode := strings.CutSuffix(c.Concurrency, "n")
	n, err := strconv.Atoi(digits)
	if err != nil || n < 1 || n > maxClients {
		return 0, fmt.Errorf(`concurrency %q: want a number from 1 to %d, or a number and "n" `+
			"for that many per node", c.Concurrency, maxClients)
	}
	if perNode {
		n *= c.Nodes
	}
	return n, nil
}

const maxClients = 10000

// Mistake is the validation error of one setting. Setting is its key in a settings file; the flag
// has dashes instead of underscores.
type Mistake struct {
	Setting string
	Err     error
}

func (m *Mistake) Error() string { return m.Err.Error() }

// Unwrap returns the reason.
func (m *Mistake) Unwrap() error { return m.Err }

// Validate returns all validation errors, joined. Each is a [Mistake].
func (c Config) Validate() error {
	var errs []error
	reject := func(setting string, bad bool, format string, args ...any) {
		if bad {
			errs = append(errs, &Mistake{setting, fmt.Errorf(format, args...)})
		}
	}
	reject("nodes", c.Nodes < 1 || c.Nodes > MaxNodes, "nodes %d: want 1 to %d", c.Nodes, MaxNodes)
	reject("time_limit", c.TimeLimit <= 0, "time limit %v: want a positive duration", c.TimeLimit)
	reject("rate", !(c.Rate > 0) || c.Rate > maxRate,
		"rate %v: want more than 0 and at most %d operations per second", c.Rate, maxRate)
	if _, err := c.Clients(); err != nil {
		errs = append(errs, &Mistake{"concurrency", err})
	}
	if err := c.Load.validate(); err != nil {
		errs = append(errs, &Mistake{"load", err})
	}
	reject("quiet_time", c.Quiet < 0, "quiet %v: want 0 or more", c.Quiet)
	reject("fault_interval", c.FaultInterval <= 0,
		"fault interval %v: want a positive duration", c.FaultInterval)
	reject("fault_duration", c.FaultDuration <= 0,
		"fault duration %v: want a positive duration", c.FaultDuration)
	reject("fault_duration", c.FaultDuration >= c.FaultInterval && c.FaultInterval > 0,
		"fault duration %v: want less than the fault interval of %v", c.FaultDuration, c.FaultInterval)
	reject("long_fault", c.LongFault < 0 || c.LongFault > 0 && c.LongFault >= c.TimeLimit,
		"long fault %v: want 0 or more, and less than the time limit of %v", c.LongFault, c.TimeLimit)
	reject("max_concurrent_faults", c.Overlap < 0 || c.Overlap > MaxNodes,
		"max concurrent faults %d: want 1 to %d", c.Overlap, MaxNodes)
	reject("on_events", !(c.OnEvents >= 0 && c.OnEvents <= 1),
		"on events %v: want a fraction from 0 to 1", c.OnEvents)
	reject("event", c.Event != "" && c.OnEvents == 0,
		"event %q: no fault waits for this event; set --on-events to the fraction of faults that "+
			"should wait", c.Event)
	reject("crash_states", !slices.Contains([]string{"", "all", "kill", "none"}, c.CrashStates),
		"crash states %q: want all, kill or none", c.CrashStates)
	for _, text := range c.CrashPoints {
		_, err := failpoint.Parse(text)
		reject("crash_points", err != nil, "crash point %v", err)
	}
	reject("op_timeout", c.OpTimeout <= 0,
		"operation timeout %v: want a positive duration", c.OpTimeout)
	reject("boot_limit", c.BootLimit <= 0, "boot limit %v: want a positive duration", c.BootLimit)
	reject("recovery_limit", c.RecoveryLimit <= 0,
		"recovery limit %v: want a positive duration", c.RecoveryLimit)
	reject("node_log_limit", c.NodeLogLimit < 0, "node log limit %d: want 0 or more", c.NodeLogLimit)
	reject("check_limit", c.CheckLimit <= 0, "check limit %v: want a positive duration", c.CheckLimit)
	buildSources := 0
	for _, s := range []string{c.Image, c.Binary, c.Dockerfile} {
		if s != "" {
			buildSources++
		}
	}
	reject("image", buildSources > 1,
		"image, binary and dockerfile cannot be combined: set only one of them")
	reject("runs_dir", c.Store == "", "runs dir: want a directory")
	return errors.Join(errs...)
}

const maxRate = 10_000_000
