package doctor

import (
	"cmp"
	"fmt"
	"io"
	"path"
	"strings"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/terminal"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

// WriteNodes shows the observed behaviour of the nodes, and the corrections that the system file
// needs to match it. It reports whether the file needs corrections.
func (sc *SystemCheck) WriteNodes(w io.Writer) (needsCorrections bool) {
	if len(sc.nodes) == 0 {
		return false
	}
	cfg := sc.spec.Config
	file, _ := yamldoc.Parse(cfg.System, cfg.SystemSpec) // the system was opened from this text
	boot := neverServed
	if sc.Report != nil {
		boot = served
	} else if sc.NodesExited() {
		boot = nodesExited
	}
	var edits []edit
	for _, c := range compare(file, sc.spec.Capabilities.Kinds, sc.nodes, boot) {
		c.write(w)
		edits = append(edits, c.edits...)
	}
	writeCorrections(w, cfg.System, cfg.SystemSpec, edits)
	return len(edits) > 0
}

func writeLine(w io.Writer, format string, args ...any) {
	fmt.Fprintln(w, terminal.Sanitize(fmt.Sprintf(format, args...)))
}

func (c *comparison) write(w io.Writer) {
	fmt.Fprintln(w)
	writeLine(w, "what the %s did", strings.TrimSpace(c.kind.Name+" nodes"))
	for _, n := range c.nodes {
		title := string(n.ID)
		if n.service != "" {
			title += ", service " + n.service
		}
		if n.storeID != "" {
			title += ", reports the ID " + n.storeID
		}
		writeLine(w, "  %s", title)
		var ports []string
		for _, port := range n.ports() {
			text := fmt.Sprint(port)
			if c.peersUse(port) {
				text += " (used between nodes)"
			}
			ports = append(ports, text)
		}
		if ports != nil || n.Unseen == "" {
			writeLine(w, "    listens  %s", cmp.Or(strings.Join(ports, ", "), "on no port"))
		}
		for _, d := range n.Written {
			text := d.Example
			if d.Files > 1 {
				text += fmt.Sprintf(" and %d more", d.Files-1)
			}
			if n.syncs != nil && d.Path == path.Clean(n.dataDir) {
				text += fmt.Sprintf("; syncs: %d", *n.syncs)
			}
			writeLine(w, "    wrote    %s: %s", d.Path, text)
		}
		if n.Unseen != "" {
			writeLine(w, "    incomplete: %s", n.Unseen)
		}
	}
	for _, text := range c.remarks {
		writeLine(w, "  %s", text)
	}
}

// writeCorrections prints the changed lines of a file with their own indentation, for pasting.
func writeCorrections(w io.Writer, name, text string, edits []edit) {
	text = strings.ReplaceAll(text, "\r\n", "\n")
	corrected := text
	for _, e := range edits {
		var ok bool
		if corrected, ok = e.apply(corrected); !ok {
			fmt.Fprintln(w)
			writeLine(w, "in %s, set %s to %s", name, strings.Join(e.keys, "."), e.value)
		}
	}
	for _, r := range replacements(text, corrected) {
		where := fmt.Sprint("line ", r.first)
		if r.last > r.first {
			where = fmt.Sprintf("lines %d to %d", r.first, r.last)
		}
		fmt.Fprintln(w)
		writeLine(w, "in %s, replace %s with:", name, where)
		for _, line := range r.lines {
			writeLine(w, "%s", line)
		}
	}
}
