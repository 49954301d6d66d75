package program

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/catalog"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/output"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/settings"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/workloads"
)

// item is a value that a flag accepts.
type item struct {
	Kind   string `json:"kind"` // the flag that accepts it
	Name   string `json:"name"`
	Family string `json:"family,omitempty"`
	Doc    string `json:"doc"`
	// Needs are the features of a system that a workload requires.
	Needs []sut.Ability `json:"needs,omitempty"`
	// Params are the parameters of a fault.
	Params []nemesis.Param `json:"params,omitempty"`
}

func items(c catalog.Catalog) []item {
	var all []item
	for _, s := range c.Systems() {
		all = append(all, item{Kind: "system", Name: s.Name, Doc: s.Doc})
	}
	for _, w := range c.Workloads() {
		all = append(all, item{Kind: "workload", Name: w.Name(), Doc: w.Doc(), Needs: w.Needs()})
	}
	for _, m := range workloads.Models() {
		all = append(all, item{Kind: "model", Name: m.Name, Doc: m.Doc})
	}
	for _, f := range c.Faults().Faults() {
		all = append(all, item{Kind: "faults", Name: f.Name(), Family: f.Family(), Doc: f.Doc(),
			Params: nemesis.ParamsOf(f)})
	}
	return append(all,
		item{Kind: "runtime", Name: "docker",
			Doc: "a container for each node, on the Docker engine of the environment"},
		item{Kind: "runtime", Name: "local",
			Doc: "Linux namespaces, without Docker; the default if no Docker engine answers"},
		item{Kind: "runtime", Name: "fake",
			Doc: "an in-memory store without dependencies, for trying out raftcheck"})
}

// flagOwner names the command that has the flag, or returns "" for the commands that start runs.
func flagOwner(kind string) string {
	if kind == "model" {
		return " (of raftcheck check, for histories of any tool)"
	}
	return ""
}

// notes returns what a workload requires, or the parameters of a fault except for those that all
// faults have.
func (it item) notes() string {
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
		Use: "list", Short: "List systems, workloads, models, faults and runtimes",
		Long: "List systems, workloads, models, faults and runtimes.\n\n" +
			"With --system, show what raftcheck has found in that system's adapter or file, and\n" +
			"which workloads and faults it supports.",
		Example: "  raftcheck list\n  raftcheck list --system etcd",
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, out := envOf(cmd).Catalog, cmd.OutOrStdout()
			if cfg.System == "" {
				if asJSON {
					return output.WriteJSON(out, items(c))
				}
				return writeItems(out, items(c))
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
	cmd.Flags().AddFlag(settings.Flags(&cfg).Lookup("system-option"))
	cmd.Flags().StringVar(&cfg.System, "system", "", "a system or its file: show what it supports")
	cmd.Flags().BoolVar(&asJSON, "json", false, "machine-readable, on stdout")
	return cmd
}

// writeItems writes the items as a table, grouped by their flags.
func writeItems(out io.Writer, all []item) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	kind := ""
	for _, it := range all {
		if it.Kind != kind {
			if kind != "" {
				fmt.Fprintln(w)
			}
			kind = it.Kind
			fmt.Fprintf(w, "--%s%s\n", kind, flagOwner(kind))
		}
		fmt.Fprintf(w, "  %s\t%s%s\n", it.Name, it.Doc, it.notes())
	}
	fmt.Fprint(w, "\n--faults also takes a family (partition) or a group: default, standard, "+
		"usual, all or none.\nParameters follow a name, as in name:key=value:key=value; the keys are "+
		"target, for, when,\nand those in brackets above.\nWith --faults external, lines on stdin "+
		"control the faults. See docs/FAULTS.md.\n")
	return w.Flush()
}
