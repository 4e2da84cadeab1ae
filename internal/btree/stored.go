package btree

import (
	"encoding/binary"
	"maps"
	"math"
	"slices"

	"shoal/internal/binread"
)

// Source is where the tree's pages come from, or nil if all of it is in memory.
func (t Tree) Source() Source { return t.source }

// WithSource is the tree with another way to load the same pages.
func (t Tree) WithSource(src Source) Tree {
	if t.source != nil {
		t.source = src
	}
	return t
}

// Root refers to the topmost page of a tree that Write or DecodeRoot returned.
func (t Tree) Root() Ref {
	if t.root == nil {
		return Ref{}
	}
	return t.root.ref()
}

// Resident is how many bytes of leaves the tree itself keeps in memory: those that are in no page yet.
func (t Tree) Resident() int { return t.size - t.stored }

// Loaded is the tree with all of its pages loaded, so that it needs no Source.
func (t Tree) Loaded() Tree {
	if t.source != nil {
		t.root, t.source, t.stored = t.root.loaded(t.source), nil, 0
	}
	return t
}

func (n *node) loaded(src Source) *node {
	if n = n.open(src); n.nodes != nil {
		n = n.clone()
		for i, below := range n.nodes {
			n.nodes[i] = below.loaded(src)
		}
	}
	return n
}

// AppendRoot encodes a tree that Write or DecodeRoot returned: its Share and length and, unless it is empty, its size
// and the height and ID of its topmost page.
func (t Tree) AppendRoot(b []byte) []byte {
	b = binary.AppendUvarint(append(b, t.Share), uint64(t.n))
	if t.root == nil {
		return b
	}
	r := t.root.ref()
	return binary.AppendUvarint(binary.AppendUvarint(binary.AppendUvarint(b, uint64(t.size)), uint64(r.Height)), r.ID)
}

// DecodeRoot reads what AppendRoot wrote at the front of b, and returns the rest. It loads no page.
func DecodeRoot(b []byte, src Source) (Tree, []byte, error) {
	if len(b) == 0 {
		return Tree{}, nil, errMalformed
	}
	in := binread.New(b[1:])
	t := Tree{Share: b[0], n: int(in.UvarintUpTo(math.MaxInt32))}
	if t.n > 0 {
		t.size = int(in.UvarintUpTo(math.MaxInt))
		height := int(in.UvarintUpTo(maxHeight))
		t.root = new(stubOf(Ref{in.Uvarint(), height, t.n}))
		t.source, t.stored = src, t.size
	}
	if in.Failed() || t.size < t.n {
		return Tree{}, nil, errMalformed
	}
	return t, in.Rest(), nil
}

// Plan says how a tree replaces a stored one. Its methods are called in order: Unused, Write, Adopt.
type Plan struct {
	tree   Tree
	shares bool             // the tree keeps its pages; otherwise they are copied
	unused map[uint64]bool  // the old pages that it does not keep
	nodes  map[*node]*node  // the stubs of the nodes that were written
	copies map[uint64]*node // the stubs of the pages that were copied, by their old ID
	source Source           // of the new tree
	buffer []byte
}

// Replace plans to store t in the place of old, which came from DecodeRoot or is empty. If both have the same Source, t
// keeps the pages that it shares with old. Replace loads those pages of old that are above others and not shared.
func (t Tree) Replace(old Tree) *Plan {
	p := &Plan{tree: t, unused: map[uint64]bool{}, nodes: map[*node]*node{}, copies: map[uint64]*node{}}
	kept := map[uint64]bool{}
	if p.shares = t.source != nil && t.source == old.source; p.shares {
		t.root.stubs(kept)
	}
	if old.root != nil {
		p.findUnused(old.source, old.root, kept)
	}
	return p
}

// stubs adds the IDs of the stubs in and below a node.
func (n *node) stubs(ids map[uint64]bool) {
	if n.isStub() {
		ids[n.ref().ID] = true
	}
	for _, below := range n.nodes {
		below.stubs(ids)
	}
}

func (p *Plan) findUnused(src Source, stub *node, kept map[uint64]bool) {
	r := stub.ref()
	if kept[r.ID] {
		return
	}
	p.unused[r.ID] = true
	if r.Height > 0 {
		for _, below := range stub.load(src).nodes {
			p.findUnused(src, below, kept)
		}
	}
}

// Unused returns the sorted IDs of the old tree's pages that the new tree does not keep.
func (p *Plan) Unused() []uint64 { return slices.Sorted(maps.Keys(p.unused)) }

// Sink stores pages.
type Sink interface {
	// Add stores an encoded page, which is valid during the call, and returns a new ID for it. decoded is the same
	// page; fresh says that its content was in the tree's memory, rather than copied from another page.
	Add(encoded []byte, decoded Page, fresh bool) (id uint64)
}

// Write gives the sink the pages that are new, and returns the stored tree, which loads its pages from src.
func (p *Plan) Write(sink Sink, src Source) Tree {
	t := p.tree
	p.source = src
	if t.root != nil {
		t.root, t.source, t.stored = p.write(sink, t.root), src, t.size
	}
	p.buffer = nil
	return t
}

// write returns the stub for a node.
func (p *Plan) write(sink Sink, n *node) *node {
	if n.isStub() && p.shares {
		return n
	}
	page, height := n.open(p.tree.source).clone(), 0
	for i, below := range page.nodes {
		page.nodes[i] = p.write(sink, below)
		height = page.nodes[i].ref().Height + 1
	}
	p.buffer = page.appendPage(p.buffer[:0], height)
	stub := new(stubOf(Ref{sink.Add(p.buffer, Page{page}, !n.isStub()), height, page.before(page.len())}))
	if n.isStub() {
		p.copies[n.ref().ID] = stub
	} else {
		p.nodes[n] = stub
	}
	return stub
}

// Adopt returns a tree with the entries of t, which uses the written pages in the place of the nodes that t shares with
// the planned tree. It loads no page. It succeeds if t is the planned tree or was made of it; otherwise ok may be
// false, because t needs a page that the new Source lacks.
func (p *Plan) Adopt(t Tree) (_ Tree, ok bool) {
	if t.source != nil && t.source != p.tree.source {
		return t, false
	}
	if t.root == nil {
		return Tree{Share: t.Share}, true
	}
	resident := 0
	root := p.adopt(t.root, &resident)
	if root == nil {
		return t, false
	}
	if t.root, t.stored = root, t.size-resident; t.stored > 0 {
		t.source = p.source
	}
	return t, true
}

// adopt returns what takes the place of a node, or nil. It adds up the leaves that stay in memory.
func (p *Plan) adopt(n *node, resident *int) *node {
	switch {
	case n.isStub() && !p.shares:
		return p.copies[n.ref().ID]
	case n.isStub() && p.unused[n.ref().ID]:
		return nil
	case n.isStub():
		return n
	case p.nodes[n] != nil:
		return p.nodes[n]
	case n.nodes == nil:
		*resident += n.leafBytes()
		return n
	}
	n = n.clone()
	for i, below := range n.nodes {
		if n.nodes[i] = p.adopt(below, resident); n.nodes[i] == nil {
			return nil
		}
	}
	return n
}
