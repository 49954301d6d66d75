package suite

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/command/regression"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/triage/night"
)

// readRegressions finds the regression files that a list of files and directories names.
func (sf *suiteFile) readRegressions(setting yamldoc.Value) error {
	var paths []string
	if err := setting.Decode(&paths); err != nil {
		return err
	}
	for i, path := range paths {
		paths[i] = sf.resolvePath(path)
	}
	var err error
	if sf.regressions, err = regression.Find(paths...); err != nil {
		return setting.Wrong(err)
	}
	if sf.regressions == nil {
		return setting.Errorf("want a directory of regression files, or a list of such files")
	}
	return nil
}

// findDefaultRegressions finds the regression files beside a suite file that names none.
func (sf *suiteFile) findDefaultRegressions() (err error) {
	if sf.regressions == nil {
		sf.regressions, err = regression.FindDefault(filepath.Dir(sf.path))
	}
	return err
}

// regressionRuns returns the runs of each regression file, on each system of the suite that the
// file is for.
func (sf *suiteFile) regressionRuns(overrides *pflag.FlagSet) (all []*suiteRun, err error) {
	var errs []error
	for _, path := range sf.regressions {
		runs, err := sf.runsOfRegression(path, overrides)
		all = append(all, runs...)
		errs = append(errs, err)
	}
	return all, errors.Join(errs...)
}

// runsOfRegression is [suiteFile.regressionRuns] for one file.
func (sf *suiteFile) runsOfRegression(
	path string, overrides *pflag.FlagSet,
) (all []*suiteRun, err error) {
	t, err := regression.Read(path)
	if err != nil {
		return nil, err
	}
	for _, system := range sf.axes[0] {
		cfg, _, err := sf.settingsOf(config.Default(), overrides, system)
		if err != nil {
			return nil, err
		}
		if !t.IsFor(cfg.System) {
			continue
		}
		runs, err := sf.runsOn(system.name, cfg, *t)
		if err != nil {
			return nil, err
		}
		all = append(all, runs...)
	}
	if all == nil {
		return nil, fmt.Errorf("%s is for the system %s, which %s does not list in systems", path,
			t.Config.System, sf.path)
	}
	return all, nil
}

// runsOn returns the runs of a test on the named system of the suite. cfg says which build runs
// where, and the test says all the rest.
func (sf *suiteFile) runsOn(
	system string, cfg config.Config, t regression.Test,
) (all []*suiteRun, err error) {
	t.Config.SuiteSystem = system
	if err := t.Prepare(sf.catalog, campaign.OptionsFor(cfg)); err != nil {
		return nil, err
	}
	// The name is the same wherever the suite is started.
	name := cmp.Or(resultfiles.RelativeLink(filepath.Dir(sf.path), t.Path), t.Path)
	group := system + " " + name
	for n := 1; n <= t.Runs; n++ {
		spec, err := t.NthRun(n).Resolve(sf.catalog)
		if err != nil {
			return nil, err
		}
		all = append(all, &suiteRun{spec: spec, test: &t, Run: night.Run{
			Name: fmt.Sprintf("%s run %d", group, n), Group: group, Number: n, Place: "a regression test",
			System: system, Workload: spec.Config.Workload, FaultSet: name, Seed: spec.Config.Seed,
			TimeLimit: spec.Config.TimeLimit, Attached: !spec.Rights().CreatesNodes,
		}})
	}
	return all, nil
}
