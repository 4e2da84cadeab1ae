package causal

import "slices"

// EXPIRE and PERSIST on a collection write one version, however many elements it has. This TTL version is a tombstone
// whose Expiry applies to all elements with an older hybrid logical clock. Elements written on the other side of a
// network partition therefore expire with the key too, unless they were written later. Elements take over the expiry
// when they are merged with a TTL version, and keep it after that version is garbage-collected, by which time all
// owners have seen it.

// Never is the Expiry of a TTL version that removes the TTL.
const Never = 1

// IsTTL reports whether v is a TTL version, one that sets the expiry of older elements.
func (v *Version) IsTTL() bool { return v.Kind == KindTombstone && v.Expiry != 0 && !v.Mortal }

// ttl is the newest known TTL version of a collection.
type ttl struct {
	at  int64 // Unix ms; 0: never
	hlc uint64
}

func newestTTL(versions []Version) (x ttl) {
	for i := range versions {
		if v := &versions[i]; v.IsTTL() {
			x.take(v)
		}
	}
	return x
}

// take adopts v if it is newer, and reports whether it was.
func (x *ttl) take(v *Version) bool {
	y := v.ttl()
	if !y.over(*x) {
		return false
	}
	*x = y
	return true
}

func (v *Version) ttl() ttl {
	if v.Expiry == Never {
		return ttl{0, v.HLC}
	}
	return ttl{v.Expiry, v.HLC}
}

// over reports whether x wins over y. The newer wins, and on a tie the one that expires later.
func (x ttl) over(y ttl) bool {
	return x.hlc > y.hlc || x.hlc == y.hlc && y.at != 0 && (x.at == 0 || x.at > y.at)
}

// Overrules reports whether the TTL version v wins over the TTL version other.
func (v *Version) Overrules(other *Version) bool { return v.ttl().over(other.ttl()) }

// of returns the effective expiry of an element with the given timestamp and expiry.
func (x *ttl) of(hlc uint64, expiry int64) int64 {
	if hlc < x.hlc {
		return x.at
	}
	return expiry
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
		if !v.Kind.Element() || x.of(v.HLC, v.Expiry) == v.Expiry {
			continue
		}
		if !changed {
			versions, changed = slices.Clone(versions), true
			v = &versions[i]
		}
		v.Expiry = x.at
	}
	return versions
}

// ApplyTTL applies the TTL version v to all older elements. It takes constant time, unless some elements are newer.
func (e *Elements) ApplyTTL(v Version) {
	if !e.ttl.take(&v) {
		return
	}
	if e.hlc < v.HLC {
		e.hlc, e.persistent, e.expiries = v.HLC, 0, nil
		if n := e.Versions(); e.ttl.at == 0 {
			e.persistent = n
		} else if n > 0 {
			e.expiries = []expiryCount{{e.ttl.at, n}}
		}
		return
	}
	e.persistent, e.expiries = 0, nil
	for x := range e.named.From(0) {
		y := e.read(x.Value)
		e.countExpiry(y.expiry, 1)
	}
	for x := range e.siblings.From(0) {
		y := e.read(x.Value)
		e.countExpiry(y.expiry, 1)
	}
}
