package causal

import (
	"bytes"
	"encoding/binary"
	"slices"

	"shoal/internal/btree"
)

// Large reports whether the row keeps its elements in Elements.
func (c Row) Large() bool { return c.Elements != nil }

// LargeBytes is the size of its elements from which a collection is large, however few they are. Otherwise each write
// to a short queue of big jobs would send and log all of them.
const LargeBytes = 4 << 10

// MayBeLarge is a cheap check that is false for almost all flat rows that ToLarge would leave unchanged.
func (c *Row) MayBeLarge(least int) bool {
	return len(c.Versions) >= least || elementBytes(c) >= LargeBytes
}

// elementBytes returns the size of the elements of a flat row.
func elementBytes(c *Row) (n int) {
	for i := range c.Versions {
		if v := &c.Versions[i]; v.Kind.Element() {
			n += len(v.Payload)
		}
	}
	return n
}

// ToLarge converts the row to the large form, if it has least elements or LargeBytes of one kind, and nothing else that
// is live. The converted row shares no memory with c.
func (c Row) ToLarge(least int) Row {
	if c.Elements != nil || c.Delta != nil || !c.MayBeLarge(least) {
		return c
	}
	kind, others := Kind(0), []Version(nil)
	for i := range c.Versions {
		v := &c.Versions[i]
		switch {
		case v.Flags != 0 && v.Kind.Element(): // Elements cannot store flags
			return c
		case v.Kind.large() && (kind == 0 || kind == v.Kind):
			kind = v.Kind
		case v.Kind != KindTombstone || len(others) == maxOthers:
			return c
		default:
			x := *v
			x.Payload = slices.Clone(v.Payload)
			others = append(others, x)
		}
	}
	if len(c.Versions)-len(others) < least && elementBytes(&c) < LargeBytes {
		return c
	}
	e := newElements(kind)
	e.ttl = newestTTL(others)
	e.build(c.Versions)
	return Row{Versions: others, Vector: slices.Clone(c.Vector), Elements: &e}
}

// large reports whether versions of this kind can be kept in Elements.
func (k Kind) large() bool { return k.Element() && k.Known() }

// maxOthers bounds the versions that a large collection has besides its elements. They are tombstones, which record
// removals.
const maxOthers = 16

// build bulk-loads the versions of e's kind.
func (e *Elements) build(versions []Version) {
	var r scratch
	size := 0
	for i := range versions {
		size += len(versions[i].Payload)
	}
	keys := btree.Gather(len(versions), min(size, 32*len(versions)))
	for i := range versions {
		if v := &versions[i]; v.Kind == e.kind {
			name, _ := v.Element()
			keys.Add(e.key(&r, name), i)
		}
	}
	newestFirst := func(a, b int) int {
		_, x := versions[a].element()
		if _, y := versions[b].element(); x.newer(&y) {
			return -1
		}
		return 1
	}
	shown := btree.Build(e.named.Share)
	values, last := make([]byte, 0, size+12*len(versions)), []byte(nil)
	for key, i := range keys.Sorted(newestFirst) {
		name, x := versions[i].element()
		e.remember(name, &x)
		if last != nil && bytes.Equal(last, key) {
			e.siblings = e.siblings.Set(siblingKey(name, x.dot), e.append(nil, &x))
			continue
		}
		at := len(values)
		values, last = e.append(values, &x), key
		shown.Add(key, values[at:])
	}
	e.named = shown.Tree()
	countAllConflicts(e)
	e.buildIndex()
	if hasFieldTTLs(versions) {
		e.buildDeadlineIndex()
	}
}

// Flat returns the row with all versions in one list, the form in which full state is merged and sent.
func (c Row) Flat() Row {
	if c.Elements == nil && c.Text == nil {
		return c
	}
	return flatten(&c)
}

func flatten(c *Row) Row {
	if c.Text != nil {
		return flatText(c)
	}
	e := c.Elements
	versions := append(make([]Version, 0, e.Versions()+len(c.Versions)), c.Versions...)
	payloads := make([]byte, 0, e.bytes+e.Versions()*6)
	add := func(name []byte, x *element) {
		at := len(payloads)
		payloads = appendElement(payloads, name, x.added, x.value)
		versions = append(versions, Version{
			Dot: x.dot, Kind: e.kind, HLC: x.hlc, Expiry: x.expiry, Payload: payloads[at:len(payloads):len(payloads)],
		})
	}
	for entry := range e.named.From(0) {
		x := e.read(entry.Value)
		add(e.nameOf(&entry), &x)
	}
	for entry := range e.siblings.From(0) {
		x := e.read(entry.Value)
		key := entry.Key()
		add(key[4:len(key)-16], &x)
	}
	slices.SortFunc(versions, func(a, b Version) int { return a.Dot.Compare(b.Dot) })
	return Row{Versions: versions, Vector: c.Vector}
}

// VersionsOf returns the versions of one name as Row.Flat would, in any order.
func (e *Elements) VersionsOf(name []byte) (list []Version) {
	var r scratch
	b, ok := e.named.Get(e.key(&r, name))
	if !ok {
		return nil
	}
	for _, x := range append(e.siblingsOf(name), e.read(b)) {
		list = append(list, Version{
			Dot: x.dot, Kind: e.kind, HLC: x.hlc, Expiry: x.expiry, Payload: appendElement(nil, name, x.added, x.value),
		})
	}
	return list
}

// ToSmall converts the row to the flat form if its collection is empty, or below half of both limits of ToLarge.
func (c Row) ToSmall(least int) Row {
	if e := c.Elements; e != nil && e.Versions() < max(1, least/2) && e.bytes < LargeBytes/2 {
		return c.Flat()
	}
	return c
}

// IsLarge reports whether b encodes a row with Elements. The decoded Elements alias b.
func IsLarge(b []byte) bool { return len(b) > 0 && (b[0] == formatLarge || b[0] == formatWide) }

// Outline returns the row with all elements of a large collection replaced by one placeholder version, which has no dot
// and is live as long as any element. For a hash, it is a field with the earliest deadline.
func (c Row) Outline() Row {
	e := c.Elements
	if e == nil {
		return c
	}
	versions := append(make([]Version, 0, len(c.Versions)+1), c.Versions...)
	v := Version{Kind: e.kind, HLC: e.hlc, Expiry: e.Expiry()}
	if at := e.deadlines.First; at != 0 {
		v.Payload = CountedPayload(nil, ValueRecord(at), nil)
	}
	return Row{Versions: append(versions, v), Vector: c.Vector}
}

// IsDelta reports whether b encodes a delta.
func IsDelta(b []byte) bool { return len(b) > 0 && b[0] == formatDelta }

// AppendLarge encodes a row with Elements: format, kind, newest hlc, TTL, actors, the trees, and the rest as a flat
// row. It leaves each tree to appendTree.
func AppendLarge(b []byte, c Row, appendTree func(t btree.Tree, b []byte) []byte) []byte {
	e := c.Elements
	b = append(b, formatLarge, byte(e.kind))
	b = binary.BigEndian.AppendUint64(b, e.hlc)
	b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(e.ttl.at)), e.ttl.hlc)
	b = binary.AppendUvarint(b, uint64(len(e.writers)))
	for _, l := range e.writers {
		b = binary.BigEndian.AppendUint64(b, uint64(l.actor))
	}
	b = appendTree(e.siblings, appendTree(encodedIndex(e), appendTree(e.named, b)))
	return Row{Versions: c.Versions, Vector: c.Vector}.Append(b)
}

// largeSize returns what Elements, Text or Delta add to Size.
func largeSize(c Row) int {
	switch {
	case c.Elements != nil:
		return c.Elements.size()
	case c.Text != nil:
		return c.Text.size
	case c.Delta != nil:
		return c.Delta.size()
	}
	return 0
}

func (e *Elements) size() int {
	return 52 + 10*len(e.writers) + e.named.AppendSize() + encodedIndex(e).AppendSize() + e.siblings.AppendSize()
}

// large decodes the output of AppendLarge, after the format byte. The trees alias the input.
func (d *decoder) large(wide bool) Row {
	e := newElements(Kind(d.byte()))
	if !e.kind.large() {
		d.later("a large collection of kind %d", e.kind)
	}
	hlc := d.uint64()
	e.ttl.at, e.ttl.hlc = int64(d.uvarint()), d.uvarint()
	for range d.count(8) {
		e.writers = append(e.writers, writer{Actor(d.uint64()), 1<<64 - 1})
	}
	if wide && e.kind.hashed() {
		e.named.Share = widePosition
	}
	for _, t := range []*btree.Tree{&e.named, &e.ranked, &e.siblings} {
		if d.err != nil {
			return Row{}
		}
		var err error
		if *t, d.b, err = btree.Decode(d.b, t.Share); err != nil {
			d.fail("%v", err)
		}
	}
	if wide {
		d.narrow(&e)
	}
	d.format()
	c := d.flat()
	if x := newestTTL(c.Versions); x.hlc == e.ttl.hlc {
		e.ttl.reach = x.reach
	}
	d.elements(&e, c.Vector)
	d.index(&e)
	if d.err != nil {
		return Row{}
	}
	if e.kind == KindStream {
		e.buildIndex()
	} else if e.kind == KindHash {
		e.Fields().findDeadlines()
	}
	countAllConflicts(&e)
	e.hlc, c.Elements = hlc, &e
	return c
}

// widePosition is the number of position bytes before a name in formatWide: all of them.
const widePosition = 7

// narrow converts the trees of formatWide to the current format. All its stamps are long ones, without the leading
// zero.
func (d *decoder) narrow(e *Elements) {
	type entry struct{ key, value []byte }
	again := func(t btree.Tree, share uint8, placed bool) btree.Tree {
		var r scratch
		list := make([]entry, 0, t.Len())
		for old := range t.From(0) {
			key, x := old.Key(), element{}
			if !e.parseLong(old.Value, &x) || placed && len(key) < widePosition {
				d.fail("malformed element")
				break
			}
			if placed {
				key = slices.Clone(e.key(&r, key[widePosition:]))
			}
			list = append(list, entry{key, e.append(nil, &x)})
		}
		slices.SortFunc(list, func(a, b entry) int { return bytes.Compare(a.key, b.key) })
		out := btree.Build(share)
		for i, x := range list {
			if i > 0 && bytes.Equal(list[i-1].key, x.key) {
				d.fail("duplicate element name")
				break
			}
			out.Add(x.key, x.value)
		}
		return out.Tree()
	}
	e.named = again(e.named, newElements(e.kind).named.Share, e.kind.hashed())
	e.siblings = again(e.siblings, e.siblings.Share, false)
}

// elements validates and counts the decoded versions of a row with the given vector.
func (d *decoder) elements(e *Elements, vector Vector) {
	for x := range e.named.From(0) {
		n := x.KeyLen()
		if e.kind.hashed() {
			n -= positionBytes
		}
		if n < 0 {
			d.fail("short key")
			return
		}
		d.element(e, vector, n, x.Value)
	}
	for x := range e.siblings.From(0) {
		var length [4]byte
		x.Head(length[:])
		n := x.KeyLen() - len(length) - 16 // see siblingKey
		if int64(n) != int64(binary.BigEndian.Uint32(length[:])) {
			d.fail("malformed key of a sibling")
			return
		}
		d.element(e, vector, n, x.Value)
	}
}

// index validates a decoded index.
func (d *decoder) index(e *Elements) {
	if n, all := e.ranked.Len(), e.named.Len(); e.kind == KindSortedSet && (n != all || n == 0) ||
		e.kind != KindSortedSet && n > 0 && (e.kind != KindHash || n > all) {
		d.fail("%d ranks of %d elements", n, all)
	}
	for x := range e.ranked.From(0) {
		if x.KeyLen() < min(scoreBytes, deadlineBytes) {
			d.fail("short key in the index")
			return
		}
	}
}

// element is elements for one version, whose name has the given length.
func (d *decoder) element(e *Elements, vector Vector, name int, b []byte) {
	var x element
	if !e.parse(b, &x) || !vector.Covers(x.dot) || x.dot.Seq == 0 || x.expiry < 0 {
		d.fail("malformed element")
		return
	}
	if l := &e.writers[e.number(x.dot.Actor)]; x.dot.Seq < l.least {
		l.least = x.dot.Seq
	}
	e.count(&x, 1, name+len(x.added)+len(x.value))
}

// ReadableAt returns the row in a form that commands may read at now. A large collection in which some elements have
// expired is flattened. One in which all have expired is unchanged, and its elements must be ignored: see AllExpired.
// A flat row loses a hash whose fields have all expired. If only some have, the reader must hide them.
func (c Row) ReadableAt(now int64) Row {
	if e := c.Elements; e != nil && !e.live(now) && !c.AllExpired(now) {
		c = c.Flat()
	}
	if hasFieldTTLs(c.Versions) {
		c.Versions = withoutExpiredHash(c.Versions, now)
	}
	return c
}

// AllExpired reports whether the row is a large collection whose elements have all expired at now.
func (c Row) AllExpired(now int64) bool {
	e := c.Elements
	return e != nil && (e.Expiry() != 0 && now >= e.Expiry() || e.Fields().Deadlines().AllBy(now))
}

// Bytes returns the size of the values, including the names of elements.
func (c Row) Bytes() (n int) {
	for i := range c.Versions {
		n += len(c.Versions[i].Payload)
	}
	if c.Elements != nil {
		n += c.Elements.Bytes()
	}
	if c.Text != nil {
		n += c.Text.size
	}
	return n
}
