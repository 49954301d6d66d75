package etcd

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// setting is a flag of etcd that has an option of its own.
type setting struct {
	flag string
	// wasExperimental says that the flag has the prefix "experimental-" in 3.5, and not in 3.7. etcd
	// 3.6 takes either name, but refuses both together. Such a setting is passed in the environment,
	// since etcd ignores a variable that it does not know, but rejects an unknown flag.
	wasExperimental bool
	check           func(value string) error
	// values lists the values from which "raftcheck explore" samples; repeating a value makes it more
	// likely. "" stands for etcd's default.
	values []string
}

// settings returns the settings by the names of their options.
func settings() map[string]setting {
	return map[string]setting{
		// Without a snapshot, a member that starts replays all membership changes.
		"snapshot_count": {flag: "snapshot-count", check: checkCount,
			values: []string{"", "2", "10", "50", "200", "1000", "100000", "100000"}},
		// By default, only a follower that has missed 5,000 entries gets a snapshot.
		"catchup_entries": {flag: "snapshot-catchup-entries", wasExperimental: true, check: checkCount,
			values: []string{"", "10", "10", "10", "100"}},
		"compaction_batch": {flag: "compaction-batch-limit", wasExperimental: true, check: checkCount,
			values: []string{"", "", "10", "100"}},
		// With the check, etcd refuses membership changes until its peers have been connected for 5 s.
		"strict_reconfig": {flag: "strict-reconfig-check", check: oneOf("true", "false"),
			values: []string{"", "false", "false"}},
		// The interval says how far the database on disk may be behind the log.
		"batch_interval": {flag: "backend-batch-interval", check: checkDuration,
			values: []string{"", "", "10ms", "2s"}},
	}
}

func checkCount(value string) error {
	if n, err := strconv.Atoi(value); err != nil || n < 1 {
		return errors.New("want a positive number")
	}
	return nil
}

func checkDuration(value string) error {
	if d, err := time.ParseDuration(value); err != nil || d <= 0 {
		return errors.New("want a duration such as 100ms")
	}
	return nil
}

func oneOf(values ...string) func(string) error {
	return func(value string) error {
		if !slices.Contains(values, value) {
			return fmt.Errorf("want %s", strings.Join(values, " or "))
		}
		return nil
	}
}

// setOption sets an option that only changes how nodes start.
func (s *System) setOption(name, value string) error {
	check := settings()[name].check
	switch {
	case name == "timeouts":
		check = oneOf("normal", "short")
	case name == "names":
		check = oneOf("current", "experimental")
	case check == nil:
		return fmt.Errorf("etcd has no option %q; it has %s", name, Options)
	}
	if err := check(value); err != nil {
		return fmt.Errorf("option %s=%s of etcd: %w", name, value, err)
	}
	s.options[name] = value
	return nil
}

// flagsAndEnv returns the flags and variables for the options. The options args and env take
// precedence over the others.
func (s *System) flagsAndEnv() (flags []string, env map[string]string) {
	if s.options["timeouts"] == "short" {
		flags = []string{"--heartbeat-interval=20", "--election-timeout=200"}
	}
	env = map[string]string{}
	maps.Copy(env, s.env)
	all := settings()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		switch opt, value := all[name], s.options[name]; {
		case value == "" || s.userSets(opt.flag): // etcd refuses a flag together with its variable
		case !opt.wasExperimental:
			flags = append(flags, "--"+opt.flag+"="+value)
		case s.options["names"] == "experimental":
			env["ETCD_EXPERIMENTAL_"+variableOf(opt.flag)] = value
		default:
			env["ETCD_"+variableOf(opt.flag)] = value
		}
	}
	return append(flags, s.args...), env
}

// variableOf returns the name of a flag's environment variable, without the prefix.
func variableOf(flag string) string { return strings.ToUpper(strings.ReplaceAll(flag, "-", "_")) }

// userSets reports whether the option args or env sets a flag, under either of its names.
func (s *System) userSets(flag string) bool {
	words := slices.AppendSeq(slices.Clone(s.args), maps.Keys(s.env))
	return strings.Contains(variableOf(strings.Join(words, " ")), variableOf(flag))
}

// OptionValues implements [sut.Tunable].
func (s *System) OptionValues() map[string][]string {
	all := map[string][]string{
		"members": {"fixed", "change", "change", "change"},
		"names":   {"current", "experimental"},
		// Before 3.7, most runs with txns=fail are invalid, which would hide other bugs.
		"txns": append(slices.Repeat([]string{"succeed"}, 9), "fail"),
	}
	for name, opt := range settings() {
		if !s.userSets(opt.flag) {
			all[name] = opt.values
		}
	}
	return all
}

// Quick implements [sut.Quick]. It keeps what the user has set.
func (s *System) Quick() map[string]string {
	if s.userSets("heartbeat-interval") || s.userSets("election-timeout") {
		return nil
	}
	return map[string]string{"timeouts": "short",
		"snapshot_count": cmp.Or(s.options["snapshot_count"], "50")}
}

// Variants implements [sut.Varied]. It returns nil, since [System.OptionValues] has all settings.
func (s *System) Variants() []sut.Variant { return nil }

const (
	defaultRequestBytes = 1536 << 10
	// requestOverhead is the space reserved for the parts of a request other than its values.
	requestOverhead = 4 << 10
)

// MaxValueBytes implements [sut.Sized]. A compare-and-set has two values in one request.
func (s *System) MaxValueBytes() int {
	if s.userSets("max-request-bytes") {
		return 0
	}
	return (defaultRequestBytes - requestOverhead) / 2
}
