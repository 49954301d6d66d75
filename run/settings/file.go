package settings

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

// formerKeys maps the keys that files of earlier releases have to today's keys.
var formerKeys = map[string]string{"overlap": "max_concurrent_faults", "store": "runs_dir"}

// Lookup returns the flag for the key of a setting in a file, or nil.
func Lookup(flags *pflag.FlagSet, key string) *pflag.Flag {
	if strings.Contains(key, "-") {
		return nil
	}
	return flags.Lookup(flagName(key))
}

// flagName returns the name of the flag for a key.
func flagName(key string) string {
	if key == "system_options" {
		return "system-option" // the name of the flag is singular
	}
	return strings.ReplaceAll(cmp.Or(formerKeys[key], key), "_", "-")
}

// Keys returns the documented keys of a flag, the preferred key first.
func Keys(flag *pflag.Flag) (keys []string) {
	if flag.Name == "system-option" {
		keys = append(keys, "system_options")
	}
	return append(keys, strings.ReplaceAll(flag.Name, "-", "_"))
}

// Positions maps the name of a flag to its setting in a file, which knows its line.
type Positions map[string]yamldoc.Value

// Locate adds the file and the line to each error in err that is about a setting from the file.
func (p Positions) Locate(err error) error {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		var errs []error
		for _, e := range joined.Unwrap() {
			errs = append(errs, p.Locate(e))
		}
		return errors.Join(errs...)
	}
	if settingErr, ok := errors.AsType[*config.Mistake](err); ok {
		if s, ok := p[flagName(settingErr.Setting)]; ok {
			return s.Wrong(err)
		}
	}
	return err
}

// alternatives lists groups of settings that exclude each other. If a setting of a group is on the
// command line, the whole group is ignored in a file.
var alternatives = [][]string{{"plan", "faults"}, {"image", "binary", "dockerfile"}}

// Read reads a file of settings, or the config.json of a run, into flags. Flags on the command line
// take precedence. An empty path means no file.
func Read(path string, flags *pflag.FlagSet) (Positions, error) {
	if path == "" {
		return nil, nil
	}
	fileSettings, err := config.ReadFile(path)
	if err != nil {
		return nil, err
	}
	overridden := map[string]bool{}
	flags.Visit(func(f *pflag.Flag) { overridden[f.Name] = true })
	for _, group := range alternatives {
		for _, name := range group {
			if flags.Changed(name) {
				for _, other := range group {
					overridden[other] = true
				}
			}
		}
	}
	// Only the config.json of a run has the key time_limit_ns.
	marksSavedRun := func(s yamldoc.Value) bool { return s.Key == "time_limit_ns" }
	if slices.ContainsFunc(fileSettings, marksSavedRun) {
		return nil, readSaved(path, flags, overridden)
	}
	positions := Positions{}
	var errs []error
	allFlags := Flags(new(config.Default()))
	for _, s := range fileSettings {
		switch {
		case s.Key == "seeds" || s.Key == "systems" || s.Key == "workloads":
			errs = append(errs, s.Wrong(errors.New("it is only valid in a file for raftcheck suite")))
		case s.Key == "known": // not saved with a run, and of no use to some commands, such as doctor
			if flag := flags.Lookup(s.Key); flag != nil && !overridden[s.Key] {
				errs = append(errs, Set(flag, s))
			}
		case Lookup(allFlags, s.Key) == nil:
			errs = append(errs, Unknown(s, allFlags, "known"))
		case Lookup(flags, s.Key) == nil:
			errs = append(errs, s.Wrong(errors.New("this command does not take the setting; remove it")))
		case !overridden[Lookup(allFlags, s.Key).Name]:
			flag := Lookup(flags, s.Key)
			if _, twice := positions[flag.Name]; twice {
				errs = append(errs, s.Wrong(errors.New("it is set twice, under different names")))
			}
			positions[flag.Name] = s
			errs = append(errs, Set(flag, s))
		}
	}
	return positions, errors.Join(errs...)
}

// readSaved sets the flags to their values in the config.json of a run. It skips the flags in
// given.
func readSaved(path string, flags *pflag.FlagSet, given map[string]bool) error {
	cfg, err := config.ReadSaved(path)
	if err != nil {
		return err
	}
	if cfg.Control != "" {
		return fmt.Errorf("%s has the settings of the control %q, in which raftcheck simulated a bug; "+
			"repeat that run with raftcheck replay", path, cfg.Control)
	}
	given["faults"] = given["faults"] || cfg.Plan != ""
	var errs []error
	Flags(&cfg).VisitAll(func(f *pflag.Flag) {
		if flag := flags.Lookup(f.Name); flag != nil && !given[f.Name] {
			errs = append(errs, Copy(flag, f))
		}
	})
	return errors.Join(errs...)
}

// Copy sets a flag to the value that the same flag has in another set.
func Copy(to, from *pflag.Flag) error {
	to.Changed = true
	if list, ok := to.Value.(pflag.SliceValue); ok { // Set would append to an earlier value
		return list.Replace(slices.Clone(from.Value.(pflag.SliceValue).GetSlice()))
	}
	var errs []error
	for _, text := range textsOf(from.Value) {
		errs = append(errs, to.Value.Set(text))
	}
	return errors.Join(errs...)
}

// Unknown returns the error for a setting that does not exist. The error suggests a similar key
// from the flags in known and from the keys in others.
func Unknown(s yamldoc.Value, known *pflag.FlagSet, others ...string) error {
	known.VisitAll(func(f *pflag.Flag) {
		others = append(others, strings.ReplaceAll(f.Name, "-", "_"))
	})
	return s.Unknown("there is no such setting", s.Key, others)
}

// Set sets a flag to a value from a file.
func Set(flag *pflag.Flag, s yamldoc.Value) error {
	items := []yamldoc.Value{s}
	takesPairs := flag.Name == "load" || flag.Name == "system-option"
	if takesPairs && s.IsMap() {
		var err error
		if items, err = s.Map(); err != nil {
			return err
		}
	}
	for _, item := range items {
		text, err := item.Text()
		if err != nil {
			return err
		}
		if takesPairs && s.IsMap() {
			text = item.Key + "=" + text
			if flag.Name == "load" {
				text = strings.ReplaceAll(item.Key, "_", "-") + text[len(item.Key):]
			} else {
				text = joinCSV([]string{text}) // otherwise a comma would start another option
			}
		}
		if err := flag.Value.Set(text); err != nil {
			return item.Wrong(explainType(flag, text, err))
		}
	}
	flag.Changed = true
	return nil
}

// explainType replaces the error from parsing the argument of a flag with an error that says which
// type of value the flag takes.
func explainType(flag *pflag.Flag, text string, err error) error {
	wantedType := map[string]string{
		"int": "a whole number", "uint64": "a non-negative whole number", "float64": "a number",
		"duration": "a duration such as 30s or 2m", "bool": "true or false",
	}[flag.Value.Type()]
	if wantedType == "" {
		return err
	}
	return fmt.Errorf("%q: want %s", text, wantedType)
}
