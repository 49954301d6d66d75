// Package settings has the table of all settings of a run. It defines the flags, reads files of
// settings, and writes the command that repeats a run.
package settings

import (
	_ "embed" // for the example
	"encoding/csv"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/harness/config"
)

// Example returns a file with every setting and its meaning.
//
//go:embed settings.yaml
var Example string

// Flags returns the flags of all settings; settings without a flag keep their value. In files
// settings have the names of their flags, with underscores for dashes. --help omits those that are
// rarely needed.
func Flags(cfg *config.Config) *pflag.FlagSet {
	f := pflag.NewFlagSet("settings", pflag.ContinueOnError)
	f.SortFlags = false
	f.SetNormalizeFunc(Renamed)
	f.IntVar(&cfg.Nodes, "nodes", cfg.Nodes, "size of the cluster")
	f.StringVar(&cfg.Workload, "workload", cfg.Workload, "what clients do; see raftcheck list")
	f.StringSliceVar(&cfg.Faults, "faults", cfg.Faults,
		"which faults: names, families, default, standard, usual, all, none, "+
			"or external (see docs/FAULTS.md)")
	f.StringVar(&cfg.Plan, "plan", cfg.Plan, "a YAML file with the faults and their times")
	f.DurationVar(&cfg.TimeLimit, "time-limit", cfg.TimeLimit,
		"how long clients work; up to 5m more on a busy machine, where faults come late.\n"+
			"Without it, and without times of faults, a slow cluster gets up to four times as long")
	f.Float64Var(&cfg.Rate, "rate", cfg.Rate, "operations a second, of all clients together")
	f.Var(loadFlag{&cfg.Load}, "load", "properties of the load, as comma-separated name=value pairs: "+
		strings.Join(config.LoadNames(), ", "))
	f.StringVar(&cfg.Concurrency, "concurrency", cfg.Concurrency,
		"number of clients; 2n means two for each node")
	f.Uint64Var(&cfg.Seed, "seed", cfg.Seed, "seed for operations and faults (default: random)")
	f.DurationVar(&cfg.FaultInterval, "fault-interval", cfg.FaultInterval,
		"time between the starts of two faults")
	f.DurationVar(&cfg.FaultDuration, "fault-duration", cfg.FaultDuration,
		"how long a fault lasts, plus or minus a quarter")
	f.DurationVar(&cfg.LongFault, "long-fault", cfg.LongFault,
		"let the first fault last this long, while the others come and go")
	f.StringVar(&cfg.System, "system", cfg.System,
		"system under test: a name from raftcheck list, or a YAML file that describes it")
	f.Var(&optionsFlag{all: &cfg.SystemOptions}, "system-option",
		"an option of the system, NAME=VALUE; may be given more than once")
	f.IntVar(&cfg.Overlap, "max-concurrent-faults", max(cfg.Overlap, 1),
		"number of faults that may be in force at once")
	f.BoolVar(&cfg.KeepMajority, "keep-majority", cfg.KeepMajority,
		"skip faults that would leave no working majority")
	f.Float64Var(&cfg.OnEvents, "on-events", cfg.OnEvents,
		"share of the faults that wait for an event, such as an election, and hit the node where it "+
			"happens")
	f.StringVar(&cfg.Event, "event", cfg.Event,
		"the event that --on-events waits for, or several joined by + (default: drawn for each fault)")
	f.StringVar(&cfg.Image, "image", cfg.Image,
		"node image (default: that of the system, or built from the checkout)")
	f.StringVar(&cfg.Binary, "binary", cfg.Binary,
		"build the node image from this static Linux executable")
	f.StringVar(&cfg.Dockerfile, "dockerfile", cfg.Dockerfile,
		"build the node image from this Dockerfile, with its directory as context")
	f.StringVar(&cfg.UpgradeTo, "upgrade-to", cfg.UpgradeTo,
		"upgrade all nodes to this build while clients work: an executable or an image")
	f.StringVar(&cfg.Store, "store", cfg.Store, "directory of all runs")
	f.StringVar(&cfg.Runtime, "runtime", cfg.Runtime,
		"where nodes run; see raftcheck list (default: docker, or local\nif no Docker engine answers)")
	f.BoolVar(&cfg.Keep, "keep", cfg.Keep, "leave the cluster running; raftcheck cleanup --all "+
		"removes it")
	f.DurationVar(&cfg.Quiet, "quiet-time", cfg.Quiet,
		"time without faults at the beginning and at the end")
	f.DurationVar(&cfg.OpTimeout, "op-timeout", cfg.OpTimeout, "how long a client waits for an answer")
	f.DurationVar(&cfg.BootLimit, "boot-limit", cfg.BootLimit,
		"how long nodes may take to start and to elect a leader")
	f.DurationVar(&cfg.RecoveryLimit, "recovery-limit", cfg.RecoveryLimit,
		"longest time from the last heal to a success on each node and key")
	f.DurationVar(&cfg.AvailabilityLimit, "availability-limit", cfg.AvailabilityLimit,
		"longest time without a success while a majority can communicate; 0 for no limit")
	f.DurationVar(&cfg.CheckLimit, "check-limit", cfg.CheckLimit, "how long checking the history "+
		"may take")
	f.IntVar(&cfg.NodeLogLimit, "node-log-limit", cfg.NodeLogLimit,
		"MiB of each node's log to keep, from its beginning and its end; 0 keeps all")
	for _, name := range []string{"quiet-time", "recovery-limit", "availability-limit"} {
		_ = f.MarkHidden(name) // it exists
	}
	return f
}

// Derive adjusts the settings that depend on which times the user has set. A slow cluster may get
// more time if none was set, and the default duration of a fault shrinks to fit the interval.
func Derive(cfg *config.Config, flags *pflag.FlagSet) {
	cfg.Paced = !slices.ContainsFunc([]string{"time-limit", "fault-interval", "fault-duration",
		"long-fault", "quiet-time", "plan"}, flags.Changed)
	if !flags.Changed("fault-duration") && cfg.FaultDuration >= cfg.FaultInterval &&
		cfg.FaultInterval > 0 {
		cfg.FaultDuration = cfg.FaultInterval * 3 / 5
	}
}

// Renamed returns the current name of a flag or setting. Former names still work, but are not
// listed.
func Renamed(_ *pflag.FlagSet, name string) pflag.NormalizedName {
	switch name {
	case "as":
		name = "format"
	case "overlap":
		name = "max-concurrent-faults"
	case "stop-on-first":
		name = "fail-fast"
	}
	return pflag.NormalizedName(name)
}

// optionsFlag adds options of a system: NAME=VALUE, or several with commas between them. A value
// with commas is quoted.
type optionsFlag struct {
	all   *map[string]string
	given bool // the first use replaces earlier options
}

// String implements pflag.Value.
func (f *optionsFlag) String() string { return strings.Join(f.texts(), ",") }

// Options returns options of a system as arguments of --system-option.
func Options(all map[string]string) string { return (&optionsFlag{all: &all}).String() }

// texts returns all options as arguments of the flag.
func (f *optionsFlag) texts() (texts []string) {
	if f.all == nil {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(*f.all)) {
		texts = append(texts, joinCSV([]string{name + "=" + (*f.all)[name]}))
	}
	return texts
}

// Type implements pflag.Value.
func (f *optionsFlag) Type() string { return "NAME=VALUE" }

// Set implements pflag.Value.
func (f *optionsFlag) Set(text string) error {
	each := []string{text}
	if strings.HasPrefix(text, `"`) || strings.Count(text, "=") > 1 {
		var err error
		if each, err = csv.NewReader(strings.NewReader(text)).Read(); err != nil {
			return err
		}
	}
	options := map[string]string{}
	if f.given {
		maps.Copy(options, *f.all)
	}
	for _, one := range each {
		name, value, ok := strings.Cut(one, "=")
		if !ok {
			return fmt.Errorf("%q: want NAME=VALUE", one)
		}
		options[name] = value
	}
	*f.all, f.given = options, true
	return nil
}

// loadFlag sets the named properties of a load, and keeps the others.
type loadFlag struct{ *config.Load }

// String implements pflag.Value.
func (f loadFlag) String() string {
	if f.Load == nil {
		return ""
	}
	return f.Load.String()
}

// Type implements pflag.Value.
func (f loadFlag) Type() string { return "shape" }

// Lookup returns the flag of a setting, or nil.
func Lookup(flags *pflag.FlagSet, key string) *pflag.Flag {
	if key == "system_options" {
		key = "system_option" // a flag holds one
	}
	if strings.Contains(key, "-") {
		return nil
	}
	return flags.Lookup(strings.ReplaceAll(key, "_", "-"))
}

// Places has the position of each setting in a file, by flag.
type Places map[string]config.Setting

// Locate adds to each error the position of its setting.
func (p Places) Locate(err error) error {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		var errs []error
		for _, e := range joined.Unwrap() {
			errs = append(errs, p.Locate(e))
		}
		return errors.Join(errs...)
	}
	if m, ok := errors.AsType[*config.Mistake](err); ok {
		if s, ok := p[strings.ReplaceAll(m.Setting, "_", "-")]; ok {
			return s.Wrong(err)
		}
	}
	return err
}

// replacements lists settings that replace others.
var replacements = [][]string{{"plan", "faults"}, {"image", "binary", "dockerfile"}}

// Read reads a file of settings, or the config.json of a run, into flags. Flags on the command line
// take precedence. An empty path means no file.
func Read(path string, flags *pflag.FlagSet) (Places, error) {
	if path == "" {
		return nil, nil
	}
	all, err := config.ReadFile(path)
	if err != nil {
		return nil, err
	}
	given := map[string]bool{}
	flags.Visit(func(f *pflag.Flag) { given[f.Name] = true })
	for _, group := range replacements {
		for _, name := range group {
			if flags.Changed(name) {
				for _, other := range group {
					given[other] = true
				}
			}
		}
	}
	if slices.ContainsFunc(all, func(s config.Setting) bool { return s.Key == "time_limit_ns" }) {
		return nil, readSaved(path, flags, given)
	}
	from := Places{}
	var errs []error
	known := Flags(new(config.Default()))
	for _, s := range all {
		switch {
		case s.Key == "seeds" || s.Key == "systems" || s.Key == "workloads":
			errs = append(errs, s.Wrong(errors.New("it is only valid in a file for raftcheck suite")))
		case Lookup(known, s.Key) == nil:
			errs = append(errs, Unknown(s, known))
		case !given[Lookup(known, s.Key).Name]:
			flag := Lookup(flags, s.Key)
			if _, twice := from[flag.Name]; twice {
				errs = append(errs, s.Wrong(errors.New("it is set twice, under different names")))
			}
			from[flag.Name] = s
			errs = append(errs, Set(flag, s))
		}
	}
	return from, errors.Join(errs...)
}

// readSaved sets all flags but the given ones as they were in a run.
func readSaved(path string, flags *pflag.FlagSet, given map[string]bool) error {
	cfg, err := config.ReadSaved(path)
	if err != nil {
		return err
	}
	given["faults"] = given["faults"] || cfg.Plan != ""
	var errs []error
	Flags(&cfg).VisitAll(func(f *pflag.Flag) {
		if given[f.Name] {
			return
		}
		flag := flags.Lookup(f.Name)
		for _, text := range textsOf(f.Value) {
			errs = append(errs, flag.Value.Set(text))
		}
		flag.Changed = true
	})
	return errors.Join(errs...)
}

// Unknown returns the error for a setting that is neither a known one nor listed in others.
func Unknown(s config.Setting, known *pflag.FlagSet, others ...string) error {
	known.VisitAll(func(f *pflag.Flag) {
		others = append(others, strings.ReplaceAll(f.Name, "-", "_"))
	})
	return s.Unknown("there is no such setting", s.Key, others)
}

// Set sets a flag to a value from a file.
func Set(flag *pflag.Flag, s config.Setting) error {
	each := []config.Setting{s}
	named := flag.Name == "load" || flag.Name == "system-option"
	if named && s.IsMap() {
		var err error
		if each, err = s.Map(); err != nil {
			return err
		}
	}
	for _, one := range each {
		text, err := one.Text()
		if err != nil {
			return err
		}
		if named && s.IsMap() {
			text = one.Key + "=" + text
			if flag.Name == "load" {
				text = strings.ReplaceAll(one.Key, "_", "-") + text[len(one.Key):]
			} else {
				text = joinCSV([]string{text}) // the flag takes several
			}
		}
		if err := flag.Value.Set(text); err != nil {
			return one.Wrong(wanted(flag, text, err))
		}
	}
	flag.Changed = true
	return nil
}

// wanted describes the argument of a flag.
func wanted(flag *pflag.Flag, text string, err error) error {
	what := map[string]string{
		"int": "a whole number", "uint64": "a non-negative whole number", "float64": "a number",
		"duration": "a duration such as 30s or 2m", "bool": "true or false",
	}[flag.Value.Type()]
	if what == "" {
		return err
	}
	return fmt.Errorf("%q: want %s", text, what)
}
