package regression

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/settings"
	"github.com/raftcheck/raftcheck/run/story"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// PrepareSaved is [Test.Prepare] for a plan that an earlier night saved for a failure that is not
// yet fixed. tonight has the settings of the current night.
//
// Such a plan comes from a cache and is not trusted. So it supplies only its steps and the
// [settings.Experiment] settings, and tonight supplies the rest. The error says why tonight's
// settings and faults do not allow the plan.
func (t *Test) PrepareSaved(c catalog.Catalog, tonight run.Spec) (err error) {
	saved := t.Config
	cfg := settings.Take(tonight.Config, saved, settings.Experiment)
	cfg = settings.Take(cfg, config.Default(), settings.Planning)
	cfg.Faults = []string{"none"} // the steps name their faults
	if saved.UpgradeTo == "" {
		cfg.UpgradeTo = ""
	} else if cfg.UpgradeTo == "" {
		return errors.New("it needs an upgrade, but the suite has no upgrade_to")
	}
	if cfg.SystemOptions, err = allowedOptions(saved.SystemOptions, tonight); err != nil {
		return err
	}
	if cfg.CrashStates, err = t.allowedCrashStates(tonight.Config.CrashStates); err != nil {
		return err
	}
	// An earlier release did not record which promise was broken. Any weaker promise might therefore
	// hide the failure of such a plan, and make it look fixed.
	if len(t.Target.Checkers) == 0 && mayPromiseLess(cfg, saved) {
		return errors.New("the suite has changed reads, consistency or waive since the plan was saved")
	}
	t.Config = cfg
	if err := t.Prepare(c, campaign.OptionsFor(cfg)); err != nil {
		return err
	}
	// If a failure depends on a limit, [Test.Write] saves the value of the limit. Earlier releases
	// left the limit automatic, so compute its value here.
	election := capability.Of(t.system).ElectionTimeout
	recovery, availability := settings.Limits(&saved)
	t.Target.RequireLimits(failure.Limits{Boot: saved.BootLimit, Recovery: recovery.For(election),
		Availability: availability.For(election)})
	return t.restrictFaults(tonight.Faults)
}

// allowedOptions returns the saved options with tonight's secrets. An option may name a program, so
// each value must be one that tonight's files have.
func allowedOptions(saved map[string]string, tonight run.Spec) (map[string]string, error) {
	given := tonight.Config.SystemOptions
	effective := catalog.EffectiveOptions(tonight.Config, tonight.System)
	offered, all := explore.OptionsOf(tonight, given), map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(saved)) {
		value, has := effective[name]
		switch isUnchanged := has && value == saved[name]; {
		case catalog.IsSecret(tonight.Config, tonight.System, name): // added below
		case isUnchanged || offered.Offers(name, saved[name]):
			all[name] = saved[name]
		default:
			return nil, fmt.Errorf("it needs the option %s=%s, which the suite or the system no longer "+
				"allows", name, saved[name])
		}
	}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if catalog.IsSecret(tonight.Config, tonight.System, name) {
			all[name] = given[name]
		} else if _, has := saved[name]; !has {
			return nil, fmt.Errorf("it ran without the option %s, which the suite now sets", name)
		}
	}
	return all, nil
}

// allowedCrashStates returns the setting crash_states for the plan: the saved value if tonight's
// value allows it, and otherwise tonight's value. In the second case it returns an error if the
// failure needs the saved value.
func (t *Test) allowedCrashStates(tonight string) (string, error) {
	switch saved := t.Config.CrashStates; {
	case !run.TestsCrashStates(t.Config) || slices.Contains([]string{"", "all", saved}, tonight):
		return saved, nil
	case slices.Contains(t.Target.Checkers, crashstate.Checker):
		return "", fmt.Errorf("it needs crash_states: %s, but the suite has %s", saved, tonight)
	}
	return tonight, nil
}

// mayPromiseLess reports whether cfg may weaken or waive a promise that other makes.
func mayPromiseLess(cfg, other config.Config) bool {
	isNew := func(name string) bool { return !slices.Contains(other.Waive, name) }
	return cfg.Reads != other.Reads || cfg.Consistency != other.Consistency ||
		slices.ContainsFunc(cfg.Waive, isNew)
}

// restrictFaults removes each step of a prepared test that a suite with these faults does not
// allow. It fails if the failure may need such a step.
func (t *Test) restrictFaults(faults []nemesis.Fault) error {
	space := explore.Space{Faults: faults, System: t.system}
	isDropped := func(s nemesis.Step) bool { return s.IsFault() && !space.Allows(s) }
	for _, step := range t.Steps() {
		if isDropped(step) && slices.Contains(t.Target.Faults, step.Fault) {
			return fmt.Errorf("it needs the fault %s, which the suite no longer has", step.Fault)
		}
	}
	if t.IsStory() {
		t.Schedule = new(story.Of(slices.DeleteFunc(t.Steps(), isDropped)))
	} else if t.Schedule != nil {
		t.Schedule.Steps = slices.DeleteFunc(t.Steps(), isDropped)
	}
	return nil
}
