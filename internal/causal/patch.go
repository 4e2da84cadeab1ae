package causal

import (
	"cmp"
	"encoding/binary"
	"slices"

	"shoal/internal/tally"
)

// A patch is the delta of a large string: a row with a Delta of KindString, whose From is the dot of the version that
// it changes, its base. Its only version is the new one, except for the payload, which is
//
//	the length of the version's CountsPrefix, and that prefix
//	the length of the new string
//	for each changed range: its distance from the end of the previous one, its length, and its bytes
//
// with numbers as unsigned varints. A dot always names the same value, so a replica that holds the base can rebuild the
// full row, and merges that like any other. Having seen the base is not enough: a concurrent write may replace it.

// span is a range of a Text that was written.
type span struct {
	from, to int
	before   *span
	count    int // of this and all earlier spans
}

// spanBytes is the memory of a span. The spans of a Text never take more than its bytes.
const spanBytes = 32

// record notes that the bytes in [from, to) have changed.
func (t *Text) record(from, to int) {
	switch last := t.changes; {
	case last == nil:
		t.changes = &span{from, to, nil, 1}
	case last.from <= from && to <= last.to:
	case last.from <= to && from <= last.to:
		t.changes = &span{min(from, last.from), max(to, last.to), last.before, last.count}
	case last.count*spanBytes > t.size+chunkSize:
		t.changes = &span{0, t.size, nil, 1}
	default:
		t.changes = &span{from, to, last, last.count + 1}
	}
}

// changed returns the ranges that have changed, in order. They neither overlap nor touch.
func (t *Text) changed() (list []span) {
	if t.changes == nil {
		return nil
	}
	list = make([]span, 0, t.changes.count)
	for s := t.changes; s != nil; s = s.before {
		list = append(list, span{from: s.from, to: s.to})
	}
	slices.SortFunc(list, func(a, b span) int { return cmp.Compare(a.from, b.from) })
	merged := list[:1]
	for _, s := range list[1:] {
		if last := &merged[len(merged)-1]; s.from <= last.to {
			last.to = max(last.to, s.to)
		} else {
			merged = append(merged, s)
		}
	}
	return merged
}

// ChangedBytes returns at least the size of the ranges that a patch would hold, without making one.
func (t *Text) ChangedBytes() (n int) {
	if t.base == (Dot{}) {
		return t.size
	}
	for s := t.changes; s != nil; s = s.before {
		n += s.to - s.from
	}
	return min(n, t.size)
}

// settled returns the Text without a record of its changes.
func (t *Text) settled() *Text {
	if t.base == (Dot{}) {
		return t
	}
	return &Text{whole: t.whole, chunks: t.chunks, size: t.size}
}

// IsPatch reports whether the row is a patch.
func (c Row) IsPatch() bool {
	return c.Delta != nil && c.Delta.Kind == KindString && len(c.Versions) > 0
}

// toPatch is ToDelta for a row with a Text.
func toPatch(c Row) (_ Row, ok bool) {
	t := c.Text
	if t.base == (Dot{}) {
		return c, false
	}
	one := &struct { // one allocation
		delta   Delta
		base    [1]Dot
		version [1]Version
	}{base: [1]Dot{t.base}, version: [1]Version{c.Versions[0]}}
	prefix, changed := c.Versions[0].Payload, t.changed()
	size := 2*binary.MaxVarintLen32 + len(prefix)
	for _, s := range changed {
		size += 2*binary.MaxVarintLen32 + s.to - s.from
	}
	b := append(binary.AppendUvarint(make([]byte, 0, size), uint64(len(prefix))), prefix...)
	b = binary.AppendUvarint(b, uint64(t.size))
	end := 0
	for _, s := range changed {
		b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(s.from-end)), uint64(s.to-s.from))
		b, end = t.appendRange(b, s.from, s.to), s.to
	}
	one.delta, one.version[0].Payload = Delta{Kind: KindString, From: one.base[:]}, b
	return Row{Versions: one.version[:], Vector: c.Vector, Delta: &one.delta}, true
}

// patchTo is DeltaTo for a row with a Text.
func patchTo(c, row Row) (_ Row, ok bool) {
	if stringAt(row, c.Text.base) == nil || row.Vector.Covers(c.Versions[0].Dot) || !c.Vector.CoversAll(row.Vector) {
		return c, false
	}
	return toPatch(c)
}

// stringAt returns the row's string with the given dot, or nil. It does not flatten a Text.
func stringAt(c Row, d Dot) *Version {
	if v := (Row{Versions: c.Versions}).Find(d); v != nil && v.isString() {
		return v
	}
	return nil
}

// maxText bounds the length that a patch may give a string. No message could carry a longer one.
const maxText = 512 << 20

// readPatch parses the payload of a patch, calls write for each changed range, and reports whether it is valid.
func readPatch(b []byte, write func(offset int, b []byte)) (prefix []byte, size int, ok bool) {
	n, b, ok := cutUvarint(b)
	if !ok || n > uint64(len(b)) {
		return nil, 0, false
	}
	prefix = b[:n:n]
	length, b, ok := cutUvarint(b[n:])
	if !ok || length > maxText {
		return nil, 0, false
	}
	for end := uint64(0); len(b) > 0; b = b[n:] {
		var gap uint64
		gap, b, _ = cutUvarint(b) // on failure b is empty, which the next call catches
		if n, b, ok = cutUvarint(b); !ok || n == 0 || n > uint64(len(b)) || gap > length || end+gap+n > length {
			return nil, 0, false
		}
		write(int(end+gap), b[:n])
		end += gap + n
	}
	return prefix, int(length), true
}

// validString reports whether a decoded delta of KindString is a well-formed patch or summary.
func validString(c Row) bool {
	d := c.Delta
	if len(d.Removed) > 0 || len(c.Versions) == 0 {
		return len(d.Removed) == 0 && c.IsSummary()
	}
	v := c.Versions[0]
	prefix, _, ok := readPatch(v.Payload, func(int, []byte) {})
	if !ok || len(c.Versions) != 1 || !v.isString() || len(d.From) != 1 || !c.Vector.Covers(d.From[0]) ||
		d.From.Covers(v.Dot) || c.IsSummary() {
		return false
	}
	if v.Kind != KindOverCounts {
		return len(prefix) == 0
	}
	var counts tally.Tally
	rest, ok := counts.Join(prefix, 0)
	return ok && len(rest) == 0
}

// patched returns the full row that a patch stands for. ok is false if c does not hold its base.
func patched(c, patch Row) (_ Row, ok bool) {
	base := stringAt(c, patch.Delta.From[0])
	if base == nil {
		return c, false
	}
	v, t := patch.Versions[0], textOf(c.Settled(), base)
	prefix, size, _ := readPatch(v.Payload, func(offset int, b []byte) { t = t.Write(offset, b) })
	if size > t.size {
		t = t.Write(size, nil)
	}
	v.Payload = nil
	if len(prefix) > 0 {
		v.Payload = prefix
	}
	full := Row{Versions: []Version{v}, Vector: patch.Vector}
	full.SetText(t, c)
	return full, true
}

// needsValue reports whether merging a row with the version v would add v to the row.
func (r *Replica) needsValue(row Row, v *Version) bool {
	return !row.Vector.Covers(v.Dot) && !r.Clock.Contains(v.Dot) && !v.FlushedBy(&r.Flushed)
}

// Lacks reports whether in is a delta that cannot be merged into the row, because a predecessor is missing.
func (r *Replica) Lacks(row, in Row) bool {
	if in.IsPatch() {
		return stringAt(row, in.Delta.From[0]) == nil && r.needsValue(row, &in.Versions[0])
	}
	return in.Delta != nil &&
		(!row.Vector.CoversAll(in.Delta.From) || row.HasShed() && !row.Vector.CoversAll(in.Vector))
}

// admitPatch is Admit for a patch.
func (r *Replica) admitPatch(row, in Row) Admitted {
	v := in.Versions[0]
	if r.needsValue(row, &v) {
		full, ok := patched(row, in)
		if !ok {
			return Admitted{Row: row, Lacks: true}
		}
		return r.Admit(row, full)
	}
	// The row has the version already or rejects it, so the merge needs the bytes of neither.
	without := Row{Versions: row.Versions, Vector: row.Vector}
	if row.Text == nil {
		without = row.Flat()
	}
	if own := without.Find(v.Dot); own != nil {
		v = *own
	}
	out := r.admit(without, Row{Versions: []Version{v}, Vector: in.Vector}, nil)
	if len(out.Row.Versions) > 0 {
		out.Row.Text = row.Text
	}
	return out
}
