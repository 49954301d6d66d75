package program

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/catalog"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/terminal"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/workloads"
)

// systemSummary is the output of `raftcheck list --system`: what raftcheck has found in a system.
type systemSummary struct {
	Name         string               `json:"name"`
	Abilities    []sut.Ability        `json:"abilities"`
	Capabilities []catalog.Capability `json:"capabilities"`
	Workloads    []support            `json:"workloads"`
	Faults       []support            `json:"faults"`
	// Warnings name methods that seem to be misspelt.
	Warnings []string `json:"warnings,omitempty"`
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

// summarizeSystem opens the system that cfg names. It starts no node.
func summarizeSystem(c catalog.Catalog, cfg config.Config) (*systemSummary, error) {
	_, s, err := c.ChooseSystem(&cfg)
	if err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	sum := &systemSummary{Name: s.Name(), Abilities: sut.Abilities(s),
		Capabilities: catalog.Capabilities(s), Warnings: c.Suspicions(s)}
	for _, w := range c.Workloads() {
		sum.Workloads = append(sum.Workloads, supportOf(w.Name(), workloads.Fits(w, s)))
	}
	for _, f := range c.Faults().Faults() {
		sum.Faults = append(sum.Faults, supportOf(f.Name(), nemesis.Suits(f, s)))
	}
	return sum, nil
}

func (s *systemSummary) writeText(out io.Writer) error {
	var text strings.Builder
	var abilities []string
	for _, a := range s.Abilities {
		abilities = append(abilities, string(a))
	}
	fmt.Fprintf(&text, "%s\n\nabilities of its clients\n  %s\n\noptional interfaces\n", s.Name,
		strings.Join(abilities, ", "))
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	for _, c := range s.Capabilities {
		found := "no"
		if c.Found {
			found = "yes"
		}
		fmt.Fprintf(table, "  %s\t%s\t%s\n", found, c.Interface, c.Purpose)
	}
	if err := table.Flush(); err != nil {
		return err
	}
	writeSupport(&text, "workloads", s.Workloads)
	writeSupport(&text, "faults", s.Faults)
	for _, w := range s.Warnings {
		fmt.Fprintf(&text, "\nwarning: %s\n", w)
	}
	_, err := io.WriteString(out, terminal.Sanitize(text.String()))
	return err
}

// writeSupport lists the supported names, and then the reason for each of the others.
func writeSupport(out io.Writer, kind string, all []support) {
	const width = 96
	line, reasons := " ", ""
	fmt.Fprintf(out, "\n%s\n", kind)
	for _, s := range all {
		if !s.Supported {
			reasons += "  " + s.Reason + "\n"
			continue
		}
		if len(line)+len(s.Name) >= width {
			fmt.Fprintln(out, line)
			line = " "
		}
		line += " " + s.Name
	}
	fmt.Fprintln(out, line)
	if reasons != "" {
		fmt.Fprintf(out, "\n%s that it does not support\n%s", kind, reasons)
	}
}
