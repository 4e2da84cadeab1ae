package causal

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// since is what was changed after a container with some vector: versions that were put, and those that are gone, some
// of the former included.
type since struct {
	from   Vector
	digest uint64 // of the elements then
	before *since // what earlier commands of a batch have changed, nil: there were none
	put    []written
	gone   []Touched
	netted bool      // put and gone are what net answers
	told   Row       // the difference, if it is known already ...
	beside []Version // ... where these stand beside the elements
}

// tell notes the difference that it is where some versions stand beside the elements.
func (s *since) tell(beside []Version, difference Row) { s.told, s.beside = difference, beside }

// saysOf reports whether the difference of a container is known.
func (s *since) saysOf(c *Row) bool {
	return s.told.Delta != nil && slices.Equal(s.told.Vector, c.Vector) && len(s.beside) == len(c.Versions) &&
		(len(s.beside) == 0 || &s.beside[0] == &c.Versions[0])
}

// sinceOne is since with room, in one piece of memory, for the usual change, which is of one element.
type sinceOne struct {
	since
	put  [1]written
	gone [1]Touched
}

// written is a version of an element with its name.
type written struct {
	name []byte
	element
}

func (w *written) touched() Touched { return Touched{w.dot, w.name} }

// Edit is a copy of the elements that is to be changed: see Edited.
func (c Row) Edit() *Elements {
	e, s := new(Elements), new(sinceOne)
	*e = *c.Elements
	s.from, s.digest, s.since.put, s.since.gone = c.Vector, e.digest, s.put[:0], s.gone[:0]
	if was := c.since; was != nil { // this may come to nothing, and that stay
		s.from, s.digest, s.before = was.from, was.digest, was
	}
	e.since = &s.since
	return e
}

// Edited gives the container elements that were made by Edit. What was changed is then a difference to the container
// that had them: see ToDelta. They are not changed any more.
func (c *Row) Edited(e *Elements) {
	c.Elements, c.since, e.since = e, e.since, nil
}

// Settled is the container as it is kept: its difference was told, or is not wanted.
func (c Row) Settled() Row {
	c.since = nil
	return c
}

// ToDelta is what was changed since the container was settled; ok is false where only all of it will do.
func (c Row) ToDelta() (_ Row, ok bool) {
	e, s := c.Elements, c.since
	if e == nil || s == nil {
		return c, false
	}
	if s.saysOf(&c) {
		return s.told, true
	}
	put, gone := s.net()
	one := new(struct { // as sinceOne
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
			Dot: w.dot, Kind: e.kind, HLC: w.hlc, Expiry: e.end.of(w.hlc, w.expiry), Payload: slices.Clip(payload),
		})
	}
	one.delta = Delta{Kind: e.kind, From: s.from, Gone: gone}
	out := Row{Versions: versions, Vector: c.Vector, Delta: &one.delta}
	slices.SortFunc(versions, func(a, b Version) int { return a.Dot.Compare(b.Dot) })
	s.tell(c.Versions, out)
	return out, true
}

// compare is the order by dots. A dot that was given to one element and taken from it may be given to another before
// anybody sees it.
func (t Touched) compare(u Touched) int {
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

// net leaves out what was put and is gone again. Nothing is added to s afterwards, and neither list may be changed.
func (s *since) net() (put []written, gone []Touched) {
	puts, gones := s.count()
	if s.netted ||
		s.before == nil && (puts+gones == 1 || puts == 1 && gones == 1 && s.gone[0].Dot != s.put[0].dot) {
		return s.put, s.gone
	}
	put, gone = make([]written, puts), make([]Touched, gones)
	for x := s; x != nil; x = x.before {
		puts, gones = puts-len(x.put), gones-len(x.gone)
		copy(put[puts:], x.put)
		copy(gone[gones:], x.gone)
	}
	for i := 1; i < len(put); i++ {
		if put[i-1].dot.Compare(put[i].dot) >= 0 { // as a rule they have come in order
			slices.SortStableFunc(put, func(a, b written) int { return a.touched().compare(b.touched()) })
			break
		}
	}
	slices.SortFunc(gone, Touched.compare)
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

func compareEnds(put []written, gone []Touched, i, j int) int {
	switch {
	case i == len(put):
		return 1
	case j == len(gone):
		return -1
	}
	return put[i].touched().compare(gone[j])
}
