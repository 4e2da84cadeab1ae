package btree

import (
	"bytes"
	"encoding/binary"
	"errors"
)

// Builder makes a tree of entries that come in the order of their keys, in one go.
type Builder struct {
	share  uint8
	list   []Entry
	size   int // of list, bytes
	leaves []kid
	last   Entry // of them
	n      int
	bytes  int
}

// Build begins a tree. See Tree.Share.
func Build(share uint8) *Builder { return &Builder{share: share} }

// fill is how full a built leaf is, bytes: there is room for some changes.
const fill = leafMost * 3 / 4

// kidsFill is the same for the kids of a node.
const kidsFill = kidsMost * 3 / 4

// Add takes the next entry, whose bytes must not change before Tree.
func (b *Builder) Add(key, value []byte) {
	size := entrySize(len(key), len(value))
	if len(b.list) > 0 && b.size+size > fill {
		b.end()
	}
	b.list, b.size = append(b.list, Entry{nil, key, value}), b.size+size
}

func (b *Builder) end() {
	if len(b.list) == 0 {
		return
	}
	b.add(makeLeaf(b.list, int(b.share)), b.list)
	b.list, b.size = b.list[:0], 0
}

func (b *Builder) add(p leaf, list []Entry) {
	var from bound
	if b.n > 0 {
		from = between(&b.last, &list[0])
	}
	b.leaves = append(b.leaves, kid{leaf: p, n: len(list), from: from})
	b.n += len(list)
	b.bytes += len(p)
	b.last = list[len(list)-1]
}

// Tree is the tree of all entries that were added.
func (b *Builder) Tree() Tree {
	b.end()
	t := Tree{n: b.n, size: b.bytes, Share: b.share}
	level := b.leaves
	for len(level) > 1 || len(level) == 1 && level[0].node == nil {
		next := make([]kid, 0, len(level)/kidsFill+1)
		for len(level) > 0 {
			n := firstGroup(level)
			next, level = append(next, above(level[:n])), level[n:]
		}
		level = next
	}
	if len(level) == 1 {
		t.root = level[0].node
	}
	return t
}

// Append writes the tree's leaves, each behind its length, in order.
func (t Tree) Append(b []byte) []byte {
	b = binary.AppendUvarint(b, uint64(t.n))
	if t.root != nil {
		b = t.root.append(t.source, b)
	}
	return b
}

func (n *node) append(src Source, b []byte) []byte {
	n = n.open(src)
	for _, below := range n.nodes {
		b = below.append(src, b)
	}
	for _, p := range n.leaves {
		b = append(binary.AppendUvarint(b, uint64(len(p))), p...)
	}
	return b
}

// AppendSize is how many bytes Append writes at most.
func (t Tree) AppendSize() int { return t.size + 3*t.n + binary.MaxVarintLen64 }

var errMalformed = errors.New("btree: malformed leaves")

// Decode reads what Append wrote at the front of b, and returns the rest. The tree's leaves alias b. Every entry is
// looked at: what was changed on its way is an error and nothing worse.
func Decode(b []byte, share uint8) (Tree, []byte, error) {
	n, size := binary.Uvarint(b)
	if size <= 0 || n > uint64(len(b)) {
		return Tree{}, nil, errMalformed
	}
	b = b[size:]
	out := Builder{share: share}
	var last []byte
	for out.n < int(n) {
		length, size := binary.Uvarint(b)
		if size <= 0 || length > uint64(len(b)-size) {
			return Tree{}, nil, errMalformed
		}
		p := leaf(b[size : size+int(length) : size+int(length)])
		b = b[size+int(length):]
		if !p.check(int(share), last) {
			return Tree{}, nil, errMalformed
		}
		list := p.list()
		out.add(p, list)
		last = list[len(list)-1].Key()
	}
	if out.n != int(n) {
		return Tree{}, nil, errMalformed
	}
	return out.Tree(), b, nil
}

// check reports whether a leaf from elsewhere is one that this package would have written, and its keys are in order
// behind the last one before it. nil: there is none.
func (p leaf) check(share int, last []byte) bool {
	if len(p) < 3 || int(p[0]) > share || len(p) < 1+int(p[0]) {
		return false
	}
	before := []byte(nil)
	for b := p.entries(); len(b) > 0; {
		size := uint64(0)
		for range 2 {
			x, k := binary.Uvarint(b)
			if k <= 0 || x > uint64(len(p)) {
				return false
			}
			size, b = size+x, b[k:]
		}
		if size > uint64(len(b)) {
			return false
		}
		b = b[size:]
	}
	for i, x := range p.list() {
		if i == 0 && last != nil && bytes.Compare(last, x.Key()) >= 0 || i > 0 && bytes.Compare(before, x.rest) >= 0 {
			return false
		}
		before = x.rest
	}
	return len(p.entries()) > 0
}
