package causal

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"

	"shoal/internal/btree"
)

// Large reports whether the elements are kept apart from the other versions.
func (c Row) Large() bool { return c.Elements != nil }

// Grown is the container with its elements as Elements, if it holds a large collection and nothing else that is live.
// Nothing of c is aliased.
func (c Row) Grown(least int) Row {
	if c.Elements != nil || c.Delta != nil || len(c.Versions) < least || len(c.Vector) > livesMost {
		return c
	}
	kind, others := Kind(0), []Version(nil)
	for i := range c.Versions {
		v := &c.Versions[i]
		switch {
		case v.Flags != 0: // Elements have no room for them
			return c
		case v.Kind.large() && (kind == 0 || kind == v.Kind):
			kind = v.Kind
		case v.Kind != KindTombstone || len(others) == othersMost:
			return c
		default:
			x := *v
			x.Payload = slices.Clone(v.Payload)
			others = append(others, x)
		}
	}
	if len(c.Versions)-len(others) < least {
		return c
	}
	e := newElements(kind)
	e.end = newestEnding(others)
	e.build(c.Versions)
	return Row{Versions: others, Vector: slices.Clone(c.Vector), Elements: &e}
}

// large reports whether many versions of the kind are kept as Elements.
func (k Kind) large() bool { return k.Element() && k.Known() }

// othersMost is how many versions a large collection has beside its elements: tombstones, which say that something was
// removed.
const othersMost = 16

// build takes in versions of one kind, in one go.
func (e *Elements) build(versions []Version) {
	var r room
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
			e.twins = e.twins.Set(twinKey(name, x.dot), e.append(nil, &x))
			continue
		}
		at := len(values)
		values, last = e.append(values, &x), key
		shown.Add(key, values[at:])
	}
	if e.named = shown.Tree(); e.kind != KindSortedSet {
		return
	}
	ranks := btree.Gather(e.Len(), size)
	for member, score := range e.All {
		ranks.Add(rankKey(&r, member, score), 0)
	}
	ranked := btree.Build(e.ranked.Share)
	for key := range ranks.Sorted(cmp.Compare) {
		ranked.Add(key, nil)
	}
	e.ranked = ranked.Tree()
}

// Flat is the container with all versions in one list, as it is merged and travels.
func (c Row) Flat() Row {
	if c.Elements == nil {
		return c
	}
	return c.flatten()
}

func (c *Row) flatten() Row {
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
	for entry := range e.twins.From(0) {
		x := e.read(entry.Value)
		key := entry.Key()
		add(key[4:len(key)-16], &x)
	}
	slices.SortFunc(versions, func(a, b Version) int { return a.Dot.Compare(b.Dot) })
	return Row{Versions: versions, Vector: c.Vector}
}

// VersionsOf is the versions of one name, as Row.Flat has them, in any order.
func (e *Elements) VersionsOf(name []byte) (list []Version) {
	var r room
	b, ok := e.named.Get(e.key(&r, name))
	if !ok {
		return nil
	}
	for _, x := range append(e.twinsOf(name), e.read(b)) {
		list = append(list, Version{
			Dot: x.dot, Kind: e.kind, HLC: x.hlc, Expiry: x.expiry, Payload: appendElement(nil, name, x.added, x.value),
		})
	}
	return list
}

// Shrunk is the container as one list when its collection has become small, or is no more.
func (c Row) Shrunk(least int) Row {
	if c.Elements != nil && c.Elements.Versions() < max(1, least/2) {
		return c.Flat()
	}
	return c
}

// IsLarge reports whether b is the encoding of a container with Elements: once decoded these alias b.
func IsLarge(b []byte) bool { return len(b) > 0 && (b[0] == formatLarge || b[0] == formatWide) }

// Outline is the container with one version in the place of all elements of a large collection, which is live as long
// as any of them and has no dot.
func (c Row) Outline() Row {
	e := c.Elements
	if e == nil {
		return c
	}
	versions := append(make([]Version, 0, len(c.Versions)+1), c.Versions...)
	return Row{
		Versions: append(versions, Version{Kind: e.kind, HLC: e.hlc, Expiry: e.Expiry()}), Vector: c.Vector,
	}
}

// IsDelta reports whether b is the encoding of a difference.
func IsDelta(b []byte) bool { return len(b) > 0 && b[0] == formatDelta }

// appendLarge encodes a container with Elements: format, kind, newest hlc, ending, lives, the trees, and the rest as a
// container.
func (c Row) appendLarge(b []byte) []byte {
	e := c.Elements
	b = append(b, formatLarge, byte(e.kind))
	b = binary.BigEndian.AppendUint64(b, e.hlc)
	b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(e.end.at)), e.end.hlc)
	b = binary.AppendUvarint(b, uint64(len(e.life)))
	for _, l := range e.life {
		b = binary.BigEndian.AppendUint64(b, uint64(l.actor))
	}
	b = e.twins.Append(e.ranked.Append(e.named.Append(b)))
	return Row{Versions: c.Versions, Vector: c.Vector}.Append(b)
}

// largeSize is what elements or a difference add to Size.
func (c Row) largeSize() int {
	switch {
	case c.Elements != nil:
		return c.Elements.size()
	case c.Delta != nil:
		return c.Delta.size()
	}
	return 0
}

func (e *Elements) size() int {
	return 52 + 10*len(e.life) + e.named.AppendSize() + e.ranked.AppendSize() + e.twins.AppendSize()
}

// large decodes what appendLarge wrote, behind the format. The trees alias the bytes.
func (d *decoder) large(wide bool) Row {
	e := newElements(Kind(d.byte()))
	if !e.kind.large() {
		d.later("a large collection of kind %d", e.kind)
	}
	hlc := d.uint64()
	e.end.at, e.end.hlc = int64(d.uvarint()), d.uvarint()
	for range d.count(8) {
		e.life = append(e.life, life{Actor(d.uint64()), 1<<64 - 1})
	}
	if wide && e.kind.hashed() {
		e.named.Share = widePlace
	}
	for _, t := range []*btree.Tree{&e.named, &e.ranked, &e.twins} {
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
	for x := range e.named.From(0) {
		n := x.KeyLen()
		if e.kind.hashed() {
			n -= placeBytes
		}
		if n < 0 {
			d.fail("short key")
			break
		}
		d.element(&e, n, x.Value)
	}
	for x := range e.twins.From(0) {
		if x.KeyLen() < 20 {
			d.fail("short key")
			break
		}
		d.element(&e, x.KeyLen()-20, x.Value)
	}
	if e.ranked.Len() != 0 && e.ranked.Len() != e.named.Len() || (e.kind == KindSortedSet) != (e.ranked.Len() > 0) {
		d.fail("%d ranks of %d elements", e.ranked.Len(), e.named.Len())
	}
	if d.err != nil {
		return Row{}
	}
	e.hlc = hlc
	d.format()
	c := d.flat()
	c.Elements = &e
	return c
}

// widePlace is how many bytes of a place stand before a name in formatWide: all.
const widePlace = 7

// narrow writes the trees of formatWide again. All of its stamps are long ones, without the zero.
func (d *decoder) narrow(e *Elements) {
	type entry struct{ key, value []byte }
	again := func(t btree.Tree, share uint8, placed bool) btree.Tree {
		var r room
		list := make([]entry, 0, t.Len())
		for old := range t.From(0) {
			key, x := old.Key(), element{}
			if !e.parseLong(old.Value, &x) || placed && len(key) < widePlace {
				d.fail("malformed element")
				break
			}
			if placed {
				key = slices.Clone(e.key(&r, key[widePlace:]))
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
	e.twins = again(e.twins, e.twins.Share, false)
}

// element checks a version that was decoded and counts it.
func (d *decoder) element(e *Elements, name int, b []byte) {
	var x element
	if !e.parse(b, &x) {
		d.fail("malformed element")
		return
	}
	if l := &e.life[e.number(x.dot.Actor)]; x.dot.Seq < l.least {
		l.least = x.dot.Seq
	}
	e.count(&x, 1, name+len(x.added)+len(x.value))
}

// Steady is the container as commands may look at it at now: elements of which some have expired are merged with the
// rest. Where all have they stay as they are, and are not to be looked at: see Over.
func (c Row) Steady(now int64) Row {
	if e := c.Elements; e != nil && !e.live(now) && !c.Over(now) {
		return c.Flat()
	}
	return c
}

// Over reports whether the container holds a large collection of which all elements have expired, at now.
func (c Row) Over(now int64) bool {
	return c.Elements != nil && c.Elements.Expiry() != 0 && now >= c.Elements.Expiry()
}

// Bytes is how many bytes the values take, with the names of elements.
func (c Row) Bytes() (n int) {
	for i := range c.Versions {
		n += len(c.Versions[i].Payload)
	}
	if c.Elements != nil {
		n += c.Elements.Bytes()
	}
	return n
}
