package causal

import (
	"encoding/binary"
	"slices"
)

// Delta makes a container a difference: it stands for all that a container with the vector From held, without what is
// gone, and with the versions that it lists. Versions that are no elements are always all listed.
//
// Who has taken in all of From can merge it, whatever else he holds, and has then the same as by the whole container.
// (This is the causal delta-merging condition of Almeida, Shoker, Baquero: "Delta state replicated data types", 2018.)
// Who lacks anything of From must ask for the whole: else the vector would say more than was seen.
type Delta struct {
	Kind Kind // of the elements
	From Vector
	Gone []Touched

	// Container.Digest of what it makes of From's container, for who is to take that or nothing; 0: not said
	Whole uint64
}

// ToDeltaOrNothing is ToDelta for who is to have the same container afterwards, or to take nothing: see
// FastForward.
func (c Row) ToDeltaOrNothing() (_ Row, ok bool) {
	out, ok := c.ToDelta()
	if !ok {
		return out, false
	}
	d := *out.Delta // which others have, too
	d.Whole = c.Digest()
	out.Delta = &d
	return out, d.Whole != 0
}

// FastForward takes a container in if it has seen all that the row holds, and the row is then just what it is; else ok
// is false. Of a difference that is what it makes of the container that it follows.
func (r *Replica) FastForward(row, in Row) (a Admitted, ok bool) {
	if !in.Vector.CoversAll(row.Vector) {
		return a, false
	}
	if a = r.Admit(row, in); in.Delta != nil {
		return a, !a.Lacks && in.Delta.Whole != 0 && a.Row.Digest() == in.Delta.Whole
	}
	return a, Same(a.Row, in)
}

// DeltaTo is the difference from which Replay makes the container of a row; ok is false where only all of it will
// do.
func (c Row) DeltaTo(row Row) (_ Row, ok bool) {
	e, old := c.Elements, row.Elements
	if e == nil || old == nil || c.since == nil || e.kind != old.kind || c.since.digest != old.digest ||
		!slices.Equal(c.since.from, row.Vector) || !c.Vector.CoversAll(row.Vector) {
		return c, false
	}
	out, _ := c.ToDelta()
	for i := range out.Versions { // what had been superseded and was put back
		if v := &out.Versions[i]; row.Vector.Covers(v.Dot) && !row.holds(v) {
			return c, false
		}
	}
	return out, true
}

// Replay is a row after a difference that it had taken in before, as somebody kept it who lost the row since: no clock
// is asked whether its dots are late. A row that is newer stays as it is. ok is false if the row lacks something of
// what the difference follows.
func Replay(row, difference Row) (_ Row, ok bool) {
	a := new(Replica).admitDelta(row, difference)
	return a.Row, !a.Lacks
}

// admitDelta is Admit for a difference.
func (r *Replica) admitDelta(row, in Row) Admitted {
	d := in.Delta
	switch {
	case !row.Vector.CoversAll(d.From):
		return Admitted{Row: row, Lacks: true}
	case row.Elements == nil || row.Elements.kind != d.Kind ||
		slices.ContainsFunc(in.Versions, func(v Version) bool { return v.Flags != 0 }):
		return r.admitDeltaFlat(row.Flat(), in)
	}
	if out, ok := r.admitUsual(row, in); ok {
		return out
	}
	out, e, others := Admitted{}, row.Edit(), []Version(nil)
	for i := range in.Versions {
		if v := &in.Versions[i]; v.Ending() && !r.Flushed.Contains(v.Dot) {
			e.End(*v)
		}
	}
	left, came := len(d.Gone), false
	for i := range in.Versions {
		v := &in.Versions[i]
		if v.Kind != d.Kind {
			if has := (Row{Versions: row.Versions}).Find(v.Dot) != nil; r.takes(&out, row, v.Dot, has) {
				others = append(others, *v)
			}
			continue
		}
		name, x := v.element()
		if has := e.has(name, v.Dot); r.takes(&out, row, v.Dot, has) && !has {
			if e.joinOver(name, &x, d) {
				left--
			}
		}
		came = true
	}
	for i := 0; i < len(d.Gone) && left > 0; i++ {
		e.remove(d.Gone[i].Name, d.Gone[i].Dot)
	}
	out.Uncovered = out.Uncovered || came && e.twins.Len() > 0 // perhaps: see Row.Sibling
	for i := range row.Versions {
		if v := &row.Versions[i]; !in.Vector.Covers(v.Dot) {
			others = append(others, *v)
			out.Uncovered = out.Uncovered || v.Kind != KindTombstone
		}
	}
	out.Row = Row{Versions: byDot(others), Vector: row.Vector.Join(in.Vector)}
	put, gone := e.since.count()
	out.Changed = !slices.Equal(row.Vector, out.Row.Vector) || put+gone > 0
	if e.Versions() > 0 {
		out.Row.Edited(e)
	}
	return out
}

// admitUsual takes in a difference where the row is what it was at the coordinator, and has one version of each name:
// then it costs no more than that did, and is the difference that it makes here. ok is false if the row is another, or
// anything is unusual.
func (r *Replica) admitUsual(row, in Row) (out Admitted, ok bool) {
	d, was := in.Delta, row.Elements
	if d.Whole != 0 || was.twins.Len() > 0 || row.since != nil || !slices.Equal(d.From, row.Vector) ||
		!in.Vector.CoversAll(row.Vector) {
		return out, false
	}
	made := new(struct {
		since
		fresh [1]Dot
	})
	out.Fresh = slices.Grow(made.fresh[:0], len(in.Versions))
	for i := range in.Versions {
		v := &in.Versions[i]
		switch seen := r.Clock.Contains(v.Dot); {
		case r.Flushed.Contains(v.Dot) || v.Kind != d.Kind && v.Kind != KindTombstone:
			return Admitted{}, false
		case v.Ending(): // each write of a collection that has an end lists it
			if !seen || v.HLC > was.end.hlc || !row.holds(v) {
				return Admitted{}, false
			}
		case seen || row.Vector.Covers(v.Dot): // it is late
			return Admitted{}, false
		default:
			out.Fresh = append(out.Fresh, v.Dot)
		}
		if v.Kind == KindTombstone {
			out.Row.Versions = append(out.Row.Versions, *v)
		}
	}
	e := new(Elements)
	if *e = *was; len(out.Fresh) == 0 || !e.repeat(in.Versions, d) || e.Versions() == 0 {
		return Admitted{}, false
	}
	made.from, made.digest = row.Vector, was.digest
	out.Row.Vector, out.Row.Elements, out.Row.since, out.Changed = in.Vector, e, &made.since, true
	made.tell(out.Row.Versions, in)
	return out, true
}

// repeat does to elements without twins what a difference says, and reports whether just those versions went that it
// lists as gone. If not, the elements are of no use.
func (e *Elements) repeat(versions []Version, d *Delta) bool {
	var mem room
	left := len(d.Gone)
	e.named, e.ranked = e.named.Draft(), e.ranked.Draft()
	for i := range versions {
		if i%TouchMost == 0 {
			touchVersions(e, versions[i:])
		}
		v := &versions[i]
		if v.Kind != e.kind {
			continue
		}
		name, x := v.element()
		old, had := e.swap(e.key(&mem, name), name, &x)
		if x.expiry != v.Expiry || had && !d.lists(Touched{old.dot, name}) {
			return false
		}
		if had {
			left--
		}
	}
	replaced := left < len(d.Gone)
	for _, t := range d.Gone {
		if left == 0 || replaced && !e.has(t.Name, t.Dot) {
			continue
		}
		if old, had := e.cut(e.key(&mem, t.Name), t.Name); !had || old.dot != t.Dot {
			return false
		}
		left--
	}
	e.named, e.ranked = e.named.Final(), e.ranked.Final()
	return left == 0
}

// joinOver takes a version in beside those of its name, or in the place of the only one where the difference says that
// this is gone: then it answers true.
func (e *Elements) joinOver(name []byte, x *element, d *Delta) bool {
	var mem room
	key := e.key(&mem, name)
	if b, ok := e.named.Get(key); ok && e.twins.Len() == 0 && d.lists(Touched{e.read(b).dot, name}) {
		e.put(key, name, x)
		return true
	}
	e.join(key, name, x)
	return false
}

// takes reports whether a version that came is to be in the row: it is there, or was neither processed nor superseded
// before. Its dot is noted if it is new here.
func (r *Replica) takes(out *Admitted, row Row, d Dot, has bool) bool {
	seen := r.Clock.Contains(d)
	if !seen {
		out.Fresh = append(out.Fresh, d)
	}
	return has || !seen && !r.Flushed.Contains(d) && !row.Vector.Covers(d)
}

// admitDeltaFlat is admitDelta where the row is kept as one list.
func (r *Replica) admitDeltaFlat(row, in Row) Admitted {
	out, kept := Admitted{}, make([]Version, 0, len(row.Versions)+len(in.Versions))
	for i := range row.Versions {
		v := &row.Versions[i]
		covered := in.Vector.Covers(v.Dot)
		out.Uncovered = out.Uncovered || !covered && v.Kind != KindTombstone
		if v.Kind == in.Delta.Kind && !in.Delta.drops(v.Dot) ||
			v.Kind != in.Delta.Kind && (!covered || in.Find(v.Dot) != nil) {
			kept = append(kept, *v)
		}
	}
	for i := range in.Versions {
		v := &in.Versions[i]
		if has := row.Find(v.Dot) != nil; r.takes(&out, row, v.Dot, has) && !has {
			kept = append(kept, *v)
		}
	}
	out.Row = Row{Versions: ended(byDot(kept)), Vector: row.Vector.Join(in.Vector)}
	out.Changed = !Same(row, out.Row)
	return out
}

// lists reports whether the difference says that a version is gone.
func (d *Delta) lists(x Touched) bool {
	_, found := slices.BinarySearchFunc(d.Gone, x, Touched.compare)
	return found
}

func (d *Delta) drops(x Dot) bool {
	_, found := slices.BinarySearchFunc(d.Gone, x, func(t Touched, x Dot) int { return t.Dot.Compare(x) })
	return found
}

func byDot(versions []Version) []Version {
	slices.SortFunc(versions, func(a, b Version) int { return a.Dot.Compare(b.Dot) })
	return versions
}

// admitOver is Admit of a container that has seen all that a large row holds and keeps little of it, such as that of a
// DEL.
func (r *Replica) admitOver(row, in Row) Admitted {
	out, kept := Admitted{Changed: true}, make([]Version, 0, len(in.Versions))
	for i := range in.Versions {
		v := &in.Versions[i]
		if r.takes(&out, row, v.Dot, row.holds(v)) {
			kept = append(kept, *v)
		}
	}
	out.Row = Row{Versions: kept, Vector: row.Vector.Join(in.Vector)}
	if Same(row, out.Row) { // it holds no more than that, and has it already
		out.Row, out.Changed = row, false
	}
	return out
}

// holds reports whether a version is in the container.
func (c Row) holds(v *Version) bool {
	if e := c.Elements; e != nil && v.Kind == e.kind {
		name, _ := v.Element()
		return e.has(name, v.Dot)
	}
	return Row{Versions: c.Versions}.Find(v.Dot) != nil
}

// saysWhole is the bit of a difference's kind that says that Delta.Whole follows.
const saysWhole = 0x80

// appendDelta encodes a difference: format, kind, perhaps the digest of the whole, the vector it follows, what is gone,
// and the rest as a container.
func (c Row) appendDelta(b []byte) []byte {
	d := c.Delta
	if b = append(b, formatDelta, byte(d.Kind)); d.Whole != 0 {
		b[len(b)-1] |= saysWhole
		b = binary.BigEndian.AppendUint64(b, d.Whole)
	}
	b = d.From.Append(b)
	b = binary.AppendUvarint(b, uint64(len(d.Gone)))
	for _, t := range d.Gone {
		b = binary.BigEndian.AppendUint64(b, uint64(t.Dot.Actor))
		b = binary.AppendUvarint(b, t.Dot.Seq)
		b = append(binary.AppendUvarint(b, uint64(len(t.Name))), t.Name...)
	}
	return Row{Versions: c.Versions, Vector: c.Vector}.Append(b)
}

func (d *Delta) size() int {
	n := 2 + 8 + binary.MaxVarintLen64 + len(d.From)*(8+binary.MaxVarintLen64) + binary.MaxVarintLen64
	for i := range d.Gone {
		n += 8 + 2*binary.MaxVarintLen64 + len(d.Gone[i].Name)
	}
	return n
}

// delta decodes what appendDelta wrote, behind the format.
func (d *decoder) delta() Row {
	out := d.arena.takeDelta()
	out.Kind = Kind(d.byte())
	if out.Kind&saysWhole != 0 {
		out.Kind &^= saysWhole
		if out.Whole = d.uint64(); out.Whole == 0 {
			d.fail("no digest")
		}
	}
	if !out.Kind.large() {
		d.later("a delta of kind %d", out.Kind)
	}
	out.From = d.vector()
	gone := d.count(10)
	out.Gone = d.arena.takeGone(gone)
	for i := range gone {
		t := Touched{Dot: Dot{Actor(d.uint64()), d.uvarint()}}
		n := d.uvarint()
		if n > uint64(len(d.b)) || i > 0 && out.Gone[i-1].Dot.Compare(t.Dot) >= 0 {
			d.fail("malformed delta")
			break
		}
		t.Name, d.b = d.b[:n:n], d.b[n:]
		out.Gone = append(out.Gone, t)
	}
	d.format()
	c := d.flat()
	c.Delta = out
	return c
}
