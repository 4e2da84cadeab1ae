package btree

import "sort"

// Tree is an immutable ordered map. The zero Tree is empty.
type Tree struct {
	root *node
	n    int
	size int // bytes of leaves

	source Source // of the nodes that are stubs
	stored int    // bytes of the leaves below stubs

	generation uint64 // no node of it has a greater one
	draft      bool

	// Share is how many bytes of what the keys of a leaf begin with may stand there once: see Entry.Tail. It is set
	// before anything is put, and never changed.
	Share uint8
}

// Draft is the tree for who makes several changes and wants only the last outcome: a node is copied for the first
// change below it, and not again for the others. So each change of a draft spoils the draft that it was made of. The
// tree itself stays as it is, and so do all leaves. (The transients of Clojure's collections.)
func (t Tree) Draft() Tree {
	t.generation++
	t.draft = true
	return t
}

// Final ends a draft: the tree is immutable again.
func (t Tree) Final() Tree {
	t.draft = false
	return t
}

func (t Tree) begin(e *edit, key []byte) {
	e.share, e.head, e.source = int(t.Share), Head(key), t.source
	if t.draft {
		e.draft = t.generation
	}
}

// Len is the number of entries.
func (t Tree) Len() int { return t.n }

// Size is how many bytes the leaves have.
func (t Tree) Size() int { return t.size }

// Get is the value of a key. It aliases the tree's memory.
func (t Tree) Get(key []byte) (value []byte, ok bool) {
	n := t.root
	if n == nil {
		return nil, false
	}
	head := Head(key)
	for n = n.open(t.source); n.nodes != nil; {
		n = n.nodes[n.toward(head, key)].open(t.source)
	}
	p := n.leaves[n.toward(head, key)]
	at, _, _, found := p.find(key)
	if !found {
		return nil, false
	}
	_, value, _ = cut(p.entries()[at:])
	return value, true
}

// seek goes down to a leaf by the kids that are chosen, and answers how many entries lie before it.
func (n *node) seek(src Source, choose func(*node) int) (p leaf, rank int) {
	for {
		n = n.open(src)
		at := choose(n)
		rank += n.before(at)
		if n.nodes == nil {
			return n.leaves[at], rank
		}
		n = n.nodes[at]
	}
}

// Rank is how many keys are less than this one.
func (t Tree) Rank(key []byte) int {
	if t.root == nil {
		return 0
	}
	head := Head(key)
	p, rank := t.root.seek(t.source, func(n *node) int { return n.toward(head, key) })
	_, _, index, _ := p.find(key)
	return rank + index
}

// Search is the number of entries in front of the first one for which is answers true; from there on it must be true
// for all. So that only one path is read, is also gets keys that lie between two entries. Such a key has no value, and
// is a prefix of a former or present key.
func (t Tree) Search(is func(*Entry) bool) int {
	if t.root == nil {
		return 0
	}
	x := new(Entry)
	p, rank := t.root.seek(t.source, func(n *node) int {
		return sort.Search(n.len()-1, func(i int) bool {
			x.rest = n.kid(i + 1).from.append(x.rest[:0])
			return is(x)
		})
	})
	x.shared = p.shared()
	for b := p.entries(); len(b) > 0; rank++ {
		x.rest, x.Value, b = cut(b)
		if is(x) {
			break
		}
	}
	return rank
}

// At is the entry at an index, which must be there.
func (t Tree) At(i int) Entry {
	if i < 0 || i >= t.n {
		panic("btree: index out of range")
	}
	p, _ := t.root.seek(t.source, func(n *node) (at int) {
		for ; i >= int(n.counts[at]); at++ {
			i -= int(n.counts[at])
		}
		return at
	})
	return p.at(i)
}

// From yields the entries from an index on.
func (t Tree) From(i int) func(yield func(Entry) bool) {
	return func(yield func(Entry) bool) {
		if t.root != nil && i < t.n {
			t.root.ascend(t.source, max(i, 0), yield)
		}
	}
}

func (n *node) ascend(src Source, skip int, yield func(Entry) bool) bool {
	n = n.open(src)
	for i := range n.len() {
		if count := int(n.counts[i]); skip >= count {
			skip -= count
			continue
		}
		if n.nodes != nil && !n.nodes[i].ascend(src, skip, yield) ||
			n.nodes == nil && !n.leaves[i].ascend(skip, yield) {
			return false
		}
		skip = 0
	}
	return true
}

// Down yields the entries before an index, from the last to the first.
func (t Tree) Down(i int) func(yield func(Entry) bool) {
	return func(yield func(Entry) bool) {
		if t.root != nil && i > 0 {
			t.root.descend(t.source, max(t.n-i, 0), yield)
		}
	}
}

// descend leaves out skip entries at the end.
func (n *node) descend(src Source, skip int, yield func(Entry) bool) bool {
	n = n.open(src)
	for i := n.len() - 1; i >= 0; i-- {
		if count := int(n.counts[i]); skip >= count {
			skip -= count
			continue
		}
		if n.nodes != nil && !n.nodes[i].descend(src, skip, yield) ||
			n.nodes == nil && !n.leaves[i].descend(skip, yield) {
			return false
		}
		skip = 0
	}
	return true
}

// Set is the tree with a value under a key, in the place of the one that it had. Both are copied.
func (t Tree) Set(key, value []byte) Tree {
	t, _, _ = t.Swap(key, value)
	return t
}

// Swap is Set, and answers the value that the key had, if it was there.
func (t Tree) Swap(key, value []byte) (_ Tree, old []byte, had bool) {
	if t.root == nil {
		p := makeLeaf([]Entry{{nil, key, value}}, int(t.Share))
		t.root, t.n, t.size = above([]kid{{leaf: p, n: 1}}).node, 1, len(p)
		return t, nil, false
	}
	var e edit
	t.begin(&e, key)
	top := e.set(t.root, t.n, key, value)
	return t.grown(&e, top), e.old, e.n == 0
}

// Delete is the tree without a key, and whether it was there.
func (t Tree) Delete(key []byte) (_ Tree, found bool) {
	t, _, found = t.Cut(key)
	return t, found
}

// Cut is Delete, and answers the value that the key had.
func (t Tree) Cut(key []byte) (_ Tree, old []byte, found bool) {
	if t.root == nil {
		return t, nil, false
	}
	var e edit
	t.begin(&e, key)
	top, found := e.delete(t.root, t.n, key)
	if !found {
		return t, nil, false
	}
	return t.grown(&e, top), e.old, true
}

// grown makes the tree whose topmost nodes these are.
func (t Tree) grown(e *edit, top []kid) Tree {
	t.n, t.size, t.stored = t.n+e.n, t.size+e.size, t.stored-e.opened
	if t.stored == 0 {
		t.source = nil
	}
	switch len(top) {
	case 0:
		t.root = nil
	case 1:
		t.root = top[0].node
		for len(t.root.nodes) == 1 {
			t.root = t.root.nodes[0]
		}
	default:
		t.root = above(top).node
	}
	return t
}
