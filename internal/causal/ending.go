package causal

import "slices"

// EXPIRE and PERSIST of a collection write one version, however many elements there are: a tombstone whose Expiry says
// when the elements end that are older, by their hybrid logical clocks. So what was written on the other side of a cut,
// too, ends with the key, unless it was written later. Wherever such a version is merged with elements they take its
// time over, and keep it when it is reaped: then all owners have seen it.

// Never is the Expiry of a version that takes the end off.
const Never = 1

// Ending reports whether the version says when older elements end.
func (v *Version) Ending() bool { return v.Kind == KindTombstone && v.Expiry != 0 && !v.Mortal }

// ending is the newest that is known.
type ending struct {
	at  int64 // unix ms, 0: never
	hlc uint64
}

func newestEnding(versions []Version) (x ending) {
	for i := range versions {
		if v := &versions[i]; v.Ending() {
			x.take(v)
		}
	}
	return x
}

// take reports whether the version is newer.
func (x *ending) take(v *Version) bool {
	y := v.ending()
	if !y.over(*x) {
		return false
	}
	*x = y
	return true
}

func (v *Version) ending() ending {
	if v.Expiry == Never {
		return ending{0, v.HLC}
	}
	return ending{v.Expiry, v.HLC}
}

// over reports whether x counts and not y: the newer does, and of two of one moment the one that ends later.
func (x ending) over(y ending) bool {
	return x.hlc > y.hlc || x.hlc == y.hlc && y.at != 0 && (x.at == 0 || x.at > y.at)
}

// Overrules reports whether, of two versions that say when elements end, this one counts and not the other.
func (v *Version) Overrules(other *Version) bool { return v.ending().over(other.ending()) }

// of is when an element ends that was to end at some time.
func (x *ending) of(hlc uint64, expiry int64) int64 {
	if hlc < x.hlc {
		return x.at
	}
	return expiry
}

// ended is versions of which the elements end as the newest ending says. Where that changes nothing, it is the same
// slice.
func ended(versions []Version) []Version {
	x := newestEnding(versions)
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

// End lets all elements that are older than a version end as that says. It costs the same however many there are,
// unless some are newer.
func (e *Elements) End(v Version) {
	if !e.end.take(&v) {
		return
	}
	if e.hlc < v.HLC {
		e.hlc, e.ever, e.expiries = v.HLC, 0, nil
		if n := e.Versions(); e.end.at == 0 {
			e.ever = n
		} else if n > 0 {
			e.expiries = []endings{{e.end.at, n}}
		}
		return
	}
	e.ever, e.expiries = 0, nil
	for x := range e.named.From(0) {
		y := e.read(x.Value)
		e.countEnd(y.expiry, 1)
	}
	for x := range e.twins.From(0) {
		y := e.read(x.Value)
		e.countEnd(y.expiry, 1)
	}
}
