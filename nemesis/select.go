package nemesis

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
)

// Needs returns the capabilities that a machine needs for f, by their names in package wire.
// [Suits] checks what f needs of a system.
func Needs(f Fault) []string { return definitionOf(f).needs }

// Suits returns nil if s supports the fault f, and otherwise an error that names the missing
// feature, and the keys that would add the feature to the file of s.
func Suits(f Fault, s sut.System) error {
	def, missing := definitionOf(f), ""
	if err := def.checkCommands(s); err != nil {
		return err
	}
	if def.missingFeature != nil {
		missing = def.missingFeature(s)
	}
	caps := capability.Of(s)
	needsLeader := def.reactive || !slices.ContainsFunc(f.Targets(), needsNoLeader)
	if missing == "" && caps.Leaderless && needsLeader {
		missing = string(sut.FeatureLeader)
	}
	if missing == "" {
		return nil
	}
	feature, event, forEvent := strings.Cut(missing, withEvent)
	if why := whyUnobservable(s, event); forEvent && why != "" {
		return fmt.Errorf("the fault %s needs the event %s; %s", f.Name(), event, why)
	}
	if keys := caps.KeysFor(sut.Feature(feature)); keys != "" {
		return fmt.Errorf("the fault %s needs %s; to support that, the system file of %s needs %s",
			f.Name(), missing, s.Name(), keys)
	}
	return fmt.Errorf("the fault %s needs %s; %s does not support that", f.Name(), missing, s.Name())
}

// IsTentative reports whether only a run can show if f works with s. Such a fault should be used
// only on request: if it is always skipped, the verdict is unknown. On a cluster that raftcheck
// attaches to, faults that may do more than the user expects are tentative too.
func IsTentative(f Fault, s sut.System) bool {
	def := definitionOf(f)
	mustBeNamed := def.commands.onlyNamed && injectsByCommands(s)
	return mustBeNamed || def.tentative != nil && def.tentative(s)
}

// needsNoLeader reports whether a target can be resolved without knowing the leader.
func needsNoLeader(t Target) bool {
	switch t {
	case Leader, Follower, LeaderMinority, FollowerMinority, subject, third, others:
		return false
	}
	return true
}

// SparesMajority returns nil if f can leave a majority of the members working, and an error if it
// never does.
func SparesMajority(f Fault) error {
	rule := definitionOf(f).majority
	if rule == alwaysKept || rule == keptByTarget && slices.ContainsFunc(f.Targets(), leavesMajority) {
		return nil
	}
	return fmt.Errorf("the fault %s never leaves a healthy quorum", f.Name())
}

// leavesMajority reports whether a target is less than a majority.
func leavesMajority(t Target) bool { return t != All && t != Majority }

// Fits reports whether a cluster of n nodes is large enough for f.
func Fits(f Fault, n int) bool {
	return n >= definitionOf(f).minNodes && len(targetsOf(f, n)) > 0
}

// targetsOf returns the targets of f that exist in a cluster of n nodes.
func targetsOf(f Fault, n int) []Target {
	return slices.DeleteFunc(slices.Clone(f.Targets()), func(t Target) bool {
		isMinority := t == Minority || t == FollowerMinority
		return t == Follower && n < 2 || isMinority && n < 3
	})
}

// IsUsual reports whether the fault is of the group "usual".
func IsUsual(f Fault) bool { return definitionOf(f).isInGroup(usualGroup) }

// IsEssential reports whether a run of the group "default" keeps the fault when it has no time for
// the whole group. A partition, a pause and a clock skew are essential.
func IsEssential(f Fault) bool { return definitionOf(f).essential }

// isInGroup reports whether a fault is in the group or family with the given name.
func (f fault) isInGroup(name string) bool {
	return slices.Contains(f.groups, name) || !f.optional && (name == "all" || name == f.family)
}

// Select returns the faults for a list of names: names of faults, families, "default", "standard",
// "usual", "all" or "none". From a group it selects the faults for which a cluster of n nodes is
// large enough. Parameters may follow a name, see [Spec]; the parameters of a group apply to each
// of its faults. The error for an unknown name suggests a similar one.
func (c Catalog) Select(names []string, n int) ([]Fault, error) {
	return c.SelectFor(names, n, func(Fault) error { return nil })
}

// SelectFor is [Catalog.Select] for a run in which some faults cannot be injected: suits returns an
// error for such a fault. SelectFor omits the fault from groups, and returns the error if the fault
// is named.
func (c Catalog) SelectFor(names []string, n int, suits func(Fault) error) ([]Fault, error) {
	var chosen []Fault
	for _, text := range names {
		name, params, err := parseSpec(text)
		if err != nil {
			return nil, err
		}
		found := name == "none"
		for _, f := range c.Faults() {
			if name != f.Name() && !definitionOf(f).isInGroup(name) {
				continue
			}
			found = true
			if name != f.Name() && (!Fits(f, n) || suits(f) != nil) {
				continue
			}
			if err := suits(f); err != nil {
				return nil, err
			}
			f, err := configure(f, params)
			if err != nil {
				return nil, err
			}
			has := func(g Fault) bool { return Spec(g) == Spec(f) }
			if !slices.ContainsFunc(chosen, has) {
				chosen = append(chosen, f)
			}
		}
		if !found {
			return nil, c.unknownFaultError(name)
		}
	}
	if slices.Contains(names, "none") && len(names) > 1 {
		return nil, errors.New(`the fault "none" cannot be combined with other faults`)
	}
	return chosen, nil
}

// The groups that a fault may list. The group "default" omits the usual faults that start a new
// node or several in turn, which takes seconds on Docker.
const defaultGroup, standardGroup, usualGroup = "default", "standard", "usual"

// standardGroups returns the groups of a standard fault.
func standardGroups() []string { return []string{defaultGroup, standardGroup, usualGroup} }

// groupNames returns the groups of faults that are not families.
func groupNames() []string { return append(standardGroups(), "all", "none") }
