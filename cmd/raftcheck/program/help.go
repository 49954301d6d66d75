package program

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/settings"
)

// section is a heading of the help, with the space-separated names of its commands or flags.
type section struct{ heading, names string }

// commandSections has the commands in the order in which a user needs them.
var commandSections = []section{
	{"Set up your store", "init doctor test controls"},
	{"Search for bugs", "explore suite compare"},
	{"Understand a failure", "show serve replay shrink bisect bundle"},
	{"Work with saved histories", "check convert"},
	{"Look things up", "list settings schema help man"},
	{"Other commands", "cleanup completion"},
}

// flagSections has the headings for the flags that follow a command's main flags, see [mainFlags].
var flagSections = []section{
	{"System and cluster",
		"system system-option image binary dockerfile upgrade-to expect-build trust nodes runtime keep " +
			newContainersFlag},
	{"Clients", "workload time-limit rate concurrency load op-timeout"},
	{"Faults", "faults plan seed fault-interval fault-duration long-fault quiet-time " +
		"max-concurrent-faults keep-majority on-events event crash-states crash-points"},
	{"Promises", "reads consistency waive known recovery-limit availability-limit"},
	{"Histories of other tools", "model map keyed initial refused explain-import"},
	{"Search", "scenarios replays resume"},
	{"Replays", "failure runs all search-budget accept exact-targets"},
	{"Comparison of speed", "pairs tolerance"},
	{"Finding the commit", "bisect-from bisect-build bisect-binary"},
	{"Limits", "budget jobs fail-fast budget-exhausted boot-limit check-limit node-log-limit"},
	{"Files and output", "config runs-dir out out-plan keep-last json quiet verbose"},
}

// commonSettings are the settings that --help shows although they are not main flags.
var commonSettings = []string{"nodes", "runtime", "workload", "faults", "seed", "runs-dir"}

const (
	helpWidth = 100
	// mainFlagsKey is the annotation of a command that [mainFlags] sets.
	mainFlagsKey = "main flags"
	// otherFlags is the heading of the flags that are in no section.
	otherFlags = "Other flags"
)

// mainFlags names the flags that the help of cmd lists first. Its other flags follow under the
// headings of [flagSections]. A command without main flags has a single list.
func mainFlags(cmd *cobra.Command, names string) {
	cmd.Annotations = map[string]string{mainFlagsKey: names}
}

// hideFlags removes flags from the help and from completion. They are still parsed, for shared
// settings files, printed commands and tests.
func hideFlags(f *pflag.FlagSet, names ...string) {
	for _, name := range names {
		f.Lookup(name).Hidden = true
	}
}

// describeDefault makes the help show text as the default of the named flags. It is for flags whose
// effective default differs from their initial value.
func describeDefault(f *pflag.FlagSet, text string, names ...string) {
	zero := map[string]string{"int": "0", "uint64": "0", "float64": "0", "duration": "0",
		"stringSlice": "[]"}
	for _, name := range names {
		flag := f.Lookup(name)
		usage, _, _ := strings.Cut(flag.Usage, "(default: ")
		flag.Usage = strings.TrimSpace(usage) + " (default: " + text + ")"
		flag.DefValue = zero[flag.Value.Type()] // pflag does not print a zero
	}
}

// settingsTopic is `raftcheck help settings`.
func settingsTopic() *cobra.Command {
	cmd := &cobra.Command{
		Use: "settings", Short: "List the flags that describe a run",
		Long: "These flags describe a run for test, explore, compare and controls. " +
			"In a file for --config\n" +
			"or a suite, write time_limit for --time-limit, and so on. The defaults are those of\n" +
			"raftcheck test; a search chooses most values at random. raftcheck man shows which settings\n" +
			"each command takes, and with which defaults.",
	}
	testFlags := new(testOptions).flags()
	settings.Flags(new(config.Default())).VisitAll(func(f *pflag.Flag) {
		cmd.Flags().AddFlag(testFlags.Lookup(f.Name))
	})
	mainFlags(cmd, "") // all flags have headings
	return cmd
}

// helpText returns what --help says about cmd. A command that takes a settings file leaves most of
// the settings to [settingsTopic].
func helpText(cmd *cobra.Command) string {
	groups := flagGroups(cmd)
	if cmd.Flags().Lookup("config") == nil {
		return describeCommand(cmd, groups, "")
	}
	shared, others := settings.Flags(new(config.Default())), group[*pflag.Flag]{heading: otherFlags}
	for _, g := range groups[1:] {
		for _, f := range g.members {
			if shared.Lookup(f.Name) == nil || slices.Contains(commonSettings, f.Name) {
				others.members = append(others.members, f)
			}
		}
	}
	return describeCommand(cmd, append(groups[:1], others),
		"\nFor more flags about the cluster, clients, faults and promises: raftcheck help settings\n")
}

// describeCommand returns a help text for cmd with these flags, which afterFlags follows.
func describeCommand(cmd *cobra.Command, flags []group[*pflag.Flag], afterFlags string) string {
	var b strings.Builder
	about, hasExitCodes := strings.CutSuffix(cmp.Or(cmd.Long, cmd.Short+"."), exit.Help)
	// A long description would push the main flags off the first screen, so most of it follows them.
	var details string
	if _, hasMainFlags := cmd.Annotations[mainFlagsKey]; hasMainFlags {
		about, details, _ = strings.Cut(strings.TrimSpace(about), "\n\n")
	}
	fmt.Fprintln(&b, strings.TrimSpace(about))
	if !cmd.IsAdditionalHelpTopicCommand() {
		b.WriteString("\nUsage:\n")
	}
	if cmd.Runnable() && cmd.HasParent() {
		fmt.Fprintf(&b, "  %s\n", cmd.UseLine())
	}
	if cmd.HasSubCommands() {
		fmt.Fprintf(&b, "  %s COMMAND [--help]\n", cmd.CommandPath())
	}
	if cmd.HasExample() {
		fmt.Fprintf(&b, "\nExamples:\n%s\n", cmd.Example)
	}
	for _, g := range commandGroups(cmd) {
		fmt.Fprintf(&b, "\n%s:\n", g.heading)
		for _, sub := range g.members {
			fmt.Fprintf(&b, "  %-11s %s\n", sub.Name(), sub.Short)
		}
	}
	for i, g := range flags {
		fmt.Fprintf(&b, "\n%s:\n%s", g.heading, flagTable(g.members))
		if i == 0 && details != "" {
			fmt.Fprintf(&b, "\n%s\n", details)
		}
	}
	b.WriteString(afterFlags)
	if hasExitCodes {
		fmt.Fprintf(&b, "\n%s\n", exit.Help)
	}
	return b.String()
}

// group is a section with its commands or flags.
type group[T any] struct {
	heading string
	members []T
}

// commandGroups returns the visible subcommands of cmd.
func commandGroups(cmd *cobra.Command) []group[*cobra.Command] {
	visible := slices.DeleteFunc(slices.Clone(cmd.Commands()),
		func(c *cobra.Command) bool { return c.Hidden })
	sections := commandSections
	if cmd.HasParent() {
		sections = nil
	}
	return arrange(visible, (*cobra.Command).Name, sections, "Commands")
}

// flagGroups returns the visible flags of cmd, except --help.
func flagGroups(cmd *cobra.Command) []group[*pflag.Flag] {
	var visible []*pflag.Flag
	cmd.Flags().SortFlags = false
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden && f.Name != "help" {
			visible = append(visible, f)
		}
	})
	name := func(f *pflag.Flag) string { return f.Name }
	first, ok := cmd.Annotations[mainFlagsKey]
	if !ok {
		return arrange(visible, name, nil, "Flags")
	}
	return arrange(visible, name, append([]section{{"Main flags", first}}, flagSections...),
		otherFlags)
}

// arrange moves each element of all into the first section that names it, or else into a last group
// with the heading rest. It omits empty groups.
func arrange[T any](all []T, name func(T) string, sections []section, rest string) []group[T] {
	var groups []group[T]
	for _, s := range sections {
		g := group[T]{heading: s.heading}
		for want := range strings.FieldsSeq(s.names) {
			if i := slices.IndexFunc(all, func(x T) bool { return name(x) == want }); i >= 0 {
				g.members = append(g.members, all[i])
				all = slices.Delete(all, i, i+1)
			}
		}
		groups = append(groups, g)
	}
	return slices.DeleteFunc(append(groups, group[T]{rest, all}),
		func(g group[T]) bool { return len(g.members) == 0 })
}

// flagTable lists flags with their descriptions, which it wraps anew.
func flagTable(flags []*pflag.Flag) string {
	set := &pflag.FlagSet{}
	for _, f := range flags {
		shown := *f
		shown.Usage = strings.ReplaceAll(f.Usage, "\n", " ")
		set.AddFlag(&shown)
	}
	return set.FlagUsagesWrapped(helpWidth)
}
