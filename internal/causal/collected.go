package causal

import (
	"math"
	"slices"
)

// Owners collect a dead collection at different times. One that has collected it creates the key again with a vector
// that no longer covers it. The others must not take that write for a concurrent one: a new TTL version would revive
// their expired elements, and an old one that had lost would apply to the new elements.

// collectedBefore reports whether row is a dead collection that the writer of in had collected. All owners had the
// row, it was garbage when the oldest version of in was written, and in does not know all of it.
func (r *Replica) collectedBefore(row, in *Row) bool {
	if in.Delta != nil || in.Vector.CoversAll(row.Vector) || !r.Watermark.CoversAll(row.Vector) {
		return false
	}
	if NewestTTL(row.Versions) == nil || row.HasEviction() {
		return false
	}
	began, ok := beganAfter(in.Flat(), row.Vector)
	outlasts := func(v Version) bool { return v.HLC >= began || v.Counts() }
	if !ok || slices.ContainsFunc(row.Versions, outlasts) {
		return false
	}
	return row.Outline().Uncollectable(int64(began >> 16)).Empty()
}

// beganAfter returns a flat row's oldest timestamp. ok is false if it has no version, or a value that seen covers.
func beganAfter(c Row, seen Vector) (hlc uint64, ok bool) {
	hlc = math.MaxUint64
	for i := range c.Versions {
		v := &c.Versions[i]
		if seen.Covers(v.Source().Dot) {
			return 0, false
		}
		hlc = min(hlc, v.HLC)
	}
	return hlc, len(c.Versions) > 0
}
