// Package radix is a persistent radix tree whose readers can wait for changes.
//
// A tree is its root. A [Writer] changes a tree by copying the path to a key, so earlier roots keep their content and
// need no lock. It copies a node only once and then changes it in place, and a channel for watchers exists only once a
// reader asks for it. These two points make writes several times cheaper than in hashicorp/go-immutable-radix.
package radix

import (
	"slices"
	"sync/atomic"
)

// Node is a tree or a subtree. The zero value is an empty tree.
type Node struct {
	prefix  string // the part of the keys between the parent and this node; empty only in a root
	leaf    *leaf  // nil if no key ends here
	edges   []edge // sorted by label; without a leaf there are at least two, except in a root
	owner   uint64 // the Writer.generation that may change the node in place
	changed Signal // fires when a key in the subtree changes
}

type edge struct {
	label byte // the first byte of node.prefix
	node  *Node
}

// leaf holds a value. It is apart from its node so that it keeps its signal while longer keys change.
type leaf struct {
	value   any
	changed Signal
}

// A Signal fires once, when the part of a tree that it belongs to has been replaced.
type Signal struct{ ch atomic.Pointer[chan struct{}] }

// Channel returns a channel that is closed once the signal has fired.
func (s *Signal) Channel() <-chan struct{} {
	if s.ch.Load() == nil {
		s.ch.CompareAndSwap(nil, new(make(chan struct{})))
	}
	return *s.ch.Load()
}

// find returns the position of a label among the edges, and reports whether it is there.
func (n *Node) find(label byte) (int, bool) {
	for i, e := range n.edges {
		if e.label >= label {
			return i, e.label == label
		}
	}
	return len(n.edges), false
}

// commonLength returns the length of the longest common prefix.
func commonLength(key []byte, prefix string) (n int) {
	for n < len(key) && n < len(prefix) && key[n] == prefix[n] {
		n++
	}
	return n
}

// seek follows a key, and returns the last node that it enters. It reports whether all keys of that node begin
// with key, and whether key ends exactly at the node.
func (n *Node) seek(key []byte) (last *Node, covers, exact bool) {
	for len(key) > 0 {
		i, ok := n.find(key[0])
		if !ok {
			return n, false, false
		}
		n = n.edges[i].node
		common := commonLength(key, n.prefix)
		if common < len(n.prefix) {
			return n, common == len(key), false
		}
		key = key[common:]
	}
	return n, true, true
}

// Get returns the value of a key, or nil, and a signal for its change. For a missing key the signal may also fire
// when another key changes.
func (n *Node) Get(key []byte) (any, *Signal) {
	n, _, exact := n.seek(key)
	if exact && n.leaf != nil {
		return n.leaf.value, &n.leaf.changed
	}
	return nil, &n.changed
}

// LongestPrefix returns the value of the longest key that is a prefix of key, or nil.
func (n *Node) LongestPrefix(key []byte) (value any) {
	for {
		if n.leaf != nil {
			value = n.leaf.value
		}
		if len(key) == 0 {
			return value
		}
		i, ok := n.find(key[0])
		if !ok {
			return value
		}
		if n = n.edges[i].node; commonLength(key, n.prefix) < len(n.prefix) {
			return value
		}
		key = key[len(n.prefix):]
	}
}

// An Iterator returns values in the order of their keys.
type Iterator struct {
	first *Node    // the subtree to visit before those in stack; may be nil
	stack [][]edge // the subtrees to visit, the last list first; no list is empty
}

func (it *Iterator) push(edges []edge) {
	if len(edges) > 0 {
		it.stack = append(it.stack, edges)
	}
}

// Next returns the next value, or nil at the end.
func (it *Iterator) Next() any {
	for {
		n := it.first
		if it.first = nil; n == nil {
			if len(it.stack) == 0 {
				return nil
			}
			top := it.stack[len(it.stack)-1]
			n, it.stack = top[0].node, it.stack[:len(it.stack)-1]
			it.push(top[1:])
		}
		it.push(n.edges)
		if n.leaf != nil {
			return n.leaf.value
		}
	}
}

// WithPrefix iterates over the keys that begin with prefix. The signal fires when one of them changes, and perhaps
// when another key does.
func (n *Node) WithPrefix(prefix []byte) (Iterator, *Signal) {
	n, covers, _ := n.seek(prefix)
	if !covers {
		return Iterator{}, &n.changed
	}
	return Iterator{first: n}, &n.changed
}

// From iterates over the keys that are not less than key.
func (n *Node) From(key []byte) (it Iterator) {
	for len(key) > 0 {
		i, ok := n.find(key[0])
		if !ok {
			it.push(n.edges[i:])
			return it
		}
		it.push(n.edges[i+1:])
		n = n.edges[i].node
		if commonLength(key, n.prefix) < len(n.prefix) {
			if n.prefix > string(key) {
				it.first = n
			}
			return it
		}
		key = key[len(n.prefix):]
	}
	it.first = n
	return it
}

// A Writer changes trees. Each tree must be changed by the same Writer throughout, which is not safe for concurrent use.
type Writer struct {
	generation uint64
	replaced   []*Signal      // of the nodes and leaves that were replaced since the last Notify or Discard
	closed     *chan struct{} // the channel of all signals that have fired
}

// NewWriter returns a Writer.
func NewWriter() *Writer {
	closed := make(chan struct{})
	close(closed)
	return &Writer{generation: 1, closed: &closed}
}

// Fired returns a closed channel.
func (w *Writer) Fired() <-chan struct{} { return *w.closed }

// Freeze makes the roots that w has returned immutable. Until then, a later change may alter them in place, so call it
// before a root is iterated over during changes, or is passed to another goroutine.
func (w *Writer) Freeze() { w.generation++ }

// Notify fires the signals of all that w has replaced. Call it once readers can find the new roots.
func (w *Writer) Notify() {
	for _, s := range w.replaced {
		if ch := s.ch.Swap(w.closed); ch != nil && ch != w.closed {
			close(*ch)
		}
	}
	w.Discard()
}

// Discard is called instead of Notify if the new roots are dropped.
func (w *Writer) Discard() { w.replaced = nil }

// own returns n if w may change it in place, and otherwise a copy that replaces it.
func (w *Writer) own(n *Node) *Node {
	if n.owner == w.generation {
		return n
	}
	w.replaced = append(w.replaced, &n.changed)
	return &Node{prefix: n.prefix, leaf: n.leaf, edges: slices.Clone(n.edges), owner: w.generation}
}

// setLeaf replaces the leaf of a node that w owns, and returns the old value or nil.
func (w *Writer) setLeaf(n *Node, l *leaf) (old any) {
	if n.leaf != nil {
		old = n.leaf.value
		w.replaced = append(w.replaced, &n.leaf.changed)
	}
	n.leaf = l
	return old
}

// Insert sets the value of a key, which must not be nil. It returns the new root, and the old value or nil.
func (w *Writer) Insert(root *Node, key []byte, value any) (_ *Node, old any) {
	root = w.own(root)
	n := root
	for len(key) > 0 {
		i, ok := n.find(key[0])
		if !ok {
			child := &Node{prefix: string(key), owner: w.generation}
			n.edges = slices.Insert(n.edges, i, edge{key[0], child})
			n = child
			break
		}
		child := w.own(n.edges[i].node)
		common := commonLength(key, child.prefix)
		if common < len(child.prefix) {
			fork := &Node{prefix: child.prefix[:common], owner: w.generation}
			child.prefix = child.prefix[common:]
			fork.edges = append(make([]edge, 0, 2), edge{child.prefix[0], child})
			child = fork
		}
		n.edges[i].node = child
		n, key = child, key[common:]
	}
	return root, w.setLeaf(n, &leaf{value: value})
}

// Delete removes a key, if it exists, and returns the new root.
func (w *Writer) Delete(root *Node, key []byte) *Node {
	if value, _ := root.Get(key); value == nil {
		return root
	}
	root = w.own(root)
	var parent *Node
	n, at := root, 0 // n is parent.edges[at].node
	for len(key) > 0 {
		parent = n
		at, _ = parent.find(key[0])
		n = w.own(parent.edges[at].node)
		parent.edges[at].node = n
		key = key[len(n.prefix):]
	}
	w.setLeaf(n, nil)
	if n != root && len(n.edges) == 0 {
		parent.edges = slices.Delete(parent.edges, at, at+1)
		n = parent
	}
	if n != root && n.leaf == nil && len(n.edges) == 1 { // merge n with its only child
		child := w.own(n.edges[0].node)
		n.prefix, n.leaf, n.edges = n.prefix+child.prefix, child.leaf, child.edges
	}
	return root
}
