package causal

import (
	"math"
	"slices"
)

// Voids reports whether in would remove a version from the row on the authority of a void version: one whose dot is in
// the clock only because its actor was retired, and that the row has never seen. Admit would keep neither version. This
// can happen because retirement accounts for all stored versions, but not for one that a reader with a full disk has
// received and writes back.
//
// A version that was garbage-collected here looks like a void one, and another owner may still have it. It is older
// than the versions of a key that was created again afterwards, and so cannot have replaced those. A tombstone that all
// owners have is not protected at all, since a TTL version is collected only while no element is live; the vector has
// the same effect.
func (r *Replica) Voids(row, in Row) bool {
	if p := r.PreparedFor(row, in); in.Delta != nil || p != nil && !p.hasVoid {
		return false
	}
	in = in.Flat().Unpacked()
	newest, some := r.newestVoid(row, in)
	replaced := func(v Version) bool {
		return v.HLC <= newest && in.Vector.Covers(v.Dot) && in.Find(v.Dot) == nil &&
			!(v.Kind == KindTombstone && r.Watermark.Covers(v.Dot))
	}
	return some && slices.ContainsFunc(row.Flat().Versions, replaced)
}

// newestVoid returns the HLC up to which the versions of in that look void may have replaced others. It is unlimited
// for an element, which may be written again with its old HLC, and for a value that cannot have been collected.
func (r *Replica) newestVoid(row, in Row) (hlc uint64, some bool) {
	for i := range in.Versions {
		v := &in.Versions[i]
		if r.voidIfItRemoves(row, in, v) {
			return math.MaxUint64, true
		}
		if row.Vector.Covers(v.Dot) || !r.Clock.Contains(v.Dot) || r.Flushed.Contains(v.Dot) {
			continue
		}
		if v.Kind.Element() || v.Kind != KindTombstone && v.Expiry == 0 {
			return math.MaxUint64, true
		}
		hlc, some = max(hlc, v.HLC), true
	}
	return hlc, some
}

// voidIfItRemoves reports whether v is a version of a sealed actor that the row lacks. The horizon covers it whether it
// is void or was replaced. But if the replica has processed all later writes in the vector of in, only a void one can
// have removed a version that the row still holds.
func (r *Replica) voidIfItRemoves(row, in Row, v *Version) bool {
	horizon := row.Vector.Horizon()
	if !v.Dot.Actor.sealedBy(horizon) || row.holds(v) {
		return false
	}
	return r.Clock.CoversVector(in.Vector.Dots()[len(in.Vector.Below(horizon)):])
}
