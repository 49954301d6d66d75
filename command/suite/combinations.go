package suite

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/settings"
)

// runs returns the runs of the regression files, and a run for each combination and seed. It
// resolves all names, so that an error shows before the first run starts. Combinations that a
// system does not support are left out and listed in skipped. newSeeds are random seeds, used in
// addition to the seeds in the file, and overrides are the settings that override the file.
func (sf *suiteFile) runs(
	newSeeds []uint64, overrides *pflag.FlagSet,
) (all []*suiteRun, skipped []string, err error) {
	all, err = sf.regressionRuns(overrides)
	errs := []error{err}
	reported := map[string]bool{}
	order, placeReasons := sf.order()
	for i, seed := range slices.Concat(sf.seeds, newSeeds) {
		for j, pick := range order {
			runs, err := sf.runsOf(pick, seed, overrides)
			if err == nil {
				for _, r := range runs {
					r.Number, r.Place = i+1, placeReasons[j]
					if i > 0 {
						r.Place = "the same combination with another seed"
					}
				}
				all = append(all, runs...)
				continue
			}
			text := err.Error()
			if reported[text] {
				continue
			}
			reported[text] = true
			if _, unsupported := errors.AsType[*run.UnsupportedWorkloadError](err); unsupported {
				skipped = append(skipped, text)
			} else {
				errs = append(errs, err)
			}
		}
	}
	if len(all) == 0 && sf.search == nil && errors.Join(errs...) == nil {
		errs = append(errs, fmt.Errorf("%s: every run was skipped: %s",
			sf.path, strings.Join(skipped, "; ")))
	}
	return all, skipped, errors.Join(errs...)
}

// runsOf returns the runs of a combination and a seed. pick holds the indexes of the system, the
// workload and the set of faults. After the workload "mixed" comes a run with the store's own
// requests, unless the file lists their workload itself.
func (sf *suiteFile) runsOf(
	pick [3]int, seed uint64, overrides *pflag.FlagSet,
) ([]*suiteRun, error) {
	entries := []entry{sf.axes[0][pick[0]], sf.axes[1][pick[1]], sf.axes[2][pick[2]]}
	r, err := sf.assemble(entries, seed, overrides, false)
	listsAPI := slices.ContainsFunc(sf.axes[1], func(e entry) bool { return e.name == api.Workload })
	if err != nil || !r.spec.OmitsAPI() || listsAPI {
		return []*suiteRun{r}, err
	}
	withAPI, err := sf.assemble(entries, seed, overrides, true)
	return []*suiteRun{r, withAPI}, err
}

// assemble returns the run of a seed and the entries of a system, a workload and a set of faults.
// With sendsAPI, the run sends the store's own requests in place of the entry's workload.
func (sf *suiteFile) assemble(
	entries []entry, seed uint64, overrides *pflag.FlagSet, sendsAPI bool,
) (*suiteRun, error) {
	r := &suiteRun{entries: entries}
	r.System, r.Workload, r.FaultSet = entries[0].name, entries[1].name, entries[2].name
	if sendsAPI {
		r.Workload += "/" + api.Workload
	}
	r.Group = r.System + " " + r.Workload + " " + r.FaultSet
	r.Seed = seed
	r.Name = fmt.Sprintf("%s seed %d", r.Group, seed)
	cfg, positions, err := sf.settingsOf(config.Default(), overrides, r.entries...)
	if err != nil {
		return nil, err
	}
	cfg.Seed, cfg.SeedDrawn = seed, !slices.Contains(sf.seeds, seed)
	cfg.SuiteWorkload = r.Workload
	if sendsAPI {
		cfg.Workload = api.Workload
	}
	r.TimeLimit = cfg.TimeLimit
	err = cfg.Validate()
	if err == nil {
		r.spec, err = run.Resolve(sf.catalog, cfg)
	}
	if _, given := positions["nodes"]; given && err == nil {
		err = r.spec.CheckNodeCount(cfg.Nodes)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", r.Group, positions.Locate(err))
	}
	r.spec.SendAllWrites()
	r.Attached = !r.spec.Rights().CreatesNodes
	return r, nil
}

// settingsOf returns cfg with the settings that the file, some of its entries and the overrides
// give, and where each is set. The first entry is that of the system.
func (sf *suiteFile) settingsOf(
	cfg config.Config, overrides *pflag.FlagSet, entries ...entry,
) (config.Config, settings.Positions, error) {
	positions := settings.Positions{}
	flags := settings.Flags(&cfg)
	given := sf.common
	for _, e := range entries {
		given = slices.Concat(given, e.settings)
	}
	for _, setting := range given {
		flag := settings.Lookup(flags, setting.Key)
		positions[flag.Name] = setting
		if err := settings.Set(flag, setting); err != nil {
			return cfg, nil, err
		}
	}
	overrides.VisitAll(func(f *pflag.Flag) {
		if flag := flags.Lookup(f.Name); flag != nil && f.Changed {
			delete(positions, f.Name)
			_ = settings.Copy(flag, f) // the value was parsed before
		}
	})
	cfg.Fake, cfg.SuiteSystem = sf.fake, entries[0].name
	sf.resolvePaths(&cfg)
	settings.Derive(&cfg, flags)
	return cfg, positions, nil
}

// order returns the combinations in greedy order of coverage: each combination adds as many
// untested systems, workloads and sets of faults as possible, and then as many untested pairs of
// them. A suite that is cut short therefore skips the runs that add the least coverage. why says
// what each combination adds.
func (sf *suiteFile) order() (all [][3]int, why []string) {
	var remaining [][3]int
	for a := range sf.axes[0] {
		for b := range sf.axes[1] {
			for c := range sf.axes[2] {
				remaining = append(remaining, [3]int{a, b, c})
			}
		}
	}
	covered := map[[3]int]bool{}         // the covered entries and pairs; -1 leaves out an axis
	subsets := func(p [3]int) [][3]int { // single entries, then pairs
		return [][3]int{{p[0], -1, -1}, {-1, p[1], -1}, {-1, -1, p[2]},
			{p[0], p[1], -1}, {p[0], -1, p[2]}, {-1, p[1], p[2]}}
	}
	score := func(p [3]int) (n int) {
		for i, subset := range subsets(p) {
			if !covered[subset] {
				n += []int{10, 10, 10, 1, 1, 1}[i] // one new entry outweighs all new pairs
			}
		}
		return n
	}
	for len(remaining) > 0 {
		best := slices.MaxFunc(remaining, func(a, b [3]int) int { return score(a) - score(b) })
		reason := ""
		for _, subset := range subsets(best) {
			if !covered[subset] && reason == "" {
				reason = "the first run with " + sf.namesOf(subset)
			}
			covered[subset] = true
		}
		all = append(all, best)
		why = append(why, cmp.Or(reason, "one of the remaining combinations"))
		index := slices.Index(remaining, best)
		remaining = slices.Delete(remaining, index, index+1)
	}
	return all, why
}

// namesOf returns the names of the entries that p selects; -1 leaves out an axis.
func (sf *suiteFile) namesOf(p [3]int) string {
	var names []string
	for axis, index := range p {
		if index >= 0 {
			names = append(names, sf.axes[axis][index].name)
		}
	}
	return strings.Join(names, " and ")
}
