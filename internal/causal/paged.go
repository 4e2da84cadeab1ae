package causal

import (
	"encoding/binary"
	"slices"

	"shoal/internal/btree"
)

// A store may keep the trees of a large row as pages, and the rest as a small head. A row that was decoded from its
// head loads pages on demand. Its vector, versions, counts, expiry and digest need none.

// Try runs f, which may read paged rows, and returns the error of a page that could not be loaded. That ends f at once,
// so f must change nothing that outlives it before its last read. Without Try, the failure is a panic with a PageFault.
func Try(f func()) error { return btree.Try(f) }

// PageFault is the cause of the panic with which a read of a paged row fails.
type PageFault = btree.Fault

// Trees returns the trees of a row that can be paged, and otherwise nil.
func (c Row) Trees() []btree.Tree {
	if e := c.Elements; e != nil {
		return []btree.Tree{e.named, e.ranked, e.siblings}
	}
	if t := c.Text; t != nil && t.whole == nil {
		return []btree.Tree{t.chunks}
	}
	return nil
}

// WithTrees returns the row with other trees in the place of Trees. They must have the same entries.
func (c Row) WithTrees(trees []btree.Tree) Row {
	if c.Text != nil {
		t := *c.Text
		t.chunks, c.Text = trees[0], &t
		return c
	}
	e := *c.Elements
	e.named, e.ranked, e.siblings = trees[0], trees[1], trees[2]
	c.Elements = &e
	return c
}

// Source returns where the row's pages come from, or nil if all of the row is in memory.
func (c Row) Source() btree.Source {
	if c.Text != nil {
		return c.Text.chunks.Source()
	}
	if e := c.Elements; e != nil {
		for _, t := range [...]*btree.Tree{&e.named, &e.ranked, &e.siblings} {
			if src := t.Source(); src != nil {
				return src
			}
		}
	}
	return nil
}

// Paged reports whether reading the row may load pages.
func (c Row) Paged() bool { return c.Source() != nil }

// AppendHead encodes the head of a row whose Trees are stored: format, kind, newest HLC, digest, bytes, TTL, actors,
// expiries, the roots of the trees, the first and last deadline of a hash that has an index, and the rest as a flat
// row. A string has its length and its root after the kind. If elements are in conflict, the kind has headConflicts and
// is followed by their number.
func (c Row) AppendHead(b []byte) []byte {
	if t := c.Text; t != nil {
		b = binary.AppendUvarint(append(b, formatHead, byte(KindString)), uint64(t.size))
		return Row{Versions: c.Versions, Vector: c.Vector}.Append(t.chunks.AppendRoot(b))
	}
	e := c.Elements
	b = append(b, formatHead, byte(e.kind))
	if e.conflicts > 0 {
		b[len(b)-1] |= headConflicts
		b = binary.AppendUvarint(b, uint64(e.conflicts))
	}
	b = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(b, e.hlc), e.digest)
	b = binary.AppendUvarint(b, uint64(e.bytes))
	b = append(binary.AppendUvarint(binary.AppendUvarint(b, uint64(e.ttl.at)), e.ttl.hlc), byte(e.ttl.reach))
	b = binary.AppendUvarint(b, uint64(len(e.writers)))
	for _, w := range e.writers {
		b = binary.AppendUvarint(binary.BigEndian.AppendUint64(b, uint64(w.actor)), w.least)
	}
	b = binary.AppendUvarint(b, uint64(len(e.expiries)))
	for _, x := range e.expiries {
		b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(x.at)), uint64(x.n))
	}
	for _, t := range c.Trees() {
		b = t.AppendRoot(b)
	}
	if d := e.deadlines; d.First != 0 {
		b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(d.First)), uint64(d.Last))
	}
	return Row{Versions: c.Versions, Vector: c.Vector}.Append(b)
}

const headConflicts = 0x80

// IsHead reports whether b begins with the head of a paged row.
func IsHead(b []byte) bool { return len(b) > 0 && b[0] == formatHead }

// DecodeHead decodes the output of AppendHead into a row that loads its pages from src. It loads none, and the row
// shares no memory with b.
func DecodeHead(b []byte, src btree.Source) (Row, error) {
	d := decoder{b: slices.Clone(b)}
	if f := d.byte(); f != formatHead {
		d.later("format %d", f)
	}
	var e *Elements
	var t *Text
	if kind := Kind(d.byte()); kind == KindString {
		t = &Text{size: int(min(d.uvarint(), maxText+1)), chunks: d.root(src)}
	} else {
		e = d.elementsHead(kind, src)
	}
	d.format()
	c := d.flat()
	if t != nil && (t.size > maxText || len(c.Versions) != 1 || !c.Versions[0].isString()) {
		d.fail("malformed head of a string")
	}
	if err := d.end(); err != nil {
		return Row{}, err
	}
	c.Elements, c.Text = e, t
	return c, nil
}

func (d *decoder) elementsHead(kind Kind, src btree.Source) *Elements {
	e := &Elements{kind: kind &^ headConflicts}
	if kind&headConflicts != 0 {
		if e.conflicts = int(d.uvarint()); e.conflicts <= 0 {
			d.fail("malformed number of conflicts")
		}
	}
	e.hlc, e.digest, e.bytes = d.uint64(), d.uint64(), int(d.uvarint())
	if !e.kind.large() {
		d.later("a large collection of kind %d", e.kind)
	}
	e.ttl = ttl{int64(d.uvarint()), d.uvarint(), Reach(d.byte())}
	for range d.count(9) {
		e.writers = append(e.writers, writer{Actor(d.uint64()), d.uvarint()})
	}
	last := int64(0)
	for range d.count(2) {
		x := expiryCount{int64(d.uvarint()), int(d.uvarint())}
		if x.at <= last || x.n <= 0 || int(int32(x.n)) != x.n {
			d.fail("malformed expiries")
		}
		e.expiries, e.persistent, last = append(e.expiries, x), e.persistent-x.n, x.at
	}
	e.named, e.ranked, e.siblings = d.root(src), d.root(src), d.root(src)
	if e.kind == KindHash && e.ranked.Len() > 0 {
		e.deadlines = Deadlines{int64(d.uvarint()), int64(d.uvarint())}
		if e.deadlines.First <= 0 || e.deadlines.Last < e.deadlines.First {
			d.fail("malformed deadlines")
		}
	}
	e.persistent += e.Versions()
	if e.persistent < 0 || e.bytes < 0 || e.ttl.at < 0 {
		d.fail("malformed counts")
	}
	return e
}

func (d *decoder) root(src btree.Source) btree.Tree {
	t, rest, err := btree.DecodeRoot(d.b, src)
	d.b = rest
	if err != nil {
		d.fail("%v", err)
	}
	return t
}
