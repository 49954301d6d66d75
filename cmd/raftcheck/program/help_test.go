package program

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/settings"
)

// visibleCommands returns cmd and all commands below it that the help lists.
func visibleCommands(cmd *cobra.Command) []*cobra.Command {
	all := []*cobra.Command{cmd}
	for _, g := range commandGroups(cmd) {
		for _, sub := range g.members {
			all = append(all, visibleCommands(sub)...)
		}
	}
	return all
}

func TestEveryCommandAndFlagHasItsPlaceInTheHelp(t *testing.T) {
	root := newRoot()
	if groups := commandGroups(root); len(groups) > len(commandSections) {
		t.Errorf("add %s to commandSections", groups[len(groups)-1].members[0].Name())
	}
	for _, cmd := range visibleCommands(root) {
		for i, g := range flagGroups(cmd) {
			if i == 0 && len(g.members) > 10 {
				t.Errorf("%s begins with %d flags; name its mainFlags", cmd.Name(), len(g.members))
			}
			if g.heading == "Main flags" && len(g.members) > 5 {
				t.Errorf("%s has %d main flags, want at most five", cmd.Name(), len(g.members))
			}
			if g.heading == otherFlags {
				t.Errorf("%s: add --%s to flagSections", cmd.Name(), g.members[0].Name)
			}
			for _, f := range g.members {
				if text := flagTable([]*pflag.Flag{f}); strings.Count(text, "(default") > 1 {
					t.Errorf("%s shows two defaults:\n%s", cmd.Name(), text)
				}
			}
		}
		for name := range strings.FieldsSeq(cmd.Annotations[mainFlagsKey]) {
			if !offers(cmd, name) {
				t.Errorf("%s does not offer its main flag --%s", cmd.Name(), name)
			}
		}
		helpAndManual := helpText(cmd) + describeCommand(cmd, flagGroups(cmd), "")
		for line := range strings.SplitSeq(helpAndManual, "\n") {
			if len(line) > helpWidth {
				t.Errorf("%s: the line is too long: %s", cmd.Name(), line)
			}
		}
	}
}

// offers reports whether the help of cmd lists a flag under this name.
func offers(cmd *cobra.Command, name string) bool {
	f := cmd.Flag(name)
	return f != nil && !f.Hidden && f.Name == name
}

func TestExamplesUseOnlyOfferedFlags(t *testing.T) {
	root := newRoot()
	for _, c := range visibleCommands(root) {
		for line := range strings.Lines(c.Example) {
			own, _, _ := strings.Cut(line, " -- ")
			cmd, args, err := root.Find(strings.Fields(own)[1:])
			if err != nil {
				t.Fatalf("%s: %v", line, err)
			}
			for _, arg := range args {
				if name, ok := strings.CutPrefix(arg, "--"); ok && !offers(cmd, name) {
					t.Errorf("%s does not offer %s: %s", cmd.Name(), arg, line)
				}
			}
		}
	}
}

// TestExploreShowsTheDefaultsOfItsRuns compares the help with the runs that a search generates.
func TestExploreShowsTheDefaultsOfItsRuns(t *testing.T) {
	space, err := explore.SpaceOf(catalog.Catalog{}, explore.Defaults(config.Default()),
		func(string) bool { return false })
	if err != nil {
		t.Fatal(err)
	}
	cmd := exploreCmd()
	for n := range 30 {
		cfg := space.Generate(n).Config
		settings.Flags(&cfg).VisitAll(func(used *pflag.Flag) {
			shown := cmd.Flag(used.Name)
			// These flags say what a search chooses from.
			source := slices.Contains([]string{"seed", "faults", "system-option"}, used.Name)
			if !source && !strings.Contains(shown.Usage, "default: random") &&
				shown.DefValue != used.Value.String() {
				t.Fatalf("run %d has --%s %s, but the help says %s", n, used.Name, used.Value, shown.DefValue)
			}
		})
	}
}
