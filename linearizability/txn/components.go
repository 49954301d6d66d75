package txn

import "slices"

// components are the strongly connected components of a graph.
type components struct {
	of      []int   // by node, its component, or -1 if it is on no cycle
	members [][]int // the nodes of each component with more than one node
}

// components returns the strongly connected components, by Tarjan's algorithm. within assigns each
// node to a group, or is -1 to exclude the node. Only edges of the given kinds inside a group
// count.
func (g *graph) components(ks kinds, within []int) components {
	n := len(g.out)
	c := components{of: make([]int, n)}
	index, low := make([]int, n), make([]int, n)
	onStack := make([]bool, n)
	for i := range n {
		c.of[i], index[i] = -1, -1
	}
	type frame struct{ node, next int }
	var stack []int
	var calls []frame
	count := 0
	enter := func(v int) {
		index[v], low[v] = count, count
		count++
		stack, onStack[v] = append(stack, v), true
		calls = append(calls, frame{v, 0})
	}
	for root := range n {
		if index[root] >= 0 || within[root] < 0 {
			continue
		}
		enter(root)
		for len(calls) > 0 {
			f := &calls[len(calls)-1]
			v := f.node
			if f.next < len(g.out[v]) {
				l := &g.out[v][f.next]
				f.next++
				switch {
				case !ks.has(l.Kind) || within[l.to] != within[v]:
				case index[l.to] < 0:
					enter(l.to)
				case onStack[l.to]:
					low[v] = min(low[v], index[l.to])
				}
				continue
			}
			calls = calls[:len(calls)-1]
			if len(calls) > 0 {
				parent := calls[len(calls)-1].node
				low[parent] = min(low[parent], low[v])
			}
			if low[v] == index[v] {
				stack = c.pop(stack, onStack, v)
			}
		}
	}
	return c
}

// pop removes the component that starts with v from the stack.
func (c *components) pop(stack []int, onStack []bool, v int) []int {
	at := len(stack) - 1
	for stack[at] != v {
		at--
	}
	for _, m := range stack[at:] {
		onStack[m] = false
	}
	if len(stack)-at > 1 {
		members := slices.Clone(stack[at:])
		slices.Sort(members)
		for _, m := range members {
			c.of[m] = len(c.members)
		}
		c.members = append(c.members, members)
	}
	return stack[:at]
}

// positionComponents returns, by [position.id], the components of the graph in which no rw edge
// follows another. An rw edge is on a cycle without adjacent rw edges only if both of its ends are
// in the same component. So a history without such a cycle takes linear time, however many other
// cycles it has.
func (g *graph) positionComponents(ks kinds, within []int) []int {
	positions := graph{out: make([][]link, 2*len(g.out))}
	positionsWithin := make([]int, len(positions.out))
	for node, links := range g.out {
		for _, from := range []position{{node, false}, {node, true}} {
			positionsWithin[from.id()] = within[node]
			for i := range links {
				if to, ok := g.follow(from, &links[i], true); ok && within[node] >= 0 {
					positions.add(from.id(), to.id(), Edge{Kind: links[i].Kind})
				}
			}
		}
	}
	return positions.components(ks, positionsWithin).of
}
