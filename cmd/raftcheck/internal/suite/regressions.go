package suite

import (
	"errors"
	"fmt"
	"path/filepath"

	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/regression"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/report"
)

// readRegressions finds the regression files that a list of files and directories names.
func (s *suiteFile) readRegressions(setting config.Setting) error {
	var paths []string
	if err := setting.Decode(&paths); err != nil {
		return err
	}
	for i, path := range paths {
		paths[i] = s.resolve(path)
	}
	var err error
	if s.regressions, err = regression.Find(paths...); err != nil {
		return setting.Wrong(err)
	}
	if s.regressions == nil {
		return setting.Errorf("want a directory of regression files, or a list of such files")
	}
	return nil
}

// regressionRuns returns the runs of each regression file, on each system of the suite that the file
// is for.
func (s *suiteFile) regressionRuns(overrides *pflag.FlagSet) (all []*suiteRun, err error) {
	var errs []error
	for _, path := range s.regressions {
		var runs []*suiteRun
		var err error
		for _, system := range s.axes[0] {
			var more []*suiteRun
			if more, err = s.runsOfRegression(path, system, overrides); err != nil {
				break
			}
			runs = append(runs, more...)
		}
		if err == nil && runs == nil {
			err = fmt.Errorf("%s is for a system that %s does not list; add the system to systems", path,
				s.path)
		}
		all, errs = append(all, runs...), append(errs, err)
	}
	return all, errors.Join(errs...)
}

// runsOfRegression returns the runs of a regression file on a system of the suite, or nil if the file
// is for another system. The suite says which build runs where, and the file says all the rest.
func (s *suiteFile) runsOfRegression(
	path string, system entry, overrides *pflag.FlagSet,
) (all []*suiteRun, err error) {
	cfg, _, err := s.settingsOf(overrides, system)
	if err != nil {
		return nil, err
	}
	t, err := regression.Read(path)
	if err != nil || !t.IsFor(cfg.System) {
		return nil, err
	}
	if t.Config.SystemOptions == nil {
		t.Config.SystemOptions = cfg.SystemOptions // which may include a password
	}
	if err := t.Prepare(s.catalog, campaign.Options{Store: cfg.Store, System: cfg.System,
		Image: cfg.Image, Binary: cfg.Binary, Dockerfile: cfg.Dockerfile, UpgradeTo: cfg.UpgradeTo,
		Runtime: cfg.Runtime, Fake: cfg.Fake,
	}); err != nil {
		return nil, err
	}
	name := filepath.ToSlash(filepath.Join(filepath.Base(filepath.Dir(path)), filepath.Base(path)))
	group := system.name + " " + name
	for n := 1; n <= t.Runs; n++ {
		spec, err := t.Spec(n)
		if err != nil {
			return nil, err
		}
		all = append(all, &suiteRun{spec: spec, SuiteRun: report.SuiteRun{
			Name: fmt.Sprintf("%s run %d", group, n), Group: group, Number: n, Place: "a regression test",
			System: system.name, Workload: spec.Config.Workload, FaultSet: name, Seed: spec.Config.Seed,
			TimeLimit: spec.Config.TimeLimit,
		}})
	}
	return all, nil
}
