package run

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/harness/sut/rights"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// Rights returns what raftcheck may do with the cluster of the run.
func (s *Spec) Rights() rights.Set { return rights.On(s.Config.Runtime) }

// checkAttaching validates the settings of a run on a cluster that is already running. The user
// must have named the cluster's system file, and no setting may need nodes that raftcheck starts
// itself. runtime is the value of --runtime, before the system file overrode it.
func (s *Spec) checkAttaching(c catalog.Catalog, runtime string) error {
	cfg := s.Config
	switch {
	case s.InMemory() && !catalog.RightsOf(cfg.System).CreatesNodes:
		return settingError("runtime", catalog.NeedsFreshNodes("--runtime fake", cfg.System))
	case s.Rights().CreatesNodes:
		return nil
	case attachspec.Of(s.System) == nil:
		return settingError("runtime", exit.WithHint(fmt.Errorf("the runtime attach needs a system "+
			"file with the key attach, which %s lacks", cfg.System),
			"omit --runtime, or see docs/reference/RUNTIMES.md"))
	case cfg.Control != "":
		return catalog.NeedsFreshNodes("a control", cfg.System)
	}
	if err := c.CheckNamed(cfg); err != nil {
		return settingError("system", err)
	}
	for _, flag := range []struct{ name, value, allowed string }{
		{"runtime", runtime, attachspec.Runtime}, {"image", cfg.Image, ""}, {"binary", cfg.Binary, ""},
		{"dockerfile", cfg.Dockerfile, ""}, {"upgrade-to", cfg.UpgradeTo, ""},
		{"crash-states", cfg.CrashStates, "none"},
	} {
		if flag.value != "" && flag.value != flag.allowed {
			return settingError(strings.ReplaceAll(flag.name, "-", "_"), exit.WithHint(
				catalog.NeedsFreshNodes("--"+flag.name+" "+flag.value, cfg.System), "omit this setting"))
		}
	}
	return nil
}

// CheckNodeCount returns an error if the run's cluster is already running, and does not have the
// number of nodes that the user or a saved plan asks for.
func (s *Spec) CheckNodeCount(nodes int) error {
	if s.Rights().CreatesNodes || nodes == s.Config.Nodes {
		return nil
	}
	return settingError("nodes", fmt.Errorf("the run asks for %d nodes, but the running cluster "+
		"of %s has %d", nodes, s.Config.System, s.Config.Nodes))
}

// checkSavedPlan returns an error if the plan has a fault that the running cluster does not
// support. The plan may have been saved by a run with other attach commands or another runtime.
func (s *Spec) checkSavedPlan() error {
	if s.Rights().CreatesNodes {
		return nil
	}
	for _, f := range s.Faults {
		if err := nemesis.Suits(f, s.System); err != nil {
			return err
		}
	}
	return nil
}

// UsesMaintenance reports whether the run has the fault maintenance.
func (s *Spec) UsesMaintenance() bool {
	return slices.ContainsFunc(s.Faults,
		func(f nemesis.Fault) bool { return f.Name() == faultname.Maintenance })
}

// CheckMaintenance returns an error if the run would be aborted at its first maintenance task.
// hint says how the user can allow such tasks.
func (q *Request) CheckMaintenance(hint string) error {
	if q.Rights().CreatesNodes || q.MayMaintain || !q.UsesMaintenance() {
		return nil
	}
	return exit.WithHint(errors.New("the plan runs maintenance tasks, such as a compaction, which "+
		"affect all data in the running cluster"), hint)
}

// checkFamilies returns an error if the user has asked for a family of faults, such as "partition",
// and the running cluster supports no fault of that family.
func (s *Spec) checkFamilies() (err error) {
	if s.Rights().CreatesNodes {
		return nil
	}
	for _, f := range s.catalog.Faults().Faults() {
		inFamily := func(chosen nemesis.Fault) bool { return chosen.Family() == f.Family() }
		if isNamed(s.Config.Faults, f.Family()) && !slices.ContainsFunc(s.Faults, inFamily) {
			err = cmp.Or(err, s.Allows(f))
		}
	}
	return err
}

func (s *Spec) canStopButNotKill() bool {
	c := attachspec.Of(s.System)
	return c != nil && c.Can(attachspec.Stop) && !c.Can(attachspec.Kill)
}
