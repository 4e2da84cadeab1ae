package causal

import (
	"slices"

	"shoal/internal/invariant"
)

// Row is everything that a replica knows about one key: a dotted causal container. Versions is sorted by dot and has no
// duplicates, and Vector covers every dot. The zero Row means "no information", never "deleted".
//
// A Row is immutable once it has been passed on: operations create new slices and share payloads.
//
// A large collection keeps its elements in Elements instead of Versions. That form is for code that reads or writes
// elements. Likewise, a row whose only version is a large string may keep its bytes in Text instead of the payload.
// Other code calls Flat, and only flat rows and deltas are sent to other nodes.
type Row struct {
	Versions []Version
	Vector   Vector

	Elements *Elements // nil except for large collections
	Text     *Text     // nil except for large strings that were changed in place
	Delta    *Delta    // nil unless the row is a delta

	since *since // what has happened to the row since it was stored: see Edit and NeedsBurial. nil: unknown
}

// Empty reports whether the row carries no information.
func (c Row) Empty() bool {
	return len(c.Versions) == 0 && len(c.Vector) == 0 && c.Elements == nil
}

// Find returns the version with the given dot, or nil.
func (c Row) Find(d Dot) *Version {
	c = c.Flat()
	if len(c.Versions) > 8 { // a collection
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

// Merge returns the CRDT join of two rows. A version is kept if both rows hold it, or if one holds it and the other's
// vector does not cover its dot, unless it is a copy of a value that the other has removed (see Origin), or the other
// row evicts it (see Evicts). If one dot names two values, which violates an invariant, a's value wins.
//
// Merge is commutative and idempotent. It is associative unless it drops a value that no write had seen, because a
// later write can replace the version that causes the drop. Replicas converge by recording the drop: see NeedsBurial.
func Merge(a, b Row) Row {
	a, b = a.Flat(), b.Flat()
	if a.HasShed() || b.HasShed() {
		a, b = aligned(a, b)
		return withoutRevived(withoutRemovedCopies(join(a, b), a, b), a, b)
	}
	return withoutRemovedCopies(join(a, b), a, b)
}

// join merges two flat rows by their dots and generations alone.
//
// Invariant: the result's vector covers both vectors, even if no version is left. The vector is the only record of a
// removal, so without it the next merge would bring the removed version back.
func join(a, b Row) Row {
	if a.Empty() {
		return b
	}
	if b.Empty() || absorbs(a, b) {
		return a
	}
	if absorbs(b, a) && agrees(b, a) {
		return b
	}
	if a.Evicts(b) {
		return joinOverEvicted(a, b)
	}
	if b.Evicts(a) {
		return joinOverEvicted(b, a)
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
	out.Versions = applyTTL(out.Versions)
	if invariant.Enabled {
		checkRow(&out)
	}
	return out
}

// absorbs reports whether b adds nothing to c, so that Merge would return c. A typical write takes this path in either
// argument order, without allocating.
func absorbs(c, b Row) bool {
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

// agrees reports whether every dot that is in both rows names the same value.
func agrees(c, b Row) bool {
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

// Discard returns the row without the versions that the context covers. The vector is unchanged, because the row has
// still seen them.
func (c Row) Discard(ctx Context) Row {
	c = c.Flat()
	if len(ctx.Dots) > 8 { // a collection
		return discardMany(c, ctx)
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

// discardMany is Discard for a context with many individual dots, in any order.
func discardMany(c Row, ctx Context) Row {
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

// Add returns the row with one more version, whose dot must be new to the row.
func (c Row) Add(v Version) Row {
	if c.Text != nil {
		c = flatText(&c)
	}
	i, _ := slices.BinarySearchFunc(c.Versions, v.Dot, func(e Version, d Dot) int { return e.Dot.Compare(d) })
	versions := append(make([]Version, 0, len(c.Versions)+1), c.Versions[:i]...)
	versions = append(append(versions, v), c.Versions[i:]...)
	vector := append(make(Vector, 0, len(c.Vector)+1), c.Vector...)
	out := Row{Versions: versions, Vector: vector.With(v.Dot), Elements: c.Elements, since: c.since}
	if invariant.Enabled {
		checkRow(&out)
	}
	return out
}

// Context returns the causal context that a client gets by reading the row.
func (c Row) Context() Context { return Context{Vector: c.Vector} }

// Visible returns the version that a plain read returns at now: the newest live one by Version.Compare, or nil
// if none is live. A value beats a concurrent tombstone. For a large collection it returns a placeholder with only the
// kind, HLC and expiry.
func (c Row) Visible(now int64) *Version {
	if e := c.Elements; e != nil {
		if e.live(now) && !e.Fields().Deadlines().AllBy(now) {
			return &Version{Kind: e.kind, HLC: e.hlc, Expiry: e.Expiry()}
		}
		c = c.ReadableAt(now)
	}
	best := newestLive(&c, now)
	if best != nil && best.Kind == KindHash && best.hasRecord() { // a field's TTL is never older than a plain value
		c = c.ReadableAt(now)
		return newestLive(&c, now)
	}
	return best
}

func newestLive(c *Row, now int64) (best *Version) {
	for i := range c.Versions {
		v := &c.Versions[i]
		if c.Live(v, now) && (best == nil || v.Compare(best) > 0) {
			best = v
		}
	}
	return best
}

// LiveCount returns the number of values that are live at now. All versions of a hash count while any field is live.
func (c Row) LiveCount(now int64) int {
	if c.Elements != nil && c.Elements.live(now) && !c.AllExpired(now) {
		return c.Elements.Versions()
	}
	c = c.ReadableAt(now)
	n := 0
	for i := range c.Versions {
		if c.Live(&c.Versions[i], now) {
			n++
		}
	}
	return n
}

// Same reports whether two rows have the same dots and vectors. That implies equality, because a dot always names the
// same value.
func Same(a, b Row) bool {
	if a.Elements != nil || b.Elements != nil {
		return slices.Equal(a.Vector, b.Vector) && a.Digest() == b.Digest()
	}
	return slices.Equal(a.Vector, b.Vector) &&
		slices.EqualFunc(a.Versions, b.Versions, func(x, y Version) bool { return x.Dot == y.Dot })
}

// Digest returns a hash that distinguishes rows. The dots and the vector suffice, because a dot always names the same
// value. A Summary has the digest of the row that it summarizes.
func (c Row) Digest() (sum uint64) {
	if c.Delta != nil && c.IsSummary() {
		return c.Delta.FullDigest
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
