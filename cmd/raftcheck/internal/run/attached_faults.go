package run

import (
	"cmp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/attached"
	"github.com/raftcheck/raftcheck/nemesis"
)

// checkSavedPlan returns an error if a running cluster cannot have a fault of the plan, which may
// be from a run with other commands or another runtime.
func (s *Spec) checkSavedPlan() error {
	if attached.Of(s.System) == nil {
		return nil
	}
	for _, f := range s.Faults {
		if err := nemesis.Suits(f, s.System); err != nil {
			return err
		}
	}
	return nil
}

// checkFamilies returns an error if the user has asked for families of faults, such as "partition",
// and a running cluster would get no fault at all.
func (s *Spec) checkFamilies() (err error) {
	if attached.Of(s.System) == nil || len(s.Faults) > 0 {
		return nil
	}
	for _, f := range s.catalog.Faults().Faults() {
		if isNamed(s.Config.Faults, f.Family()) {
			err = cmp.Or(err, s.Allows(f))
		}
	}
	return err
}

// tellNoFaults says so if the commands of a running cluster leave the groups of faults empty. It
// must be called before the plan is drawn.
func (r *running) tellNoFaults() {
	if attached.Of(r.System) != nil && r.Plan == nil && len(r.Faults) == 0 &&
		!slices.Contains(r.Config.Faults, "none") {
		r.say("this run injects no faults, since the system file has no commands for the group %s, "+
			"such as attach.kill and attach.start", strings.Join(r.Config.Faults, " or "))
	}
}
