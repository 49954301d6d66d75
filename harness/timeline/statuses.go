package timeline

import (
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/sut/topology"
)

// NodeStatus is what a voter had last reported at some time.
type NodeStatus struct {
	Node string
	// State is the node's state. Running reports that its process had responded and was neither paused
	// nor cut off. The fields below are zero unless it is running.
	State   State
	Running bool
	// HasFault reports that a fault slowed the node or broke its disk.
	HasFault bool
	Term     uint64
	// Leads reports that the node claims to lead, and Leader is the node that it follows. LostLeader
	// reports that it names no leader, in a store whose nodes do name their leader.
	Leads, LostLeader bool
	Leader            string
	// Stuck reports that it lacked acknowledged writes, and stayed at the index Applied.
	Stuck   bool
	Applied uint64
}

// String describes the status in a few words, such as "n2 followed n1 in term 3".
func (n NodeStatus) String() string {
	text := n.Node + " was no leader"
	switch {
	case !n.Running:
		return fmt.Sprintf("%s: %s", n.Node, n.State)
	case n.Leads:
		text = n.Node + " led"
	case n.Leader != "":
		text = n.Node + " followed " + n.Leader
	case n.LostLeader:
		text = n.Node + " knew no leader"
	}
	if n.Term > 0 {
		text += fmt.Sprintf(" in term %d", n.Term)
	}
	if n.Stuck {
		text += fmt.Sprintf(", and was stuck at index %d", n.Applied)
	}
	return text
}

// Statuses returns the status of each voter that is a member at the end of s. A node is stuck if it
// lacked acknowledged writes and applied nothing during s. The result is nil if no node ever
// reported that it leads.
func (t *Timeline) Statuses(s Interval) (all []NodeStatus) {
	if len(t.Reigns) == 0 {
		return nil
	}
	namesLeaders := slices.ContainsFunc(t.statuses, func(o Observation) bool {
		return o.Leader != "" && !topology.Leads(o.Role)
	})
	for _, node := range t.kinds.Voting(t.Nodes) {
		state := t.At(node, s.To).State
		n := NodeStatus{Node: node, State: state, HasFault: state == Slowed || state == BadDisk}
		n.Running = n.HasFault || state == Serving || state == Starved
		for _, o := range t.statuses {
			if o.Op.Node != node || !n.Running {
				continue
			}
			switch {
			case o.Op.F != "status": // [Stalled] or [Behind]
				if o.Since <= s.From && s.To <= o.Op.Time+StallInterval {
					n.Stuck, n.Applied = true, o.Index
				}
			case o.Op.Time <= s.To:
				n.Term, n.Leads, n.Leader = o.Term, topology.Leads(o.Role), o.Leader
				n.LostLeader = namesLeaders && !n.Leads && o.Leader == ""
			}
		}
		if state != Outside {
			all = append(all, n)
		}
	}
	return all
}
