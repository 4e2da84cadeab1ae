package causal

import (
	"cmp"
	"slices"
)

// Vector is a version vector: per actor, the highest sequence number seen for one key. It is sorted by actor, and has
// no duplicate actors and no zero sequence numbers. Its first entry may be a horizon: see horizon.go.
type Vector []Dot

// scannedEntries is the length up to which a scan of a vector beats a binary search. Most vectors are shorter, but a
// key gains an entry with each restart of a node that writes it, until those actors are sealed.
const scannedEntries = 8

// Of returns the seq of the actor's entry, or 0 if it has none. A sealed actor has none.
func (v Vector) Of(a Actor) uint64 {
	for len(v) > scannedEntries {
		if half := len(v) / 2; v[half].Actor <= a {
			v = v[half:]
		} else {
			v = v[:half]
		}
	}
	for i := range v {
		if v[i].Actor == a {
			return v[i].Seq
		}
	}
	return 0
}

// Covers reports whether the dot is at or below the vector's entry of its actor, or its actor is sealed.
func (v Vector) Covers(d Dot) bool { return d.Seq <= v.Of(d.Actor) || d.Actor.sealedBy(v.Horizon()) }

// CoversAll reports whether every entry of w is covered.
func (v Vector) CoversAll(w Vector) bool {
	horizon := v.Horizon()
	v, w = afterCommonStart(v, w)
	rest := walk(v)
	for _, d := range w {
		if rest.next(d.Actor) < d.Seq && !d.Actor.sealedBy(horizon) {
			return false
		}
	}
	return true
}

// Above returns the entries of v that w does not cover, in a new slice.
func (v Vector) Above(w Vector) (above Vector) {
	horizon := w.Horizon()
	v, w = afterCommonStart(v, w)
	rest := walk(w)
	for _, d := range v {
		if rest.next(d.Actor) < d.Seq && !d.Actor.sealedBy(horizon) {
			above = append(above, d)
		}
	}
	return above
}

// afterCommonStart returns two vectors without the entries with which both begin. Actors sort by their start, so those
// are the ones that ended long ago.
func afterCommonStart(v, w Vector) (Vector, Vector) {
	i, n := 0, min(len(v), len(w))
	for i < n && v[i] == w[i] {
		i++
	}
	return v[i:], w[i:]
}

// walk is the rest of a vector whose entries are looked up in ascending order. Vectors and clocks of one partition have
// nearly the same actors, so a lookup usually takes one step instead of a search.
type walk Vector

// next is Vector.Of for an actor above all that it was called with.
func (w *walk) next(a Actor) (seq uint64) {
	v := *w
	if len(v) > scannedEntries && v[1].Actor < a {
		i, _ := slices.BinarySearchFunc(v, a, byActor)
		v = v[i:]
	}
	for ; len(v) > 0 && v[0].Actor <= a; v = v[1:] {
		if v[0].Actor == a {
			seq = v[0].Seq
		}
	}
	*w = v
	return seq
}

func byActor(d Dot, a Actor) int { return cmp.Compare(d.Actor, a) }

// Raise raises the entry of d's actor to cover d, if the vector has such an entry.
func (v Vector) Raise(d Dot) {
	for i := range v {
		if v[i].Actor == d.Actor {
			v[i].Seq = max(v[i].Seq, d.Seq)
		}
	}
}

// With returns the vector raised to cover the dot. The receiver may be changed: use the result.
func (v Vector) With(d Dot) Vector {
	if d.Seq == 0 || d.Actor.sealedBy(v.Horizon()) { // a zero entry is no dot, and cannot be encoded
		return v
	}
	if d.Actor == horizonActor {
		return v.Join(Vector{d})
	}
	i, found := slices.BinarySearchFunc(v, d.Actor, byActor)
	if found {
		v[i].Seq = max(v[i].Seq, d.Seq)
		return v
	}
	return slices.Insert(v, i, d)
}

// Join returns the entry-wise maximum in a new slice.
func (v Vector) Join(w Vector) Vector {
	out := make(Vector, 0, max(len(v), len(w))+1)
	if len(v) > scannedEntries && len(w) > 0 { // w often has only the newest actors
		i, _ := slices.BinarySearchFunc(v, w[0].Actor, byActor)
		out, v = append(out, v[:i]...), v[i:]
	}
	for len(v) > 0 && len(w) > 0 {
		switch c := cmp.Compare(v[0].Actor, w[0].Actor); {
		case c < 0:
			out, v = append(out, v[0]), v[1:]
		case c > 0:
			out, w = append(out, w[0]), w[1:]
		default:
			out = append(out, Dot{v[0].Actor, max(v[0].Seq, w[0].Seq)})
			v, w = v[1:], w[1:]
		}
	}
	out = append(append(out, v...), w...)
	return out.withoutSealed()
}
