package causal

import "slices"

// Row is all that a replica knows of one key. Versions are sorted by dot, each dot once; every dot is covered
// by the vector. The zero Row means "no information", never "deleted".
//
// A container handed out or taken in is not changed afterwards: operations make new slices and share payloads.
//
// A large collection's elements are in Elements instead of Versions. Such a container is for who looks or writes to
// them; all others take Flat, and only Flat ones, or differences, leave a node.
type Row struct {
	Versions []Version
	Vector   Vector

	Elements *Elements // nil but for large collections
	Delta    *Delta    // nil unless this is a difference

	since *since // of Elements: see Edit. nil: not known
}

// Empty reports whether the container says nothing at all.
func (c Row) Empty() bool {
	return len(c.Versions) == 0 && len(c.Vector) == 0 && c.Elements == nil
}

// Find returns the version under the dot, nil when the container does not hold it.
func (c Row) Find(d Dot) *Version {
	c = c.Flat()
	if len(c.Versions) > 8 { // of a collection
		if i, ok := slices.BinarySearchFunc(c.Versions, d, func(e Version, d Dot) int { return e.Dot.Compare(d) }); ok {
			return &c.Versions[i]
		}
		return nil
	}
	for i := range c.Versions {
		if c.Versions[i].Dot == d {
			return &c.Versions[i]
		}
	}
	return nil
}

// Merge is the least container that has taken in both: a version stays when both hold it, or when one holds it and
// the other's vector does not cover its dot. It is commutative, associative and idempotent. If, against the rule, one
// dot names two values, a's stays.
func Merge(a, b Row) Row {
	a, b = a.Flat(), b.Flat()
	if a.Empty() {
		return b
	}
	if b.Empty() || a.absorbs(b) {
		return a
	}
	if b.absorbs(a) && b.agrees(a) {
		return b
	}
	out := Row{
		Versions: make([]Version, 0, max(len(a.Versions), len(b.Versions))),
		Vector:   a.Vector.Join(b.Vector),
	}
	x, y := a.Versions, b.Versions
	for len(x) > 0 || len(y) > 0 {
		switch {
		case len(y) == 0 || len(x) > 0 && x[0].Dot.Compare(y[0].Dot) < 0:
			if !b.Vector.Covers(x[0].Dot) {
				out.Versions = append(out.Versions, x[0])
			}
			x = x[1:]
		case len(x) == 0 || y[0].Dot.Compare(x[0].Dot) < 0:
			if !a.Vector.Covers(y[0].Dot) {
				out.Versions = append(out.Versions, y[0])
			}
			y = y[1:]
		default:
			out.Versions = append(out.Versions, x[0])
			x, y = x[1:], y[1:]
		}
	}
	out.Versions = ended(out.Versions)
	return out
}

// absorbs reports whether b tells c nothing new: Merge would answer c again. Both orders of the usual write end here,
// without an allocation.
func (c Row) absorbs(b Row) bool {
	if !c.Vector.CoversAll(b.Vector) {
		return false
	}
	theirs := b.Versions
	for i := range c.Versions {
		d := c.Versions[i].Dot
		for len(theirs) > 0 && theirs[0].Dot.Compare(d) < 0 {
			theirs = theirs[1:]
		}
		if (len(theirs) == 0 || theirs[0].Dot != d) && b.Vector.Covers(d) {
			return false
		}
	}
	return true
}

// agrees reports whether no dot names another value in b.
func (c Row) agrees(b Row) bool {
	theirs := b.Versions
	for i := range c.Versions {
		v := &c.Versions[i]
		for len(theirs) > 0 && theirs[0].Dot.Compare(v.Dot) < 0 {
			theirs = theirs[1:]
		}
		if len(theirs) > 0 && theirs[0].Dot == v.Dot && !sameValue(&theirs[0], v) {
			return false
		}
	}
	return true
}

// Discard returns the container without the versions that the context covers. The vector stays: what was taken in
// was taken in.
func (c Row) Discard(ctx Context) Row {
	c = c.Flat()
	if len(ctx.Dots) > 8 { // of a collection
		return c.discardMany(ctx)
	}
	left := 0
	for i := range c.Versions {
		if !ctx.Covers(c.Versions[i].Dot) {
			left++
		}
	}
	if left == len(c.Versions) {
		return c
	}
	kept := make([]Version, 0, left)
	for i := range c.Versions {
		if !ctx.Covers(c.Versions[i].Dot) {
			kept = append(kept, c.Versions[i])
		}
	}
	return Row{Versions: kept, Vector: c.Vector}
}

// discardMany is Discard where the context has many single dots, in whatever order.
func (c Row) discardMany(ctx Context) Row {
	dots := slices.SortedFunc(slices.Values(ctx.Dots), Dot.Compare)
	kept := slices.DeleteFunc(slices.Clone(c.Versions), func(v Version) bool {
		_, listed := slices.BinarySearchFunc(dots, v.Dot, Dot.Compare)
		return listed || ctx.Vector.Covers(v.Dot)
	})
	if len(kept) == len(c.Versions) {
		return c
	}
	return Row{Versions: kept, Vector: c.Vector}
}

// Add returns the container with one more version. Its dot must be new to the container.
func (c Row) Add(v Version) Row {
	i, _ := slices.BinarySearchFunc(c.Versions, v.Dot, func(e Version, d Dot) int { return e.Dot.Compare(d) })
	versions := append(make([]Version, 0, len(c.Versions)+1), c.Versions[:i]...)
	versions = append(append(versions, v), c.Versions[i:]...)
	vector := append(make(Vector, 0, len(c.Vector)+1), c.Vector...)
	return Row{Versions: versions, Vector: vector.With(v.Dot), Elements: c.Elements, since: c.since}
}

// Context is everything that the container has taken in, as a client is shown it.
func (c Row) Context() Context { return Context{Vector: c.Vector} }

// Shown returns the version that a plain read answers at now: the live one with the largest (hlc, actor, seq); nil when
// none is live. A value beats a concurrent tombstone. Of a large collection it is one that has its kind and end, and
// nothing else.
func (c Row) Shown(now int64) *Version {
	if e := c.Elements; e != nil {
		if e.live(now) {
			return &Version{Kind: e.kind, HLC: e.hlc, Expiry: e.Expiry()}
		}
		c = c.Steady(now)
	}
	var best *Version
	for i := range c.Versions {
		v := &c.Versions[i]
		if v.Live(now) && (best == nil || v.HLC > best.HLC || v.HLC == best.HLC && v.Dot.Compare(best.Dot) > 0) {
			best = v
		}
	}
	return best
}

// LiveCount is the number of values live at now.
func (c Row) LiveCount(now int64) int {
	if c.Elements != nil {
		if c.Elements.live(now) {
			return c.Elements.Versions()
		}
		c = c.Steady(now)
	}
	n := 0
	for i := range c.Versions {
		if c.Versions[i].Live(now) {
			n++
		}
	}
	return n
}

// Same reports whether two containers hold the same dots and vectors. Since one dot names one value for ever, that
// is equality.
func Same(a, b Row) bool {
	if a.Elements != nil || b.Elements != nil {
		return slices.Equal(a.Vector, b.Vector) && a.Digest() == b.Digest()
	}
	return slices.Equal(a.Vector, b.Vector) &&
		slices.EqualFunc(a.Versions, b.Versions, func(x, y Version) bool { return x.Dot == y.Dot })
}

// Digest is a hash of everything that distinguishes two containers: one dot names one value for ever, so dots and
// vector are enough. That of a Reference is that of what it stands for.
func (c Row) Digest() (sum uint64) {
	if c.Delta != nil && c.IsReference() {
		return c.Delta.Whole
	}
	for _, d := range c.Vector {
		sum += mix(d) * 0x9e3779b97f4a7c15
	}
	for i := range c.Versions {
		sum += mix(c.Versions[i].Dot)
	}
	if c.Elements != nil {
		sum += c.Elements.digest
	}
	return sum
}
