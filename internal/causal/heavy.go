package causal

import (
	"cmp"
	"encoding/binary"
	"slices"
)

// HeavyFrom is the number of elements from which a collection is heavy: flattening, encoding or merging all of it takes
// milliseconds, so that is done outside the node's lock. 0 means DefaultHeavyFrom.
type HeavyFrom int

const (
	DefaultHeavyFrom = 4096
	HeavyBytes       = 512 << 10 // a collection of this size is heavy, however few elements it has
)

// Elements returns the number, or the default.
func (h HeavyFrom) Elements() int { return int(cmp.Or(h, DefaultHeavyFrom)) }

// Heavy reports whether the row is a heavy collection in the large form.
func (h HeavyFrom) Heavy(row Row) bool {
	e := row.Elements
	return e != nil && (e.Versions() >= h.Elements() || e.Bytes() >= HeavyBytes)
}

// FlatIfLight is Row.Flat for a row that is not heavy, and returns a heavy one unchanged.
func (h HeavyFrom) FlatIfLight(row Row) Row {
	if h.Heavy(row) {
		return row
	}
	return row.Flat()
}

// Read applies FlatIfLight to what a store has returned. It also returns the error of a page that cannot be loaded.
func (h HeavyFrom) Read(row Row, err error) (Row, error) {
	if err == nil && !row.HasTrees() {
		return row, nil
	}
	var read Row
	if err == nil {
		err = Try(func() { read = h.FlatIfLight(row) })
	}
	return read, err
}

// MayBeHeavy reports whether a flat row is as large as a heavy collection. Row.ToLarge shows whether it is one.
func (h HeavyFrom) MayBeHeavy(row Row) bool {
	return row.Delta == nil && (len(row.Versions) >= h.Elements() || elementBytes(&row) >= HeavyBytes)
}

// MinEncoded is a lower bound on the encoded size of a heavy collection, in bytes.
func (h HeavyFrom) MinEncoded() int { return min(HeavyBytes, 6*h.Elements()) }

// HeavyEncoding reports, in constant time, whether b looks like the flat encoding of a heavy collection.
func (h HeavyFrom) HeavyEncoding(b []byte) bool {
	if len(b) < h.MinEncoded() || b[0] != Format {
		return false
	}
	d := decoder{b: b[1:]}
	d.vector()
	n, _ := binary.Uvarint(d.b)
	return n >= uint64(h.Elements()) || n > 1 && len(b) >= HeavyBytes
}

// Keep returns a row that stays valid when the memory of c is reused. It shares only the immutable Elements.
func Keep(c Row) Row {
	if c.Elements == nil {
		c = c.Flat()
	}
	out := Row{Versions: slices.Clone(c.Versions), Vector: slices.Clone(c.Vector), Elements: c.Elements}
	for i := range out.Versions {
		out.Versions[i].Payload = slices.Clone(out.Versions[i].Payload)
	}
	return out
}

// HasSiblings reports whether any name of a large collection has several versions.
func (e *Elements) HasSiblings() bool { return e.Versions() > e.Len() }

// Precedes reports, in constant time, whether the clock certainly contains the dot of no element.
func (c *Clock) Precedes(e *Elements) bool { return e.allAfter(c) }

// ContainsRow reports whether the clock contains the dot of every version of a row.
func (c *Clock) ContainsRow(row Row) bool {
	if c.CoversVector(row.Vector) {
		return true
	}
	row = row.Unpacked()
	if e := row.Elements; e != nil {
		for x := range e.named.From(0) {
			if !c.Contains(e.read(x.Value).dot) {
				return false
			}
		}
		for x := range e.siblings.From(0) {
			if !c.Contains(e.read(x.Value).dot) {
				return false
			}
		}
	}
	return !slices.ContainsFunc(row.Versions, func(v Version) bool { return !c.Contains(v.Dot) })
}

// ClockOf returns the set of the given dots. It is fastest if they are sorted.
func ClockOf(dots []Dot) (c Clock) {
	for i := 0; i < len(dots); {
		first := dots[i]
		last := first
		for i++; i < len(dots) && dots[i] == (Dot{last.Actor, last.Seq + 1}); i++ {
			last.Seq++
		}
		c.AddRange(first.Actor, Range{first.Seq, last.Seq})
	}
	return c
}

// AddRange marks a run of an actor's dots as processed.
func (c *Clock) AddRange(a Actor, r Range) {
	c.settle()
	if e := c.edit(a); r.From-1 > c.Max(a) {
		e.Above = append(e.Above, r)
	} else {
		e.union(&Entry{Above: []Range{r}})
	}
}

// Meets reports whether two clocks have a dot in common.
func (c *Clock) Meets(o *Clock) bool {
	c.settle()
	for theirs := range o.Entries() {
		if mine := c.of(theirs.Actor); mine.meets(&theirs) {
			return true
		}
	}
	return false
}

func (e *Entry) meets(o *Entry) bool {
	x, y := e.Above, o.Above
	if e.Base > 0 && o.Base > 0 || len(x) > 0 && x[0].From <= o.Base || len(y) > 0 && y[0].From <= e.Base {
		return true
	}
	for len(x) > 0 && len(y) > 0 {
		switch {
		case x[0].To < y[0].From:
			x = x[1:]
		case y[0].To < x[0].From:
			y = y[1:]
		default:
			return true
		}
	}
	return false
}
