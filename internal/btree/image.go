package btree

import "encoding/binary"

// Image records where the leaves of some trees are in a sequence of bytes that is kept elsewhere. A tree that shares
// nodes or leaves with those trees can then be encoded in time proportional to what it does not share. The zero Image
// is empty.
type Image struct {
	size   int
	nodes  map[*node]Span
	leaves map[leafID]Span
}

// Span is a range of the bytes of an Image.
type Span struct{ From, To int }

// leafID identifies a leaf by its memory, which never changes and which the ID keeps from being reused.
type leafID struct {
	first *byte
	size  int
}

// Add passes the leaves of a tree to write, encoded as Append does. The tree must not be a draft, and has no Source.
func (x *Image) Add(t Tree, write func([]byte)) {
	if x.nodes == nil {
		x.nodes, x.leaves = map[*node]Span{}, map[leafID]Span{}
	}
	if t.root != nil {
		x.add(t.root, make([]byte, 0, binary.MaxVarintLen64), write)
	}
}

func (x *Image) add(n *node, scratch []byte, write func([]byte)) {
	from := x.size
	for _, below := range n.nodes {
		x.add(below, scratch, write)
	}
	for _, p := range n.leaves {
		length := binary.AppendUvarint(scratch, uint64(len(p)))
		write(length)
		write(p)
		span := Span{x.size, x.size + len(length) + len(p)}
		x.leaves[leafID{&p[0], len(p)}], x.size = span, span.To
	}
	x.nodes[n] = Span{from, x.size}
}

// Append is Tree.Append without the bytes that the Image has. It calls omit with each such Span, and with the offset in
// the result at which the Span belongs.
func (x *Image) Append(b []byte, t Tree, omit func(at int, s Span)) []byte {
	b = binary.AppendUvarint(b, uint64(t.n))
	if t.root != nil {
		b = x.append(b, t.source, t.root, omit)
	}
	return b
}

func (x *Image) append(b []byte, src Source, n *node, omit func(at int, s Span)) []byte {
	if span, ok := x.nodes[n]; ok {
		omit(len(b), span)
		return b
	}
	n = n.open(src)
	for _, below := range n.nodes {
		b = x.append(b, src, below, omit)
	}
	for _, p := range n.leaves {
		if span, ok := x.leaves[leafID{&p[0], len(p)}]; ok {
			omit(len(b), span)
		} else {
			b = appendCounted(b, p)
		}
	}
	return b
}
