package check

import (
	"fmt"
	"slices"
)

// group is a set of nodes that reported the same state digest.
type group struct {
	digest string
	nodes  []string
}

// addToGroup adds a node to the group with its digest.
func addToGroup(groups []group, digest string, nodes ...string) []group {
	at := slices.IndexFunc(groups, func(c group) bool { return c.digest == digest })
	if at < 0 {
		at = len(groups)
		groups = append(groups, group{digest: digest})
	}
	groups[at].nodes = append(groups[at].nodes, nodes...)
	return groups
}

// majorityGroup returns the group of more than half of the nodes, or nil.
func majorityGroup(groups []group) *group {
	all := 0
	for _, c := range groups {
		all += len(c.nodes)
	}
	at := slices.IndexFunc(groups, func(c group) bool { return 2*len(c.nodes) > all })
	if at < 0 {
		return nil
	}
	return &groups[at]
}

// lastRestart returns a sentence about the last restart or snapshot of a node before it committed
// the entry at index, which may have changed its state; "" if there was none.
func (t *trace) lastRestart(index uint64) (last string) {
	for i, e := range t.events {
		switch {
		case e.Ev == "commit" && e.Index >= index:
			return last
		case e.Ev == "start" && i > 0:
			last = fmt.Sprintf(" Before that, %s was restarted.", t.node)
		case e.Ev == "snapshot" && e.Detail == "installed":
			last = fmt.Sprintf(" Before that, %s installed a snapshot up to index %d.", t.node, e.Index)
		}
	}
	return last
}

// lastDisturbance returns [trace.lastRestart] for the time of an observation. Without a trace it
// names the last fault on the node.
func (in *Input) lastDisturbance(s *observation) string {
	if all, err := in.traceSet(); err == nil {
		for i := range all.traces {
			if t := &all.traces[i]; t.node == s.Op.Node {
				return t.lastRestart(s.Applied)
			}
		}
	}
	return damage(in, s.Op.Node, s.Op.Time, false)
}
