package btree

import (
	"bytes"
	"encoding/binary"
	"math"

	"shoal/internal/binread"
)

// A page is a stored node. A page of height 0 holds up to 16 leaves (see pageMost), and any other the IDs of up to 16
// pages below it. Pages are immutable, so a changed node gets a new ID, as do all nodes above it.
//
// In a tree, a stub stands for a page and everything below it. It has no bounds, and keeps its Ref in other fields so
// that nodes need no more room.

// Ref identifies a page, and says what the page must hold.
type Ref struct {
	ID      uint64
	Height  int
	Entries int // in and below it; 0: the Ref is that of an empty tree
}

// maxHeight exceeds the height of any tree whose entries can be counted.
const maxHeight = 64

// Page is a decoded page. It is immutable.
type Page struct{ node *node }

// Source supplies the pages of a stored tree, to any goroutine that reads the tree. Sources are compared with ==.
type Source interface {
	Load(Ref) (Page, error)
}

// Fault is what any method of a Tree panics with if its Source fails. The tree is unchanged, except for a draft, which
// must be discarded.
type Fault struct{ Err error }

func (f Fault) Error() string { return f.Err.Error() }

// Try runs f, and returns the error of a Fault that ends it.
func Try(f func()) (err error) {
	defer func() {
		switch cause := recover().(type) {
		case nil:
		case Fault:
			err = cause.Err
		default:
			panic(cause)
		}
	}()
	f()
	return nil
}

func stubOf(r Ref) node {
	return node{generation: r.ID, counts: [kidsMost]uint32{uint32(r.Entries), uint32(r.Height)}}
}

func (n *node) isStub() bool { return n.bounds == nil }

// ref is the Ref of a stub.
func (n *node) ref() Ref {
	return Ref{ID: n.generation, Entries: int(n.counts[0]), Height: int(n.counts[1])}
}

// open returns the node itself, or the node that a stub stands for.
func (n *node) open(src Source) *node {
	if n.bounds == nil {
		return n.load(src)
	}
	return n
}

func (n *node) load(src Source) *node {
	p, err := src.Load(n.ref())
	if err != nil {
		panic(Fault{err})
	}
	return p.node
}

// Memory estimates the bytes that the page occupies.
func (p Page) Memory() int {
	const fixed, stub = 800, 128
	leaves := p.node.leafBytes()
	return fixed + stub*len(p.node.nodes) + leaves + leaves/16
}

// AppendBelow appends the pages directly below this one.
func (p Page) AppendBelow(list []Ref) []Ref {
	for _, stub := range p.node.nodes {
		list = append(list, stub.ref())
	}
	return list
}

// appendPage encodes a node that is above leaves or stubs: its height, the number of kids, and for each kid its number
// of entries, its bound unless it is the first, and its leaf or ID. Bounds and leaves follow their length.
func (n *node) appendPage(b []byte, height int) []byte {
	b = append(b, byte(height), byte(n.len()))
	for i := range n.len() {
		k := n.kid(i)
		b = binary.AppendUvarint(b, uint64(k.n))
		if i > 0 {
			b = appendCounted(b, k.from.append(nil))
		}
		if k.node != nil {
			b = binary.AppendUvarint(b, k.node.ref().ID)
		} else {
			b = appendCounted(b, k.leaf)
		}
	}
	return b
}

func appendCounted(b, x []byte) []byte { return append(binary.AppendUvarint(b, uint64(len(x))), x...) }

// DecodePage decodes and verifies the page that r refers to. The result shares no memory with b.
func DecodePage(b []byte, r Ref) (Page, error) {
	if len(b) < 2 || int(b[0]) != r.Height || b[1] == 0 || b[1] > kidsMost {
		return Page{}, errMalformed
	}
	var room [kidsMost]kid
	var stubs []node
	var last []byte // key
	kids, in, entries := room[:b[1]], binread.New(b[2:]), 0
	if r.Height > 0 {
		stubs = make([]node, len(kids))
	}
	for i := range kids {
		k := &kids[i]
		k.n = int(in.UvarintUpTo(math.MaxInt32))
		if i > 0 {
			k.from = boundOf(in.Bytes())
		}
		entries += k.n
		if r.Height > 0 {
			stubs[i] = stubOf(Ref{in.Uvarint(), r.Height - 1, k.n})
			k.node = &stubs[i]
		} else if k.leaf = bytes.Clone(in.Bytes()); k.leaf.check(math.MaxUint8, last) && k.leaf.count() == k.n {
			x := k.leaf.at(k.n - 1)
			last = x.Key()
		} else {
			in.Fail()
		}
		if in.Failed() || k.n == 0 {
			return Page{}, errMalformed
		}
	}
	if in.More() || entries != r.Entries {
		return Page{}, errMalformed
	}
	return Page{above(kids).node}, nil
}
