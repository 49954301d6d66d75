package program

import (
	"cmp"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/run/settings"
)

// renamedFlags maps a command and the former name of one of its flags to the current name.
// [settings.CurrentName] has the names that changed for all commands and files.
var renamedFlags = map[string]map[string]string{
	"check":  {"limit": "check-limit"},
	"hunt":   {"campaigns": "searches"},
	"replay": {"search": "search-budget"},
	"shrink": {"faults": "with-plan"},
}

// acceptFormerNames lets cmd and its subcommands accept the former names of their flags.
func acceptFormerNames(cmd *cobra.Command) {
	cmd.SetGlobalNormalizationFunc(func(f *pflag.FlagSet, name string) pflag.NormalizedName {
		return settings.CurrentName(f, cmp.Or(renamedFlags[cmd.Name()][name], name))
	})
	for _, sub := range cmd.Commands() {
		acceptFormerNames(sub)
	}
}
