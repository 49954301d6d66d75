package kv

import (
	"iter"
	"sort"
)

// tree is a copy-on-write B-tree of items by key. Copies share their nodes, and a change first
// copies the nodes on its path. So a snapshot takes constant time and can be written out while
// commands continue.
type tree struct {
	root *node
	size int
	// own marks the nodes that belong to this tree alone. A copy gives both trees a new mark, so that
	// both treat all existing nodes as shared.
	own *mark
}

// mark is an identity; it has a field, since pointers to empty structs may all be equal.
type mark struct{ _ byte }

// Each node but the root has minKeys to maxKeys keys; an inner node has one more child than keys.
const (
	maxKeys = 63
	minKeys = maxKeys / 2
)

type node struct {
	own      *mark
	keys     []string
	vals     []Item
	children []*node // nil for a leaf
}

// snapshot returns a copy.
func (t *tree) snapshot() tree {
	t.own = &mark{}
	return tree{t.root, t.size, &mark{}}
}

// mutable returns n if this tree owns it, or else a copy that it owns.
func (t *tree) mutable(n *node) *node {
	if n.own == t.own {
		return n
	}
	c := &node{own: t.own,
		keys: append(make([]string, 0, maxKeys), n.keys...),
		vals: append(make([]Item, 0, maxKeys), n.vals...),
	}
	if n.children != nil {
		c.children = append(make([]*node, 0, maxKeys+1), n.children...)
	}
	return c
}

// mutableChild returns the i-th child of n, ready to be changed; n must be mutable.
func (t *tree) mutableChild(n *node, i int) *node {
	n.children[i] = t.mutable(n.children[i])
	return n.children[i]
}

// find returns the position of key in n, or of the child that would contain it.
func (n *node) find(key string) (i int, found bool) {
	i = sort.Search(len(n.keys), func(i int) bool { return n.keys[i] >= key })
	return i, i < len(n.keys) && n.keys[i] == key
}

func (t *tree) get(key string) (Item, bool) {
	for n := t.root; n != nil; {
		i, found := n.find(key)
		if found {
			return n.vals[i], true
		}
		if n.children == nil {
			break
		}
		n = n.children[i]
	}
	return Item{}, false
}

// set puts an item under a key, new or not. Full nodes are split on the way down, so that there is
// always room for the key that a split pushes up.
func (t *tree) set(key string, item Item) {
	if t.own == nil {
		t.own = &mark{}
	}
	if t.root == nil {
		t.root = &node{own: t.own}
	}
	t.root = t.mutable(t.root)
	if len(t.root.keys) == maxKeys {
		t.root = &node{own: t.own, children: []*node{t.root}}
		t.split(t.root, 0)
	}
	n := t.root
	for {
		i, found := n.find(key)
		if found {
			n.vals[i] = item
			return
		}
		if n.children == nil {
			n.keys = insert(n.keys, i, key)
			n.vals = insert(n.vals, i, item)
			t.size++
			return
		}
		if len(n.children[i].keys) == maxKeys {
			t.split(n, i)
			if key == n.keys[i] {
				n.vals[i] = item
				return
			}
			if key > n.keys[i] {
				i++
			}
		}
		n = t.mutableChild(n, i)
	}
}

// split splits the full i-th child of n in two and moves the middle key up into n.
func (t *tree) split(n *node, i int) {
	left := t.mutableChild(n, i)
	right := &node{own: t.own,
		keys: append(make([]string, 0, maxKeys), left.keys[minKeys+1:]...),
		vals: append(make([]Item, 0, maxKeys), left.vals[minKeys+1:]...),
	}
	if left.children != nil {
		right.children = append(make([]*node, 0, maxKeys+1), left.children[minKeys+1:]...)
		left.children = cut(left.children, minKeys+1)
	}
	n.keys = insert(n.keys, i, left.keys[minKeys])
	n.vals = insert(n.vals, i, left.vals[minKeys])
	n.children = insert(n.children, i+1, right)
	left.keys, left.vals = cut(left.keys, minKeys), cut(left.vals, minKeys)
}

// delete removes a key, which must exist.
func (t *tree) delete(key string) {
	t.root = t.mutable(t.root)
	t.remove(t.root, key)
	t.size--
	if len(t.root.keys) == 0 {
		if t.root.children == nil {
			t.root = nil
		} else {
			t.root = t.root.children[0]
		}
	}
}

// remove deletes key below n, which is mutable and has a key to spare unless it is the root.
func (t *tree) remove(n *node, key string) {
	for {
		i, found := n.find(key)
		if n.children == nil {
			n.keys, n.vals = erase(n.keys, i), erase(n.vals, i)
			return
		}
		if found {
			if len(n.children[i].keys) <= minKeys {
				// The key may move down or to a sibling; look for it again.
				n = t.fill(n, i, key)
				continue
			}
			// Its predecessor takes its place.
			pred := n.children[i]
			for pred.children != nil {
				pred = pred.children[len(pred.children)-1]
			}
			last := len(pred.keys) - 1
			n.keys[i], n.vals[i] = pred.keys[last], pred.vals[last]
			key = n.keys[i]
			n = t.mutableChild(n, i)
			continue
		}
		n = t.fill(n, i, key)
	}
}

// fill ensures that the i-th child of n, under which key belongs, has a key to spare. It returns
// the node in which to continue the search: that child, or n if key moved there.
func (t *tree) fill(n *node, i int, key string) *node {
	child := t.mutableChild(n, i)
	if len(child.keys) > minKeys {
		return child
	}
	switch {
	case i > 0 && len(n.children[i-1].keys) > minKeys:
		left := t.mutableChild(n, i-1)
		last := len(left.keys) - 1
		child.keys, child.vals = insert(child.keys, 0, n.keys[i-1]), insert(child.vals, 0, n.vals[i-1])
		n.keys[i-1], n.vals[i-1] = left.keys[last], left.vals[last]
		left.keys, left.vals = cut(left.keys, last), cut(left.vals, last)
		if child.children != nil {
			child.children = insert(child.children, 0, left.children[last+1])
			left.children = cut(left.children, last+1)
		}
	case i < len(n.keys) && len(n.children[i+1].keys) > minKeys:
		right := t.mutableChild(n, i+1)
		child.keys, child.vals = append(child.keys, n.keys[i]), append(child.vals, n.vals[i])
		n.keys[i], n.vals[i] = right.keys[0], right.vals[0]
		right.keys, right.vals = erase(right.keys, 0), erase(right.vals, 0)
		if child.children != nil {
			child.children = append(child.children, right.children[0])
			right.children = erase(right.children, 0)
		}
	default:
		if i == len(n.keys) {
			i--
		}
		return t.merge(n, i)
	}
	if _, here := n.find(key); here {
		return n
	}
	return child
}

// merge merges children i and i+1 of n and the key between them.
func (t *tree) merge(n *node, i int) *node {
	left, right := t.mutableChild(n, i), n.children[i+1]
	left.keys = append(append(left.keys, n.keys[i]), right.keys...)
	left.vals = append(append(left.vals, n.vals[i]), right.vals...)
	left.children = append(left.children, right.children...)
	n.keys, n.vals, n.children = erase(n.keys, i), erase(n.vals, i), erase(n.children, i+1)
	return left
}

// from yields the items with keys from start on, in order.
func (t *tree) from(start string) iter.Seq2[string, Item] {
	return func(yield func(string, Item) bool) {
		if t.root != nil {
			t.root.walk(start, yield)
		}
	}
}

func (n *node) walk(start string, yield func(string, Item) bool) bool {
	first, _ := n.find(start)
	for i := first; i <= len(n.keys); i++ {
		if n.children != nil && !n.children[i].walk(start, yield) {
			return false
		}
		if i < len(n.keys) && !yield(n.keys[i], n.vals[i]) {
			return false
		}
	}
	return true
}

func insert[T any](s []T, i int, v T) []T {
	var zero T
	s = append(s, zero)
	copy(s[i+1:], s[i:])
	s[i] = v
	return s
}

func erase[T any](s []T, i int) []T {
	copy(s[i:], s[i+1:])
	return cut(s, len(s)-1)
}

// cut shortens a slice and zeroes the removed elements.
func cut[T any](s []T, n int) []T {
	clear(s[n:])
	return s[:n]
}
