package causal

import (
	"encoding/binary"
	"slices"
)

// Delta turns a Row into a delta. The row then represents everything that a row with the vector From held, minus
// Removed, plus its own Versions. Versions that are not elements are always listed in full.
//
// A replica that has seen all of From can merge the delta, whatever else it holds, with the same result as merging the
// full state. This is the causal delta-merging condition of Almeida, Shoker, Baquero, "Delta state replicated data
// types", 2018. A replica that lacks part of From must not merge it, or its vector would claim more than it has seen.
//
// The delta of a large string is a patch, which follows other rules: see IsPatch and Replica.Lacks.
type Delta struct {
	Kind    Kind // of the elements, or KindString
	From    Vector
	Removed []ElementRef

	// FullDigest is the Digest of the full row after the delta, for a receiver that must end up with exactly that row.
	// It is 0 if not given.
	FullDigest uint64
}

// ToDeltaOrNothing is ToDelta for a receiver that must either end up with an identical row or reject the delta. See
// FastForward.
func (c Row) ToDeltaOrNothing() (_ Row, ok bool) {
	out, ok := c.ToDelta()
	if !ok {
		return out, false
	}
	d := *out.Delta // copied, because the original is shared
	d.FullDigest = c.Digest()
	out.Delta = &d
	return out, d.FullDigest != 0
}

// FastForward admits in only if it has seen everything in row and the result equals in; otherwise ok is false. If in is
// a delta, the result must equal the full row that the delta was made from.
//
// The result may lack garbage that this replica has collected and the writer has not: tombstones, and versions that had
// expired by the given time (Unix ms). The writer would have made the same write without them.
func (r *Replica) FastForward(row, in Row, expired int64) (a Admitted, ok bool) {
	if !in.Vector.CoversAll(row.Vector) {
		return a, false
	}
	a = r.Admit(row, in)
	if in.Delta == nil && Same(a.Row, in) {
		return a, true
	}
	if a.Lacks {
		return a, false
	}
	digest := a.Row.Digest()
	for i := range in.Versions {
		if v := &in.Versions[i]; r.mayHaveCollected(v) && !in.Live(v, expired) && !a.Row.holds(v) {
			digest += mix(v.Dot)
		}
	}
	if in.Delta != nil {
		return a, in.Delta.FullDigest != 0 && digest == in.Delta.FullDigest
	}
	return a, digest == in.Digest()
}

// mayHaveCollected reports whether garbage collection could have removed a version, provided that it is dead.
func (r *Replica) mayHaveCollected(v *Version) bool { return v.Mortal || r.Watermark.Covers(v.Dot) }

// DeltaTo returns the delta that Replay turns row into c with. ok is false if only the full state will do.
func (c Row) DeltaTo(row Row) (_ Row, ok bool) {
	if c.Text != nil {
		return patchTo(c, row)
	}
	e, old := c.Elements, row.Elements
	if e == nil || old == nil || c.since == nil || e.kind != old.kind || c.since.digest != old.digest ||
		!slices.Equal(c.since.from, row.Vector) || !c.Vector.CoversAll(row.Vector) {
		return c, false
	}
	out, ok := c.ToDelta()
	if !ok {
		return c, false
	}
	for i := range out.Versions { // a superseded version that was restored needs the full state
		if v := &out.Versions[i]; row.Vector.Covers(v.Dot) && !row.holds(v) {
			return c, false
		}
	}
	return out, true
}

// Replay reapplies a logged delta that the replica had admitted before it lost the row, without consulting a clock. A
// newer row is unchanged. ok is false if the row lacks a predecessor of the delta.
func Replay(row, delta Row) (_ Row, ok bool) {
	if delta.IsPatch() && row.Vector.CoversAll(delta.Vector) { // a recovery repeats an entry that failed midway
		return row, true
	}
	a := new(Replica).admitDelta(row, delta)
	return a.Row, !a.Lacks
}

// admitDelta is Admit for a delta.
func (r *Replica) admitDelta(row, in Row) Admitted {
	d := in.Delta
	switch {
	case in.IsPatch():
		return r.admitPatch(row, in)
	case r.Lacks(row, in):
		return Admitted{Row: row, Lacks: true}
	case d.Kind == KindString: // a summary
		return Admitted{Row: row}
	case row.HasShed():
		return r.admitOldDelta(row, in)
	case row.Evicts(in) && !row.Vector.CoversAll(in.Vector): // its versions are dropped, like those that it omits
		return r.admit(row.Flat(), Row{Versions: in.Versions, Vector: in.Vector}, nil)
	case row.Elements == nil || row.Elements.kind != d.Kind || losesTTL(row, in) ||
		slices.ContainsFunc(in.Versions, func(v Version) bool { return v.Flags != 0 && v.Kind.Element() }):
		return r.admitDeltaFlat(row.Flat(), in)
	}
	if out, ok := r.admitUsual(row, in); ok {
		return out
	}
	out, e, others := Admitted{}, row.Edit(), []Version(nil)
	for i := range in.Versions {
		v := &in.Versions[i]
		if v.IsTTL() && !r.Flushed.Contains(v.Dot) && !row.Vector.Covers(v.Dot) { // else it is applied or superseded
			e.ApplyTTL(*v)
		}
	}
	left, came := len(d.Removed), false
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
			if d.joinOver(e, name, &x) {
				left--
			}
		}
		came = true
	}
	for i := 0; i < len(d.Removed) && left > 0; i++ {
		e.remove(d.Removed[i].Name, d.Removed[i].Dot)
	}
	out.Uncovered = out.Uncovered || came && e.siblings.Len() > 0 // conservative: see Row.Sibling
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

// admitUsual is the fast path for a delta whose base is exactly the local row, which has no siblings. It costs no more
// than the write did at the coordinator, and reuses in as the resulting row's delta. ok is false if the fast path does
// not apply.
func (r *Replica) admitUsual(row, in Row) (out Admitted, ok bool) {
	d, was := in.Delta, row.Elements
	if d.FullDigest != 0 || was.siblings.Len() > 0 || row.since != nil || !slices.Equal(d.From, row.Vector) ||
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
		case v.IsTTL(): // every delta of a collection with a TTL lists this version
			if !seen || v.HLC > was.ttl.hlc || !row.holds(v) {
				return Admitted{}, false
			}
		case seen && v.IsEviction() && row.holds(v): // likewise
		case seen || row.Vector.Covers(v.Dot): // a late message
			return Admitted{}, false
		default:
			out.Fresh = append(out.Fresh, v.Dot)
		}
		if v.Kind == KindTombstone {
			out.Row.Versions = append(out.Row.Versions, *v)
		}
	}
	e := new(Elements)
	*e = *was
	if len(out.Fresh) == 0 || !e.repeat(in.Versions, d) || e.Versions() == 0 {
		return Admitted{}, false
	}
	made.from, made.digest = row.Vector, was.digest
	out.Row.Vector, out.Row.Elements, out.Row.since, out.Changed = in.Vector, e, &made.since, true
	made.cache(out.Row.Versions, in)
	return out, true
}

// repeat applies a delta to elements without siblings, and reports whether exactly the versions in d.Gone were removed.
// If not, the elements must be discarded.
func (e *Elements) repeat(versions []Version, d *Delta) bool {
	var mem scratch
	left := len(d.Removed)
	e.named, e.ranked = e.named.Draft(), e.ranked.Draft()
	for i := range versions {
		if i%MaxPrefetch == 0 {
			e.touchVersions(versions[i:])
		}
		v := &versions[i]
		if v.Kind != e.kind {
			continue
		}
		name, x := v.element()
		old, had := e.swap(e.key(&mem, name), name, &x)
		if x.expiry != v.Expiry || had && !d.lists(ElementRef{old.dot, name}) {
			return false
		}
		if had {
			left--
		}
	}
	replaced := left < len(d.Removed)
	for i, t := range d.Removed {
		if e.kind == KindStream { // newest first, because a leaf loses its last entry without being copied
			t = d.Removed[len(d.Removed)-1-i]
		}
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

// joinOver adds one of the delta's versions to e, as a sibling of those with the same name. If there is only one and
// the delta lists it as gone, joinOver replaces it and returns true.
func (d *Delta) joinOver(e *Elements, name []byte, x *element) bool {
	var mem scratch
	key := e.key(&mem, name)
	if b, ok := e.named.Get(key); ok && e.siblings.Len() == 0 && d.lists(ElementRef{e.read(b).dot, name}) {
		e.put(key, name, x)
		return true
	}
	e.join(key, name, x)
	return false
}

// takes reports whether an incoming version belongs in the row: it is already there, or was neither processed nor
// superseded before. It adds a new dot to out.Fresh.
func (r *Replica) takes(out *Admitted, row Row, d Dot, has bool) bool {
	seen := r.Clock.Contains(d)
	if !seen {
		out.Fresh = append(out.Fresh, d)
	}
	return has || !seen && !r.Flushed.Contains(d) && !row.Vector.Covers(d)
}

// admitDeltaFlat is admitDelta for a flat row.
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
	out.Row = Row{Versions: applyTTL(byDot(kept)), Vector: row.Vector.Join(in.Vector)}
	out.Changed = !Same(row, out.Row)
	return out
}

// lists reports whether the delta lists a version as gone.
func (d *Delta) lists(x ElementRef) bool {
	_, found := slices.BinarySearchFunc(d.Removed, x, ElementRef.compare)
	return found
}

func (d *Delta) drops(x Dot) bool {
	_, found := slices.BinarySearchFunc(d.Removed, x, func(t ElementRef, x Dot) int { return t.Dot.Compare(x) })
	return found
}

func byDot(versions []Version) []Version {
	slices.SortFunc(versions, func(a, b Version) int { return a.Dot.Compare(b.Dot) })
	return versions
}

// admitOver is Admit for a small row that has seen all of a large one, such as the result of a DEL.
func (r *Replica) admitOver(row, in Row) Admitted {
	out, kept := Admitted{Changed: true}, make([]Version, 0, len(in.Versions))
	for i := range in.Versions {
		v := &in.Versions[i]
		if r.takes(&out, row, v.Dot, row.holds(v)) {
			kept = append(kept, *v)
		}
	}
	out.Row = Row{Versions: kept, Vector: row.Vector.Join(in.Vector)}
	if Same(row, out.Row) { // the row already has exactly this state
		out.Row, out.Changed = row, false
	}
	return out
}

// holds reports whether a version is in the row.
func (c Row) holds(v *Version) bool {
	if e := c.Elements; e != nil && v.Kind == e.kind {
		name, _ := v.Element()
		return e.has(name, v.Dot)
	}
	return Row{Versions: c.Versions}.Find(v.Dot) != nil
}

// hasDigest is the bit in a delta's kind byte that means that Delta.FullDigest follows.
const hasDigest = 0x80

// appendDelta encodes a delta: format, kind, optionally FullDigest, From, Removed, and the rest as a flat row.
func (c Row) appendDelta(b []byte) []byte {
	d := c.Delta
	b = append(b, formatDelta, byte(d.Kind))
	if d.FullDigest != 0 {
		b[len(b)-1] |= hasDigest
		b = binary.BigEndian.AppendUint64(b, d.FullDigest)
	}
	b = d.From.Append(b)
	b = binary.AppendUvarint(b, uint64(len(d.Removed)))
	for _, t := range d.Removed {
		b = binary.BigEndian.AppendUint64(b, uint64(t.Dot.Actor))
		b = binary.AppendUvarint(b, t.Dot.Seq)
		b = append(binary.AppendUvarint(b, uint64(len(t.Name))), t.Name...)
	}
	return Row{Versions: c.Versions, Vector: c.Vector}.Append(b)
}

func (d *Delta) size() int {
	n := 2 + 8 + binary.MaxVarintLen64 + len(d.From)*(8+binary.MaxVarintLen64) + binary.MaxVarintLen64
	for i := range d.Removed {
		n += 8 + 2*binary.MaxVarintLen64 + len(d.Removed[i].Name)
	}
	return n
}

// delta decodes the output of appendDelta, after the format byte.
func (d *decoder) delta() Row {
	out := d.arena.takeDelta()
	out.Kind = Kind(d.byte())
	if out.Kind&hasDigest != 0 {
		out.Kind &^= hasDigest
		if out.FullDigest = d.uint64(); out.FullDigest == 0 {
			d.fail("no digest")
		}
	}
	if !out.Kind.large() && out.Kind != KindString {
		d.later("a delta of kind %d", out.Kind)
	}
	out.From = d.vector()
	gone := d.count(10)
	out.Removed = d.arena.takeGone(gone)
	for i := range gone {
		t := ElementRef{Dot: Dot{Actor(d.uint64()), d.uvarint()}}
		n := d.uvarint()
		if n > uint64(len(d.b)) || i > 0 && out.Removed[i-1].Dot.Compare(t.Dot) >= 0 {
			d.fail("malformed delta")
			break
		}
		t.Name, d.b = d.b[:n:n], d.b[n:]
		out.Removed = append(out.Removed, t)
	}
	d.format()
	c := d.flat()
	c.Delta = out
	if out.Kind == KindString && d.err == nil && !validString(c) {
		d.fail("malformed patch")
	}
	return c
}
