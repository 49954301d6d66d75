package program

import (
	"cmp"
	_ "embed" // for the example
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/catalog"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/settings"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/report"
)

//go:embed suite.yaml
var suiteExample string

// suiteFile is a parsed suite file: lists of systems, workloads, sets of faults and seeds, of which
// every combination is run, and settings for all of them.
type suiteFile struct {
	catalog  catalog.Catalog // has what the file names
	path     string
	common   []config.Setting
	axes     [3][]variant // in the order of axisKeys
	seeds    []uint64
	newSeeds int
	fake     string // see [config.Config]
	owners   []report.Owner
}

// axisKeys are the keys of the combined lists, axisSettings the settings that plain entries set.
var (
	axisKeys     = []string{"systems", "workloads", "faults"}
	axisSettings = []string{"system", "workload", "faults"}
)

// variant is an entry of a list: a name, or named settings.
type variant struct {
	name     string
	settings []config.Setting
}

// readSuite reads a suite file. Every error names the line and the key.
func readSuite(path string) (*suiteFile, error) {
	all, err := config.ReadFile(path)
	if err != nil {
		return nil, err
	}
	s := &suiteFile{path: path}
	d := config.Default()
	known := settings.Flags(&d)
	var errs []error
	for _, setting := range all {
		key := setting.Key
		switch axis := slices.Index(axisKeys, key); {
		case key == "seeds":
			errs = append(errs, setting.Decode(&s.seeds))
		case key == "new_seeds":
			errs = append(errs, setting.Decode(&s.newSeeds))
			if s.newSeeds < 0 || s.newSeeds > maxReplays {
				errs = append(errs, setting.Errorf("%d: want 0 to %d", s.newSeeds, maxReplays))
			}
		case key == "owners":
			errs = append(errs, s.readOwners(setting))
		case axis >= 0:
			errs = append(errs, s.readAxis(axis, setting))
		case key == "system", key == "workload", key == "seed", key == "plan":
			errs = append(errs, setting.Wrong(
				errors.New("a suite takes a list here: use systems, workloads, seeds, and faults for plans")))
		case settings.Lookup(known, key) == nil:
			errs = append(errs, settings.Unknown(setting, known, "systems", "workloads", "seeds",
				"new_seeds", "owners"))
		default:
			s.common = append(s.common, setting)
		}
	}
	for i, def := range []string{d.System, d.Workload, strings.Join(d.Faults, ",")} {
		if s.axes[i] == nil {
			s.axes[i] = []variant{{name: def}}
		}
	}
	if s.seeds == nil && s.newSeeds == 0 {
		s.newSeeds = 1
	}
	return s, errors.Join(errs...)
}

// readOwners reads the owners of failures: a map from patterns, which match a failure or a system,
// to names.
func (s *suiteFile) readOwners(setting config.Setting) error {
	all, err := setting.Map()
	errs := []error{err}
	for _, e := range all {
		owner := report.Owner{Pattern: e.Key}
		errs = append(errs, e.Decode(&owner.Name))
		if _, err := regexp.Compile(e.Key); err != nil {
			errs = append(errs, e.Wrong(err))
		}
		s.owners = append(s.owners, owner)
	}
	return errors.Join(errs...)
}

// readAxis reads a list. An entry is a word, or a map of settings with a name.
func (s *suiteFile) readAxis(axis int, setting config.Setting) error {
	for _, e := range setting.List() {
		v, err := readVariant(e, axisSettings[axis])
		if err != nil {
			return err
		}
		if slices.ContainsFunc(s.axes[axis], func(o variant) bool { return o.name == v.name }) {
			return e.Wrong(fmt.Errorf("%q is listed twice; give one of them a different name", v.name))
		}
		s.axes[axis] = append(s.axes[axis], v)
	}
	if len(s.axes[axis]) == 0 {
		return setting.Wrong(errors.New("the list is empty; omit the key to use the default"))
	}
	return nil
}

// readVariant reads an entry: a single word, which is the value of the setting primaryKey, or
// a map of settings, which also needs a name unless it has that setting.
func readVariant(e config.Setting, primaryKey string) (v variant, err error) {
	fields, _ := e.Map() // none if it is a word
	isFault := func(f config.Setting) bool { return f.Key == "fault" }
	if fields == nil || slices.ContainsFunc(fields, isFault) {
		e.Key = primaryKey
		fields = []config.Setting{e}
	}
	known := settings.Flags(new(config.Default()))
	for _, f := range fields {
		if f.Key == "name" || f.Key == primaryKey && v.name == "" {
			if v.name, err = f.Text(); err != nil {
				return v, err
			}
		}
		switch {
		case f.Key == "name":
		case settings.Lookup(known, f.Key) == nil:
			return v, settings.Unknown(f, known, "name")
		default:
			v.settings = append(v.settings, f)
		}
	}
	if v.name == "" {
		return v, e.Wrong(fmt.Errorf("want a name: or a %s: key to identify the entry", primaryKey))
	}
	return v, nil
}

// runs returns all runs. It resolves all names, so that a mistake shows before the first run
// starts. Combinations that a system does not support are left out and listed in skipped. drawn are
// the new seeds, over are settings that override the file.
func (s *suiteFile) runs(
	drawn []uint64, over *pflag.FlagSet,
) (all []*suiteRun, skipped []string, err error) {
	var errs []error
	reported := map[string]bool{}
	order, why := s.order()
	for i, seed := range slices.Concat(s.seeds, drawn) {
		for j, pick := range order {
			r, err := s.assemble(pick, seed, over)
			if err == nil {
				r.Number, r.Place = i+1, why[j]
				if i > 0 {
					r.Place = "as before, with another seed"
				}
				all = append(all, r)
				continue
			}
			text := err.Error()
			if reported[text] {
				continue
			}
			reported[text] = true
			if _, unfit := errors.AsType[*run.UnfitError](err); unfit {
				skipped = append(skipped, text)
			} else {
				errs = append(errs, err)
			}
		}
	}
	if len(all) == 0 && len(errs) == 0 {
		errs = append(errs, fmt.Errorf("%s: no run is left: %s", s.path, strings.Join(skipped, "; ")))
	}
	return all, skipped, errors.Join(errs...)
}

// assemble returns the run of a combination and a seed.
func (s *suiteFile) assemble(pick [3]int, seed uint64, over *pflag.FlagSet) (*suiteRun, error) {
	r, cfg := &suiteRun{}, config.Default()
	flags := settings.Flags(&cfg)
	from := settings.Places{}
	var names []string
	said := s.common
	for i, at := range pick {
		names = append(names, s.axes[i][at].name)
		said = slices.Concat(said, s.axes[i][at].settings)
	}
	r.System, r.Workload, r.FaultSet = names[0], names[1], names[2]
	r.Group, r.Seed = strings.Join(names, " "), seed
	r.Name = fmt.Sprintf("%s seed %d", r.Group, seed)
	for _, setting := range said {
		flag := settings.Lookup(flags, setting.Key)
		from[flag.Name] = setting
		if err := settings.Set(flag, setting); err != nil {
			return nil, err
		}
	}
	over.VisitAll(func(f *pflag.Flag) {
		if f.Changed {
			delete(from, f.Name)
			_ = flags.Set(f.Name, f.Value.String()) // it was parsed before
		}
	})
	cfg.Seed, cfg.SeedDrawn = seed, !slices.Contains(s.seeds, seed)
	cfg.Fake = s.fake
	settings.Derive(&cfg, flags)
	r.TimeLimit = cfg.TimeLimit
	err := cfg.Validate()
	if err == nil {
		r.spec, err = run.Resolve(s.catalog, cfg, nil)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", r.Group, from.Locate(err))
	}
	return r, nil
}

// order returns the combinations, the most valuable first: each next one adds as many new entries
// as possible, then as many new pairs. A suite that ends early then only misses repetitions. why
// says what each combination adds.
func (s *suiteFile) order() (all [][3]int, why []string) {
	var left [][3]int
	for a := range s.axes[0] {
		for b := range s.axes[1] {
			for c := range s.axes[2] {
				left = append(left, [3]int{a, b, c})
			}
		}
	}
	seen := map[[3]int]bool{}          // -1 matches any entry
	parts := func(p [3]int) [][3]int { // single entries, then pairs
		return [][3]int{{p[0], -1, -1}, {-1, p[1], -1}, {-1, -1, p[2]},
			{p[0], p[1], -1}, {p[0], -1, p[2]}, {-1, p[1], p[2]}}
	}
	worth := func(p [3]int) (n int) {
		for i, part := range parts(p) {
			if !seen[part] {
				n += []int{10, 10, 10, 1, 1, 1}[i]
			}
		}
		return n
	}
	for len(left) > 0 {
		best := slices.MaxFunc(left, func(a, b [3]int) int { return worth(a) - worth(b) })
		brings := ""
		for _, part := range parts(best) {
			if !seen[part] && brings == "" {
				brings = "the first with " + s.called(part)
			}
			seen[part] = true
		}
		all = append(all, best)
		why = append(why, cmp.Or(brings, "the last combinations"))
		at := slices.Index(left, best)
		left = slices.Delete(left, at, at+1)
	}
	return all, why
}

// called names one or two entries of the lists; -1 matches any entry.
func (s *suiteFile) called(p [3]int) string {
	var names []string
	for axis, at := range p {
		if at >= 0 {
			names = append(names, s.axes[axis][at].name)
		}
	}
	return strings.Join(names, " and ")
}
