package doctor

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"path"
	"strings"

	"github.com/raftcheck/raftcheck/run/cli/terminal"
)

// WriteNodes shows the observed behaviour of the nodes, and notes the corrections that the system
// file needs to match it.
func (sc *SystemCheck) WriteNodes(w io.Writer) {
	if len(sc.nodes) == 0 {
		return
	}
	boot := neverServed
	if sc.Report != nil {
		boot = served
	} else if sc.NodesExited() {
		boot = nodesExited
	}
	all := compare(sc.file, sc.spec.Capabilities.Kinds, sc.nodes, boot)
	servedRequests := maps.Clone(sc.reads)
	for node, accepted := range sc.writes {
		servedRequests[node] = servedRequests[node] || accepted
	}
	correctServing(all, servedRequests)
	for _, c := range all {
		c.write(w)
		sc.edits = append(sc.edits, c.edits...)
	}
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
		for _, line := range n.refusals {
			writeLine(w, "    refused  %.200s", line)
		}
		if n.Unseen != "" {
			writeLine(w, "    incomplete: %s", n.Unseen)
		}
	}
	for _, text := range c.remarks {
		writeLine(w, "  %s", text)
	}
}
