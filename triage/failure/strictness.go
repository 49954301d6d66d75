package failure

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// Limits are the effective time limits of a run. Zero means no limit.
type Limits struct{ Boot, Recovery, Availability time.Duration }

// RequireLimits sets t.Limits to the limits on which the failure depends, taken from a run that
// showed it. A later run with looser limits cannot rule the failure out.
func (t *Target) RequireLimits(limits Limits) {
	t.Limits = Limits{}
	for _, name := range append([]string{t.Name.Kind}, t.Checkers...) {
		switch {
		case name == string(class.DoesNotStart):
			t.Limits.Boot = limits.Boot
		case cause.IsOutage(name), name == string(class.NodeHung), check.PromiseOf(name).Timed:
			t.Limits.Recovery, t.Limits.Availability = limits.Recovery, limits.Availability
		}
	}
}

// requireAlarms sets t.Alarms to the log patterns of r if the failure was detected only in the
// logs. A later run that does not look for those patterns cannot rule the failure out.
func (t *Target) requireAlarms(r Run) {
	var classes []class.Class
	for _, p := range r.Problems {
		if t.matches(&p) && p.Checker == (check.NodeHealth{}).Name() {
			classes = append(classes, class.Class(p.Class))
		}
	}
	showsWithoutLogs := slices.Contains(classes, class.NodeDied) ||
		slices.Contains(classes, class.DoesNotStart)
	if classes == nil || showsWithoutLogs {
		return
	}
	t.Alarms = &sut.Alarms{Off: r.Alarms.Off, Ignore: r.Alarms.Ignore}
	for _, p := range r.Alarms.Patterns {
		if slices.Contains(classes, class.Logged(p.Name)) {
			t.Alarms.Patterns = append(t.Alarms.Patterns, p)
		}
	}
}

// WhyWeaker says how a complete run was checked less strictly than the run that showed the failure,
// or is less likely to show it, or returns "". No run with such settings can pass.
func (t *Target) WhyWeaker(r Run) string {
	if whyIncomplete(r) != "" {
		return ""
	}
	if t.Promised != "" && !slices.Contains([]string{"", t.Promised, strongestPromise}, r.Promised) {
		return fmt.Sprintf("the failure broke the promise %q, but these settings promise %q", t.Promised,
			r.Promised)
	}
	if len(t.Runtimes) > 0 && r.Runtime != "" && !slices.Contains(t.Runtimes, r.Runtime) {
		return fmt.Sprintf("the failure rate was measured with --runtime %s, and may be lower with %s",
			t.Runtimes[0], r.Runtime)
	}
	for _, name := range t.Checkers {
		if result := r.resultOf(name); result == nil || result.Waived != "" {
			return "these settings do not check " + name
		}
	}
	return cmp.Or(whyLimitLooser("boot_limit", t.Limits.Boot, r.Limits.Boot),
		whyLimitLooser("recovery_limit", t.Limits.Recovery, r.Limits.Recovery),
		whyLimitLooser("availability_limit", t.Limits.Availability, r.Limits.Availability),
		whyFewerAlarms(t.Alarms, r.Alarms))
}

// resultOf returns the first result of a checker, or nil.
func (r *Run) resultOf(checker string) *check.Result {
	for i := range r.Results {
		if r.Results[i].Checker == checker {
			return &r.Results[i]
		}
	}
	return nil
}

// whyLimitLooser describes how a limit was raised or turned off since the failure showed, or
// returns "".
func whyLimitLooser(setting string, then, now time.Duration) string {
	switch {
	case then > 0 && now == 0:
		return fmt.Sprintf("the failure showed with %s %v, which is now off", setting, then)
	case then > 0 && now > then:
		return fmt.Sprintf("the failure showed with %s %v, which is now %v", setting, then, now)
	}
	return ""
}

// whyFewerAlarms names a change of the alarms that may hide a line of a log, or returns "".
func whyFewerAlarms(then *sut.Alarms, now sut.Alarms) string {
	if then == nil {
		return ""
	}
	const changed = "the failure showed with other alarms: the system now %s %q"
	for _, p := range then.Patterns {
		if !slices.Contains(now.Patterns, p) {
			return fmt.Sprintf(changed, "lacks or has changed the pattern", p.Name)
		}
	}
	for _, name := range now.Off {
		// Off matters only if a built-in alarm found the failure; then.Patterns is empty in that case.
		if len(then.Patterns) == 0 && !slices.Contains(then.Off, name) {
			return fmt.Sprintf(changed, "turns off", name)
		}
	}
	for _, expr := range now.Ignore {
		if !slices.Contains(then.Ignore, expr) {
			return fmt.Sprintf(changed, "ignores", expr)
		}
	}
	return ""
}
