package causal

import "slices"

// Reference is what stands for a large collection among those who have it already, or can get it by its differences:
// the difference from the container to itself. Who has taken in all of its vector would gain nothing by the whole
// container, and needs only to know that. Any other container is its own reference.
func (c Row) Reference() Row {
	if c.Elements == nil {
		return c
	}
	return Row{
		Versions: c.Versions, Vector: c.Vector, Delta: &Delta{Kind: c.Elements.kind, From: c.Vector, Whole: c.Digest()},
	}
}

// IsReference reports whether the container is a Reference to a large collection.
func (c Row) IsReference() bool {
	return c.Delta != nil && c.Delta.Whole != 0 && slices.Equal(c.Delta.From, c.Vector)
}

// Resolves reports whether the container can take another one in without being told more: unless that is a Reference to
// what it has not taken in, or to other versions under its own vector, of which a flush may have dropped some.
func (c Row) Resolves(in Row) bool {
	return !in.IsReference() ||
		c.Vector.CoversAll(in.Vector) && (c.Digest() == in.Delta.Whole || !in.Vector.CoversAll(c.Vector))
}
