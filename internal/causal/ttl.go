package causal

import "slices"

// The TTL of a collection is a last-writer-wins register. EXPIRE and PERSIST write one version, however many elements
// there are: a tombstone with an Expiry, called a TTL version. The newest one in the row decides the expiry of every
// element from the element's timestamp alone, so the order of merges does not matter. An element's own Expiry caches
// that result.

// Never is the Expiry of a TTL version that removes the TTL.
const Never = 1

// Reach says which elements a TTL version covers. It is stored in the version's Flags.
type Reach uint8

const (
	// ReachOlder covers older elements, and leaves newer ones their own expiry. Feature level 2 knows no other reach.
	ReachOlder Reach = 0
	// ReachOpen covers older elements, and newer ones that were written before the deadline. The others have no TTL.
	ReachOpen Reach = 1
	// ReachClosed covers older elements, and newer ones have no TTL. Deleting the key closes its TTL version.
	ReachClosed Reach = 2
)

// IsTTL reports whether v is a TTL version, one that sets the expiry of a collection's elements.
func (v *Version) IsTTL() bool { return v.Kind == KindTombstone && v.Expiry != 0 && !v.Mortal }

// AsTTL turns the tombstone v into a TTL version. A deadline of 0 removes the TTL.
func (v *Version) AsTTL(deadline int64, reach Reach) {
	v.Expiry, v.Flags = deadline, uint8(reach)
	if deadline == 0 {
		v.Expiry = Never
	}
}

// Reach returns the reach of a TTL version.
func (v *Version) Reach() Reach { return Reach(v.Flags) }

// Covers reports whether the TTL version v gives its deadline to an element with the timestamp hlc.
func (v *Version) Covers(hlc uint64) bool { return v.ttl().covers(hlc) }

// NewestTTL returns the TTL version that decides among the versions of a row, or nil if there is none.
func NewestTTL(versions []Version) (newest *Version) {
	for i := range versions {
		if v := &versions[i]; v.IsTTL() && (newest == nil || v.Overrules(newest)) {
			newest = v
		}
	}
	return newest
}

// Overrules reports whether the TTL version v wins over the TTL version other.
func (v *Version) Overrules(other *Version) bool { return v.ttl().over(other.ttl()) }

// ttl is the content of a TTL version. The zero value covers nothing.
type ttl struct {
	at    int64 // Unix ms; 0: never
	hlc   uint64
	reach Reach
}

func newestTTL(versions []Version) ttl {
	if v := NewestTTL(versions); v != nil {
		return v.ttl()
	}
	return ttl{}
}

func (v *Version) ttl() ttl {
	if v.Expiry == Never {
		return ttl{0, v.HLC, v.Reach()}
	}
	return ttl{v.Expiry, v.HLC, v.Reach()}
}

// over reports whether x wins over y. The newer wins, and on a tie the one that expires later.
//
// ReachOlder loses against any other reach, whatever the timestamps. It needs the elements' own expiry, which the other
// version may have overwritten on some replicas. The two are concurrent: a write that has seen another reach uses it.
func (x ttl) over(y ttl) bool {
	switch {
	case (x.reach == ReachOlder) != (y.reach == ReachOlder):
		return y.reach == ReachOlder
	case x.hlc != y.hlc:
		return x.hlc > y.hlc
	case x.at != y.at:
		return y.at != 0 && (x.at == 0 || x.at > y.at)
	}
	return x.reach > y.reach
}

// openUntil returns the deadline if x covers newer elements up to it, and otherwise 0.
func (x ttl) openUntil() int64 {
	if x.reach != ReachOpen {
		return 0
	}
	return x.at
}

func (x ttl) covers(hlc uint64) bool { return hlc < x.hlc || int64(hlc>>16) < x.openUntil() }

// of returns the effective expiry of an element with the given timestamp and expiry.
func (x *ttl) of(hlc uint64, expiry int64) int64 {
	switch {
	case x.covers(hlc):
		return x.at
	case x.reach == ReachOlder:
		return expiry
	}
	return 0
}

// ApplyNewestTTL applies the newest TTL version to the elements of a row. It does not modify shared memory.
func (c *Row) ApplyNewestTTL() {
	if c.Elements == nil {
		c.Versions = applyTTL(c.Versions)
	} else if v := NewestTTL(c.Versions); v != nil && v.ttl().over(c.Elements.ttl) {
		e := c.Edit()
		e.ApplyTTL(*v)
		c.Edited(e)
	}
}

// applyTTL applies the newest TTL version to the elements in versions. It returns the same slice if nothing changes.
func applyTTL(versions []Version) []Version {
	x := newestTTL(versions)
	if x.hlc == 0 {
		return versions
	}
	changed := false
	for i := range versions {
		v := &versions[i]
		at := x.of(v.HLC, v.Expiry)
		if !v.Kind.Element() || at == v.Expiry {
			continue
		}
		if !changed {
			versions, changed = slices.Clone(versions), true
		}
		versions[i].Expiry = at
	}
	return versions
}

// ApplyTTL applies the TTL version v, unless a newer one is in force. It takes constant time if v covers all elements.
func (e *Elements) ApplyTTL(v Version) {
	if !v.ttl().over(e.ttl) {
		return
	}
	e.ttl, e.persistent, e.expiries = v.ttl(), 0, nil
	if e.ttl.covers(e.hlc) {
		e.hlc = max(e.hlc, v.HLC)
		if e.Versions() > 0 {
			e.countExpiry(e.ttl.at, e.Versions())
		}
		return
	}
	for x := range e.named.From(0) {
		e.countExpiry(e.read(x.Value).expiry, 1)
	}
	for x := range e.siblings.From(0) {
		e.countExpiry(e.read(x.Value).expiry, 1)
	}
}

// losesTTL reports whether merging the delta in leaves a large row without the TTL version that its elements depend
// on. Only the flat form can keep their expiry then.
func losesTTL(c, in Row) bool {
	if c.Elements.ttl.reach == ReachOlder || !c.Elements.ttl.over(newestTTL(in.Versions)) {
		return false
	}
	v := NewestTTL(c.Versions)
	return v == nil || in.Vector.Covers(v.Dot)
}

// flushedTTL reports whether a flush dropped the TTL version that the row's elements depend on.
func (r *Replica) flushedTTL(row Row) bool {
	v := NewestTTL(row.Versions)
	return v != nil && v.Reach() != ReachOlder && r.Flushed.Contains(v.Dot)
}

// withoutTTL returns a copy of versions in which no element expires. A replica that learns of a flush late has applied
// the flushed TTL version to the elements written since, and undoes that.
func withoutTTL(versions []Version) []Version {
	versions = slices.DeleteFunc(slices.Clone(versions), func(v Version) bool { return v.Kind == KindShedElements })
	for i := range versions {
		if versions[i].Kind.Element() {
			versions[i].Expiry = 0
		}
	}
	return versions
}
