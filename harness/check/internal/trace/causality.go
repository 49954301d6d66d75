package trace

import "slices"

// visitInCausalOrder visits the events of all nodes so that each node's events keep their order,
// and each message is sent before it is received (Lamport 1978).
func (set *Set) visitInCausalOrder(visit visitor) {
	unsent := map[uint64]bool{} // the IDs of messages whose send event is still to be visited
	for i := range set.traces {
		for k := range set.traces[i].events {
			if e := &set.traces[i].events[k]; e.ID != 0 && e.isSend() {
				unsent[e.ID] = true
			}
		}
	}
	next, states := make([]int, len(set.traces)), make([]nodeState, len(set.traces))
	for i, t := range set.traces {
		states[i].node = t.node
	}
	var before nodeState
	for stuck := false; ; {
		advanced := false
		for i := range set.traces {
			events := set.traces[i].events
			for next[i] < len(events) {
				e := &events[next[i]]
				if e.isReceive() && unsent[e.ID] && !stuck {
					break
				}
				if e.isSend() {
					delete(unsent, e.ID)
				}
				states[i].visit(e, &before, visit)
				next[i]++
				advanced, stuck = true, false
			}
		}
		if !advanced && stuck {
			return
		}
		// If every node waits for a message, the traces contradict each other. The next round then lets
		// one receive event through. If that does not help either, all events were visited.
		stuck = !advanced
	}
}

func (e *event) isSend() bool    { return len(e.Ev) > 5 && e.Ev[:5] == "send " }
func (e *event) isReceive() bool { return len(e.Ev) > 5 && e.Ev[:5] == "recv " }

// causality keeps a matrix clock for each node: it tracks which events the node knows to have
// reached which other nodes. Nodes are identified by index, and the events of each node are
// numbered from 1.
type causality struct {
	nodes      int
	eventCount []uint32 // the number of events of each node so far
	// hasGap is set once any trace lacks events. Nodes may then know more than their clocks show.
	hasGap bool
	// clocks[n][v*nodes+u] is the last event of node u that node n knows to have reached node v.
	clocks [][]uint32
	// inFlight holds, by message ID, the clock of the sender when it sent the message.
	inFlight map[uint64][]uint32
}

func newCausality(nodes int) *causality {
	c := &causality{nodes: nodes, eventCount: make([]uint32, nodes), inFlight: map[uint64][]uint32{}}
	for range nodes {
		c.clocks = append(c.clocks, make([]uint32, nodes*nodes))
	}
	return c
}

// update processes an event of a node. from is the index of the other node of a message, or
// negative if that node is not known.
func (c *causality) update(node int, e *event, from int) {
	c.eventCount[node]++
	clock := c.clocks[node]
	ownRow := clock[node*c.nodes : (node+1)*c.nodes]
	ownRow[node] = c.eventCount[node]
	switch {
	case e.Ev == evGap:
		c.hasGap = true
	case e.isSend() && e.ID != 0:
		c.inFlight[e.ID] = slices.Clone(clock)
	case e.isReceive():
		senderClock, traced := c.inFlight[e.ID]
		if !traced || from < 0 {
			// A kill may have removed the send event from the sender's trace. To avoid false findings,
			// assume that every node has learned all that this node knows.
			for v := range c.nodes {
				copy(clock[v*c.nodes:(v+1)*c.nodes], ownRow)
			}
			return
		}
		delete(c.inFlight, e.ID)
		for i := range clock {
			clock[i] = max(clock[i], senderClock[i])
		}
		for u := range ownRow {
			ownRow[u] = max(ownRow[u], senderClock[from*c.nodes+u])
		}
	}
}

// lastDelivered returns the number of node's latest event that, as far as node can know, has
// reached other.
func (c *causality) lastDelivered(node, other int) uint32 {
	return c.clocks[node][other*c.nodes+node]
}
