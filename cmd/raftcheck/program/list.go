package program

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/harness/sut/rights"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/output"
	"github.com/raftcheck/raftcheck/run/settings"
	"github.com/raftcheck/raftcheck/workloads/models"
)

// listItem is a value that a flag accepts.
type listItem struct {
	Kind   string `json:"kind"` // the flag that accepts it
	Name   string `json:"name"`
	Family string `json:"family,omitempty"`
	Doc    string `json:"doc"`
	// Needs are the features of a system that a workload requires.
	Needs []sut.Ability `json:"needs,omitempty"`
	// Params are the parameters of a fault.
	Params []nemesis.Param `json:"params,omitempty"`
}

// allItems returns every system, workload, model, fault and runtime.
func allItems(c catalog.Catalog) []listItem {
	var all []listItem
	for _, s := range c.Systems() {
		all = append(all, listItem{Kind: "system", Name: s.Name, Doc: s.Doc})
	}
	for _, w := range c.Workloads() {
		all = append(all, listItem{Kind: "workload", Name: w.Name(), Doc: w.Doc(), Needs: w.Needs()})
	}
	for _, m := range models.Models() {
		all = append(all, listItem{Kind: "model", Name: m.Name, Doc: m.Doc})
	}
	for _, f := range c.Faults().Faults() {
		all = append(all, listItem{Kind: "faults", Name: f.Name(), Family: f.Family(), Doc: f.Doc(),
			Params: nemesis.ParamsOf(f)})
	}
	return append(all,
		listItem{Kind: "runtime", Name: "docker",
			Doc: "a Docker container for each node"},
		listItem{Kind: "runtime", Name: "local",
			Doc: "Linux namespaces, without Docker; the default if no Docker engine responds"},
		listItem{Kind: "runtime", Name: rights.Simulated,
			Doc: "programs or images in virtual time, so that a run repeats exactly"},
		listItem{Kind: "runtime", Name: attachspec.Runtime,
			Doc: "a cluster that is already running; the key attach in a system file selects it"},
		listItem{Kind: "runtime", Name: "fake",
			Doc: "an in-memory store without dependencies, for trying out raftcheck"})
}

// headingSuffix returns the text that follows a flag's name in a heading. It names the flag's
// command, or is "" for flags of the commands that start runs.
func headingSuffix(kind string) string {
	if kind == "model" {
		return " (of raftcheck check, for histories of any tool)"
	}
	return ""
}

// notes returns what a workload requires, or the parameters of a fault except for those that all
// faults have.
func (it listItem) notes() string {
	var needs, keys []string
	for _, a := range it.Needs {
		needs = append(needs, string(a))
	}
	for _, p := range it.Params {
		if !slices.Contains([]string{"target", "for", "when"}, p.Key) {
			keys = append(keys, p.Key)
		}
	}
	switch {
	case needs != nil:
		return " (needs " + strings.Join(needs, ", ") + ")"
	case keys != nil:
		return " [" + strings.Join(keys, ", ") + "]"
	}
	return ""
}

func listCmd() *cobra.Command {
	var asJSON bool
	cfg := config.Default()
	cmd := &cobra.Command{
		Use: "list [KIND|FAMILY]", Short: "List faults, workloads, systems, runtimes and models",
		Long: "List the fault families, workloads, systems and runtimes. With an argument, describe\n" +
			"each fault of a family, or every entry of one category: faults, workloads, systems,\n" +
			"runtimes or models.\n\n" +
			"With --system, show what raftcheck has found in that system's adapter or file, and\n" +
			"which workloads and faults it supports.",
		Example: "  raftcheck list\n  raftcheck list disk\n  raftcheck list --system store.yaml",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 1 || len(args) == 1 && cfg.System != "" {
				return exit.Usagef("raftcheck list disk", "list takes one category or fault family, or "+
					"--system")
			}
			return nil
		},
		ValidArgsFunction: completeTopic,
		RunE: func(cmd *cobra.Command, args []string) error {
			c, out := envOf(cmd).Catalog, cmd.OutOrStdout()
			if cfg.System == "" {
				return listItems(out, c, args, asJSON)
			}
			c, system, err := openSystem(c, cfg)
			if err != nil {
				return err
			}
			sum := summaryOf(c, system)
			if asJSON {
				return output.WriteJSON(out, sum)
			}
			return sum.writeText(out)
		},
	}
	cmd.Flags().StringVar(&cfg.System, "system", "", "show what this system supports; takes a name "+
		"or a system file")
	cmd.Flags().AddFlag(settings.Flags(&cfg).Lookup("system-option"))
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the list as JSON, on stdout")
	return cmd
}

// topics returns the arguments of list that select the item.
func (it listItem) topics() []string {
	if it.Kind == "faults" {
		return []string{it.Kind, it.Family}
	}
	return []string{it.Kind + "s"}
}

// topicsOf returns all arguments of list.
func topicsOf(c catalog.Catalog) (topics []string) {
	for _, it := range allItems(c) {
		topics = append(topics, it.topics()...)
	}
	slices.Sort(topics)
	return slices.Compact(topics)
}

// listItems is `raftcheck list` without --system.
func listItems(out io.Writer, c catalog.Catalog, args []string, asJSON bool) error {
	all := slices.DeleteFunc(allItems(c), func(it listItem) bool {
		return len(args) > 0 && !slices.Contains(it.topics(), args[0])
	})
	switch {
	case len(all) == 0:
		return exit.Usagef("raftcheck list", "unknown category or fault family %q%s", args[0],
			phrase.Suggest(args[0], topicsOf(c)))
	case asJSON:
		return output.WriteJSON(out, all)
	case len(args) > 0:
		return writeItems(out, all)
	}
	writeFamilies(out, c.Faults().Faults())
	err := writeItems(out, slices.DeleteFunc(all, func(it listItem) bool {
		return it.Kind == "faults" || it.Kind == "model"
	}))
	fmt.Fprint(out, "\nraftcheck list FAMILY describes the faults of a family; "+
		"raftcheck list faults describes all faults.\n"+
		"raftcheck list models shows the models for histories of other tools.\n")
	return err
}

// familyDocs describes the built-in families of faults.
var familyDocs = map[string]string{
	"partition":   "nodes cannot reach each other",
	"process":     "nodes crash, pause or restart",
	"network":     "links are slow or unreliable",
	"messages":    "individual messages are dropped, delayed or duplicated",
	"clock":       "clocks are wrong",
	"disk":        "the power fails, or disks fail",
	"resources":   "nodes run short of resources",
	"membership":  "members join and leave",
	"maintenance": "the store does maintenance work",
	"operator":    "an operator makes a mistake",
	"reactive":    "an event in a node triggers a fault",
}

// writeFamilies lists the families with the names of their faults.
func writeFamilies(out io.Writer, faults []nemesis.Fault) {
	var families []string
	members := map[string][]string{}
	for _, f := range faults {
		if members[f.Family()] == nil {
			families = append(families, f.Family())
		}
		members[f.Family()] = append(members[f.Family()], f.Name())
	}
	fmt.Fprintln(out, "--faults (families and their faults; or default, all or none)")
	for _, name := range families {
		fmt.Fprintln(out, strings.TrimSuffix("  "+name+": "+familyDocs[name], ": "))
		writeWrapped(out, "      ", members[name])
	}
	fmt.Fprintln(out)
}

// writeItems writes the items as a table, grouped by their flags.
func writeItems(out io.Writer, all []listItem) error {
	const namesWidth = 24 // columns reserved for the names
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	kind := ""
	for _, it := range all {
		if it.Kind != kind {
			if kind != "" {
				fmt.Fprintln(w)
			}
			kind = it.Kind
			fmt.Fprintf(w, "--%s%s\n", kind, headingSuffix(kind))
		}
		var doc strings.Builder
		writeWrapped(&doc, strings.Repeat(" ", namesWidth), strings.Fields(it.Doc+it.notes()))
		name := it.Name
		for line := range strings.Lines(doc.String()) {
			fmt.Fprintf(w, "  %s\t%s", name, line[namesWidth:])
			name = ""
		}
	}
	if kind == "faults" {
		fmt.Fprint(w, "\nParameters follow a fault's name, as in name:key=value:key=value. The keys\n"+
			"are target, for, when, and the keys in brackets above. With raftcheck test --faults\n"+
			"external, lines on stdin control the faults. See docs/reference/FAULTS.md.\n")
	}
	return w.Flush()
}
