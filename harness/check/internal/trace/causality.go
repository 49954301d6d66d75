package trace

import "slices"

// inOrder visits the events of all nodes in causal order: the events of one node in their order,
// and the receipt of a message after its sending (Lamport 1978).
func (all *Set) inOrder(visit visitor) {
	waited := map[uint64]bool{} // messages that were sent, but not visited yet
	for i := range all.traces {
		for k := range all.traces[i].events {
			if e := &all.traces[i].events[k]; e.ID != 0 && e.sends() {
				waited[e.ID] = true
			}
		}
	}
	next, states := make([]int, len(all.traces)), make([]nodeState, len(all.traces))
	for i, t := range all.traces {
		states[i].node = t.node
	}
	var before nodeState
	for stuck := false; ; {
		moved := false
		for i := range all.traces {
			events := all.traces[i].events
			for next[i] < len(events) {
				e := &events[next[i]]
				if e.receives() && waited[e.ID] && !stuck {
					break
				}
				if e.sends() {
					delete(waited, e.ID)
				}
				states[i].visit(e, &before, visit)
				next[i]++
				moved, stuck = true, false
			}
		}
		if !moved && stuck {
			return
		}
		stuck = !moved // the traces contradict each other
	}
}

func (e *event) sends() bool    { return len(e.Ev) > 5 && e.Ev[:5] == "send " }
func (e *event) receives() bool { return len(e.Ev) > 5 && e.Ev[:5] == "recv " }

// causality tracks what the nodes know of each other from their messages. The events of each node
// are numbered from 1.
type causality struct {
	nodes    int
	at       []uint32            // the number of events of each node so far
	gap      bool                // a node lacks events, so its messages may contain more than is known
	known    [][]uint32          // per node, a matrix: the last event of u known to have reached v
	inFlight map[uint64][]uint32 // by message, what its sender knew
}

func newCausality(nodes int) *causality {
	c := &causality{nodes: nodes, at: make([]uint32, nodes), inFlight: map[uint64][]uint32{}}
	for range nodes {
		c.known = append(c.known, make([]uint32, nodes*nodes))
	}
	return c
}

// update processes an event of a node. from is the index of the other node of a message, or
// negative if that node is not known.
func (c *causality) update(node int, e *event, from int) {
	c.at[node]++
	mine := c.known[node]
	own := mine[node*c.nodes : (node+1)*c.nodes]
	own[node] = c.at[node]
	switch {
	case e.Ev == evGap:
		c.gap = true
	case e.sends() && e.ID != 0:
		c.inFlight[e.ID] = slices.Clone(mine)
	case e.receives():
		theirs, traced := c.inFlight[e.ID]
		if !traced || from < 0 {
			// A kill may have removed the sending from the trace. The message may answer anything that was
			// sent before.
			for v := range c.nodes {
				copy(mine[v*c.nodes:(v+1)*c.nodes], own)
			}
			return
		}
		delete(c.inFlight, e.ID)
		for i := range mine {
			mine[i] = max(mine[i], theirs[i])
		}
		for u := range own {
			own[u] = max(own[u], theirs[from*c.nodes+u])
		}
	}
}

// lastDelivered returns the last event of node of which node knows, or may know, that other has
// heard of it.
func (c *causality) lastDelivered(node, other int) uint32 {
	return c.known[node][other*c.nodes+node]
}
