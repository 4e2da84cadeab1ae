package causal

import "slices"

// Owners collect a row at different times, and the first to do so may create the key again with a vector that does not
// cover the old row. The others then merge the two. So a dead row that would change the new key is not collected. A
// write replaces it with a tombstone, which is collected once all owners have it.

// MisleadsSuccessor reports whether a dead row would change a new key that is merged with it: it has elements that a
// newer TTL version would revive, or a TTL version that has lost against another and would apply again.
func (c Row) MisleadsSuccessor() bool {
	newest := NewestTTL(c.Versions)
	misleads := func(v Version) bool { return v.Kind.Element() || v.IsTTL() && v.Dot != newest.Dot }
	return c.Elements != nil || slices.ContainsFunc(c.Versions, misleads)
}

// End returns the row that replaces a dead row with the given vector. Its tombstone has no timestamp, so that it cannot
// pass for the deletion of a concurrent value.
func End(dead Vector, dot Dot) Row {
	return Row{Vector: dead}.Add(Version{Dot: dot, Kind: KindTombstone})
}

// Ended reports whether the row holds only tombstones of End. To clients, it is the same as a collected row.
func (c Row) Ended() bool {
	for i := range c.Versions {
		if v := &c.Versions[i]; v.HLC != 0 || v.Kind != KindTombstone || v.Origin != nil {
			return false
		}
	}
	return len(c.Versions) > 0 && c.Elements == nil && c.Delta == nil
}
