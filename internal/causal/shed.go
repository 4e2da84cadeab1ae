package causal

import "slices"

// A replica that cannot collect an expired row yet may shed it: it replaces the values with placeholders, which keep
// their dots and timestamps and are never live. A merge takes a placeholder for the version itself, so shedding removes
// nothing from another replica, and needs no dot of its own.
//
// A string never outlives its deadline, because a TTL change copies it. Elements do, if a newer TTL version arrives.
// The row that brings it holds the elements that its writer had, and a value replaces its placeholder in a merge. A
// placeholder that is left without a value is dropped, and the row NeedsBurial, so that all owners lose that element.
//
// All placeholders of a collection are stored as one version. It has the first of their dots, the latest of their
// timestamps, and a Clock of the other dots as its value.

// MaxShedElements bounds the elements of a row that is shed, because merges list each of them again.
const MaxShedElements = 1 << 14

// IsShed reports whether the version is a placeholder.
func (v *Version) IsShed() bool { return v.Kind&^firstElement == KindShedString }

// HasShed reports whether the row has a placeholder.
func (c Row) HasShed() bool {
	for i := range c.Versions {
		if c.Versions[i].IsShed() {
			return true
		}
	}
	return false
}

// Sheddable reports whether Shed drops the version's value. Counts stay, because merges need them.
func (v *Version) Sheddable() bool {
	return v.Kind == KindString || v.Kind.Element() && v.Kind.Known()
}

// Shed returns a row, all of whose values have expired, with placeholders for them. It shares no memory with c.
func (c Row) Shed() Row {
	if c.Elements != nil || c.Text != nil && !c.Versions[0].Sheddable() {
		c = c.Flat()
	}
	out := Row{Versions: slices.Clone(c.Unpacked().Versions), Vector: slices.Clone(c.Vector)}
	for i := range out.Versions {
		switch v := &out.Versions[i]; {
		case !v.Sheddable():
			v.Payload = slices.Clone(v.Payload)
		case v.Kind == KindString:
			v.Kind, v.Payload = KindShedString, nil
		default:
			v.Kind, v.Flags, v.Payload = KindShedElements, 0, nil
		}
	}
	return packed(out)
}

// Unpacked returns the row with one placeholder for each element that was shed, so that it lists all its dots.
func (c Row) Unpacked() Row {
	i := slices.IndexFunc(c.Versions, func(v Version) bool { return v.Kind == KindShedElements && v.Payload != nil })
	if i < 0 {
		return c
	}
	v := c.Versions[i]
	_, value := v.Element()
	others, _ := DecodeClock(value) // a malformed one is empty
	v.Payload = nil
	versions := append(slices.Delete(slices.Clone(c.Versions), i, i+1), v)
	left := MaxShedElements
	for e := range others.Entries() {
		for _, run := range append([]Range{{1, e.Base}}, e.Above...) {
			for seq := run.From; seq <= run.To && c.Vector.Covers(Dot{e.Actor, seq}) && left > 0; seq++ {
				v.Dot, left = Dot{e.Actor, seq}, left-1
				versions = append(versions, v)
			}
		}
	}
	c.Versions = slices.CompactFunc(byDot(versions), func(a, b Version) bool { return a.Dot == b.Dot })
	return c
}

// packed is the inverse of Unpacked. Placeholders beyond MaxShedElements stay as they are.
func packed(c Row) Row {
	if !c.HasShed() {
		return c
	}
	var others []Dot
	versions, first := make([]Version, 0, 2), -1
	for _, v := range c.Versions {
		switch {
		case v.Kind != KindShedElements || len(others) == MaxShedElements:
			versions = append(versions, v)
		case first < 0:
			first, versions = len(versions), append(versions, v)
		default:
			all := &versions[first]
			all.HLC, all.Expiry, others = max(all.HLC, v.HLC), max(all.Expiry, v.Expiry), append(others, v.Dot)
		}
	}
	if len(others) > 0 {
		dots := ClockOf(others)
		versions[first].Payload = ElementPayload(nil, dots.Append(nil))
	}
	c.Versions = versions
	return c
}

// aligned unpacks two flat rows, and gives both the same version for each dot that they share: the value if either has
// it, and otherwise the placeholder with the later deadline.
func aligned(a, b Row) (Row, Row) {
	a, b = a.Unpacked(), b.Unpacked()
	a.Versions, b.Versions = slices.Clone(a.Versions), slices.Clone(b.Versions)
	for i := range a.Versions {
		x := &a.Versions[i]
		switch y := b.Find(x.Dot); {
		case y == nil || !x.IsShed() && !y.IsShed():
		case y.IsShed() && (!x.IsShed() || x.Expiry > y.Expiry || x.Expiry == y.Expiry && x.HLC > y.HLC):
			*y = *x
		default:
			*x = *y
		}
	}
	return a, b
}

// withoutRevived packs the merge c of the aligned rows a and b, without the placeholders whose deadline it has put off.
func withoutRevived(c, a, b Row) Row {
	revived := func(v Version) bool {
		if v.Kind != KindShedElements {
			return false
		}
		was := a.Find(v.Dot)
		if was == nil {
			was = b.Find(v.Dot)
		}
		gone := v.Expiry == 0 || v.Expiry > was.Expiry
		if gone {
			c.since = &since{dropped: &Origin{v.Dot, v.HLC}}
		}
		return gone
	}
	// A value that has replaced a placeholder may still have the expiry of an older TTL version.
	versions := slices.DeleteFunc(slices.Clone(applyTTL(c.Versions)), revived)
	c.Versions = versions
	return packed(c)
}

// admitShed is admit for flat rows of which at least one has a placeholder.
func (r *Replica) admitShed(row, in Row, lost func(Dot) bool) Admitted {
	own, theirs := aligned(row, in)
	out := r.admitUnpacked(own, theirs, lost)
	if !out.Changed { // the values stay shed
		out.Row = row
		return out
	}
	out.Row = withoutRevived(out.Row, own, theirs)
	return out
}

// admitOldDelta is Admit for a row with placeholders and a delta that it has seen. Any other delta Lacks the values.
func (r *Replica) admitOldDelta(row, in Row) Admitted {
	out := Admitted{Row: row}
	for i := range in.Versions {
		r.takes(&out, row, in.Versions[i].Dot, false)
	}
	return out
}
