package suite

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/settings"
	"github.com/raftcheck/raftcheck/triage/night"
)

// suiteFile is a parsed suite file. It has lists of systems, workloads, sets of faults and seeds,
// of which every combination is run, and settings that all runs share.
type suiteFile struct {
	catalog  catalog.Catalog // has the systems, workloads and faults that the file names
	path     string
	common   []yamldoc.Value
	axes     [3][]entry // in the order of axisKeys
	seeds    []uint64
	newSeeds int
	fake     string // see [config.Config]
	owners   []night.Owner
	known    string // the path of the file of known issues, or ""
	// regressions are the paths of the regression files to run.
	regressions []string
	// search has the settings of the search; it is nil if the file asks for no search.
	search *entry
	budget time.Duration
	// controls reports that the night runs controls. acceptedMisses names the controls whose injected
	// bugs may go undetected.
	controls       bool
	acceptedMisses []string
	// retention is nil if the file asks to remove no runs.
	retention *retentionRule
}

// OwnKeys are the keys of a suite file that are not settings of a run.
var OwnKeys = []string{"systems", "workloads", "seeds", "new_seeds", "owners", "regressions",
	"search", "budget", "controls", "retention", "known"}

// axisKeys are the keys of the lists whose entries are combined. primarySettings has for each list
// the setting that an entry sets if the entry is a single word.
var (
	axisKeys        = []string{"systems", "workloads", "faults"}
	primarySettings = []string{"system", "workload", "faults"}
)

// entry is an entry of the list of systems, workloads or faults: a name, and the settings that the
// name stands for.
type entry struct {
	name     string
	settings []yamldoc.Value
}

// readSuiteFile reads a suite file. Every error names the line and the key.
func readSuiteFile(path string) (*suiteFile, error) {
	all, err := config.ReadFile(path)
	if err != nil {
		return nil, err
	}
	sf := &suiteFile{path: path}
	defaults := config.Default()
	flags := settings.Flags(&defaults)
	var errs []error
	for _, setting := range all {
		key := setting.Key
		switch axis := slices.Index(axisKeys, key); {
		case key == "seeds":
			errs = append(errs, setting.Decode(&sf.seeds))
		case key == "new_seeds":
			errs = append(errs, setting.Decode(&sf.newSeeds))
			if sf.newSeeds < 0 || sf.newSeeds > campaign.MaxRuns {
				errs = append(errs, setting.Errorf("%d: want 0 to %d", sf.newSeeds, campaign.MaxRuns))
			}
		case key == "owners":
			errs = append(errs, sf.readOwners(setting))
		case key == "known":
			errs = append(errs, setting.Decode(&sf.known))
		case key == "regressions":
			errs = append(errs, sf.readRegressions(setting))
		case key == "search":
			errs = append(errs, sf.readSearch(setting))
		case key == "controls":
			errs = append(errs, sf.readControls(setting))
		case key == "retention":
			errs = append(errs, sf.readRetention(setting))
		case key == "budget":
			errs = append(errs, sf.readBudget(setting))
		case axis >= 0:
			errs = append(errs, sf.readAxis(axis, setting))
		case key == "system", key == "workload", key == "seed", key == "plan":
			errs = append(errs, setting.Wrong(
				errors.New("a suite takes lists instead of this key: use \"systems\", \"workloads\" or "+
					"\"seeds\", and list plans under \"faults\"")))
		case settings.Lookup(flags, key) == nil:
			errs = append(errs, settings.Unknown(setting, flags, OwnKeys...))
		default:
			sf.common = append(sf.common, setting)
		}
	}
	if sf.known != "" && !filepath.IsAbs(sf.known) {
		sf.known = filepath.Join(filepath.Dir(path), sf.known)
	}
	if sf.search != nil {
		sf.budget = cmp.Or(sf.budget, explore.NightBudget)
		errs = append(errs, sf.findDefaultRegressions())
	}
	noMatrix := (sf.regressions != nil || sf.search != nil) && sf.axes[1] == nil && sf.axes[2] == nil
	defaultNames := []string{defaults.System, defaults.Workload, strings.Join(defaults.Faults, ",")}
	for i, def := range defaultNames {
		if sf.axes[i] == nil {
			sf.axes[i] = []entry{{name: def}}
		}
	}
	if sf.seeds == nil && sf.newSeeds == 0 && !noMatrix {
		sf.newSeeds = 1
	}
	return sf, errors.Join(errs...)
}

func (sf *suiteFile) readBudget(setting yamldoc.Value) error {
	err := setting.Decode(&sf.budget)
	if err == nil && sf.budget <= 0 {
		err = setting.Errorf("%v: want a positive duration, such as 1h", sf.budget)
	}
	return err
}

// readSearch reads the key search: true, false, or a map of settings that only the search has.
func (sf *suiteFile) readSearch(setting yamldoc.Value) error {
	if !setting.IsMap() {
		var on bool
		if setting.Decode(&on) != nil {
			return setting.Errorf("want true, false, or settings such as {faults: [network]}")
		}
		if on {
			sf.search = &entry{}
		}
		return nil
	}
	fields, err := setting.Map()
	sf.search = &entry{settings: fields}
	flags := settings.Flags(new(config.Default()))
	for _, f := range fields {
		switch {
		case f.Key == "seed", f.Key == "plan":
			return f.Errorf("a search chooses its own seeds and plans at random")
		case slices.Contains([]string{"system", "binary", "image", "dockerfile"}, f.Key):
			return f.Errorf("set it in an entry of systems")
		case settings.Lookup(flags, f.Key) == nil:
			return settings.Unknown(f, flags)
		}
	}
	return err
}

// readOwners reads the owners of failures: a map from a pattern to the name of an owner. A pattern
// matches the name of a failure or of a system.
func (sf *suiteFile) readOwners(setting yamldoc.Value) error {
	all, err := setting.Map()
	errs := []error{err}
	for _, e := range all {
		owner := night.Owner{Pattern: e.Key}
		errs = append(errs, e.Decode(&owner.Name))
		if _, err := regexp.Compile(e.Key); err != nil {
			errs = append(errs, e.Wrong(err))
		}
		sf.owners = append(sf.owners, owner)
	}
	return errors.Join(errs...)
}

// readAxis reads the list of systems, workloads or faults.
func (sf *suiteFile) readAxis(axis int, setting yamldoc.Value) error {
	for _, e := range setting.List() {
		v, err := readEntry(e, primarySettings[axis])
		if err != nil {
			return err
		}
		if slices.ContainsFunc(sf.axes[axis], func(o entry) bool { return o.name == v.name }) {
			return e.Wrong(fmt.Errorf("%q is listed twice; give one of them a different name", v.name))
		}
		sf.axes[axis] = append(sf.axes[axis], v)
	}
	if len(sf.axes[axis]) == 0 {
		return setting.Wrong(errors.New("the list is empty; omit the key to use the default"))
	}
	return nil
}

// readEntry reads an entry of a list. An entry is either a single word, which is the value of the
// setting primaryKey, or a map of settings. A map needs the key "name" unless it has primaryKey.
func readEntry(e yamldoc.Value, primaryKey string) (v entry, err error) {
	fields, _ := e.Map() // nil if the entry is a word
	isFault := func(f yamldoc.Value) bool { return f.Key == "fault" }
	if fields == nil || slices.ContainsFunc(fields, isFault) {
		e.Key = primaryKey
		fields = []yamldoc.Value{e}
	}
	flags := settings.Flags(new(config.Default()))
	for _, f := range fields {
		if f.Key == "name" || f.Key == primaryKey && v.name == "" {
			if v.name, err = f.Text(); err != nil {
				return v, err
			}
		}
		switch {
		case f.Key == "name":
		case settings.Lookup(flags, f.Key) == nil:
			return v, settings.Unknown(f, flags, "name")
		default:
			v.settings = append(v.settings, f)
		}
	}
	if v.name == "" {
		return v, e.Wrong(fmt.Errorf("the entry needs the key \"name\" or \"%s\"", primaryKey))
	}
	return v, nil
}
