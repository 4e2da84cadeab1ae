package causal

import "slices"

// Summary returns a summary of a row that HasTrees, for replicas that already have it or can sync it through deltas.
// The summary is the empty delta from the row to itself. A replica that has seen its whole vector would gain nothing
// from the full state. Any other row is its own summary.
func (c Row) Summary() Row {
	switch {
	case c.Text != nil:
		return Row{Vector: c.Vector, Delta: &Delta{Kind: KindString, From: c.Vector, FullDigest: c.Digest()}}
	case c.Elements == nil:
		return c
	}
	return Row{
		Versions: c.Versions, Vector: c.Vector, Delta: &Delta{Kind: c.Elements.kind, From: c.Vector,
			FullDigest: c.Digest()},
	}
}

// IsSummary reports whether the row is a summary. See Summary.
func (c Row) IsSummary() bool {
	return c.Delta != nil && c.Delta.FullDigest != 0 && slices.Equal(c.Delta.From, c.Vector)
}

// Resolves reports whether c can merge in without more data. It cannot if in is a summary of versions that c has not
// seen, or of different versions under c's own vector, which a flush can cause.
func (c Row) Resolves(in Row) bool {
	return !in.IsSummary() ||
		c.Vector.CoversAll(in.Vector) && (c.Digest() == in.Delta.FullDigest || !in.Vector.CoversAll(c.Vector))
}
