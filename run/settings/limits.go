package settings

import (
	"fmt"
	"time"

	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/timing"
)

// Limits returns the settings that bound outages.
func Limits(cfg *config.Config) (recovery, availability timing.Limit) {
	return recoveryFlag(cfg).limit(), availabilityFlag(cfg).limit()
}

// FixLimits sets the limits for outages to values that are used exactly.
func FixLimits(cfg *config.Config, recovery, availability time.Duration) {
	recoveryFlag(cfg).setExplicit(recovery)
	availabilityFlag(cfg).setExplicit(availability)
}

// ShareLimits gives two builds the same limits for outages; elections holds their election
// timeouts. If the user has set a limit for only one build, both builds get it. If both limits are
// automatic, both get the limit of the first build. If the user has set both, nothing changes.
func ShareLimits(builds [2]*config.Config, elections [2]time.Duration) {
	for _, flagOf := range []func(*config.Config) limitFlag{recoveryFlag, availabilityFlag} {
		first, second := flagOf(builds[0]), flagOf(builds[1])
		switch a, b := first.limit().For(elections[0]), second.limit().For(elections[1]); {
		case a == b:
		case second.limit().Auto:
			second.setExplicit(a)
		case first.limit().Auto:
			first.setExplicit(b)
		}
	}
}

func addLimitFlags(f *pflag.FlagSet, cfg *config.Config) {
	const auto = "auto allows 8 election timeouts plus 1s, but at most %s or 4 election timeouts, " +
		"whichever is longer"
	f.Var(recoveryFlag(cfg), "recovery-limit", "fail if a node or key is still unavailable this long "+
		"after the last fault has healed.\n"+fmt.Sprintf(auto, "15s"))
	f.Var(availabilityFlag(cfg), "availability-limit", "fail if the cluster has a quorum but does "+
		"not serve clients for this long.\n0 turns the check off. "+fmt.Sprintf(auto, "10s"))
}

// autoLimit is the argument of a limitFlag for a limit that follows the election timeout.
const autoLimit = "auto"

// limitFlag is a flag for the longest permitted outage: a duration, or "auto". The configuration
// stores "auto" as the default duration. If the user explicitly asks for that same duration,
// *isExplicit is set to tell the two apart.
type limitFlag struct {
	value        *time.Duration
	isExplicit   *bool
	defaultValue time.Duration
}

func recoveryFlag(cfg *config.Config) limitFlag {
	return limitFlag{&cfg.RecoveryLimit, &cfg.RecoveryLimitFixed, config.Default().RecoveryLimit}
}

func availabilityFlag(cfg *config.Config) limitFlag {
	return limitFlag{&cfg.AvailabilityLimit, &cfg.AvailabilityLimitFixed,
		config.Default().AvailabilityLimit}
}

func (f limitFlag) limit() timing.Limit {
	return timing.Limit{Value: *f.value, Auto: *f.value == f.defaultValue && !*f.isExplicit}
}

// String implements pflag.Value.
func (f limitFlag) String() string {
	if f.limit().Auto {
		return autoLimit
	}
	return f.value.String()
}

// Type implements pflag.Value.
func (limitFlag) Type() string { return "duration" }

// Set implements pflag.Value.
func (f limitFlag) Set(text string) error {
	if text == autoLimit {
		*f.value, *f.isExplicit = f.defaultValue, false
		return nil
	}
	d, err := time.ParseDuration(text)
	if err != nil {
		return fmt.Errorf("want a duration such as 30s, or %s", autoLimit)
	}
	f.setExplicit(d)
	return nil
}

// setExplicit sets a limit that is used exactly. Only the default duration could be confused with
// "auto", so isExplicit is set only for that duration.
func (f limitFlag) setExplicit(d time.Duration) { *f.value, *f.isExplicit = d, d == f.defaultValue }
