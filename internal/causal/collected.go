package causal

import (
	"math"
	"slices"
)

// Owners collect a dead collection at different times. One that has collected it creates the key again with a vector
// that no longer covers it. The others must not take that write for a concurrent one: a new TTL version would revive
// their expired elements, and an old one that had lost would apply to the new elements.
//
// An owner recognizes the case by its GC watermark, so none collects such a row before all watermarks cover it. A write
// that was only delayed for that long looks the same, and its writer may have merged the two. So the drop is buried.

// MisleadsSuccessor reports whether a dead row would change the meaning of a new key that is merged with it: it has
// elements that a newer TTL version would revive, or a TTL version that has lost against another.
func (c Row) MisleadsSuccessor() bool {
	newest := NewestTTL(c.Versions)
	misleads := func(v Version) bool { return v.Kind.Element() || v.IsTTL() && v.Dot != newest.Dot }
	return newest != nil && (c.Elements != nil || slices.ContainsFunc(c.Versions, misleads))
}

// collectedBefore reports whether row is a dead collection that the writer of in had collected. All owners had the
// row, it was garbage when the oldest version of in was written, and in does not know all of it.
func (r *Replica) collectedBefore(row, in *Row) bool {
	if in.Delta != nil || in.Vector.CoversAll(row.Vector) {
		return false
	}
	if !r.Watermark.CoversAll(row.Vector) && !r.SourceWatermark.CoversAll(row.Vector) {
		return false
	}
	if !row.MisleadsSuccessor() || row.HasEviction() {
		return false
	}
	began, ok := beganAfter(in.Flat(), row.Vector)
	outlasts := func(v Version) bool { return v.HLC >= began || v.Counts() }
	if !ok || slices.ContainsFunc(row.Versions, outlasts) {
		return false
	}
	return row.Outline().Uncollectable(int64(began >> 16)).Empty()
}

// admitSuccessor is Admit for a row that was collectedBefore.
func (r *Replica) admitSuccessor(row, in Row) Admitted {
	out := r.admit(Row{Vector: row.Vector}, in.Flat(), nil)
	ttl := NewestTTL(row.Versions)
	out.Row.since, out.Changed = &since{dropped: &Origin{ttl.Dot, ttl.HLC}}, true
	return out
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
