package causal

import "slices"

// untraced reports whether the replica has processed d but neither the row nor a flush shows what became of it. A
// processed dot is in its row, or is superseded and covered by the row's vector, or was flushed, or is at or below the
// GC watermark because its row was collected. Nothing else removes a dot, so above the watermark untraced means lost:
// the row was deleted outside the store, or is corrupt (row is then zero). row is as View returns it.
//
// This relies on two rules for code that removes rows or trims vectors. A row is removed for a flush only if its whole
// vector is flushed. And the watermark rises, atomically, over the whole vector of whatever is collected or trimmed,
// including the dots that its horizon stands for.
func (r *Replica) untraced(row Row, d Dot) bool {
	return r.Clock.Contains(d) && !row.Vector.Covers(d) && !r.Flushed.Contains(d)
}

// Restored is the result of Restore.
type Restored struct {
	Admitted
	Lost     int  // lost versions that were restored
	Doubtful bool // nothing was merged: a missing version may be lost or collected, and theirs does not show which
}

// Restore merges another owner's row during hash-based anti-entropy. It is Admit with one exception to the late-message
// rule: a version that was lost here is restored. theirs is the other owner's clock from before it read the row.
//
// Above the GC watermark, a version that left no trace was lost. At or below it, the version may have been collected
// instead, and only the other owner can tell. If theirs covers our current watermark, that owner has processed whatever
// deleted the versions that we collected, and would not hold one of them; so the version was lost, and is restored. If
// theirs does not cover the watermark, nothing is merged.
//
// The caller must ensure that the other owner, when it read its row, had processed every write to this key that this
// replica has. So theirs must cover this replica's clock, except for dots known to belong to other keys. Otherwise in
// may predate a deletion that this replica has processed and also lost, and would resurrect the deleted value. Covering
// the clock as of the request is not enough: later writes left their trace in the row, but the row may be what is
// corrupt.
//
// An incoming row without versions has no effect. Only a flush produces one, and the flush itself arrives through the
// log. A row that lost its versions looks the same, and must not delete what is still intact here.
//
// After restoring a version, as after finding an unreadable row, the caller must take a new actor ID before it issues
// another dot. Dots of the current actor may be among those lost, and the next vector would cover them without having
// seen them.
func (r *Replica) Restore(row, in Row, theirs *Clock) Restored {
	row, in = row.Flat(), r.incoming(in).Flat().Unpacked()
	out := Restored{Admitted: Admitted{Row: row}}
	decidable := theirs.CoversVector(r.Watermark)
	for i := range in.Versions {
		d := in.Versions[i].Dot
		out.Doubtful = out.Doubtful || !decidable && r.Watermark.Covers(d) && r.untraced(row, d)
	}
	if out.Doubtful || len(in.Versions) == 0 {
		return out
	}
	out.Admitted = r.admit(row, in, func(d Dot) bool {
		if !r.untraced(row, d) {
			return false
		}
		out.Lost++
		return true
	})
	if versions, changed := laterExpiries(out.Row.Versions, in.Versions); changed {
		out.Row.Versions, out.Changed = versions, true
	}
	return out
}

// laterExpiries gives each element that the other owner also has the later of the two expiries. Owners can disagree if
// some had garbage-collected the TTL version before the element arrived.
func laterExpiries(versions, theirs []Version) (out []Version, changed bool) {
	if slices.ContainsFunc(versions, func(v Version) bool { return v.IsTTL() }) {
		return versions, false
	}
	out = versions
	for i := range versions {
		v := &versions[i]
		for len(theirs) > 0 && theirs[0].Dot.Compare(v.Dot) < 0 {
			theirs = theirs[1:]
		}
		if len(theirs) == 0 {
			break
		}
		if x := &theirs[0]; x.Dot != v.Dot || !v.Kind.Element() || v.IsShed() || v.Expiry == 0 ||
			x.Expiry != 0 && x.Expiry <= v.Expiry {
			continue
		}
		if !changed {
			out, changed = slices.Clone(versions), true
		}
		out[i].Expiry = theirs[0].Expiry
	}
	return out, changed
}
