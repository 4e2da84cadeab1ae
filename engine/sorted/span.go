package sorted

import (
	"bytes"
	"slices"
)

// Span is the half-open range of names [From, To).
type Span struct{ From, To []byte }

// successor returns the least name above another.
func successor(name []byte) []byte { return append(slices.Clip(name), 0) }

// spanOf returns the span that has only one name.
func spanOf(name []byte) Span { return Span{bytes.Clone(name), successor(name)} }

// Empty reports whether the span has no name.
func (s Span) Empty() bool { return bytes.Compare(s.From, s.To) >= 0 }

// Has reports whether a name is in the span.
func (s Span) Has(name []byte) bool {
	return bytes.Compare(s.From, name) <= 0 && bytes.Compare(name, s.To) < 0
}

func (s Span) overlaps(o Span) bool {
	return bytes.Compare(s.From, o.To) < 0 && bytes.Compare(o.From, s.To) < 0
}

// intersect returns the names that are in both spans.
func (s Span) intersect(o Span) Span { return Span{later(s.From, o.From), earlier(s.To, o.To)} }

// extend returns the least span that has the names of both.
func (s Span) extend(o Span) Span { return Span{earlier(s.From, o.From), later(s.To, o.To)} }

// touches reports whether no name lies between the two spans.
func (s Span) touches(o Span) bool {
	return bytes.Compare(s.From, o.To) <= 0 && bytes.Compare(o.From, s.To) <= 0
}

func earlier(a, b []byte) []byte {
	if bytes.Compare(a, b) <= 0 {
		return a
	}
	return b
}

func later(a, b []byte) []byte {
	if bytes.Compare(a, b) >= 0 {
		return a
	}
	return b
}

// Spans is an immutable set of names: spans in order, of which none is empty or touches another.
type Spans []Span

// With returns the union of the set and a span.
func (x Spans) With(s Span) Spans {
	if s.Empty() {
		return x
	}
	var out Spans
	for _, o := range x {
		if o.touches(s) {
			s = s.extend(o)
		} else {
			out = append(out, o)
		}
	}
	out = append(out, s)
	slices.SortFunc(out, func(a, b Span) int { return bytes.Compare(a.From, b.From) })
	return out
}

// Without returns the set without the names of a span.
func (x Spans) Without(s Span) (out Spans) {
	for _, o := range x {
		for _, rest := range []Span{{o.From, earlier(o.To, s.From)}, {later(o.From, s.To), o.To}} {
			if !rest.Empty() {
				out = append(out, rest)
			}
		}
	}
	return out
}

// Within returns the names of the set that are in a span.
func (x Spans) Within(s Span) (out Spans) {
	for _, o := range x {
		if both := o.intersect(s); !both.Empty() {
			out = append(out, both)
		}
	}
	return out
}

// Overlaps reports whether a name of a span is in the set.
func (x Spans) Overlaps(s Span) bool {
	return slices.ContainsFunc(x, func(o Span) bool { return !o.intersect(s).Empty() })
}

// Has reports whether a name is in the set.
func (x Spans) Has(name []byte) bool {
	return slices.ContainsFunc(x, func(s Span) bool { return s.Has(name) })
}
