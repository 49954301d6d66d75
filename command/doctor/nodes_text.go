package doctor

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"path"
	"strings"
)

// compareNodes returns the observed behaviour of the nodes, and notes the corrections that the
// system file needs to match it.
func (sc *SystemCheck) compareNodes() (lines []string) {
	if len(sc.nodes) == 0 {
		return nil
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
		lines = append(lines, linesOf(c.write)...)
		sc.edits = append(sc.edits, c.edits...)
		for _, n := range c.nodes {
			if len(n.refusals) > 0 {
				sc.addFact("refused", "%.200s", n.refusals[0])
				break
			}
		}
		for _, text := range c.remarks {
			sc.addFact(cmp.Or(c.kind.Name, "nodes"), "%s", text)
		}
	}
	return lines
}

func (c *comparison) write(w io.Writer) {
	for _, n := range c.nodes {
		title := string(n.ID)
		if c.kind.Name != "" {
			title += ", " + c.kind.Name
		}
		if n.service != "" {
			title += ", service " + n.service
		}
		if n.storeID != "" {
			title += ", reports the ID " + n.storeID
		}
		writeLine(w, "%s", title)
		var ports []string
		for _, port := range n.ports() {
			text := fmt.Sprint(port)
			if c.peersUse(port) {
				text += " (used between nodes)"
			}
			ports = append(ports, text)
		}
		if ports != nil || n.Unseen == "" {
			writeLine(w, "  listens  %s", cmp.Or(strings.Join(ports, ", "), "on no port"))
		}
		for _, d := range n.Written {
			text := d.Example
			if d.Files > 1 {
				text += fmt.Sprintf(" and %d more", d.Files-1)
			}
			if n.syncs != nil && d.Path == path.Clean(n.dataDir) {
				text += fmt.Sprintf("; syncs: %d", *n.syncs)
			}
			writeLine(w, "  wrote    %s: %s", d.Path, text)
		}
		for _, line := range n.refusals {
			writeLine(w, "  refused  %.200s", line)
		}
		if n.Unseen != "" {
			writeLine(w, "  incomplete: %s", n.Unseen)
		}
	}
}
