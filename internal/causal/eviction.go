package causal

import (
	"encoding/binary"
	"slices"
)

// A deletion removes only what it has seen, so a concurrent HSET or INCR would leave a part of the value. A client that
// deletes has asked for that, but the client of a cache has not. So the tombstone of an eviction begins a new
// generation of its key, and a merge drops all versions of a row whose generation is lower than the other row's.
//
// A row's generation is that of the evictions that it holds, or 0. An eviction has one more than the row that it
// replaces, and every later write keeps it. Rows of one generation merge as usual: no eviction of that generation has
// seen any of their values. So two sides may evict the same key, and what either has written since survives.
//
// An eviction counts only while it is in the join. A replica never collects it, because its next write would then look
// concurrent to an owner that still had it. Instead one write replaces it, once every owner has it and that write's
// coordinator has everything that is concurrent with it. The generations then begin again at 0.

// flagsEviction is the Flags of an eviction. No deletion or TTL version has this value.
const flagsEviction = 3

// IsEviction reports whether v is a tombstone that begins a generation.
func (v *Version) IsEviction() bool { return v.Kind == KindTombstone && v.Flags == flagsEviction }

// AsEviction turns the new tombstone v into the eviction of a row. Its payload is the row's generation, unless that is
// 0.
func (v *Version) AsEviction(of Row) {
	v.Flags = flagsEviction
	if last := generationIn(of, Row{}); last > 0 {
		v.Payload = binary.AppendUvarint(nil, last)
	}
}

// HasEviction reports whether the row's generation is above 0.
func (c Row) HasEviction() bool {
	for i := range c.Versions {
		if c.Versions[i].IsEviction() {
			return true
		}
	}
	return false
}

// generationIn returns the generation of c, without the evictions that the other row has replaced.
func generationIn(c, other Row) (generation uint64) {
	for i := range c.Versions {
		v := &c.Versions[i]
		if v.IsEviction() && (!other.Vector.Covers(v.Dot) || other.holds(v)) {
			last, _ := binary.Uvarint(v.Payload)
			generation = max(generation, last+1)
		}
	}
	return generation
}

// Evicts reports whether a merge with c drops the versions of the other row, which may be a delta.
func (c Row) Evicts(other Row) bool {
	own := generationIn(c, other)
	return own > 0 && own > generationIn(other, c)
}

// UnstableFlushes returns the vector that a new row must cover, or nil if there is none.
//
// A flush removes evictions too, and their rows. An owner that lacks the flush would take the key's next write for one
// that is concurrent with its eviction, and drop it. So new rows cover the flushed dots until every owner has the
// flush, whose own dot is one of them. horizon is one that the replica may give its rows, or 0.
func (r *Replica) UnstableFlushes(horizon Actor) Vector {
	if r.Flushed.IsZero() {
		return nil
	}
	recent := r.Flushed.from(horizon)
	if recent.isWithin(r.Watermark) {
		return nil
	}
	if horizon == 0 {
		return recent.Bases()
	}
	return recent.Bases().Join(Vector{{horizonActor, uint64(horizon)}})
}

// joinOverEvicted is join for flat rows of which c evicts the other.
//
// A value that is dropped although c has not seen it makes the row one to Bury. An owner that gets the value without
// the eviction, which a flush can cause, then still learns of the drop.
func joinOverEvicted(c, evicted Row) Row {
	removed := func(v Version) bool { return evicted.Vector.Covers(v.Dot) && !evicted.holds(&v) }
	out := Row{
		Versions: slices.DeleteFunc(slices.Clone(c.Versions), removed), Vector: c.Vector.Join(evicted.Vector),
	}
	unseen := func(v Version) bool { return v.Kind != KindTombstone && !c.Vector.Covers(v.Dot) }
	if i := slices.IndexFunc(evicted.Versions, unseen); i >= 0 {
		v := &evicted.Versions[i]
		out.since = &since{dropped: &Origin{v.Dot, v.HLC}}
	}
	return out
}
