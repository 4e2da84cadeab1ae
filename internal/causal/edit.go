package causal

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// since records the changes to a collection since it had the vector from: the versions that were put and those that
// were removed. A version can be in both lists.
type since struct {
	from   Vector
	digest uint64 // of the elements at that time
	before *since // the changes of earlier commands in the batch, or nil
	put    []written
	gone   []ElementRef
	whole  bool      // the changes are not recorded, and only the full state will do: see ToEditable
	netted bool      // put and gone are the result of net
	delta  Row       // the cached delta, if any
	others []Version // the row's non-element versions for which delta is valid

	dropped *Origin // of a value that a merge dropped; only for a flat row, and then nothing else is set
}

// cache stores the delta of the row whose non-element versions are others.
func (s *since) cache(others []Version, delta Row) { s.delta, s.others = delta, others }

// cachedFor reports whether the cached delta is valid for c.
func (s *since) cachedFor(c *Row) bool {
	return s.delta.Delta != nil && slices.Equal(s.delta.Vector, c.Vector) && len(s.others) == len(c.Versions) &&
		(len(s.others) == 0 || &s.others[0] == &c.Versions[0])
}

// sinceOne is a since with inline space for the usual change, of one element, which saves allocations.
type sinceOne struct {
	since
	put  [1]written
	gone [1]ElementRef
}

// written is a version of an element with its name.
type written struct {
	name []byte
	element
}

func (w *written) touched() ElementRef { return ElementRef{w.dot, w.name} }

// Edit returns a modifiable copy of the elements. See Edited.
func (c Row) Edit() *Elements {
	e, s := new(Elements), new(sinceOne)
	*e = *c.Elements
	s.from, s.digest, s.since.put, s.since.gone = c.Vector, e.digest, s.put[:0], s.gone[:0]
	if was := c.since; was != nil && was.whole {
		s.whole = true
	} else if was != nil { // was must stay intact, because this edit may be discarded
		s.from, s.digest, s.before = was.from, was.digest, was
	}
	if e.kind == KindStream { // its commands make many adjacent changes, and never iterate meanwhile
		e.named, e.ranked = e.named.Draft(), e.ranked.Draft()
	}
	e.since = &s.since
	return e
}

// maxReserved bounds the changes for which Draft reserves memory.
const maxReserved = 256

// Draft prepares elements that came from Edit for about n changes, which then copy each inner node of the trees only
// once. The caller must not change the elements while it iterates over them. The row that was edited stays as it is.
func (e *Elements) Draft(n int) {
	e.named, e.ranked = e.named.Draft(), e.ranked.Draft()
	n = min(n, maxReserved)
	e.since.put, e.since.gone = slices.Grow(e.since.put, n), slices.Grow(e.since.gone, n)
}

// minEditable is the number of versions from which copying a flat row for each write costs more than converting it.
const minEditable = 32

// ToEditable converts a flat collection that has grown during a sequence of commands to the large form, so that the
// next commands do not copy it. The row has no delta, and Renumber makes it flat again at the end of the sequence.
func (c Row) ToEditable() Row {
	if c.Elements != nil || len(c.Versions) < minEditable {
		return c
	}
	if c = c.ToLarge(minEditable); c.Elements != nil {
		c.since = &since{whole: true}
	}
	return c
}

// Edited installs elements that came from Edit, and records their changes for ToDelta. e must not be modified
// afterwards.
func (c *Row) Edited(e *Elements) {
	e.named, e.ranked = e.named.Final(), e.ranked.Final()
	c.Elements, c.since, e.since = e, e.since, nil
}

// Settled returns the row without its pending changes, for storing once its delta has been taken or is not needed.
func (c Row) Settled() Row {
	c.since = nil
	if c.Text != nil {
		c.Text = c.Text.settled()
	}
	return c
}

// ToDelta returns the changes since the row was settled. ok is false if only the full state will do.
func (c Row) ToDelta() (_ Row, ok bool) {
	if c.Text != nil {
		return toPatch(c)
	}
	e, s := c.Elements, c.since
	if e == nil || s == nil || s.whole {
		return c, false
	}
	if s.cachedFor(&c) {
		return s.delta, true
	}
	put, gone := s.net()
	one := new(struct { // one allocation, as in sinceOne
		delta   Delta
		version [1]Version
	})
	versions := one.version[:0]
	if n := len(put) + len(c.Versions); n > 1 {
		versions = make([]Version, 0, n)
	}
	versions = append(versions, c.Versions...)
	size := 0
	for i := range put {
		size += 2*binary.MaxVarintLen32 + len(put[i].name) + len(put[i].added) + len(put[i].value)
	}
	payload := make([]byte, 0, size)
	for i := range put {
		w := &put[i]
		payload = appendElement(payload[len(payload):], w.name, w.added, w.value)
		versions = append(versions, Version{
			Dot: w.dot, Kind: e.kind, HLC: w.hlc, Expiry: e.ttl.of(w.hlc, w.expiry), Payload: slices.Clip(payload),
		})
	}
	one.delta = Delta{Kind: e.kind, From: s.from, Removed: gone}
	out := Row{Versions: versions, Vector: c.Vector, Delta: &one.delta}
	slices.SortFunc(versions, func(a, b Version) int { return a.Dot.Compare(b.Dot) })
	s.cache(c.Versions, out)
	return out, true
}

// compare orders by dot, then name. Before a batch becomes visible, a dot that was removed from one element may be
// reused for another.
func (t ElementRef) compare(u ElementRef) int {
	if t.Dot != u.Dot {
		return t.Dot.Compare(u.Dot)
	}
	return bytes.Compare(t.Name, u.Name)
}

func (s *since) count() (put, gone int) {
	for ; s != nil; s = s.before {
		put, gone = put+len(s.put), gone+len(s.gone)
	}
	return put, gone
}

// net returns the changes without the versions that were both put and removed. Afterwards, s and the returned lists
// must not be modified.
func (s *since) net() (put []written, gone []ElementRef) {
	puts, gones := s.count()
	if s.netted ||
		s.before == nil && (puts+gones == 1 || puts == 1 && gones == 1 && s.gone[0].Dot != s.put[0].dot) {
		return s.put, s.gone
	}
	put, gone = s.put, s.gone
	if s.before != nil {
		put, gone = make([]written, puts), make([]ElementRef, gones)
		for x := s; x != nil; x = x.before {
			puts, gones = puts-len(x.put), gones-len(x.gone)
			copy(put[puts:], x.put)
			copy(gone[gones:], x.gone)
		}
	}
	for i := 1; i < len(put); i++ {
		if put[i-1].dot.Compare(put[i].dot) >= 0 { // they are usually in order already
			slices.SortStableFunc(put, func(a, b written) int { return a.touched().compare(b.touched()) })
			break
		}
	}
	slices.SortFunc(gone, ElementRef.compare)
	x, y := put[:0], gone[:0]
	for i, j := 0, 0; i < len(put) || j < len(gone); {
		switch c := compareEnds(put, gone, i, j); {
		case c < 0:
			x = append(x, put[i])
			i++
		case c > 0:
			y = append(y, gone[j])
			j++
		default:
			i, j = i+1, j+1
		}
	}
	s.put, s.gone, s.before, s.netted = x, y, nil, true
	return x, y
}

func compareEnds(put []written, gone []ElementRef, i, j int) int {
	switch {
	case i == len(put):
		return 1
	case j == len(gone):
		return -1
	}
	return put[i].touched().compare(gone[j])
}
