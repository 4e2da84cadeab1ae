package btree

import "slices"

// edit is a change under way. Its methods answer what comes in the place of a kid: nothing, one, or two. The bound of
// the first is left to the caller.
type edit struct {
	share   int
	draft   uint64 // its generation, 0: the tree is none
	head    uint64 // of the key
	n, size int    // entries and bytes more than before
	source  Source
	opened  int // bytes of the leaves that are no longer below a stub
	old     []byte
	pair    [2]kid
}

func (e *edit) one(k kid) []kid {
	e.pair[0] = k
	return e.pair[:1]
}

// open loads a node that the change replaces.
func (e *edit) open(n *node) *node {
	if n.isStub() {
		n = n.load(e.source)
		e.opened += n.leafBytes()
	}
	return n
}

func (e *edit) set(n *node, count int, key, value []byte) (by []kid) {
	n = e.open(n)
	keep(n.fetch())
	at := n.toward(e.head, key)
	if n.nodes != nil {
		by = e.set(n.nodes[at], int(n.counts[at]), key, value)
	} else {
		by = e.setInLeaf(n.leaves[at], int(n.counts[at]), key, value)
	}
	if len(by) == 1 {
		by = e.one(kid{node: n.with(at, &by[0], e.draft), n: count + e.n})
	} else {
		by = e.replace(n, at, at+1, by)
	}
	if len(by) == 1 && by[0].node.overweight() {
		return e.halve(by[0].node)
	}
	return by
}

func (e *edit) setInLeaf(p leaf, count int, key, value []byte) []kid {
	at, end, index, found := p.find(key)
	if found {
		_, e.old, _ = cut(p.entries()[at:])
	} else {
		e.n++
		count++
	}
	if shared := p.shared(); len(key) >= len(shared) && string(key[:len(shared)]) == string(shared) {
		entry := Entry{nil, key[len(shared):], value}
		if more := entrySize(len(entry.rest), len(value)) - (end - at); len(p)+more <= leafMost || count == 1 {
			e.size += more
			return e.one(kid{leaf: p.splice(at, end, &entry), n: count})
		}
	}
	return e.rewrite(p, index, found, key, value)
}

// rewrite is for an entry that a leaf has no room for, or whose key begins unlike the others.
func (e *edit) rewrite(p leaf, index int, found bool, key, value []byte) []kid {
	list := p.list()
	// copies, so that callers may have theirs on the stack
	if entry := (Entry{nil, slices.Clone(key), slices.Clone(value)}); found {
		list[index] = entry
	} else {
		list = slices.Insert(list, index, entry)
	}
	return e.leaves(p, list, index)
}

// leaves makes one or two leaves of the entries of one, of which the one at index is new.
func (e *edit) leaves(old leaf, list []Entry, index int) []kid {
	if _, size := measureLeaf(list, e.share); size <= leafMost || len(list) == 1 {
		made := makeLeaf(list, e.share)
		e.size += len(made) - len(old)
		return e.one(kid{leaf: made, n: len(list)})
	}
	split := middle(list)
	switch index { // what comes in order leaves full leaves behind
	case len(list) - 1:
		split = index
	case 0:
		split = 1
	}
	left, right := e.part(old, list[:split]), e.part(old, list[split:])
	e.size += len(left) + len(right) - len(old)
	e.pair[0] = kid{leaf: left, n: split}
	e.pair[1] = kid{leaf: right, n: len(list) - split, from: between(&list[split-1], &list[split])}
	return e.pair[:2]
}

// part makes a leaf of some entries. That is the old leaf if it has just them, so that a large entry is not copied when
// another is added beside it.
func (e *edit) part(old leaf, list []Entry) leaf {
	if len(old) > leafMost && len(list) == 1 && old.holdsOnly(&list[0]) {
		return old
	}
	return makeLeaf(list, e.share)
}

// between is the shortest beginning of a key that is greater than the one before it.
func between(before, key *Entry) bound { return boundOf(key.Key()[:common(before, key)+1]) }

// middle is the index at which about half of the bytes lie before.
func middle(list []Entry) int {
	size := 0
	for i := range list {
		size += list[i].KeyLen() + len(list[i].Value)
	}
	half := 0
	for i := range list {
		half += list[i].KeyLen() + len(list[i].Value)
		if 2*half >= size {
			return min(max(i, 1), len(list)-1)
		}
	}
	return 1
}

// replace puts kids in the place of those of a node from one index up to another.
func (e *edit) replace(n *node, at, end int, by []kid) []kid {
	if len(by) > 0 {
		by[0].from = n.kid(at).from
	}
	var room [kidsMost + 1]kid
	kids := n.appendKids(append(n.appendKids(room[:0], 0, at), by...), end, n.len())
	switch {
	case len(kids) == 0:
		return nil
	case len(kids) <= kidsMost:
		return e.one(above(kids))
	}
	split := len(kids) / 2
	switch at { // as in leaves
	case n.len() - 1:
		split = len(kids) - 1
	case 0:
		split = 1
	}
	e.pair = [2]kid{above(kids[:split]), above(kids[split:])}
	return e.pair[:2]
}

func (e *edit) delete(n *node, count int, key []byte) (by []kid, found bool) {
	n = e.open(n)
	keep(n.fetch())
	at := n.toward(e.head, key)
	if n.nodes != nil {
		by, found = e.delete(n.nodes[at], int(n.counts[at]), key)
	} else {
		by, found = e.deleteInLeaf(n.leaves[at], int(n.counts[at]), key)
	}
	switch {
	case !found:
		return nil, false
	case len(by) == 0:
		return e.replace(n, at, at+1, nil), true
	case by[0].small() && n.len() > 1:
		left := max(at-1, 0)
		pair := [2]kid{n.kid(left), n.kid(left + 1)}
		by[0].from = pair[at-left].from
		pair[at-left] = by[0]
		if joined := e.join(&pair[0], &pair[1]); joined != nil {
			return e.replace(n, left, left+2, joined), true
		}
	}
	return e.one(kid{node: n.with(at, &by[0], e.draft), n: count - 1}), true
}

func (e *edit) deleteInLeaf(p leaf, count int, key []byte) (by []kid, found bool) {
	at, end, _, found := p.find(key)
	if !found {
		return nil, false
	}
	e.n--
	_, e.old, _ = cut(p.entries()[at:])
	if count == 1 {
		e.size -= len(p)
		return nil, true
	}
	e.size -= end - at
	return e.one(kid{leaf: p.splice(at, end, nil), n: count - 1}), true
}

// small says that a kid is worth joining with one beside it.
func (k *kid) small() bool {
	if k.node == nil {
		return len(k.leaf) < leafMost/4
	}
	return k.node.len() < kidsMost/4 && k.node.leafBytes() < pageMost/4
}

// join makes one kid of two neighbours, nil if it would soon have to be split again.
func (e *edit) join(a, b *kid) []kid {
	if a.node != nil {
		opened := e.opened
		left, right := e.open(a.node), e.open(b.node)
		if left.len()+right.len() > kidsMost*3/4 || left.leafBytes()+right.leafBytes() > pageMost*3/4 {
			e.opened = opened
			return nil
		}
		var room [kidsMost]kid
		kids := right.appendKids(left.appendKids(room[:0], 0, left.len()), 0, right.len())
		kids[left.len()].from = b.from
		return e.one(above(kids))
	}
	if len(a.leaf)+len(b.leaf) > leafMost*3/4 {
		return nil
	}
	made := makeLeaf(b.leaf.appendEntries(a.leaf.list()), e.share)
	e.size += len(made) - len(a.leaf) - len(b.leaf)
	return e.one(kid{leaf: made, n: a.n + b.n})
}
