package catalog

import (
	"fmt"
	"maps"
	"slices"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/sut/rights"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// namedSystem is a system file that the user has named, with the options that the user has given.
type namedSystem struct {
	path, text string
	options    map[string]string
}

// WithNamed returns a catalog whose runs may attach to the running cluster of a system file, if the
// file describes such a cluster. The arguments must come from the user, and never from a saved run
// or plan; system is empty if the user has named none. Commands that need fresh nodes do not call
// WithNamed.
func (c Catalog) WithNamed(system string, options map[string]string) Catalog {
	c.namedSystems = append(slices.Clip(c.namedSystems),
		namedSystem{system, textOf(system), maps.Clone(options)})
	return c
}

// CheckNamed returns nil if a run may attach to the running cluster that cfg describes: the user
// must have named this very system file, and every option must come from the user or the file. cfg
// must have passed through [Catalog.ChooseSystem]. No other code makes this decision.
func (c Catalog) CheckNamed(cfg config.Config) error {
	if c.namedSystems == nil {
		return NeedsFreshNodes("this command", cfg.System)
	}
	var userOptions []map[string]string
	for _, n := range c.namedSystems {
		if n.path == cfg.System && n.text == cfg.SystemSpec {
			userOptions = append(userOptions, n.options)
		}
	}
	if userOptions == nil {
		return exit.WithHint(fmt.Errorf("%s describes a running cluster, and raftcheck takes "+
			"endpoints and commands only from a system file that you name", cfg.System),
			"pass --system FILE")
	}
	if name := UnlistedOption(cfg, userOptions...); name != "" {
		return exit.WithHint(fmt.Errorf("%s does not list the saved option %s=%q, which could "+
			"change the commands for the running cluster", cfg.System, name, cfg.SystemOptions[name]),
			"if the value is safe, add it to options."+name+" in that file")
	}
	return nil
}

// UnlistedOption returns the name of an option in cfg whose value is neither in the system file nor
// among the given options, or "".
func UnlistedOption(cfg config.Config, userOptions ...map[string]string) string {
	file, _ := yamldoc.Parse(cfg.System, cfg.SystemSpec) // a damaged file lists nothing
	for _, name := range slices.Sorted(maps.Keys(cfg.SystemOptions)) {
		var allowedValues []string
		if file.At("options").At(name).Decode(&allowedValues) == nil && len(allowedValues) == 0 {
			allowedValues = []string{""}
		}
		// This value comes from the user's environment, and is secret, so no command can use it.
		allowedValues = append(allowedValues, "env:"+secretEnvVar(name))
		for _, options := range userOptions {
			if value, ok := options[name]; ok {
				allowedValues = append(allowedValues, value)
			}
		}
		if !slices.Contains(allowedValues, cfg.SystemOptions[name]) {
			return name
		}
	}
	return ""
}

// NeedsFreshNodes returns the error for a command or a setting that a running cluster rules out.
func NeedsFreshNodes(what, system string) error {
	return exit.WithHint(fmt.Errorf("%s needs nodes that raftcheck starts itself, but %s describes a "+
		"cluster that is already running", what, system),
		"on a running cluster, doctor, test, replay and a suite's matrix work, one run at a time")
}

// RightsOf is [rights.Of] for the name or the file of a system that has not been loaded yet.
func RightsOf(system string) rights.Set {
	file, _ := yamldoc.Parse(system, textOf(system)) // ChooseSystem reports errors
	return rights.For(!file.At("attach").IsMap())
}

// textOf returns the text of a system file, or "" if there is no such file.
func textOf(system string) (text string) {
	if IsFile(system) {
		text, _ = yamldoc.ReadText(system) // ChooseSystem reports errors
	}
	return text
}
