package program

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/workloads"
)

// systemSummary is the output of `raftcheck list --system`: what raftcheck has found in a system.
type systemSummary struct {
	Name         string                     `json:"name"`
	Abilities    []sut.Ability              `json:"abilities"`
	Capabilities []catalog.Capability       `json:"capabilities"`
	Workloads    []support                  `json:"workloads"`
	Faults       []support                  `json:"faults"`
	Kinds        topology.Kinds[sut.NodeID] `json:"kinds,omitempty"`
	Sharded      bool                       `json:"sharded,omitempty"`
	// LeftOut has the faults that a run has only if the user names them.
	LeftOut []string `json:"left_out,omitempty"`
	// Warnings name methods that seem to be misspelt.
	Warnings []string `json:"warnings,omitempty"`

	isFile   bool // a file describes the system, so Go's interfaces are of no use to the reader
	lacksCAS bool
	// detailsCommand is a command that lists the unsupported workloads and faults. If it is set, the
	// text refers to it instead of listing them.
	detailsCommand string
}

// support says whether a system supports a workload or a fault.
type support struct {
	Name      string `json:"name"`
	Supported bool   `json:"supported"`
	Reason    string `json:"reason,omitempty"`
}

func supportOf(name string, unsupported error) support {
	if unsupported != nil {
		return support{Name: name, Reason: unsupported.Error()}
	}
	return support{Name: name, Supported: true}
}

// openSystem opens the system that cfg names. It returns the catalog with the faults that the
// system file defines.
func openSystem(c catalog.Catalog, cfg config.Config) (catalog.Catalog, sut.System, error) {
	_, s, err := c.ChooseSystem(&cfg)
	if err == nil {
		c, err = c.For(s)
	}
	if err != nil {
		return c, nil, exit.With(exit.Usage, err)
	}
	return c, s, nil
}

// summaryOf describes a system. It starts no node.
func summaryOf(c catalog.Catalog, s sut.System) *systemSummary {
	summary := &systemSummary{Name: s.Name(), Abilities: sut.Abilities(s),
		Capabilities: catalog.Capabilities(s), Warnings: c.AdapterWarnings(s)}
	caps := capability.Of(s)
	summary.isFile, summary.lacksCAS = caps.Described, caps.Lacks("cas")
	summary.Kinds, summary.Sharded = caps.Kinds, caps.Sharded
	for _, w := range c.Workloads() {
		unsupported := cmp.Or(workloads.Fits(w, s), workloads.CanJudge(w, caps.Promises))
		summary.Workloads = append(summary.Workloads, supportOf(w.Name(), unsupported))
	}
	for _, f := range c.Faults().Faults() {
		summary.Faults = append(summary.Faults, supportOf(f.Name(), nemesis.Suits(f, s)))
		if slices.Contains(caps.Without, f.Name()) && nemesis.Suits(f, s) == nil {
			summary.LeftOut = append(summary.LeftOut, f.Name())
		}
	}
	return summary
}

func (s *systemSummary) writeText(out io.Writer) error {
	var text strings.Builder
	var capabilities []string
	for _, a := range s.Abilities {
		if a == sut.AbleKV && s.lacksCAS {
			a = "get/put"
		}
		capabilities = append(capabilities, string(a))
	}
	fmt.Fprintf(&text, "%s\n\nclient capabilities\n  %s\n", s.Name,
		strings.Join(capabilities, ", "))
	if err := writeKinds(&text, s.Kinds); err != nil {
		return err
	}
	if s.Sharded {
		text.WriteString("\nits nodes form several Raft groups\n")
	}
	if !s.isFile {
		if err := writeInterfaces(&text, s.Capabilities); err != nil {
			return err
		}
	}
	s.writeSupport(&text, "workloads", s.Workloads)
	s.writeSupport(&text, "faults", slices.DeleteFunc(slices.Clone(s.Faults),
		func(f support) bool { return slices.Contains(s.LeftOut, f.Name) }))
	if len(s.LeftOut) > 0 {
		text.WriteString("\nfaults that are injected only if you name them\n")
		writeWrapped(&text, "  ", s.LeftOut)
	}
	for _, w := range s.Warnings {
		fmt.Fprintf(&text, "\nwarning: %s\n", w)
	}
	_, err := io.WriteString(out, terminal.Sanitize(text.String()))
	return err
}

// writeKinds lists the kinds of node, if there are any.
func writeKinds(out io.Writer, kinds topology.Kinds[sut.NodeID]) error {
	if len(kinds) == 0 {
		return nil
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprint(table, "\nkinds of node\tvotes\tserves\tneeded\tnodes\n")
	for _, k := range kinds {
		fmt.Fprintf(table, "  %s\t%t\t%t\t%d\t%s\n", k.Name, k.Votes, k.Serves, k.Needed,
			strings.Trim(fmt.Sprint(k.Nodes), "[]"))
	}
	return table.Flush()
}

// writeInterfaces lists the optional interfaces, and says which of them a system has.
func writeInterfaces(out io.Writer, all []catalog.Capability) error {
	fmt.Fprint(out, "\noptional interfaces\n")
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	for _, c := range all {
		found := "no"
		if c.Found {
			found = "yes"
		}
		fmt.Fprintf(table, "  %s\t%s\t%s\n", found, c.Interface, c.Purpose)
	}
	return table.Flush()
}

// writeSupport lists the supported names, and then the other names grouped by what they need.
func (s *systemSummary) writeSupport(out io.Writer, kind string, all []support) {
	var supported, reasons []string
	namesByReason := map[string][]string{}
	for _, item := range all {
		if item.Supported {
			supported = append(supported, item.Name)
			continue
		}
		reason := item.Reason
		if at := strings.Index(reason, " needs "); at >= 0 { // the name comes before that
			reason = reason[at+1:]
		}
		namesByReason[reason] = append(namesByReason[reason], item.Name)
		if len(namesByReason[reason]) == 1 {
			reasons = append(reasons, reason)
		}
	}
	fmt.Fprintf(out, "\n%s\n", kind)
	writeWrapped(out, "  ", supported)
	if len(reasons) > 0 && s.detailsCommand != "" {
		fmt.Fprintf(out, "  %d more are not supported; to see why, run: %s\n",
			len(all)-len(supported), s.detailsCommand)
		return
	}
	if len(reasons) > 0 {
		fmt.Fprintf(out, "\n%s that it does not support\n", kind)
	}
	for _, reason := range reasons {
		writeWrapped(out, "  ", namesByReason[reason])
		writeWrapped(out, "      ", strings.Fields(reason))
	}
}

// writeWrapped writes words in indented lines.
func writeWrapped(out io.Writer, indent string, words []string) {
	const width = 96
	line := ""
	for _, word := range words {
		if line != "" && len(indent)+len(line)+len(word) >= width {
			fmt.Fprintln(out, indent+line)
			line = ""
		}
		line = strings.TrimSpace(line + " " + word)
	}
	fmt.Fprintln(out, indent+line)
}
