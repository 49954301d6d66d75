package apicheck

import (
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// maxPastFaults is how many of a node's latest faults a finding names.
const maxPastFaults = 4

// describePasts returns lines that say what the nodes had gone through before a checkpoint.
func (t *table) describePasts(c *checkpoint, nodes []string) string {
	return c.describeMilestones(t.timeline(), t.in.Promises.Members) +
		c.describeFaults(t.in.History, nodes)
}

// describeMilestones returns a line for each way in which nodes had come by their state, such as
// "n2 had installed a snapshot; n1 and n3 had not."
func (c *checkpoint) describeMilestones(t *timeline.Timeline, nodes []string) (text string) {
	for _, m := range []struct {
		what      string
		appliesTo func(node string) bool
	}{
		{"installed a snapshot", func(node string) bool { return slices.Contains(c.Installed, node) }},
		{"restarted", func(node string) bool {
			return slices.ContainsFunc(t.Exits,
				func(x timeline.Exit) bool { return x.Op.Node == node && x.BackAt < c.ended })
		}},
		{"led", func(node string) bool {
			return slices.ContainsFunc(t.Reigns,
				func(r timeline.Reign) bool { return r.Node == node && r.From < c.ended })
		}},
	} {
		others := slices.DeleteFunc(slices.Clone(nodes), m.appliesTo)
		those := slices.DeleteFunc(slices.Clone(nodes), func(n string) bool { return !m.appliesTo(n) })
		switch {
		case len(those) == 0:
		case len(others) == 0:
			text += "\nAll nodes had " + m.what + "."
		default:
			text += fmt.Sprintf("\n%s had %s; %s had not.", phrase.List(those), m.what, phrase.List(others))
		}
	}
	return text
}

// describeFaults returns lines that say which faults had hit each node before the checkpoint.
func (c *checkpoint) describeFaults(h *history.History, nodes []string) (text string) {
	var untouched []string
	for _, node := range nodes {
		faults := faultsBetween(h, 0, c.Began, node)
		if node == c.Leader {
			node += " (the leader)"
		}
		if len(faults) == 0 {
			untouched = append(untouched, node)
			continue
		}
		past := phrase.List(faults[max(len(faults)-maxPastFaults, 0):])
		if len(faults) > maxPastFaults {
			past = phrase.Count(len(faults), "fault") + ", most recently " + past
		}
		text += fmt.Sprintf("\n%s had been through %s.", node, past)
	}
	if len(untouched) > 0 {
		text += "\nNo fault had hit " + phrase.List(untouched) + "."
	}
	return text
}

// faultsBetween describes the faults that began in a period, and hit a node. If node is empty, it
// describes the faults of all nodes.
func faultsBetween(h *history.History, from, to time.Duration, node string) (all []string) {
	for _, f := range h.Faults() {
		if f.Asked < from || f.Asked > to {
			continue
		}
		switch {
		case node == "":
			all = append(all, f.Name+" of "+phrase.List(f.Nodes))
		case slices.Contains(f.Nodes, node):
			all = append(all, f.Name+" at "+phrase.Time(f.Asked))
		}
	}
	return all
}
