package settings

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/internal/text/shell"
)

// seedSettings lists the settings that affect the random choices of a run. [Command] names these
// settings even if they have their default values, so that the command still generates the same
// operations and faults after the defaults change.
var seedSettings = []string{"nodes", "system", "workload", "faults", "time-limit", "rate", "load",
	"concurrency"}

// planSettings is like seedSettings, but these settings matter only if the plan is generated.
var planSettings = []string{"fault-interval", "fault-duration", "max-concurrent-faults",
	"on-events", "quiet-time"}

// Command returns a shell command for a run with the same configuration.
func Command(cfg config.Config) string {
	if cfg.Workload == api.Workload { // the command would otherwise send all writes
		cfg.Load.Writes = cmp.Or(cfg.Load.Writes, config.SomeWrites)
	}
	alwaysInclude := seedSettings
	injectsFaults := !slices.Equal(cfg.Faults, []string{"none"}) &&
		!slices.Equal(cfg.Faults, []string{"external"})
	if cfg.Plan == "" && injectsFaults {
		alwaysInclude = slices.Concat(seedSettings, planSettings)
	}
	return fmt.Sprintf("raftcheck test --seed %d %s", cfg.Seed, Arguments(cfg, alwaysInclude...))
}

// Arguments returns the flags, for a shell, of the settings that are in alwaysInclude or differ
// from their defaults, except the seed.
func Arguments(cfg config.Config, alwaysInclude ...string) string {
	var words []string
	visitSettings(cfg, alwaysInclude, func(f *pflag.Flag, texts []string) {
		if f.Name == "seed" || f.Name == "faults" && cfg.Plan != "" {
			return
		}
		words = append(words, flagWords(f, texts)...)
	})
	return strings.Join(words, " ")
}

// OnlySystem returns the default settings with the system, the build and the cluster of cfg.
func OnlySystem(cfg config.Config) config.Config {
	only := config.Default()
	only.System, only.SystemOptions, only.Runtime = cfg.System, cfg.SystemOptions, cfg.Runtime
	only.Binary, only.Image, only.Dockerfile = cfg.Binary, cfg.Image, cfg.Dockerfile
	only.Nodes = cfg.Nodes
	return only
}

// Given returns the flags that have been set as shell words, omitting the flags named in except.
func Given(flags *pflag.FlagSet, except ...string) (words []string) {
	flags.Visit(func(f *pflag.Flag) {
		texts := textsOf(f.Value)
		if list, ok := f.Value.(pflag.SliceValue); ok && f.Value.Type() == "stringArray" {
			texts = list.GetSlice() // such a flag does not split at commas
		}
		if !slices.Contains(except, f.Name) {
			words = append(words, flagWords(f, texts)...)
		}
	})
	return words
}

// flagWords returns the words for a shell that pass each of texts to a flag.
func flagWords(f *pflag.Flag, texts []string) (words []string) {
	for _, text := range texts {
		switch {
		case f.Value.Type() != "bool":
			words = append(words, "--"+f.Name, shell.Quote(text))
		case text == "true":
			words = append(words, "--"+f.Name)
		default:
			words = append(words, "--"+f.Name+"="+text)
		}
	}
	return words
}

// File returns the lines of a settings file for a run with the same configuration, omitting the
// flags named in except. It has no faults if cfg has none.
func File(cfg config.Config, except ...string) string {
	if len(cfg.Faults) == 0 {
		except = append(slices.Clip(except), "faults")
	}
	var b strings.Builder
	writeKey := func(key, value string) { fmt.Fprintf(&b, "%s: %s\n", key, yamldoc.FlagValue(value)) }
	visitSettings(cfg, append([]string{"seed"}, seedSettings...), func(f *pflag.Flag, texts []string) {
		if slices.Contains(except, f.Name) {
			return
		}
		if f.Name != "system-option" {
			writeKey(strings.ReplaceAll(f.Name, "-", "_"), texts[0])
			return
		}
		b.WriteString("system_options:\n")
		for _, name := range slices.Sorted(maps.Keys(cfg.SystemOptions)) {
			writeKey("  "+yamldoc.FlagValue(name), cfg.SystemOptions[name])
		}
	})
	return b.String()
}

// visitSettings calls visit for each setting that is in alwaysInclude or differs from its default,
// with the arguments that set its flag.
func visitSettings(
	cfg config.Config, alwaysInclude []string, visit func(f *pflag.Flag, texts []string),
) {
	defaults := Flags(new(config.Default()))
	Flags(&cfg).VisitAll(func(f *pflag.Flag) {
		texts := textsOf(f.Value)
		if slices.Contains(alwaysInclude, f.Name) ||
			!slices.Equal(texts, textsOf(defaults.Lookup(f.Name).Value)) {
			visit(f, texts)
		}
	})
}

// textsOf returns the arguments that set a flag to this value.
func textsOf(v pflag.Value) []string {
	switch v := v.(type) {
	case *optionsFlag:
		return v.texts()
	case pflag.SliceValue:
		return []string{joinCSV(v.GetSlice())}
	}
	return []string{v.String()}
}

// joinCSV formats a list as the argument of a flag: a line of CSV.
func joinCSV(all []string) string {
	var b strings.Builder
	w := csv.NewWriter(&b)
	_ = w.Write(all) // writing to memory cannot fail
	w.Flush()
	return strings.TrimSuffix(b.String(), "\n")
}
