package causal

import "shoal/internal/conflict"

// Losers returns the dots of the values in a row that the first rival of its conflict c hides at now.
//
// mayMerge reports whether one of them could still become part of the visible value, together with a newer write that
// the row has not seen. That is so for collections, increments and HyperLogLogs. A plain value has lost for good.
func (c *Conflict) Losers(row Row, now int64) (dots []Dot, mayMerge bool) {
	if c.Kind.OfElement() {
		return losingElements(c.versions)
	}
	winner := &c.Rivals[0]
	for i := range row.Versions {
		v := &row.Versions[i]
		if row.Live(v, now) && !isPartOf(v, winner) {
			dots = append(dots, v.Dot)
			mayMerge = mayMerge || !v.isString() || IsHyperLogLog(PlainText(v))
		}
	}
	return dots, mayMerge || c.Kind == conflict.Type
}

// isPartOf reports whether a live version belongs to the value of a rival for the whole key.
func isPartOf(v, rival *Version) bool {
	switch {
	case rival.Kind != KindString:
		return v.Kind == rival.Kind
	case v.Kind == KindCount:
		return IsNumber(rival.Payload)
	}
	return v.isString() && mergeAsStrings(PlainText(v), rival.Payload)
}

// losingElements is Losers for the versions of one element, newest first.
func losingElements(versions []element) (dots []Dot, mayMerge bool) {
	winner := &versions[0]
	for _, x := range versions[1:] {
		if !x.isChange() && !x.addsTo(winner) {
			dots = append(dots, x.dot)
			mayMerge = mayMerge || x.sum() != nil
		}
	}
	return dots, mayMerge
}

// addsTo reports whether two versions of an element are increments with the same base.
func (x *element) addsTo(y *element) bool {
	return x.sum() != nil && y.sum() != nil && baseOf(x.sum()) == baseOf(y.sum())
}

// DropVersions removes some versions of one name from elements that came from Edit.
func (e *Elements) DropVersions(name []byte, dots []Dot) {
	for _, d := range dots {
		e.remove(name, d)
	}
}
